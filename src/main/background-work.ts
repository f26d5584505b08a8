import { keepNights } from "../nights/keeper.ts";
import { watchBuiltClusters } from "./watch-clusters.ts";
import type { NightParts } from "../nights/parts.ts";
import type { Services } from "../core/services.ts";
import type { Engine } from "../engine/engine.ts";
import { startMonitorLoop, type MonitorHandle } from "../monitor/monitor.ts";
import type { State } from "../store/state.ts";
import { createMonitorMetrics } from "../telemetry/monitor-metrics.ts";
import { watchBackups } from "./backup-keeper.ts";
import type { Config } from "./config.ts";
import { openCertificateKeeper } from "./site-certificates.ts";
import type { Telemetry } from "./telemetry.ts";

/** Starts what the bot does by itself: it looks after clusters, their certificates, their backups and their nights. */
export function startBackgroundWork(
  { metricHistory, store }: State,
  services: Services,
  engine: Engine,
  rules: NightParts["rules"],
  current: () => Config,
  { log, metrics }: Telemetry,
): MonitorHandle {
  const { monitorStore, mutes } = engine;
  const stopping = new AbortController();
  const { signal } = stopping;
  const logged = (message: string) => ({ signal, onError: (error: unknown) => log.error({ err: error }, message) });
  // Monitoring only tells people: it may be off for a cluster, and waits while a node is slow or a run changes something.
  const certificates = watchBuiltClusters(
    services,
    monitorStore,
    openCertificateKeeper(services, engine, signal),
    logged("The certificates of sites could not be looked after."),
  );
  const backups = watchBackups(
    services,
    engine,
    { store, stateDir: current().stateDir },
    logged("The backups of a cluster could not be looked after."),
  );
  const hasChat = () => (current().chat.slack ?? current().chat.discord) !== null;
  const nights = watchBuiltClusters(
    services,
    monitorStore,
    keepNights({ services, engine, rules, hasChat, signal }),
    logged("The night of a cluster could not be looked after."),
  );
  const monitoring = startMonitorLoop({
    ...{ services, monitorStore, mutes, onRound: createMonitorMetrics(metrics) },
    settings: () => current().watch,
    record: (...samples) => metricHistory.add(...samples),
    onError: (error, cluster) => log.error({ err: error, cluster }, "Monitoring failed to check a cluster."),
  });
  return {
    async stop(signal) {
      stopping.abort();
      await Promise.all([certificates, backups, nights, monitoring.stop(signal)]);
      await metricHistory
        .flush()
        .catch((error: unknown) => log.error({ err: error }, "The last metric samples could not be stored."));
    },
  };
}
