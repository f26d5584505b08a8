import { proveTask } from "#playbooks/nights/steps/prove-task.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import { formatDuration } from "#core/util/format.ts";
import { findReasonToKeep, spareMs } from "#features/nights/checks/spare-server.ts";
import { findConsent } from "#features/nights/consent.ts";
import type { BookedServer, NightLog, ReturnDelay } from "#features/nights/records.ts";
import { forgetBookings, nameWeb, readBookedServers } from "#features/nights/temporary-servers.ts";
import type { NightDependencies } from "./dependencies.ts";
import { findOtherChange, hasOpenRun } from "./limits.ts";
import { startRun, type JustifiedTask } from "./runs.ts";
import { clearDelay, reportDelay, reportOverruled } from "./scale-back-notices.ts";
import type { RunExclusively } from "./tasks.ts";

/** After the start of one removal, the next is expected within this time: for the run, and for measuring the load again. */
const usualGapMs = 3 * spareMs;

const otherRunFirst = "another unattended run comes first";

/**
 * Deletes the last web server whose booked time is over, or tells people why it stays. One at a time, because monitoring only knows
 * whether one fewer is enough. It needs no announcement: the approved plan has named the time.
 */
export async function pursueReturn(
  dependencies: NightDependencies,
  cluster: Cluster,
  log: NightLog,
  round: CheckRound | undefined,
  runExclusively: RunExclusively,
): Promise<NightLog> {
  const { services } = dependencies;
  const { name } = cluster.blueprint;
  const now = services.clock.now();
  const { booked, overruled } = await readBookedServers(services, name);
  if (overruled.length > 0) {
    await reportOverruled(dependencies, name, overruled);
    await forgetBookings(services, name, overruled.map(nameWeb));
  }

  const due = booked.filter(({ until }) => until.at <= now);
  const last = due.at(-1);
  if (last === undefined) {
    await clearDelay(dependencies, name, "No web server is overdue for deletion any more.");
    return log;
  }

  const justified = await justifyReturn(dependencies, cluster, log, round, last);
  if ("code" in justified) {
    const isExpected = log.runs.some(
      ({ task, outcome, at }) => task === "scale-back" && outcome === "proven" && now - at < usualGapMs,
    );
    await reportDelay(dependencies, cluster, due, justified, { isExpected });
    return log;
  }

  return runExclusively(async () => {
    if (await hasOpenRun(dependencies)) {
      await reportDelay(dependencies, cluster, due, { code: "busy", why: otherRunFirst }, { isExpected: true });
      return log;
    }
    await clearDelay(dependencies, name, "Scaling back has started; the run has a card of its own.");
    return startRun(dependencies, cluster, log, justified);
  });
}

/** Checks all that the removal needs, the cheapest first. */
async function justifyReturn(
  dependencies: NightDependencies,
  cluster: Cluster,
  log: NightLog,
  round: CheckRound | undefined,
  server: BookedServer,
): Promise<JustifiedTask | ReturnDelay> {
  const { services, engine, signal } = dependencies;
  const now = services.clock.now();
  const task = { task: "scale-back", node: nameWeb(server) } as const;

  const allowed = await findConsent(services, cluster, task);
  if (!allowed.isGiven) return { code: "no_consent", why: allowed.why };

  const reason = findReasonToKeep(cluster, task.node, round, now);
  if (reason !== null) return reason;

  const work = await findOtherWork(dependencies, cluster.blueprint.name, log, now);
  if (work !== null) return { code: "busy", why: work };

  const proof = await proveTask({ services, signal, shutdownSignal: signal, report: () => undefined }, cluster, task);
  if (!proof.isProven) return { code: "in_doubt", why: proof.why };

  return {
    ...task,
    consent: allowed.consent,
    proofs: proof.evidence,
    channelRefs: await engine.listChannels(server.runId),
  };
}

/** Right after a change, what monitoring knows may be about more servers than there are. */
async function findOtherWork(
  dependencies: NightDependencies,
  name: string,
  { intent, runs }: NightLog,
  now: number,
): Promise<string | null> {
  const since = now - spareMs;
  const period = `the last ${formatDuration(spareMs)}`;
  if (intent !== null) return otherRunFirst;

  const ended = new Set<string | null>((await dependencies.engine.listChangesSince(name, since)).map(({ id }) => id));
  if (runs.some(({ at, runId }) => at > since || ended.has(runId)))
    return `there was an unattended run on this cluster within ${period}`;
  return findOtherChange(dependencies, name, since, period);
}
