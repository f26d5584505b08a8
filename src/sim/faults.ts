import { freedSpace } from "#cluster/machine/ops/freed-space.ts";
import { movableResources } from "#cluster/pair/checks/movable-resources.ts";
import {
  lacksFloatingAddress,
  nodesWith,
  pairRoles,
  type Node,
  type PairRole,
  type Role,
} from "#core/cluster/cluster.ts";
import type { DesiredItem } from "#core/cluster/operation.ts";
import { isPairRole } from "#core/cluster/roles.ts";
import { hasEnded } from "#core/cluster/temporary-rules.ts";
import { drainBan } from "#cluster/pair/ops/drain.ts";
import type { SqlError } from "#cluster/database/ops/facts/database.ts";
import type { Placement } from "#cluster/pair/ops/placement.ts";
import type { FencingEvent } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import {
  stateName,
  activeNodeOf,
  isRunning,
  setState,
  statesOf,
  statesOfRole,
  type SimulatedCluster,
} from "./cluster-state.ts";
import { transactionsOf, type Transactions } from "./transactions.ts";

// What happens to simulated nodes without Nonet. Each changes only their state; checks find it as on real nodes.

/**
 * A database whose replication has stopped would lose writes, so `db_writer` does not start there. Pacemaker bans a
 * drained node from being active, and lb2 while there is no floating address.
 */
export const refusesTakeover = (simulated: SimulatedCluster, { name }: Node): boolean =>
  replicationStopOf(simulated, name) !== undefined ||
  isBannedByDrain(simulated, name) ||
  (name === "lb2" && lacksFloatingAddress(simulated.cluster));

const isBannedByDrain = (simulated: SimulatedCluster, node: string): boolean =>
  statesOf(simulated, node, drainBan.name)
    .map((state) => drainBan.state.parse(state))
    .some((ban) => ban.node === node && !hasEnded(ban, Date.now()));

/** Makes the other node of a pair active, as Pacemaker does when the active one is lost. If it refuses, the role waits for that one. */
function takeOver(simulated: SimulatedCluster, role: PairRole): void {
  const pair = nodesWith(simulated.cluster, role);
  const from = activeNodeOf(simulated, role);
  const [first] = pair;
  const peer = pair.find(({ name }) => name !== from);
  if (from === undefined || first === undefined || peer === undefined) throw new TypeError(`no ${role} is active`);
  if (refusesTakeover(simulated, peer)) return;
  const moved: Placement = { ...movableResources[role], from, node: peer.name, pinned: false };
  setState(simulated, first.name, "placement", moved.resource, moved);
}

/** Has the peer of a node take over, if the node is the active one of a pair. */
export function takeOverFrom(simulated: SimulatedCluster, node: string): void {
  const role = pairRoles.find((one) => activeNodeOf(simulated, one) === node);
  if (role !== undefined) takeOver(simulated, role);
}

/** Moves a role from a node that cannot have it to a peer that can, as Pacemaker does. */
function placeRole(simulated: SimulatedCluster, role: PairRole, isOn: (node: Node) => boolean): void {
  const canBeActive = (node: Node) =>
    isOn(node) &&
    isRunning(simulated, node.name, "pacemaker") &&
    !statesOf(simulated, node.name, "standby").some(({ standby }) => standby === true) &&
    !isBannedByDrain(simulated, node.name);
  const able = nodesWith(simulated.cluster, role).filter(canBeActive);
  if (able.length === 1 && able[0]?.name !== activeNodeOf(simulated, role)) takeOver(simulated, role);
}

/** Lets Pacemaker react in all pairs. */
export function placeRoles(simulated: SimulatedCluster, isOn: (node: Node) => boolean): void {
  for (const role of pairRoles) placeRole(simulated, role, isOn);
}

/**
 * Gives both nodes of a pair a change of a drain, which was made through one of them, as Pacemaker does with its
 * configuration. A node whose ban has ended then takes over if the active node is lost.
 */
export function shareDrain(simulated: SimulatedCluster, { role }: Node, { operation, key, want }: DesiredItem): void {
  if (!isPairRole(role)) return;
  for (const { name } of nodesWith(simulated.cluster, role)) setState(simulated, name, operation.name, key, want);
  // Pacemaker does not run on a node that is off.
  if (operation.name === drainBan.name) placeRole(simulated, role, () => true);
}

/** Fences a node: its peer takes over and remembers the event. The node is back at once. */
export function fenceNode(simulated: SimulatedCluster, node: string, by: string): void {
  takeOverFrom(simulated, node);
  const event: FencingEvent = { target: node, action: "reboot", status: "success", at: new Date().toISOString(), by };
  setState(simulated, by, "fencing event", node, event);
}

/** The last fencing of each node of a pair. */
export const fencingHistoryOf = (simulated: SimulatedCluster, role: Role): FencingEvent[] =>
  statesOfRole(simulated, role, "fencing event") as unknown as FencingEvent[];

/** Puts an IPv4 rule before all others, as `iptables -I` does. @param rule as iptables-save prints it */
export function insertFirewallRule(simulated: SimulatedCluster, node: string, rule: string): void {
  const [held = {}] = statesOf(simulated, node, "firewall");
  const v4 = String(held["v4"]);
  const changed = v4.replace(/^(?=-A )/m, () => `${rule}\n`);
  setState(simulated, node, "firewall", "iptables", { ...held, v4: changed, savedV4: held["savedV4"] ?? v4 });
}

/** Stops a service, as `systemctl stop` does. */
export function stopUnit(simulated: SimulatedCluster, node: string, unit: string): void {
  const name = unit.endsWith(".service") ? unit : `${unit}.service`;
  const held = simulated.states.get(node)?.get(stateName("systemd unit", name));
  setState(simulated, node, "systemd unit", name, { ...held, running: false });
}

/** What a boot undoes: enabled services run again, and the firewall has its saved rules. */
export function undoByBoot(simulated: SimulatedCluster, node: string): void {
  const states = simulated.states.get(node);
  for (const [name, state] of states ?? []) {
    const isEnabled = name.startsWith(stateName("systemd unit", "")) && "enabled" in state && state.enabled === true;
    if (isEnabled && "running" in state && state.running === false) states?.set(name, { ...state, running: true });
  }
  const [{ savedV4, ...held } = {}] = statesOf(simulated, node, "firewall");
  if (savedV4 !== undefined) setState(simulated, node, "firewall", "iptables", { ...held, v4: savedV4 });
}

/** Where replication has stopped, and why. Starting it again forgets both. */
export interface ReplicationStop {
  readonly applied: Transactions;
  readonly error: SqlError;
}

/** Stops a database from applying what it receives. With an error, because nodes restart replication that has none. */
export function stopReplication(simulated: SimulatedCluster, node: string, error: SqlError): void {
  const [held = {}] = statesOf(simulated, node, "replication");
  const stop: ReplicationStop = { applied: transactionsOf(simulated), error };
  setState(simulated, node, "replication", String(held["masterHost"]), { ...held, running: false, stop });
}

export const replicationStopOf = (simulated: SimulatedCluster, node: string): ReplicationStop | undefined =>
  statesOf(simulated, node, "replication")[0]?.["stop"] as ReplicationStop | undefined;

/** Fills the system disk of a node, with a log, until that is emptied. @param free the share that is left */
export function fillDisk(simulated: SimulatedCluster, node: string, free: number): void {
  simulated.states.get(node)?.delete(stateName(freedSpace.name, "large logs"));
  setState(simulated, node, "full disk", "/", { free });
}

/** The share of a node's system disk that is left; `undefined` unless it was filled. */
export const fullDiskOf = (simulated: SimulatedCluster, node: string): number | undefined =>
  statesOf(simulated, node, freedSpace.name).some(({ kind }) => kind === "large logs")
    ? undefined
    : (statesOf(simulated, node, "full disk")[0]?.["free"] as number | undefined);

/** Whether a node runs rules that it would not have after a restart. */
export const hasInsertedRule = (simulated: SimulatedCluster, node: string): boolean =>
  statesOf(simulated, node, "firewall").some((held) => "savedV4" in held);
