import { setTimeout } from "node:timers/promises";
import type { Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { listFences, requireFencingToken, rejectStaleToken } from "#core/run/fencing-token.ts";
import type { FencingToken, Target } from "#core/cluster/target.ts";
import { newMachineAnswers, simulatedAnswers } from "./answers.ts";
import { grownStorage, isOnStorage, readFromStorage, type NodeState, type SimulatedCluster } from "./cluster-state.ts";
import { applyDifference, readState } from "./changes.ts";
import { fenceNode, shareDrain } from "./faults.ts";
import { drainBan, drainMaintenance } from "#cluster/pair/ops/drain.ts";
import { fencedPeer } from "#cluster/pair/ops/fenced-peer.ts";
import { docsPath } from "#core/command/command-line.ts";

/** Duration of a simulated round trip in milliseconds: slow enough to follow the checklist. */
const defaultRoundTripMs = 20;

const drainOperations = new Set([drainBan.name, drainMaintenance.name]);

/** The last changes of each simulated node, by their fences. */
const lastChanges = new WeakMap<NodeState, Map<string, { readonly fencingToken: FencingToken; readonly at: number }>>();

/**
 * A node in memory. It stores the desired states of operations and computes facts from them; scripts are not executed.
 * @param getCluster called for each read, because nodes are added while a cluster is built
 */
export function simulatedTarget(
  node: Node,
  states: NodeState,
  getCluster: () => Promise<SimulatedCluster>,
  roundTripMs = defaultRoundTripMs,
): Target {
  const trip = (signal: AbortSignal) => waitForRoundTrip(roundTripMs, signal);
  const claim = (given: FencingToken | undefined): void => {
    const fencingToken = requireFencingToken(node.name, given);
    const { own, rivals } = listFences(fencingToken);
    const fences = lastChanges.getOrInsertComputed(states, () => new Map());
    for (const [name, last] of fences) {
      const isRival = rivals.some(
        (rival) => rival === name || (rival.endsWith("*") && name.startsWith(rival.slice(0, -1))),
      );
      if (!isRival && last.fencingToken.storeId === fencingToken.storeId) continue;
      const seconds = Math.floor((Date.now() - last.at) / 1000);
      const error = rejectStaleToken(node.name, fencingToken, { ...last.fencingToken, seconds });
      if (error !== undefined) throw error;
    }
    for (const name of own) fences.set(name, { fencingToken, at: Date.now() });
  };
  return {
    node: node.name,
    ping: ({ signal }) => trip(signal),
    async read(facts, { signal }) {
      await trip(signal);
      if (facts.every(({ name, simulate }) => simulate === undefined && name in newMachineAnswers))
        return facts.map(({ name }) => newMachineAnswers[name]?.()) as never;
      const cluster = includeNode(await getCluster(), node, states);
      return facts.map((fact) => {
        if (fact.simulate !== undefined) return fact.parse(fact.simulate(node.name));
        const { name, query } = fact;
        const answer = simulatedAnswers[name];
        if (answer !== undefined) return answer(cluster, node, query);
        throw notSimulated(node, name);
      }) as never;
    },
    async check(items, { signal }) {
      await trip(signal);
      const isShared = items.some(({ operation }) => operation.name === "storage size");
      const storage = isShared ? grownStorage(await getCluster()) : undefined;
      const all =
        node.name !== "web1" && items.some((item) => isOnStorage(node, item)) ? await getCluster() : undefined;
      return items.map((item) =>
        item.operation.name === "storage size"
          ? storage
          : (readState(states, item) ?? (all && readFromStorage(all, node, item))),
      );
    },
    async apply(differences, { signal, fencingToken: given }) {
      requireFencingToken(node.name, given);
      await trip(signal);
      claim(given);
      for (const difference of differences) applyDifference(states, difference);
      for (const { item } of differences)
        if (drainOperations.has(item.operation.name)) shareDrain(await getCluster(), node, item);
      const fencing = differences.find(({ item }) => item.operation.name === fencedPeer.name);
      if (fencing !== undefined) fenceNode(await getCluster(), fencing.item.key, node.name);
    },
    // Simulated nodes have no data to stream.
    async *stream(_script, { signal }) {
      await trip(signal);
      yield* [];
    },
    async pipe(_script, input, { signal, fencingToken }) {
      requireFencingToken(node.name, fencingToken);
      for await (const _chunk of input) signal.throwIfAborted();
      claim(fencingToken);
    },
  };
}

/** The machine of a restore test is in no inventory. */
const includeNode = (simulated: SimulatedCluster, { name }: Node, own: NodeState): SimulatedCluster =>
  simulated.states.has(name) ? simulated : { ...simulated, states: new Map([...simulated.states, [name, own]]) };

const notSimulated = ({ name: node }: Node, fact: string): OpsError =>
  new OpsError({
    code: "not_simulated",
    node,
    message: `Simulated nodes do not support the fact “${fact}”.`,
    hint: `Declare it with fact(), which takes a simulated answer; ${docsPath("reference/extending.md")} has an example.`,
  });

/** Rejects with the signal's reason. */
async function waitForRoundTrip(milliseconds: number, signal: AbortSignal): Promise<void> {
  await setTimeout(milliseconds, undefined, { signal }).catch(() => signal.throwIfAborted());
}
