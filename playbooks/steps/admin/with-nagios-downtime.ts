import { convergeNode } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { toFailure } from "#core/util/errors.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { Run } from "#core/run/playbook.ts";
import { downtime } from "#cluster/admin/ops/downtime.ts";
import { adminOf } from "../load-cluster.ts";

/** The length of a Nagios downtime. It expires by itself in case the bot crashes before removing it. */
const seconds = 3600;

/**
 * Schedules a Nagios downtime for a node during `work`, and removes it afterwards, also when the work failed. Continues
 * without a downtime when Nagios does not answer. Nonet's own monitoring needs none: it knows which runs change a cluster.
 */
export async function withNagiosDowntime<T>(
  run: Run,
  cluster: Cluster,
  node: Node,
  work: () => Promise<T>,
): Promise<T> {
  // Nagios itself runs on the admin node, so that node gets no downtime.
  if (node.role === "admin") return work();
  await setDowntime(run, cluster, node, true);
  const done = await work().catch(async (error: unknown) => {
    // The error of the work matters more than a failure to end the downtime.
    await setDowntime(run, cluster, node, false).catch(() => undefined);
    throw error;
  });
  await setDowntime(run, cluster, node, false);
  return done;
}

async function setDowntime(run: Run, cluster: Cluster, node: Node, scheduled: boolean): Promise<void> {
  const admin = adminOf(cluster);
  const title = scheduled ? `Start Nagios downtime of ${node.name}` : `End Nagios downtime of ${node.name}`;
  await run.step({ name: `${scheduled ? "quiet" : "loud"} ${node.name}`, title, node: admin.name }, async (context) => {
    const want = { host: node.name, comment: `nonet run ${run.id}`, scheduled, seconds };
    try {
      const { changed } = await convergeNode(context, cluster, admin, desiredItem(downtime, want), 90_000);
      const sentence = scheduled
        ? "Scheduled for one hour; removed as soon as the work ends."
        : "Removed the downtime.";
      return { sentence, changed: changed.length };
    } catch (error) {
      context.signal.throwIfAborted();
      const { code, message } = toFailure(error);
      if (["superseded", "node_claimed"].includes(code)) throw error;
      const consequence = scheduled ? "expect alerts from Nagios" : "the downtime expires after an hour";
      return { sentence: `Nagios did not accept the request (${message}); ${consequence}.` };
    }
  });
}
