/** What a pause without an end does besides its page. `/site resume` undoes it. */
import { z } from "zod";
import { convergeNode } from "#cluster/observation/query-node.ts";
import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { nodeStep, type Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { stoppedWorkers } from "#features/hosting/sites/ops/stopped-workers.ts";
import { holdJobs } from "#playbooks/backups/steps/hold-jobs.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { unlessUnreachable } from "#playbooks/steps/web/ask-web-server.ts";

/** systemd kills a worker that has not ended 90 seconds after it was asked to. */
const stopDeadlineMs = 2 * minuteMs;

/** The cluster's own `site` is not a hosted one, and has no jobs that Nonet runs. */
const isHosted = ({ blueprint }: Cluster, key: string): boolean => blueprint.sites.some(({ name }) => name === key);

/** For the plan. */
export function describeStoppedJobs(cluster: Cluster, key: string) {
  if (!isHosted(cluster, key))
    return { sentence: "Nonet runs no jobs for it, and its database events keep running.", explanation: [] };
  return {
    sentence: "Stops its cron jobs, workers and database events.",
    explanation: [
      "A worker has 90 seconds to finish its task, and is then killed. A cron job or event that is running may finish.",
      "Its files and database are kept. Backups, certificates, SFTP, deploys and the delivery of queued mail keep working.",
    ],
  };
}

/** Call it once the site is paused. Returns sentences for the result. */
export async function stopJobs(run: Run, cluster: Cluster, site: string): Promise<string> {
  if (!isHosted(cluster, site)) return "";
  try {
    await run.step(
      { name: "hold jobs", title: "Suspend the cron jobs, workers and database events" },
      async (context) => ({
        sentence: "No new cron job, worker or database event will start.",
        changed: await holdJobs(context, cluster, site),
      }),
    );
    const missed = await stopWorkers(run, cluster, site);
    return joinSentences(
      "Its cron jobs, workers and database events are stopped.",
      missed.length > 0 && `Workers on ${joinWithAnd(missed)}, which did not answer, stop within a minute or two.`,
    );
  } catch (error) {
    if (!(error instanceof OpsError)) throw error;
    throw new OpsError({
      ...toFailure(error),
      state: `Visitors get the pause page of ${site}, but its jobs may still run. Repeat the command to stop them.`,
    });
  }
}

/** Returns the names of the web servers that did not answer. Those stop their workers when their timer finds the hold. */
async function stopWorkers(run: Run, cluster: Cluster, site: string): Promise<string[]> {
  const item = desiredItem(stoppedWorkers, { site, stopped: true });
  const missed = await run.parallel(nodesWith(cluster, "web"), (web) =>
    run.step({ ...nodeStep(web, "stop workers", "Stop the workers"), value: z.array(z.string()) }, async (context) => {
      const result = await unlessUnreachable(context, () => convergeNode(context, cluster, web, item, stopDeadlineMs));
      if (!result.known) return { sentence: result.why, value: [web.name] };
      return { sentence: "No worker is running.", changed: result.value.changed.length, value: [] };
    }),
  );
  return missed.flat();
}
