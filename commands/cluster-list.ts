import { z } from "zod";
import { respond, command } from "#core/command/command.ts";
import { describeLock } from "#core/cards/run-queue-position.ts";
import { pluralize } from "#core/util/format.ts";
import { toPlain } from "#core/util/text.ts";

export default command({
  name: "cluster list",
  summary: "List all clusters, their nodes and locks",
  access: "viewer",
  changes: "nothing",
  input: z.object({}),
  async run(context) {
    const { clusters } = context.services;
    const sizes = await Promise.all(
      (await clusters.list()).map(async (name) => {
        const nodes = Object.keys((await clusters.inventory(name))?.nodes ?? {}).length;
        return { name, nodes };
      }),
    );
    const rows = sizes.map(({ name, nodes }) => [name, nodes === 0 ? "not built" : String(nodes)]);
    const locks = await clusters.locks();
    return respond({
      ok: true,
      verdict: pluralize(rows.length, "cluster"),
      table: { columns: ["cluster", "nodes"], rows },
      ...(locks.length === 0 ? {} : { text: toPlain(locks.map(describeLock)).join("\n") }),
      data: { clusters: sizes, locks: locks.map((lock) => ({ ...lock })) },
    });
  },
});
