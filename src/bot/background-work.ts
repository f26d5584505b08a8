import { existsSync, readFileSync } from "node:fs";
import { sha256 } from "#core/util/hash.ts";
import type { Services } from "#core/run/services.ts";
import type { Engine } from "#engine/engine.ts";
import { startMonitorLoop, type MonitorHandle } from "#monitor/monitor.ts";
import { readStateMark } from "#store/state-mark.ts";
import type { State } from "#store/state.ts";
import { listReportChannels } from "#chat/notification-routes.ts";
import { createAvailabilityMetrics } from "#telemetry/availability-metrics.ts";
import { createCapacityMetrics } from "#telemetry/capacity-metrics.ts";
import { createMonitorMetrics } from "#telemetry/monitor-metrics.ts";
import type { Config } from "#config/config.ts";
import type { BackgroundJob, FeatureContext } from "#background/feature.ts";
import { features } from "./features.ts";
import { packBot } from "./pack-bot.ts";
import { findConfigFile } from "#config/config-file.ts";
import type { Telemetry } from "./telemetry.ts";

/** Between two visits of a background job. */
export const visitEveryMs = 30_000;

/** A job that watches for an event visits at least once in so many rounds of monitoring. */
const roundsPerVisit = 3;

const findPauseMs = ({ isWatching }: BackgroundJob, { watch }: Config): number =>
  isWatching ? Math.min(visitEveryMs, roundsPerVisit * watch.interval * 1000) : visitEveryMs;

/** Starts what the bot does by itself: monitoring, and the background jobs of the features. */
export function startBackgroundWork(
  state: State,
  services: Services,
  engine: Engine,
  rules: FeatureContext["rules"],
  current: () => Config,
  { log, metrics }: Telemetry,
): Pick<MonitorHandle, "stop"> {
  const stopping = new AbortController();
  const context: FeatureContext = {
    services,
    engine,
    log,
    rules,
    hasChat: () => (current().chat.slack ?? current().chat.discord) !== null,
    readStoreState: () => readStoreState(state),
    packBot: (password, signal) =>
      packBot({ store: state.store, stateDir: current().stateDir }, process.env, password, signal),
    listReportChannels: (cluster, at) => listReportChannels(current(), cluster, at),
    publishAvailability: createAvailabilityMetrics(metrics, services.clock.monotonic),
    publishCapacity: createCapacityMetrics(metrics, services.clock.monotonic),
    signal: stopping.signal,
  };
  // Jobs have loops of their own, because monitoring may be off for a cluster, and waits for slow nodes and for runs.
  const jobs = features.flatMap((feature) => feature.createBackgroundJob?.(context) ?? []);
  const bookings: BackgroundJob = {
    failure: "The booked runs could not be reviewed.",
    visit: (cluster) => engine.bookings.review(cluster, stopping.signal),
  };
  const loops = [...jobs, bookings].map((job) => repeatJob(context, job, current));
  const monitoring = startMonitorLoop({
    services,
    monitorStore: engine.monitorStore,
    mutes: engine.mutes,
    notices: engine.notices,
    features,
    settings: () => current().watch,
    record: (...samples) => state.metricHistory.add(...samples),
    onRound: createMonitorMetrics(metrics),
    onDecision: ({ key, message, reason }, cluster) =>
      log[message === "none" ? "debug" : "info"](
        { cluster, alert: key, decision: message, reason },
        "Monitoring has decided about the message of an alert.",
      ),
    onError: (error, cluster) => log.error({ err: error, cluster }, "Monitoring failed to check a cluster."),
  });
  // The result of a change waits for the next round.
  const unsubscribe = engine.subscribe(null, ({ kind, runId }) => {
    if (kind !== "run.finished") return;
    engine.view(runId).then(
      (run) => run?.cluster != null && run.risk !== "read" && monitoring.checkSoon(run.cluster),
      (error: unknown) => log.error({ err: error, runId }, "Monitoring has missed the end of a run."),
    );
  });
  return {
    async stop(deadline) {
      unsubscribe();
      stopping.abort();
      await Promise.all([...loops, monitoring.stop(deadline)]);
      await state.metricHistory
        .flush()
        .catch((error: unknown) => log.error({ err: error }, "The last metric samples could not be stored."));
    },
  };
}

/** Visits each cluster of this instance until the bot stops. No visit waits for another. */
async function repeatJob(
  { services, engine, log, signal }: FeatureContext,
  job: BackgroundJob,
  current: () => Config,
): Promise<void> {
  const report = (error: unknown): void => {
    if (!signal.aborted) log.error({ err: error }, job.failure);
  };
  const startVisit = async (name: string): Promise<void> => {
    if (await engine.monitorStore.isOwn(name)) void job.visit(name).catch(report);
  };
  while (!signal.aborted) {
    await services.clusters
      .list()
      .then((names) => Promise.all(names.map((name) => startVisit(name).catch(report))))
      .catch(report);
    await services.clock.sleep(findPauseMs(job, current()), signal).catch(() => undefined);
  }
}

async function readStoreState({ store }: State): Promise<string> {
  const file = findConfigFile(process.env);
  const configuration = existsSync(file) ? sha256(readFileSync(file)) : "";
  return `${await readStateMark(store)} ${configuration}`;
}
