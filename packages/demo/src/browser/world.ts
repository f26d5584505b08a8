import type { NodeAccess } from "#bot/bot.ts";
import type { Cloud } from "#core/cluster/cloud.ts";
import type { Node } from "#core/cluster/cluster.ts";
import type { Difference } from "#core/cluster/target.ts";
import type { Services } from "#core/run/services.ts";
import type { SimulatedCluster } from "#sim/cluster-state.ts";
import { placeRoles, undoByBoot } from "#sim/faults.ts";
import { findSimulatedCluster, type SimulatedMachines } from "../simulated-access.ts";
import { clusterName } from "./settings.ts";

/** The demo's cluster as it truly is, whatever Nonet knows of it. */
export interface World {
  /** Also has the states of nodes that do not answer. */
  readonly simulated: SimulatedCluster;
  readonly cloud: Cloud;
  readonly machines: SimulatedMachines;
}

type Machines = Pick<World, "simulated" | "machines">;
type BotState = Parameters<NodeAccess>[0];

export const isOff = ({ machines }: Machines, { linodeId }: Node): boolean => machines.off.has(linodeId);

/** Whether the region in which the cluster is now has gone away. */
export const isCutOff = ({ simulated, machines }: Machines): boolean =>
  simulated.cluster.nodes.some(({ linodeId }) => machines.cutOff.has(linodeId));

/**
 * The demo's cluster with the states of all its nodes, also of those that do not answer.
 * @param machine id of a machine, whose generation is wanted even if that is not the cluster
 */
export const findTrueCluster = (
  clusters: Services["clusters"],
  machines: SimulatedMachines,
  machine?: number,
): Promise<SimulatedCluster | undefined> =>
  findSimulatedCluster(clusters, { ...machines, off: new Set(), cutOff: new Set() }, clusterName, machine);

/** Moves each role from a node that is off to a peer that can take it, as Pacemaker does. */
export function runPacemaker(world: Machines): void {
  const hasLostNode = world.simulated.cluster.nodes.some((node) => isOff(world, node));
  if (hasLostNode && !isCutOff(world)) placeRoles(world.simulated, (node) => !isOff(world, node));
}

/** Calls `follow` after each change that the bot makes on a node, before the bot goes on. */
export const afterChanges =
  (
    access: NodeAccess,
    follow: (state: BotState, node: Pick<Node, "linodeId">, differences: readonly Difference[]) => Promise<void>,
  ): NodeAccess =>
  async (state, ...rest) => {
    const nodes = await access(state, ...rest);
    const connect: Services["connect"] = (name, node) => {
      const target = nodes.connect(name, node);
      return {
        ...target,
        async apply(differences, options) {
          await target.apply(differences, options);
          await follow(state, node, differences);
        },
      };
    };
    return { ...nodes, connect };
  };

/** Lets nodes react by themselves to repairs: a boot drops stray firewall rules, and a role that no node had gets one. */
export function addReactions(access: NodeAccess, machines: SimulatedMachines): NodeAccess {
  const withPacemaker = afterChanges(access, async ({ clusters }) => {
    const simulated = machines.off.size === 0 ? undefined : await findTrueCluster(clusters, machines);
    if (simulated !== undefined) runPacemaker({ simulated, machines });
  });
  return async (state, ...rest) => {
    const nodes = await withPacemaker(state, ...rest);
    const boot: Cloud["boot"] = async (id, context) => {
      const simulated = machines.off.has(id) ? await findTrueCluster(state.clusters, machines) : undefined;
      const node = simulated?.cluster.nodes.find(({ linodeId }) => linodeId === id);
      await nodes.cloud.boot(id, context);
      if (simulated === undefined || node === undefined) return;
      undoByBoot(simulated, node.name);
      runPacemaker({ simulated, machines });
    };
    return { ...nodes, cloud: { ...nodes.cloud, boot } };
  };
}
