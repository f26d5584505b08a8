import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { Fact } from "#core/cluster/fact.ts";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import type { SiteHealth } from "#core/monitoring/site-health.ts";
import type { SiteSurvey } from "#cluster/health/site-survey.ts";
import type { CheckResult } from "#cluster/observation/alert.ts";
import type { NodeContext } from "#cluster/observation/query-node.ts";
import type { Services } from "#core/run/services.ts";
import type { CheckStates, PeriodicCheck } from "#cluster/observation/periodic-check.ts";

/** The parts of a check round that features fill. */
export type FeatureSummary = Pick<CheckRound, "backups" | "sites" | "siteHealth" | "load">;

/** How far Nonet recovers a cluster without people at the moment, which decides who is called. */
export interface UnattendedRecovery {
  /** Nonet will boot a lost node, or is booting one. */
  readonly isActive: boolean;
  /** The run that changes the cluster was started by no person, so nobody watches it. */
  readonly hasUnwatchedRun: boolean;
  /** Whether that run takes nodes out of service on purpose: then only a role that no node serves is an outage. */
  readonly takesNodesOut?: boolean;
  /** A sentence for an alert that unattended recovery would have spared somebody; `null` where it would not. */
  readonly hint: string | null;
}

/** What a feature adds to monitoring. */
export interface MonitoredFeature {
  readonly checks?: readonly PeriodicCheck[];
  /** A check that every round runs. It may read the store, but must not wait for a node or for Linode. */
  checkEveryRound?(services: Services, cluster: Cluster): Promise<CheckResult>;
  /** Finds out in every round what visitors get. `before` is what it found last. */
  createSiteSurvey?(context: NodeContext, cluster: Cluster, before: readonly SiteHealth[]): Promise<SiteSurvey>;
  /** Facts that every round sends to a node for their effect; their values are not used. */
  listHeartbeats?(cluster: Cluster, node: Node): readonly Fact<unknown>[];
  /** Its part of a check round. */
  summarize?(states: CheckStates): FeatureSummary;
  /** `activeRun` is the command of the run that changes the cluster. */
  readRecovery?(
    services: Services,
    cluster: Cluster,
    now: number,
    activeRun: string | null,
  ): Promise<UnattendedRecovery>;
}

export function summarizeFeatures(
  features: readonly MonitoredFeature[],
  states: CheckStates,
  siteHealth: readonly SiteHealth[],
): FeatureSummary {
  let summary: FeatureSummary = { siteHealth };
  for (const feature of features) summary = { ...summary, ...feature.summarize?.(states) };
  return summary;
}
