import { nodesWith, type Cluster, type Node } from "../../../src/core/cluster.ts";
import { converge } from "../../../src/core/converge.ts";
import { toFailure } from "../../../src/core/errors.ts";
import { desiredItem } from "../../../src/core/operation.ts";
import type { Run } from "../../../src/core/playbook.ts";
import { downtime } from "../../../src/ops/downtime.ts";

/** Limits the downtime in case the bot crashes before removing it. */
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
  const [admin] = nodesWith(cluster, "admin");
  // Nagios runs on admin, so it cannot have a downtime there.
  if (admin === undefined || admin.name === node.name) return work();
  await setDowntime({ run, cluster, admin, node }, true);
  let done: T;
  try {
    done = await work();
  } catch (error) {
    // The first error matters more than one of the downtime.
    await setDowntime({ run, cluster, admin, node }, false).catch(() => undefined);
    throw error;
  }
  await setDowntime({ run, cluster, admin, node }, false);
  return done;
}

interface DowntimeOptions {
  readonly run: Run;
  readonly cluster: Cluster;
  readonly admin: Node;
  readonly node: Node;
}

async function setDowntime({ run, cluster, admin, node }: DowntimeOptions, scheduled: boolean): Promise<void> {
  const title = scheduled ? `Start Nagios downtime of ${node.name}` : `End Nagios downtime of ${node.name}`;
  await run.step({ name: `${scheduled ? "quiet" : "loud"} ${node.name}`, title, node: admin.name }, async (context) => {
    const { signal, shutdownSignal } = context;
    const target = run.services.connect(cluster.blueprint.name, admin);
    const want = { host: node.name, comment: `nonet run ${run.id}`, scheduled, seconds };
    const stages = [{ name: "downtime", items: [desiredItem(downtime, want)] }];
    try {
      const { changed } = await converge(target, stages, { signal, shutdownSignal, deadlineMs: 90_000 });
      const sentence = scheduled ? "Scheduled for one hour; removed as soon as the work ends." : "Removed.";
      return { sentence, changed: changed.length };
    } catch (error) {
      signal.throwIfAborted();
      const { code, message } = toFailure(error);
      if (["superseded", "node_claimed"].includes(code)) throw error;
      return {
        sentence: `Nagios did not accept it (${message}); ${scheduled ? "expect alerts from Nagios" : "the downtime expires after an hour"}.`,
      };
    }
  });
}
