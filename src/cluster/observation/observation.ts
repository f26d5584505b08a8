import { type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { z } from "zod";
import type { Role } from "#core/cluster/blueprint.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { valueIfKnown, type Observed } from "#core/cluster/fact.ts";
import type { SiteHealth } from "#core/monitoring/site-health.ts";
import { joinWithAnd } from "#core/util/format.ts";
import type { Interfaces } from "../machine/ops/facts/address.ts";
import type { DatabaseState } from "../database/ops/facts/database.ts";
import type { DrbdState } from "../storage/ops/facts/drbd.ts";
import type { FileSystem } from "../machine/ops/facts/file-systems.ts";
import type { PairStatus } from "../pair/ops/facts/pacemaker-status.ts";
import type { QuorumState } from "../pair/ops/facts/quorum.ts";
import type { ArpReplies } from "../pair/ops/facts/arp.ts";
import { Finding } from "./finding.ts";
import type { SyncState } from "../pair/ops/facts/sync-state.ts";
import type { HostState } from "../machine/ops/facts/host.ts";

/** State of one node. Members that do not apply to its role are absent. */
export interface NodeObservation {
  readonly node: Node;
  readonly interfaces: Observed<Interfaces>;
  readonly units: Observed<Readonly<Record<string, string>>>;
  readonly database?: Observed<DatabaseState | null>;
  readonly drbd?: Observed<DrbdState | null>;
  readonly sync?: Observed<SyncState>;
  readonly quorum?: Observed<QuorumState | null>;
  /** Corosync ids of the peers that it receives messages from; queried when a peer may be down. */
  readonly heard?: Observed<readonly number[] | null>;
  readonly pair?: Observed<PairStatus>;
  readonly wire?: Observed<ArpReplies>;
  /**
   * The node's file systems. Only read for `/cluster status`; monitoring reads them less often, in a periodic check.
   */
  readonly disks?: Observed<readonly FileSystem[]>;
  /** The node's load. Only read for `/cluster status`. */
  readonly host?: Observed<HostState>;
  /** Why the balancers do not use this web server. Only read for `/cluster status`. */
  readonly leftOut?: Observed<string | null>;
  /** The addresses of the web servers in a balancer's configuration. Only read for `/cluster status`. */
  readonly upstreams?: Observed<readonly string[]>;
  /** Why the node is unreachable; `null` when it answered. */
  readonly failure: string | null;
}

/** State of the cluster at Linode. */
export interface ProviderObservation {
  /** Machine id -> its state: `running`, `offline` … */
  readonly machines: Readonly<Record<number, string>>;
  /** By load balancer: addresses that are routed to it, and shared addresses that it can take over. */
  readonly addresses: Readonly<Record<string, { readonly own: readonly string[]; readonly shared: readonly string[] }>>;
}

export interface ClusterObservation {
  readonly cluster: Cluster;
  readonly observations: readonly NodeObservation[];
  readonly provider: Observed<ProviderObservation>;
  /** The health of the sites as visitors see it; absent when only the nodes were queried. */
  readonly sites?: readonly SiteHealth[];
}

/**
 * A row of the status table: one subject, and what Linode (`provider`), Pacemaker, the nodes and network probes
 * (`wire`) report about it. A cell is `–` where its source does not apply.
 */
export const ConsistencyRow = z.object({
  /** Identifies the row, and is the same in every cluster: `address lb`, `node db1`. */
  key: z.string(),
  what: z.string(),
  provider: z.string(),
  pacemaker: z.string(),
  /** Reported by the nodes: kernel, MariaDB, DRBD, Corosync. */
  node: z.string(),
  wire: z.string(),
  findings: z.array(Finding).readonly(),
});
export type ConsistencyRow = Readonly<z.infer<typeof ConsistencyRow>>;

export const nodeRowKey = (name: string): string => `node ${name}`;

/** Cells for unknown values, and for those that do not apply. */
export const unknownCell = "unknown";
export const emptyCell = "–";

/** A row in which the sources that are left out do not apply. */
export function createRow(
  row: Pick<ConsistencyRow, "key" | "what" | "findings"> & Partial<ConsistencyRow>,
): ConsistencyRow {
  const { key, what, provider = emptyCell, pacemaker = emptyCell, node = emptyCell, wire = emptyCell, findings } = row;
  return { key, what, provider, pacemaker, node, wire, findings };
}

/** Names of nodes in a cell: `lb1`, `lb1 and lb2`, `none`. */
export const nodeNamesCell = (names: readonly string[]): string => (names.length === 0 ? "none" : joinWithAnd(names));

export const observationsOfRole = ({ observations }: ClusterObservation, role: Role): NodeObservation[] =>
  observations.filter(({ node }) => node.role === role);

type Reports<K extends keyof NodeObservation> = readonly Pick<NodeObservation, "node" | K>[];

/** The names of the nodes that report this address on one of their interfaces. */
export const addressHolders = (observations: Reports<"interfaces">, address: string): string[] =>
  observations.flatMap(({ node, interfaces }) =>
    valueIfKnown(interfaces)?.addresses.some((held) => held.address === address) ? [node.name] : [],
  );

/** Names of the nodes whose database accepts writes. */
export const writableDatabases = (observations: Reports<"database">): string[] =>
  observations.flatMap(({ node, database }) => (valueIfKnown(database)?.readOnly === false ? [node.name] : []));

/** Names of the nodes whose replicated disk is primary. */
export const primaryDisks = (observations: Reports<"drbd">): string[] =>
  observations.flatMap(({ node, drbd }) => (valueIfKnown(drbd)?.role === "Primary" ? [node.name] : []));

/** The databases that answer, with their state. */
export const databaseStates = (observations: Reports<"database">) =>
  observations.flatMap(({ node, database }) => {
    const state = valueIfKnown(database);
    return state ? [{ node, state }] : [];
  });

/** State of a machine at Linode; `unknown` without an answer, `gone` when it is deleted. */
export const providerMachine = ({ provider }: Pick<ClusterObservation, "provider">, { linodeId }: Node): string =>
  provider.known ? (provider.value.machines[linodeId] ?? "gone") : "unknown";

/**
 * An `unknown` finding, with the reason, for each node that is unreachable or did not report the value that `pick`
 * selects.
 */
export function missingObservations<O extends Pick<NodeObservation, "node" | "failure">>(
  observations: readonly O[],
  pick: (observation: O) => Observed<unknown> | undefined,
): Finding[] {
  return observations.flatMap((observation): Finding[] => {
    const observed = pick(observation);
    const { name } = observation.node;
    if (observation.failure !== null) return [{ level: "unknown", message: `${name} is unreachable`, nodes: [name] }];
    if (observed === undefined || observed.known) return [];
    return [{ level: "unknown", message: `${name}: ${observed.why}`, nodes: [name] }];
  });
}

/** The table cell that names the holders, followed by the nodes of unknown state: `lb1`, or `lb1, lb2 unknown`. */
export function kernelCell(
  observations: readonly NodeObservation[],
  pick: (observation: NodeObservation) => Observed<unknown> | undefined,
  holders: readonly string[],
): string {
  const unknown = observations.flatMap((observation) =>
    pick(observation)?.known === true ? [] : [`${observation.node.name} unknown`],
  );
  return unknown.length === observations.length ? unknownCell : [nodeNamesCell(holders), ...unknown].join(", ");
}

interface ResourceLocations {
  readonly names: readonly string[];
  readonly text: string;
  /** A finding about this subject if the nodes give different answers. */
  readonly findDisagreement: (subject: AlertSubject) => Finding[];
}

/** Where a resource runs, according to each node of the pair. */
export function resourceLocations(
  observations: readonly NodeObservation[],
  resource: string,
  role?: string,
): ResourceLocations {
  const views = observations.flatMap((observation) => {
    const pair = valueIfKnown(observation.pair);
    if (pair === undefined) return [];
    const locations = (pair.running[resource] ?? []).filter((location) => role === undefined || location.role === role);
    return [{ by: observation.node.name, names: locations.map(({ node }) => node).toSorted() }];
  });
  const [first, ...others] = views;
  if (first === undefined) return { names: [], text: unknownCell, findDisagreement: () => [] };
  if (others.every(({ names }) => names.join() === first.names.join())) {
    return { names: first.names, text: nodeNamesCell(first.names), findDisagreement: () => [] };
  }
  const text = views.map(({ by, names }) => `${by} reports ${nodeNamesCell(names)}`).join("; ");
  const message = `${nodeNamesCell(views.map(({ by }) => by))} disagree where ${resource} runs (${text})`;
  const names = [...new Set(views.flatMap((view) => view.names))];
  return {
    names,
    text,
    findDisagreement: (subject) => [{ level: "split", message, subject, nodes: views.map(({ by }) => by) }],
  };
}
