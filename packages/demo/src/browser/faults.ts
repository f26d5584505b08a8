import { setTimeout } from "node:timers/promises";
import { nodesWith, type Node } from "#core/cluster/cluster.ts";
import { activeNodeOf } from "#sim/cluster-state.ts";
import {
  fillDisk,
  fullDiskOf,
  hasInsertedRule,
  insertFirewallRule,
  replicationStopOf,
  stopReplication,
} from "#sim/faults.ts";
import { historyOf } from "#sim/history.ts";
import { beginRush, countRequests } from "#sim/traffic.ts";
import { writeTransactions } from "#sim/transactions.ts";
import { cutOffRegion } from "../simulated-access.ts";
import { clusterName } from "./settings.ts";
import { isCutOff, isOff, runPacemaker, type World } from "./world.ts";

/** A way to break the cluster. It changes the simulated nodes, and tells Nonet nothing. */
export interface Fault {
  readonly id: string;
  /** On its button; `short` on phones. */
  readonly label: string;
  readonly short: string;
  /** On a node that has it. */
  readonly mark: string;
  /** Why it cannot be inflicted on a cluster that is built and can be reached, as a sentence. */
  readonly findObstacle?: (world: World) => string | undefined;
  readonly inflict: (world: World) => Promise<void> | void;
  readonly isOn: (world: World, node: Node) => boolean;
  /** Whether a node that has it does not answer, so that its other faults cannot show. */
  readonly silencesNode?: true;
  /** The first words of the key of its alert. */
  readonly alert: (node: string) => string;
  /** The commands that show it, and that end it. */
  readonly inspect: (node: string) => string;
  /** Missing where only the card of the inspection knows it. */
  readonly repair?: (node: string) => string;
  /** For a fault that also ends without Nonet: its button ends it while it lasts, under these labels. */
  readonly ending?: Pick<Fault, "label" | "short"> & {
    readonly lasts: (world: World) => boolean;
    readonly end: (world: World) => void;
  };
}

function findDatabase({ simulated }: World, which: "active" | "standby"): Node {
  const active = activeNodeOf(simulated, "db");
  const found = nodesWith(simulated.cluster, "db").find(({ name }) => (name === active) === (which === "active"));
  if (found === undefined) throw new TypeError(`there is no ${which} database`);
  return found;
}

/** The web server whose disk is filled: the second one, if the cluster still has two. */
function findWebServer({ simulated }: World): Node {
  const [first, second = first] = nodesWith(simulated.cluster, "web");
  if (second === undefined) throw new TypeError("there is no web server");
  return second;
}

/** A database keeps the active role while it is off if its peer cannot take over. */
function describeLostDatabase(world: World): string | undefined {
  const active = findDatabase(world, "active");
  return isOff(world, active) ? `No database is active while ${active.name} is off.` : undefined;
}

const isOverloaded = ({ simulated }: World): boolean => countRequests(simulated, Date.now()).turnedAway > 0;

/** How long simulated Pacemaker takes to miss a node. At once, one check could find both databases active. */
const takeoverMs = 300;

const inspectReplication = (): string => `/inspect replication ${clusterName}`;

export const faults: readonly Fault[] = [
  {
    id: "power",
    label: "Cut the power of the active database",
    short: "Cut power",
    mark: "off",
    findObstacle: describeLostDatabase,
    async inflict(world) {
      const context = { signal: AbortSignal.timeout(60_000), report: () => undefined };
      await world.cloud.shutdown(findDatabase(world, "active").linodeId, context);
      await setTimeout(takeoverMs);
      runPacemaker(world);
    },
    isOn: isOff,
    silencesNode: true,
    alert: (node) => `node ${node} gone`,
    inspect: inspectReplication,
    repair: (node) => `/node rejoin ${clusterName} ${node}`,
  },
  {
    id: "firewall",
    label: "Add a stray firewall rule",
    short: "Stray rule",
    mark: "stray rule",
    findObstacle(world) {
      const { name } = findDatabase(world, "active");
      const repeated = hasInsertedRule(world.simulated, name) ? `${name} already has the rule.` : undefined;
      return describeLostDatabase(world) ?? repeated;
    },
    inflict(world) {
      const rule = "-A INPUT -p tcp -m tcp --dport 3306 -j ACCEPT";
      insertFirewallRule(world.simulated, findDatabase(world, "active").name, rule);
    },
    isOn: ({ simulated }, { name }) => hasInsertedRule(simulated, name),
    alert: (node) => `firewall ${node}`,
    inspect: () => `/inspect iptables ${clusterName}`,
    repair: () => `/repair firewall ${clusterName}`,
  },
  {
    id: "replication",
    label: "Stop replication",
    short: "Stop replication",
    mark: "stopped",
    findObstacle(world) {
      const off = nodesWith(world.simulated.cluster, "db").find((node) => isOff(world, node));
      if (off !== undefined) return `Nothing replicates while ${off.name} is off.`;
      const { name } = findDatabase(world, "standby");
      return replicationStopOf(world.simulated, name) === undefined
        ? undefined
        : `Replication has already stopped on ${name}.`;
    },
    inflict(world) {
      const error = { code: 1205, text: "Lock wait timeout exceeded; try restarting transaction" };
      stopReplication(world.simulated, findDatabase(world, "standby").name, error);
      // Customers go on ordering.
      writeTransactions(world.simulated, 37);
    },
    isOn: ({ simulated }, { name }) => replicationStopOf(simulated, name) !== undefined,
    alert: (node) => `database replication ${node}`,
    inspect: inspectReplication,
    repair: () => `/repair standby ${clusterName}`,
  },
  {
    id: "disk",
    label: "Fill a disk",
    short: "Fill a disk",
    mark: "disk full",
    findObstacle(world) {
      const { name } = findWebServer(world);
      return fullDiskOf(world.simulated, name) === undefined ? undefined : `The disk of ${name} is already full.`;
    },
    inflict: (world) => fillDisk(world.simulated, findWebServer(world).name, 0.02),
    isOn: ({ simulated }, { name }) => fullDiskOf(simulated, name) !== undefined,
    alert: (node) => `disk ${node}`,
    inspect: (node) => `/inspect disk ${clusterName} ${node}`,
    repair: (node) => `/repair disk ${clusterName} ${node}`,
  },
  {
    id: "rush",
    label: "Send a rush of visitors",
    short: "Send a rush",
    mark: "overloaded",
    findObstacle: (world) => (isOverloaded(world) ? "The web servers are already overloaded." : undefined),
    inflict: ({ simulated }) => beginRush(simulated),
    isOn: (world, { role }) => role === "web" && isOverloaded(world),
    alert: () => "load",
    inspect: () => `/cluster capacity ${clusterName}`,
  },
  {
    id: "region",
    label: "Take the region away",
    short: "Lose region",
    mark: "cut off",
    inflict(world) {
      // The orders since the last backup, which only these machines have.
      if (describeLostDatabase(world) === undefined) writeTransactions(world.simulated, 12);
      cutOffRegion(world.machines, world.simulated);
    },
    isOn: ({ machines }, { linodeId }) => machines.cutOff.has(linodeId),
    silencesNode: true,
    alert: () => "region",
    inspect: () => `/cluster status ${clusterName}`,
    repair: () => `/failover region ${clusterName}`,
    ending: {
      label: "Bring the region back",
      short: "Region back",
      // The region stays away after the cluster has left it.
      lasts: ({ machines }) => machines.cutOff.size > 0,
      end(world) {
        world.machines.cutOff.clear();
        runPacemaker(world);
      },
    },
  },
];

/** How a fault can be ended now; `undefined` unless it lasts. */
export const findEnding = (world: World | null, { ending }: Fault): Fault["ending"] =>
  world !== null && ending?.lasts(world) === true ? ending : undefined;

/** Why the button of a fault can do nothing now, as a sentence; `undefined` if it can. */
export function findObstacle(world: World | null, fault: Fault): string | undefined {
  if (world === null) return "Build the cluster first.";
  if (findEnding(world, fault) !== undefined) return undefined;
  if (isCutOff(world)) return "The region is cut off.";
  // The history comes with the data, which new machines get last.
  if (historyOf(world.simulated) === undefined) return "The new machines have no data yet.";
  return fault.findObstacle?.(world);
}

/** The faults that show on a node. */
export function listFaultsOf(world: World, node: Node): Fault[] {
  const all = faults.filter(({ isOn }) => isOn(world, node));
  // The loss of the region, which is listed last, also hides that a node is off.
  const silencing = all.findLast(({ silencesNode }) => silencesNode);
  return silencing === undefined ? all : [silencing];
}
