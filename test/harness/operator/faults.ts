import { systems } from "#cluster/machine/desired/debian.ts";
import { nodesWith, pairRoles, type Node } from "#core/cluster/cluster.ts";
import { activeNodeOf, isRunning, type SimulatedCluster } from "#sim/cluster-state.ts";
import {
  fillDisk,
  fullDiskOf,
  hasInsertedRule,
  insertFirewallRule,
  replicationStopOf,
  stopReplication,
  stopUnit,
} from "#sim/faults.ts";
import { writeTransactions } from "#sim/transactions.ts";

interface FaultKind {
  /** Nodes, parts in a pair as they are when the fault falls, or a role for all its nodes. Drawn as often as they are listed. */
  readonly targets: readonly string[];
  /** The periodic check that finds it; without one, every round does. */
  readonly check?: string;
  /** Played only when it is named. */
  readonly isNeverDrawn?: true;
  /** Whether its repair needs backups. */
  readonly needsBackups?: true;
}

interface NodeFault extends FaultKind {
  readonly inflict: (simulated: SimulatedCluster, node: Node) => void;
  readonly isOn: (simulated: SimulatedCluster, node: Node) => boolean;
}

const ofPairs = pairRoles.flatMap((role) => [`active-${role}`, `standby-${role}`]);

const createStop = (targets: readonly string[], findUnit: (node: Node) => string): NodeFault => ({
  targets,
  inflict: (simulated, node) => stopUnit(simulated, node.name, findUnit(node)),
  isOn: (simulated, node) => !isRunning(simulated, node.name, findUnit(node)),
});

/** What happens on a node that has power. */
export const nodeFaults = {
  "stop-nginx": createStop(["web1", "web2", "web", "standby-lb"], () => "nginx"),
  "stop-php": createStop(["web1", "web2", "web"], ({ os }) => systems[os].phpUnit),
  "stop-pacemaker": createStop(ofPairs, () => "pacemaker"),
  "stop-fencing": createStop(["admin1"], () => "nonet-fencing"),
  "stop-replication": {
    targets: ["standby-db"],
    inflict(simulated, { name }) {
      stopReplication(simulated, name, { code: 1205, text: "Lock wait timeout exceeded; try restarting transaction" });
      writeTransactions(simulated, 37);
    },
    isOn: (simulated, { name }) => replicationStopOf(simulated, name) !== undefined,
  },
  "stray-rule": {
    targets: ["active-db", "active-db", "standby-db", "active-lb", "active-nfs", "web1", "admin1"],
    check: "firewall",
    inflict: (simulated, { name }) =>
      insertFirewallRule(simulated, name, "-A INPUT -p tcp -m tcp --dport 3306 -j ACCEPT"),
    isOn: (simulated, { name }) => hasInsertedRule(simulated, name),
  },
  "fill-disk": {
    targets: ["web2", "active-db", "standby-lb", "admin1"],
    check: "disks",
    inflict: (simulated, { name }) => fillDisk(simulated, name, 0.02),
    isOn: (simulated, { name }) => fullDiskOf(simulated, name) !== undefined,
  },
} satisfies Record<string, NodeFault>;

/** What happens without a command. */
export type InflictedFault = keyof typeof nodeFaults | "power" | "lose-region";
export type FaultName = InflictedFault | "drain";

/** A fault that has fallen on a node, or on the region. */
export interface StruckFault {
  readonly fault: FaultName;
  readonly node: string;
}

/** `power db1`, as the real state lists it. */
export const formatFault = ({ fault, node }: StruckFault): string => `${fault} ${node}`;

export const faultKinds: Readonly<Record<FaultName, FaultKind>> = {
  power: { targets: [...ofPairs, "active-db", "active-db", "db", "db", "lb", "nfs", "web", "web1", "web2", "admin1"] },
  ...nodeFaults,
  // It leaves no node for a second fault.
  "lose-region": { targets: ["region"], isNeverDrawn: true, needsBackups: true },
  // Somebody gives `/node drain`. That raises no alert, but the node does not take over.
  drain: { targets: pairRoles.map((role) => `standby-${role}`), isNeverDrawn: true },
};

export const findRole = (target: string): string => target.replaceAll(/^\w+-|\d+$/g, "");

/** The nodes that a target means now. */
export function findTargets(simulated: SimulatedCluster, target: string): Node[] {
  const role = pairRoles.find((one) => target.endsWith(`-${one}`));
  if (role === undefined) return simulated.cluster.nodes.filter((node) => [node.name, node.role].includes(target));
  const active = activeNodeOf(simulated, role);
  return nodesWith(simulated.cluster, role).filter(({ name }) => (name === active) === target.startsWith("active"));
}
