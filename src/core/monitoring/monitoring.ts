import type { BackupKind } from "../cluster/backup-access.ts";
import { type PastAlert } from "./availability.ts";
import type { Topology } from "../cards/drawing.ts";
import type { SuggestedCommand } from "../command/action.ts";
import type { Json } from "../util/json.ts";
import type { Text } from "../util/text.ts";
import { type Notice, type NoticeResolution, type NoticeInput, type NoticeUpdate, type Severity } from "./notice.ts";
import type { ResourceUse, MemoryUse } from "./capacity.ts";
import type { ObservedProblem } from "./observation.ts";
import type { SiteHealth } from "./site-health.ts";
import type { StateSample } from "./metric-history.ts";

/** A problem that monitoring has found and that still exists. */
export interface ActiveAlert {
  readonly key: string;
  readonly severity: Severity;
  readonly title: string;
  /** Milliseconds since 1970. */
  readonly since: number;
  /** Whether a notice was sent. None is sent for muted alerts, nor for those that a run explains. */
  readonly told: boolean;
  /** The nodes that it is about, where its key names none. */
  readonly nodes?: readonly string[];
  /** The command that helps. */
  readonly next?: SuggestedCommand;
}

/** A periodic check. */
interface CheckSchedule {
  readonly name: string;
  readonly everyMs: number;
  /** The last execution in milliseconds since 1970. */
  readonly at: number;
}

/** The state of a cluster at the last complete check. */
export interface ClusterSnapshot {
  /** Milliseconds since 1970. */
  readonly at: number;
  /** What was wrong with its nodes, or unknown. Earlier versions stored none. */
  readonly problems?: readonly ObservedProblem[];
  /** Identical within a minute unless something changes, so that its picture can be cached. */
  readonly drawing: Topology;
}

/** The backups of a cluster, as monitoring saw them last. Times are milliseconds since 1970. */
export interface BackupSummary {
  /** Since when it has watched them without a pause. */
  readonly since: number;
  /** Whether all is well. */
  readonly ok: boolean;
  /** What can be restored and what is wrong, in one line without a full stop. */
  readonly text: Text;
  /** Everything that was written before can be restored; `null` before the first backup. */
  readonly recoveryPoints: Readonly<Record<BackupKind, number | null>>;
  /** From when on all sites are known to come back. */
  readonly proven: number | null;
}

/** A site in the last ten minutes, as monitoring saw it. Times are milliseconds since 1970. */
export interface SiteSummary {
  readonly name: string;
  readonly visitors: number;
  readonly requests: number;
  readonly errors: number;
  readonly release: string | null;
  readonly certificateUntil: number | null;
}

/** Its pair or Linode boots a lost node within that time. */
export const healingMs = 15 * 60_000;

/** A node that has stopped answering, and is not well again yet. Times are milliseconds since 1970. */
export interface NodeLoss {
  /** When it went for the first time, and for the last time. */
  readonly since: number;
  readonly offSince: number;
  /** `null` while it does not answer. */
  readonly backAt: number | null;
  /** Since when no node is known to do the work of its role. */
  readonly unservedSince?: number | null;
  /** When it was last known to be down, with the time for a takeover over and its role unserved. Scripts read it. */
  readonly outageAt?: number;
}

/** How busy the web servers are. Times are milliseconds since 1970. */
export interface LoadSummary {
  readonly at: number;
  /** Of the last ten. */
  readonly tightMinutes: number;
  /** They are full, and neither a crawler nor the database is why. */
  readonly needsServer: boolean;
  /** Since when one server fewer would have been enough, with nothing wrong. */
  readonly quietSince: number | null;
  /** The resources for which visitors wait; earlier versions stored none. */
  readonly saturated?: readonly ResourceUse[];
  readonly memoryMb?: MemoryUse;
}

/** The result of the latest monitoring checks of a cluster. Times are milliseconds since 1970. */
export interface CheckRound {
  readonly cluster: string;
  readonly at: number;
  readonly tookMs: number;
  /** The configured time between two rounds. Earlier versions stored none. */
  readonly intervalMs?: number;
  /** Number of nodes. */
  readonly nodes: number;
  /** Names of unreachable nodes. */
  readonly silent: readonly string[];
  /** The run whose changes suppress alerts: `/cluster build prod`. */
  readonly explainedBy: string | null;
  readonly schedules: readonly CheckSchedule[];
  /** Active alerts, oldest first. */
  readonly open: readonly ActiveAlert[];
  /** The sentence that says so, while visitors are not served. */
  readonly outage?: string | null;
  /** The first button of each incident of a role, the most pressing first. */
  readonly repairs?: readonly SuggestedCommand[];
  /** Since this time, all that `open` has was looked for again. Earlier versions stored none. */
  readonly checkedSince?: number;
  /** From the last check of all nodes, which may be an earlier one; `null` before the first. */
  readonly snapshot: ClusterSnapshot | null;
  /** `null` for a cluster without backups; earlier versions stored none. */
  readonly backups?: BackupSummary | null;
  readonly sites?: readonly SiteSummary[];
  /** What visitors got when all sites were last judged. */
  readonly siteHealth?: readonly SiteHealth[];
  readonly load?: LoadSummary | null;
  /** By the names of nodes. */
  readonly losses?: Readonly<Record<string, NodeLoss>>;
}

/** Reads monitoring results. */
export interface MonitorReader {
  /** The latest round of each cluster, sorted by name. */
  rounds(): Promise<readonly CheckRound[]>;
  /** `undefined` for a cluster that is not monitored. */
  round(cluster: string): Promise<CheckRound | undefined>;
}

/** Whether an alert key begins with these words: `disk web1` matches `disk web1 /var`, but not `disk web10`. */
export const matchesKeyPrefix = (prefix: string, key: string): boolean =>
  key === prefix || key.startsWith(`${prefix} `);

/** A temporary suppression of notifications. Times are milliseconds since 1970. */
export interface Mute {
  readonly cluster: string;
  /** Prefix of the alert keys; `null` for all alerts of the cluster. */
  readonly about: string | null;
  readonly until: number;
  readonly actor: string;
  readonly reason: string;
  readonly at: number;
}

/** Whether a mute applies to an alert key. */
export const isMuted = (mutes: readonly Mute[], key: string): boolean =>
  mutes.some(({ about }) => about === null || matchesKeyPrefix(about, key));

/** The key of the notice about an alert. */
export const alertNoticeKey = (cluster: string, key: string): string => `watch:${cluster} ${key}`;

/** Whether a notice is about an alert that a mute applies to. */
export const isMutedNotice = (mutes: readonly Mute[], { key, cluster }: Pick<Notice, "key" | "cluster">): boolean =>
  cluster !== null &&
  key.startsWith(alertNoticeKey(cluster, "")) &&
  isMuted(
    mutes.filter((mute) => mute.cluster === cluster),
    key.slice(alertNoticeKey(cluster, "").length),
  );

/** The longest mute, in milliseconds: a forgotten one ends within a week. */
export const longestMuteMs = 7 * 24 * 3_600_000;

/** Stores mutes. */
export interface Mutes {
  /** Active mutes; of all clusters for `null`. */
  list(cluster: string | null): Promise<readonly Mute[]>;
  /** Creates a mute, or replaces the one with the same `about`. */
  set(mute: Omit<Mute, "at" | "until">, milliseconds: number): Promise<Mute>;
  /** Ends a mute and returns it; `undefined` when there is none. */
  lift(cluster: string, about: string | null, actor: string): Promise<Mute | undefined>;
}

/** Everything to store after a check round. */
export interface CheckRoundRecord {
  /** The monitor's state, which the next round continues from, on any instance. */
  readonly state: Json;
  readonly round: CheckRound;
  readonly states: readonly StateSample[];
  readonly raised: readonly NoticeInput[];
  readonly updated?: readonly NoticeUpdate[];
  /** Alerts that have ended on a card which they shared. Reports need their own times. */
  readonly past?: readonly PastAlert[];
  readonly resolved: readonly ({ readonly key: string } & NoticeResolution)[];
  /** What is wrong has changed, which the cards of failed runs follow. */
  readonly hasNewStanding?: boolean;
  /** All roles work again: what runs have found or failed to repair before this time is over. */
  readonly recoveredAt?: number | undefined;
}

/** A run that changes or changed a cluster. */
export interface ChangingRun {
  readonly id?: string;
  /** `/cluster build prod`, `/node reboot prod db1`. */
  readonly command: string;
  /** Milliseconds since 1970. */
  readonly beganAt: number;
  /** Milliseconds since 1970; `null` while it runs. */
  readonly endedAt: number | null;
  /** Set while it changes nothing but the content of these sites. */
  readonly sites?: readonly string[];
}

/** The run that has not ended. Of several, the one that may change the most; else the newest, with the sites of all. */
export function activeRun(runs: readonly ChangingRun[]): ChangingRun | undefined {
  const active = runs.filter(({ endedAt }) => endedAt === null);
  const [newest] = active;
  return (
    active.find(({ sites }) => sites === undefined) ??
    (newest && { ...newest, sites: active.flatMap(({ sites = [] }) => sites) })
  );
}

/** When the last of these runs ended, in milliseconds since 1970; 0 if none has. */
export const findLastEnd = (runs: readonly ChangingRun[]): number =>
  Math.max(0, ...runs.map(({ endedAt }) => endedAt ?? 0));

/** Assigns clusters to the instances of the bot and stores the results of their checks. */
export interface MonitorStore {
  /**
   * Claims a cluster for the next round, or renews the claim. Returns the monitor's state after the last round, `null`
   * before the first; `undefined` while another instance has the cluster. Running instances share the clusters; those of a
   * stopped instance can be claimed immediately.
   */
  claim(cluster: string): Promise<Json | undefined>;
  /** Whether this instance has the cluster. */
  isOwn(cluster: string): Promise<boolean>;
  /** Saves a round in one transaction. Returns `false`, and saves nothing, if another instance has claimed the cluster. */
  keep(cluster: string, record: CheckRoundRecord): Promise<boolean>;
  /** The latest runs that change the cluster, newest first, without those that wait for approval. */
  changes(cluster: string): Promise<readonly ChangingRun[]>;
  /** Whether the cluster was ever completely built. Missing nodes raise no alert before that. */
  isBuilt(cluster: string): Promise<boolean>;
  /** Ends monitoring of a cluster and resolves its alerts. */
  forget(cluster: string): Promise<void>;
  /** Releases all clusters of this instance. */
  release(): Promise<void>;
}
