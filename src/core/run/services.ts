import type { SiteTurns } from "./site-scope.ts";
import type { TypedSecrets } from "../command/typed-secrets.ts";
import type { DeployTokens } from "../command/ci-deploy.ts";
import type { UsageHistory } from "../monitoring/usage.ts";
import type { Pause } from "../cluster/pauses.ts";
import type { BackupAccess, IdleBackups } from "../cluster/backup-access.ts";
import type { Cloud } from "../cluster/cloud.ts";
import type { Blueprint, Inventory, Node, InventoryNode, Role } from "../cluster/cluster.ts";
import type { WrittenOptions } from "../cluster/configured-sites.ts";
import type { Generation } from "../cluster/generation.ts";
import type { HostedSite } from "../settings/hosted-site.ts";
import type { Json } from "../util/json.ts";
import type { Lock } from "../cards/run-queue-position.ts";
import type { Secret } from "../util/secret.ts";
import type { ClusterSecrets, FencingAccess, GeneratedSecrets, KeyPair } from "../cluster/secrets.ts";
import type { SiteCertificates } from "../cluster/site-certificates.ts";
import type { AvailabilityHistory } from "../monitoring/availability.ts";
import type { MetricHistory } from "../monitoring/metric-history.ts";
import type { Target } from "../cluster/target.ts";
import type { MonitorReader } from "../monitoring/monitoring.ts";
import type { RunResults } from "./run-results.ts";
import type { BotSafeguards } from "../settings/safeguards.ts";

/** What is valid now between the bot and a node, the newest first: two of each while they are exchanged. */
export interface LoginKeys {
  /** Private keys with which the bot logs in. */
  readonly keys: readonly Secret<string>[];
  /** Public keys by which the node proves itself. */
  readonly hostKeys: readonly string[];
}

/** The generations of a cluster's machines that are not the cluster. */
export interface GenerationStore {
  /** Oldest first. */
  list(cluster: string): Promise<Generation[]>;
  /** Replaces the one with the same number. */
  save(generation: Generation): Promise<void>;
  forget(generation: Generation): Promise<void>;
  /** Makes `next` the cluster and stores the former one as `retired`: both or neither. */
  promote(next: Generation, retired: Generation): Promise<void>;
}

/** Blueprints and inventories of clusters. */
export interface ClusterStore {
  readonly generations: GenerationStore;
  /** The newest version; `undefined` for an unknown cluster. */
  blueprint(name: string): Promise<Blueprint | undefined>;
  /**
   * What the nodes have been given: the blueprint of the last build, with the changes that commands have made since, but without later
   * edits of the configuration. Before the first build, the newest version.
   */
  applied(name: string): Promise<Blueprint | undefined>;
  /** Records the blueprint that a build begins to apply. */
  markApplied(blueprint: Blueprint): Promise<void>;
  /** What the configuration said when it was read last; `/cluster scale` may have changed it since. */
  configured(name: string): Promise<Blueprint | undefined>;
  /**
   * Saves a blueprint of the configuration as a new version, unless it equals the newest. What `/cluster scale` changes,
   * too, is only taken over if the configuration has changed it. New sites are closed. Returns the version.
   */
  configure(blueprint: Blueprint, written?: WrittenOptions): Promise<number>;
  /** Saves the number of web servers of a cluster that has a blueprint. */
  setWebCount(name: string, count: number): Promise<number>;
  /** Saves the Linode plan of a role of a cluster that has a blueprint. */
  setMachineType(name: string, role: Role, type: string): Promise<number>;
  /** Saves the region of a cluster that has a blueprint, and that of admin1 if it is given. */
  setRegion(name: string, region: string, admin?: string): Promise<number>;
  /** Saves the size of the replicated disk of a cluster that has a blueprint. */
  setStorageMb(name: string, storageMb: number): Promise<number>;
  /** Adds a site that the configuration does not describe. @throws OpsError `bad_site` */
  addSite(name: string, site: HostedSite): Promise<number>;
  /** Replaces what is known of a site that the cluster has; with `keys`, only those. The applied blueprint gets `served`, if given. @throws OpsError `bad_site` */
  changeSite(
    name: string,
    site: HostedSite,
    keys?: readonly (keyof HostedSite)[],
    served?: HostedSite,
  ): Promise<number>;
  /** Saves whether a site is closed; also before it is added, so that it is never stored as open. */
  setSiteClosed(name: string, site: string, isClosed: boolean): Promise<number>;
  /** Saves the pause of the site with this key; `null` if it has been ended. */
  setSitePause(name: string, key: string, pause: Pause | null): Promise<number>;
  /** Takes a site out of the blueprint, if it is there. */
  removeSite(name: string, site: string): Promise<number>;
  /** `undefined` before anything was created. */
  inventory(name: string): Promise<Inventory | undefined>;
  saveInventory(inventory: Inventory): Promise<void>;
  /** Deletes blueprint and inventory. */
  forgetCluster(name: string): Promise<void>;
  /** Names of all clusters with a blueprint or an inventory, sorted. */
  list(): Promise<string[]>;
  /** The locks by people; a freeze comes first. */
  locks(): Promise<Lock[]>;
}

/** The last observation of each kind, so that the next one can show what is new. */
export interface SnapshotStore {
  /** `at` is ISO 8601, UTC. */
  last(cluster: string, kind: string): Promise<{ readonly at: string; readonly facts: Json } | undefined>;
  /** Replaces the last one; `facts` must not hold secrets. */
  keep(cluster: string, kind: string, facts: Json): Promise<void>;
  /** Deletes those of a cluster, except the one of the kind `kept`. */
  forget(cluster: string, kept?: string): Promise<void>;
}

/**
 * How far the exchange of a cluster's secrets is. `prepared`: the next ones are stored, and nobody uses them yet. `replaced`:
 * they are the current ones, and the previous ones are kept until no node needs them.
 */
export const exchangePhases = ["none", "prepared", "replaced"] as const;
export type ExchangePhase = (typeof exchangePhases)[number];

/** Makes all generated secrets of a cluster anew. Each call may be repeated. */
export interface SecretExchange {
  phase(cluster: string): Promise<ExchangePhase>;
  /** Secrets like the next ones, which are stored nowhere: a plan finds out with them what a rotation changes. */
  sample(cluster: string): Promise<GeneratedSecrets>;
  /** Whether an unfinished exchange gives sites another `SITE_SECRET`. The next one goes on with that. */
  renewsSiteSecrets(cluster: string): Promise<boolean>;
  /** Generates the next secrets; `SITE_SECRET` only after a break-in. @throws Error while the previous ones are still kept */
  prepare(cluster: string, isCompromised?: boolean): Promise<void>;
  /** The next secrets become the current ones. */
  replace(cluster: string): Promise<void>;
  /** Deletes the previous secrets. */
  finish(cluster: string): Promise<void>;
  /** Gives a node another host key at once, for a machine that is installed again: the old one is refused from now on. */
  renewHostKey(cluster: string, node: string): Promise<void>;
}

/** Settings that people typed for hosted sites, each the text of a file `.env`. */
export interface SiteSettings {
  /** `null` where there are none. */
  read(cluster: string, site: string): Promise<Secret<string> | null>;
  /** Replaces all of a site; `null` deletes them. */
  save(cluster: string, site: string, text: Secret<string> | null): Promise<void>;
  /** A key with which a site encrypts: made once, because what it has encrypted is lost without it. */
  applicationKey(cluster: string, site: string): Promise<Secret<string>>;
}

/** Keeps `SITE_SECRET`, the application's key and the settings of a removed site for its copy. Each call may be repeated. */
export interface RemovedSites {
  /** Puts them aside until a time, in milliseconds since 1970. A later site of that name gets other ones, and other passwords. */
  remove(cluster: string, site: string, kept: { readonly copy: string; readonly until: number }): Promise<void>;
  /** `null` unless they are kept for this copy. */
  find(
    cluster: string,
    site: string,
    copy: string,
  ): Promise<{ readonly generation: number; readonly hasApplicationKey: boolean } | null>;
  /** Gives them to the site that has the name now. Settings that it has already stay. */
  restore(cluster: string, site: string, copy: string): Promise<void>;
  deleteExpired(cluster: string): Promise<void>;
}

/** Addresses that let whoever knows them fetch a whole site. */
export interface ArchiveAddresses {
  /** Stores what is behind the question mark, and returns the address with a name in its place; others as they are. */
  hide(cluster: string, address: string): Promise<string>;
  /** The whole address again. */
  reveal(cluster: string, address: string): Promise<string>;
}

/** Where the backups of clusters are. It stays when a cluster is destroyed, so that it can be built again from them. */
export interface BackupAccessStore {
  /** `null` for a cluster without backups. */
  read(cluster: string): Promise<BackupAccess | null>;
  /** Backups are on from now on; with `null` off, and nothing is known of them any more. */
  save(cluster: string, access: BackupAccess | null): Promise<void>;
  /** What backups go on with when they are switched on; `null` before the first time, and while they are on. */
  readIdle(cluster: string): Promise<IdleBackups | null>;
  /** Backups are off from now on. */
  saveIdle(cluster: string, idle: IdleBackups): Promise<void>;
}

/** All secrets. They are generated at the first call, and then stay the same until they are exchanged. */
export interface Vault {
  readonly exchange: SecretExchange;
  readonly sites: SiteCertificates;
  readonly siteSettings: SiteSettings;
  readonly removedSites: RemovedSites;
  readonly deployTokens: DeployTokens;
  readonly archiveAddresses: ArchiveAddresses;
  readonly typedSecrets: TypedSecrets;
  readonly backups: BackupAccessStore;
  secrets(cluster: string): Promise<ClusterSecrets>;
  /** Access to the Linode API for fencing, from the configuration. */
  fencing(): FencingAccess | null;
  /** A new machine gets this host key, so that it is known before the first connection. */
  hostKey(cluster: string, node: string): Promise<KeyPair>;
  /** The bot's SSH key: that of a cluster whose secrets were exchanged, or the one for all others. */
  botKey(cluster?: string): Promise<KeyPair>;
  /** All public keys with which the bot may be on a cluster's nodes: two while they are exchanged. */
  botPublicKeys(cluster: string): Promise<readonly string[]>;
  /** With this key a private repository lets a site read its code. */
  deployKey(cluster: string, site: string): Promise<KeyPair>;
  /**
   * What a file holds that the configuration names: the settings of a hosted site, or the certificate of a cluster. `null` when
   * it could not be read.
   */
  configuredFile(cluster: string, site?: string): Secret<string> | null;
  /** Deletes the secrets and host keys of a cluster, unless it has backups: without them its sites could not come back. */
  forget(cluster: string): Promise<void>;
}

export interface Clock {
  /** The date, in milliseconds since 1970. It jumps when the machine's clock is set, so use it only for moments that are stored or shown. */
  now(): number;
  /** Milliseconds since an arbitrary moment. It never jumps, so use it for durations and deadlines. Only this process can compare its values. */
  readonly monotonic: () => number;
  /** Rejects with the signal's reason when it is aborted. */
  sleep(milliseconds: number, signal: AbortSignal): Promise<void>;
}

/** A node that can be connected to. */
type Reachable = InventoryNode & Pick<Node, "name">;

/** Scans ports of nodes from outside of all clusters. */
export interface PortScanner {
  /** From which it scans. */
  readonly address?: string | null;
  /** `states[address][port]`; `null` without an address to scan from. */
  scan(
    targets: readonly { readonly address: string; readonly ports: readonly number[] }[],
    signal: AbortSignal,
  ): Promise<Readonly<Record<string, Readonly<Record<number, "open" | "refused" | "silent">>>> | null>;
  /** Scans from the bot's usual address, to which SSH is open as well. */
  readonly scanAsOperator?: PortScanner["scan"];
}

/** Services available to playbooks and commands. */
export interface Services {
  readonly cloud: Cloud;
  /** Connects when the target is first used. */
  connect(cluster: string, node: Reachable): Target;
  /** Only in a run that has a `scope`, beside which runs for other sites go on. */
  readonly turns?: SiteTurns;
  readonly clusters: ClusterStore;
  readonly snapshots: SnapshotStore;
  readonly availability: AvailabilityHistory;
  readonly usage: UsageHistory;
  readonly metricHistory: MetricHistory;
  readonly monitor: MonitorReader;
  readonly runResults: RunResults;
  readonly vault: Vault;
  readonly clock: Clock;
  readonly portScanner: PortScanner;
  /** By the configuration at that moment. An engine without a bot has none. */
  readonly readBotSafeguards?: (cluster: string) => BotSafeguards;
  /** Whether nonet.yaml leaves the region of a cluster's admin1 to Nonet. */
  readonly lacksAdminRegion?: (cluster: string) => boolean;
  /** Whether the nodes are simulated, so that no time which they take is a measurement. */
  readonly isSimulated?: boolean;
}
