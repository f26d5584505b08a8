import { storeSampleBackups } from "#packages/demo/src/sample-backups.ts";
import { cutOffRegion, findSimulatedCluster, type SimulatedMachines } from "#packages/demo/src/simulated-access.ts";
import type { NodeAccess } from "#bot/bot.ts";
import type { Cloud } from "#core/cluster/cloud.ts";
import { isDrained, isLeftOut, pairRoles, type Node } from "#core/cluster/cluster.ts";
import { systemClock } from "#engine/clock.ts";
import { activeNodeOf, isRunning } from "#sim/cluster-state.ts";
import { placeRoles, undoByBoot } from "#sim/faults.ts";
import { requestPages } from "#sim/requests.ts";
import type { State } from "#store/state.ts";
import { findRole, findTargets, nodeFaults, type InflictedFault } from "./faults.ts";
import { followRounds, type Rounds } from "./rounds.ts";

/** The real state, found out without asking the bot. */
export interface Truth {
  readonly isServed: boolean;
  /** The nodes without power, or the region that is lost. */
  readonly off: readonly string[];
  /** For each pair, the node that has its role, or had it last. */
  readonly active: readonly string[];
  /** All that is wrong, such as `power db1`; empty when the cluster is healthy. */
  readonly wrong: readonly string[];
}

export type World = ReturnType<typeof createWorld>;

const context = { signal: new AbortController().signal, report: () => undefined };

/** The simulated cluster `demo` as the judge has it: it breaks nodes, and knows how they are. */
export function createWorld(machines: SimulatedMachines) {
  let bot: { readonly state: State; readonly cloud: Cloud; readonly rounds: Rounds } | undefined;
  let changes = 0;
  const isOff = ({ linodeId }: Node) => machines.off.has(linodeId);

  function getBot() {
    if (bot === undefined) throw new Error("no bot was opened yet");
    return bot;
  }

  async function findCluster(off = machines.off) {
    const simulated = await findSimulatedCluster(getBot().state.clusters, { ...machines, off }, "demo");
    if (simulated === undefined) throw new Error("the cluster is gone");
    return simulated;
  }

  /** Lets Pacemaker react to what has happened. */
  async function settle(): Promise<void> {
    const simulated = await findCluster(new Set());
    if (simulated.cutOff?.size === 0) placeRoles(simulated, (node) => !isOff(node));
  }

  async function follow(change: Promise<void>): Promise<void> {
    await change;
    changes += 1;
    await settle();
  }

  const wrap =
    (access: NodeAccess): NodeAccess =>
    async (state, ...rest) => {
      const { cloud, connect, ...others } = await access(state, ...rest);
      bot = { state, cloud, rounds: followRounds(state) };
      const connectFollowed: typeof connect = (...to) => {
        const target = connect(...to);
        return { ...target, apply: (...change) => follow(target.apply(...change)) };
      };
      const boot: Cloud["boot"] = async (id, ...more) => {
        const simulated = await findCluster(new Set());
        const node = simulated.cluster.nodes.find(({ linodeId }) => linodeId === id);
        if (node !== undefined && isOff(node)) undoByBoot(simulated, node.name);
        await follow(cloud.boot(id, ...more));
      };
      return { ...others, clock: systemClock, connect: connectFollowed, cloud: { ...cloud, boot } };
    };

  /** Returns the region that it has struck, or the nodes: none that is off, or has this fault already. */
  async function inflict(fault: InflictedFault, target: string): Promise<string[]> {
    const simulated = await findCluster();
    if (fault === "lose-region") {
      await storeSampleBackups(getBot().cloud, await getBot().state.vault.backups.read("demo"));
      cutOffRegion(machines, simulated);
      return [simulated.cluster.blueprint.regions.cluster];
    }
    const struck = findTargets(simulated, target).filter(
      (node) => !isOff(node) && (fault === "power" || !nodeFaults[fault].isOn(simulated, node)),
    );
    if (fault === "power") await Promise.all(struck.map(({ linodeId }) => getBot().cloud.shutdown(linodeId, context)));
    else for (const node of struck) nodeFaults[fault].inflict(simulated, node);
    await settle();
    return struck.map(({ name }) => name);
  }

  async function readTruth(): Promise<Truth> {
    const simulated = await findCluster();
    const { nodes, floating } = simulated.cluster;
    const pages = requestPages(simulated, "192.0.2.1", { url: `https://${floating.lb.address}/`, times: 2 });
    const isServed = pages.every(({ status }) => status === 200);
    const region = simulated.cluster.blueprint.regions.cluster;
    const active = pairRoles.flatMap((role) => {
      const node = activeNodeOf(simulated, role);
      // Pacemaker gives the public address only to a load balancer whose nginx runs.
      return node === undefined || (role === "lb" && !isRunning(simulated, node, "nginx")) ? [] : [node];
    });
    if (nodes.some(({ linodeId }) => machines.cutOff.has(linodeId)))
      return { isServed, active, off: [region], wrong: [`lose-region ${region}`] };
    const known = Object.entries(nodeFaults);
    const listFaults = (node: Node): string[] => {
      if (isOff(node)) return ["power"];
      const possible = known.filter(([, { targets }]) => targets.some((target) => findRole(target) === node.role));
      const found = possible.filter(([, { isOn }]) => isOn(simulated, node)).map(([name]) => name);
      return [...found, ...(isDrained(node) ? ["drained"] : []), ...(isLeftOut(node) ? ["left-out"] : [])];
    };
    const wrong = nodes.flatMap((node) => listFaults(node).map((fault) => `${fault} ${node.name}`));
    const off = nodes.filter(isOff).map(({ name }) => name);
    return { isServed, active, off, wrong: isServed ? wrong : [...wrong, "visitors are not served"] };
  }

  return {
    wrap,
    inflict,
    readTruth,
    /** The names of the nodes that a target means now. */
    findNodes: async (target: string) => findTargets(await findCluster(), target).map(({ name }) => name),
    onRound: (listener: Parameters<Rounds["onRound"]>[0]) => getBot().rounds.onRound(listener),
    waitForRound: () => getBot().rounds.waitForNext(),
    /** How often the bot has changed or booted a node. */
    countChanges: () => changes,
    /** Whether the newest run is one that only reads. The judge's own runs do not count. */
    async isLastRunReading(): Promise<boolean> {
      const newest = "select risk from runs where actor in ('alice', 'bob') order by created_at desc limit 1";
      const run = await getBot().state.store.get(newest);
      return run?.["risk"] === "read";
    },
  };
}
