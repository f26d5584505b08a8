import { z } from "zod";
import { respond, command } from "#core/command/command.ts";
import { describeLock } from "#core/cards/run-queue-position.ts";
import { assessHealth } from "#core/monitoring/health.ts";
import { formatAgo, pluralize } from "#core/util/format.ts";
import { toPlain } from "#core/util/text.ts";

export default command({
  name: "cluster list",
  summary: "List all clusters, their nodes, health and locks",
  access: "viewer",
  changes: "nothing",
  input: z.object({}),
  async run(context) {
    const { clusters, monitor, clock } = context.services;
    const now = clock.now();
    const listed = await Promise.all(
      (await clusters.list()).map(async (name) => {
        const nodes = Object.keys((await clusters.inventory(name))?.nodes ?? {}).length;
        // The reasons name nodes and sites, which is for those who may ask for the status of this cluster.
        const { level, observedAt, isStale } = assessHealth({ round: await monitor.round(name), now }).cluster;
        return { name, nodes, health: { level, observedAt, isStale } };
      }),
    );
    const rows = listed.map(({ name, nodes, health: { level, observedAt } }) =>
      nodes === 0
        ? [name, "not built", "–", "–"]
        : [name, String(nodes), level, observedAt === null ? "not monitored yet" : formatAgo(now - observedAt)],
    );
    const locks = await clusters.locks();
    return respond({
      ok: true,
      verdict: pluralize(rows.length, "cluster"),
      table: { columns: ["cluster", "nodes", "health", "checked"], rows },
      ...(locks.length === 0 ? {} : { text: toPlain(locks.map(describeLock)).join("\n") }),
      data: { clusters: listed, locks: locks.map((lock) => ({ ...lock })) },
    });
  },
});
