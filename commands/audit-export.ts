import { z } from "zod";
import { respond, command } from "#core/command/command.ts";
import { canonicalJson, type Json } from "#core/util/json.ts";
import { pluralize } from "#core/util/format.ts";

/** Records in one answer. All of them may be more than there is memory for. */
const maxRecords = 10_000;

export default command({
  name: "audit export",
  summary: "Export the audit log as JSON lines, optionally from a date or record number",
  access: "admin",
  changes: "nothing",
  input: z.object({
    since: z
      .union(
        [
          z
            .string()
            .regex(/^\d{1,15}$/)
            .transform(Number),
          z.union([z.iso.date(), z.iso.datetime()]).transform((time) => new Date(time).toISOString()),
        ],
        "give the number of a record, or a time like 2026-01-31 or 2026-01-31T14:00:00Z",
      )
      .describe("a date, a time in UTC or the number of a record")
      .meta({ examples: ["2026-01-31"] })
      .optional(),
  }),
  async run({ audit }, { since }) {
    const records = await audit.records(since, maxRecords);
    const last = records.at(-1)?.seq ?? 0;
    const next = records.length === maxRecords ? `/audit export ${last + 1}` : null;
    const lines = records.map(canonicalJson);
    const plain: Json = records.map((record) => ({ ...record }));
    return respond({
      ok: true,
      verdict: `${pluralize(records.length, "record")}${next === null ? "" : `; more follow: ${next}`}`,
      text: lines.join("\n"),
      data: { records: plain, next },
    });
  },
});
