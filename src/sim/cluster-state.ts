import { contentPath } from "#cluster/storage/desired/content.ts";
import { pairRoles, type Role } from "#core/cluster/blueprint.ts";
import { nodesWith, type Cluster, type Node, type PairRole } from "#core/cluster/cluster.ts";
import type { DesiredItem } from "#core/cluster/operation.ts";
import { reveal, type MaybeSecret } from "#core/util/secret.ts";
import { IndexedStates } from "./indexed-states.ts";

/** The states of a simulated node, by `stateName`. Applying a change sets the desired state. */
export type NodeState = Map<string, object>;

/** A simulated cluster. */
export interface SimulatedCluster {
  readonly cluster: Cluster;
  /** By node name. */
  readonly states: ReadonlyMap<string, NodeState>;
  /** Names of the nodes whose region is cut off from the world. */
  readonly cutOff?: ReadonlySet<string>;
}

/** The key of a state. */
export const stateName = (operation: string, key: string): string => `${operation}/${key}`;

/** The states of one operation on a node. */
export function statesOf(simulated: SimulatedCluster, node: string, operation: string): Record<string, unknown>[] {
  const states = simulated.states.get(node);
  if (states instanceof IndexedStates) return states.listOf(operation) as Record<string, unknown>[];
  const found: Record<string, unknown>[] = [];
  // Every simulated answer comes by here dozens of times, so the cheapest comparison goes first.
  states?.forEach((state, name) => {
    if (name[operation.length] === "/" && name.startsWith(operation)) found.push(state as Record<string, unknown>);
  });
  return found;
}

const findState = ({ states }: SimulatedCluster, node: string, operation: string, key: string) =>
  states.get(node)?.get(stateName(operation, key)) as Record<string, unknown> | undefined;

/** Sets a state of a node without a change by Nonet. */
export function setState(
  simulated: SimulatedCluster,
  node: string,
  operation: string,
  key: string,
  state: object,
): void {
  simulated.states.get(node)?.set(stateName(operation, key), state);
}

/** The states of one operation on all nodes of a role. */
export const statesOfRole = (simulated: SimulatedCluster, role: Role, operation: string): Record<string, unknown>[] =>
  nodesWith(simulated.cluster, role).flatMap(({ name }) => statesOf(simulated, name, operation));

/** The content of a file; empty if it does not exist. */
export function textOf(simulated: SimulatedCluster, node: string, path: string): string {
  const found = findState(simulated, node, "file", path);
  return found === undefined ? "" : reveal(found["content"] as MaybeSecret);
}

/** Operations whose state survives the loss of a node, because Pacemaker, the database or DRBD replicates it. */
const shared = [
  "pacemaker configuration",
  "placement",
  "resource ban",
  "drain ban",
  "database row",
  "file system",
  "built release",
  "deleted release",
  "known host",
  "transactions",
  "history",
  "drain maintenance",
  "continued site",
];

const isShared = (name: string): boolean =>
  shared.some((operation) => name.startsWith(`${operation}/`)) || name.includes(`/${contentPath}/`);

/** Whether web servers share an item, because it is on the storage. */
export const isOnStorage = ({ role }: Node, { operation, key }: DesiredItem): boolean =>
  role === "web" && (key.startsWith(`${contentPath}/`) || operation.name === "continued site");

/** What the first web server has written to the storage, as another one sees it. */
export const readFromStorage = ({ states }: SimulatedCluster, node: Node, item: DesiredItem): object | undefined =>
  isOnStorage(node, item) ? states.get("web1")?.get(stateName(item.operation.name, item.key)) : undefined;

/** The shared states of a node. Its peers can still change them, so such a change also reaches the node's own states. */
class SharedStates extends Map<string, object> {
  readonly #own: NodeState;

  constructor(own: NodeState) {
    super();
    this.#own = own;
    for (const [name, state] of own) if (isShared(name)) super.set(name, state);
  }

  override set(name: string, state: object): this {
    if (isShared(name)) this.#own.set(name, state);
    return super.set(name, state);
  }
}

/** The states that remain when a node is off or was rebuilt. */
export const stateKeptByPeers = (states: NodeState): NodeState => new SharedStates(states);

/**
 * The active node of a pair: the first, once Pacemaker is configured, until its resources are moved. The configuration is
 * always applied through the first node.
 */
export function activeNodeOf(simulated: SimulatedCluster, role: PairRole): string | undefined {
  const [first] = nodesWith(simulated.cluster, role);
  if (first === undefined || statesOf(simulated, first.name, "pacemaker configuration").length === 0) return undefined;
  const [moved] = statesOf(simulated, first.name, "placement");
  return moved === undefined ? first.name : String(moved["node"]);
}

/** How far the file system on the replicated disk was grown: both nodes of the pair see what one of them did. */
export function grownStorage(simulated: SimulatedCluster): Record<string, unknown> | undefined {
  const states = statesOfRole(simulated, "nfs", "storage size");
  return states.toSorted((a, b) => Number(b["storageMb"]) - Number(a["storageMb"]))[0];
}

/** Whether a unit is running: `nginx` or `nginx.service`. Once configured, Pacemaker controls MariaDB. */
export function isRunning(simulated: SimulatedCluster, node: string, unit: string): boolean {
  const name = /\.(service|socket|timer|mount)$/.test(unit) ? unit : `${unit}.service`;
  if (
    name === "mariadb.service" &&
    activeNodeOf(simulated, "db") !== undefined &&
    isRunning(simulated, node, "pacemaker")
  ) {
    const bans = statesOfRole(simulated, "db", "resource ban");
    return !bans.some((ban) => ban["resource"] === "mariadb-clone" && ban["node"] === node && ban["banned"] === true);
  }
  return findState(simulated, node, "systemd unit", name)?.["running"] === true;
}

/** Whether an address is the floating one of the load balancers, which Pacemaker may have before the inventory does. */
function isAnnounced(simulated: SimulatedCluster, address: string): boolean {
  const { lb } = simulated.cluster.floating;
  if (lb.isOwn !== true) return lb.address === address;
  const [configuration] = statesOf(simulated, "lb1", "pacemaker configuration");
  return String(configuration?.["resources"]).includes(`value="${address}"`);
}

/** The node with an address, which may be a floating one, and the address's network interface. */
export function nodeAt(simulated: SimulatedCluster, address: string): { node: Node; nic: "eth0" | "eth1" } | undefined {
  for (const role of pairRoles) {
    const floating = simulated.cluster.floating[role];
    if (role === "lb" ? !isAnnounced(simulated, address) : floating.address !== address) continue;
    const active = activeNodeOf(simulated, role);
    const node = simulated.cluster.nodes.find(({ name }) => name === active);
    if (node !== undefined) return { node, nic: floating.nic };
  }
  for (const node of simulated.cluster.nodes) {
    if (node.ipv4.address === address || node.ipv6?.address === address) return { node, nic: "eth0" };
    if (node.privateIp === address) return { node, nic: "eth1" };
  }
  return undefined;
}
