import { findBuiltCluster } from "#core/run/built-cluster.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { MonthlyAvailability } from "#core/monitoring/availability.ts";
import type { Capacity } from "#core/monitoring/capacity.ts";
import type { ReportChannel } from "#core/monitoring/notice.ts";
import type { Log } from "#core/util/log.ts";
import type { Secret } from "#core/util/secret.ts";
import type { RunGuard } from "#core/run/run-guard.ts";
import type { Services } from "#core/run/services.ts";
import type { ApprovalRules } from "#engine/approvals/request-approval.ts";
import type { Engine } from "#engine/engine.ts";
import type { MonitoredFeature } from "#monitor/monitored-feature.ts";
import type { Routes } from "#telemetry/http.ts";

/** How drift detection, hosting, backups and nights connect to a running bot. Private: extensions add commands and playbooks only. */
export interface Feature extends MonitoredFeature {
  readonly runGuard?: RunGuard;
  createBackgroundJob?(context: FeatureContext): BackgroundJob;
  createRoutes?(context: Pick<FeatureContext, "services" | "engine" | "log">): Routes;
}

export interface FeatureContext {
  readonly services: Services;
  readonly engine: Engine;
  readonly log: Log;
  /** By the configuration at the time of each call. */
  readonly rules: Pick<ApprovalRules, "mayApprove" | "mayRequest">;
  /** Whether Slack or Discord is configured. */
  readonly hasChat: () => boolean;
  /** A text that changes whenever the bot's store or configuration does. */
  readonly readStoreState: () => Promise<string>;
  /** The bot's store, key and configuration, encrypted with the password. */
  readonly packBot: (
    password: Secret<string>,
    signal: AbortSignal,
  ) => Promise<{ readonly path: string; readonly remove: () => Promise<void> }>;
  /** The channels that get the monthly report of a cluster, without those that have quiet hours at that time. */
  readonly listReportChannels: (cluster: string, at: number) => readonly ReportChannel[];
  /** Replaces the availability metrics of a cluster. */
  readonly publishAvailability: (cluster: string, figures: readonly MonthlyAvailability[]) => void;
  readonly publishCapacity: (cluster: string, capacity: Capacity) => void;
  /** Aborted when the bot stops. */
  readonly signal: AbortSignal;
}

/** Work that the bot does for each of its clusters twice a minute. A visit may take hours; the next begins meanwhile. */
export interface BackgroundJob {
  /** Logged with an error of a visit. */
  readonly failure: string;
  /** Whether the job watches for an event, and so keeps up with monitoring that checks more often than by default. */
  readonly isWatching?: true;
  visit(cluster: string): Promise<void>;
}

/** A visit that skips clusters which are not completely built. */
export function forBuiltClusters(
  { services, engine }: FeatureContext,
  visit: (cluster: Cluster) => Promise<void>,
): BackgroundJob["visit"] {
  return async (name) => {
    const cluster = await findBuiltCluster(services, name);
    if (cluster !== undefined && (await engine.monitorStore.isBuilt(name))) await visit(cluster);
  };
}
