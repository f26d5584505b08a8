import type PQueue from "p-queue";
import type { NodeLosses } from "#cluster/health/alerts/lost-nodes.ts";
import type { SiteHealth } from "#core/monitoring/site-health.ts";
import { beginIncident, type IncidentState } from "./incident-state.ts";
import { alertKinds, type AlertSubject, parseAlertKey } from "#core/monitoring/alert-kinds.ts";
import type { Services } from "#core/run/services.ts";
import type { ChangingRun, Mute, ClusterSnapshot } from "#core/monitoring/monitoring.ts";
import type { AlertStates } from "#cluster/health/alerts/alert-state.ts";
import type { RoleLocations } from "#cluster/health/alerts/role-locations.ts";
import type { PeriodicCheck, CheckStates } from "#cluster/observation/periodic-check.ts";
import type { ProviderCache } from "./provider-cache.ts";
import type { MonitoredFeature } from "./monitored-feature.ts";

export type ResponseTimes = Readonly<Record<string, number>>;

/** The last time that a region was silent or was left; plain JSON, stored. Times are milliseconds since 1970. */
export interface RegionOutage {
  readonly since: number;
  /** When a node answered again, or the move had ended. */
  readonly backAt: number | null;
  readonly endedAt: number | null;
}

/** What the next check round needs to know; plain JSON, stored. */
export interface MonitorState {
  readonly alerts: AlertStates;
  readonly incidents: readonly IncidentState[];
  readonly homes: RoleLocations;
  readonly schedules: CheckStates;
  /** Names of nodes that did not answer. */
  readonly silent: readonly string[];
  /** A node does not answer, and the cause is not confirmed: the next round follows immediately. */
  readonly isUnsure: boolean;
  readonly pace: ResponseTimes;
  /** When each node was last queried, by name; milliseconds since 1970. */
  readonly asked: ResponseTimes;
  readonly explained: boolean;
  /** When the last run had ended that this round knew of; milliseconds since 1970. */
  readonly lastRunEnd: number;
  /** Changes whenever the cards of failed runs have to. */
  readonly standing: string;
  readonly losses: NodeLosses;
  /** When an alert last said what `nights` would have done; milliseconds since 1970. */
  readonly hintedAt: number;
  readonly siteHealth: readonly SiteHealth[];
  readonly snapshot: ClusterSnapshot | null;
  /** The generation of the machines that all this is about; `null` before the first round. */
  readonly generation: number | null;
  readonly regionOutage: RegionOutage | null;
}

export const initialMonitorState: MonitorState = {
  alerts: {},
  incidents: [],
  homes: {},
  schedules: {},
  silent: [],
  isUnsure: false,
  pace: {},
  asked: {},
  explained: false,
  lastRunEnd: 0,
  standing: "",
  losses: {},
  hintedAt: 0,
  siteHealth: [],
  snapshot: null,
  generation: null,
  regionOutage: null,
};

/** Earlier versions stored an alert with its key alone, or with a kind that has since been divided. */
const restoreAlert = <T extends AlertSubject>(alert: T): T =>
  alertKinds.includes(alert.kind) ? alert : { ...alert, ...parseAlertKey(alert.key) };

/** Completes what earlier versions stored. Before there were incidents, each alert that was reported had a card of its own. */
export function restoreMonitorState(stored: Partial<MonitorState> | null): MonitorState {
  const states = Object.values(stored?.alerts ?? {}).map((one) => ({ ...one, alert: restoreAlert(one.alert) }));
  const incidents =
    stored?.incidents?.map((one) => ({ ...one, history: one.history.map(restoreAlert) })) ??
    states.flatMap(({ alert, since, changedAt, told }) =>
      told === null
        ? []
        : {
            ...beginIncident(alert, since, changedAt),
            shown: { urgency: told.severity, wait: null, hash: "", at: changedAt },
          },
    );
  const alerts = Object.fromEntries(states.map((one) => [one.alert.key, one]));
  return { ...initialMonitorState, ...stored, alerts, incidents };
}

export interface CheckRoundContext {
  readonly services: Services;
  readonly provider: ProviderCache;
  readonly features: readonly MonitoredFeature[];
  readonly schedules: readonly PeriodicCheck[];
  /** Limits for parallel queries: of nodes that answered last time, and of the others. */
  readonly slots: { readonly sound: PQueue; readonly silent: PQueue };
  readonly changes: () => Promise<readonly ChangingRun[]>;
  readonly mutes: () => Promise<readonly Mute[]>;
  /** Names of nodes that stopped answering since the last check round. */
  readonly stopped: readonly string[];
  readonly signal: AbortSignal;
}
