import { z } from "zod";
import { respond, command } from "#core/command/command.ts";
import { pluralize } from "#core/util/format.ts";

export default command({
  name: "audit verify",
  summary: "Check the audit log for records that were changed, removed or moved",
  access: "viewer",
  changes: "nothing",
  input: z.object({
    hash: z
      .string()
      .regex(/^[0-9a-f]{12,64}$/, "a hash is 12 to 64 hexadecimal digits")
      .describe("a hash noted earlier, to check that its record is still in the log")
      .meta({ examples: ["0f1e2d3c4b5a"] })
      .optional(),
  }),
  async run({ audit }, { hash }) {
    const verification = await audit.verify(hash);
    if (!verification.ok) {
      const { seq, why } = verification;
      const next = [{ command: `/audit export ${seq}`, label: "Export from that record" }];
      return respond({ ok: false, verdict: `tampered: record ${seq} ${why}`, next, data: { seq, why } });
    }
    const { seq, hash: head } = verification.head;
    const noted = hash === undefined ? "" : `, including ${hash}`;
    const verdict = `unbroken: ${pluralize(seq, "record")}${noted}, head ${head}`;
    return respond({ ok: true, verdict, data: { seq, hash: head } });
  },
});
