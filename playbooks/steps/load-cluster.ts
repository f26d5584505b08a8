import { bootId } from "#cluster/machine/ops/reboot.ts";
import { findBuiltCluster } from "#core/run/built-cluster.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { pluralize } from "#core/util/format.ts";
import {
  nodesWith,
  joinInventory,
  clusterTag,
  isDrained,
  type InventoryNode,
  type Blueprint,
  type Cluster,
  type Node,
  type Role,
} from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import type { CloudNode } from "#core/cluster/cloud.ts";
import { observeValue, queryNode } from "#cluster/observation/query-node.ts";
import { findWayOut, troubleOf } from "#cluster/observation/ways-out.ts";

/** @throws OpsError `unknown_cluster` when `nonet.yaml` does not define the cluster */
export async function loadBlueprint({ services }: Pick<PlanContext, "services">, name: string): Promise<Blueprint> {
  const blueprint = await services.clusters.blueprint(name);
  if (blueprint !== undefined) return blueprint;
  const known = await services.clusters.list();
  throw new OpsError({
    code: "unknown_cluster",
    message: `There is no cluster named ${name}.`,
    hint: `Known clusters: ${known.join(", ") || "none"}. Define new ones under “clusters” in nonet.yaml.`,
  });
}

/** Joins blueprint and inventory. @throws OpsError `not_built` when nodes are missing */
export const loadCluster = async (services: Services, name: string): Promise<Cluster> =>
  (await findBuiltCluster(services, name)) ?? loadNodes(services, await loadBlueprint({ services }, name));

/**
 * Loads the blueprint as the last build applied it. Later edits of `nonet.yaml` are left out, because only a build
 * applies them.
 */
export const loadAppliedBlueprint = async (services: Services, name: string): Promise<Blueprint> =>
  (await services.clusters.applied(name)) ?? loadBlueprint({ services }, name);

/**
 * Loads the cluster with the blueprint of its last build. Every command that configures nodes uses this, except a
 * build.
 * @throws OpsError `not_built`
 */
export const loadAppliedCluster = async (services: Services, name: string): Promise<Cluster> =>
  loadNodes(services, await loadAppliedBlueprint(services, name));

/** Joins the given blueprint with the stored inventory of its machines. @throws OpsError `not_built` */
export async function loadNodes(services: Services, blueprint: Blueprint): Promise<Cluster> {
  const { name } = blueprint;
  const inventory = await services.clusters.inventory(name);
  const cluster = inventory === undefined ? undefined : joinInventory(blueprint, inventory);
  if (cluster !== undefined) return cluster;
  throw new OpsError({
    code: "not_built",
    message: `The cluster ${name} is not ${inventory === undefined ? "built" : "completely built"}.`,
    state: `${pluralize(Object.keys(inventory?.nodes ?? {}).length, "node")} created so far.`,
    hint: `Run /cluster build ${name}; it continues where it stopped.`,
  });
}

/** @throws OpsError `unknown_node` */
export function findNode(cluster: Cluster, name: string): Node {
  const node = cluster.nodes.find((one) => one.name === name);
  if (node !== undefined) return node;
  throw new OpsError({
    code: "unknown_node",
    message: `There is no node ${name} in ${cluster.blueprint.name}.`,
    hint: `Its nodes are ${cluster.nodes.map((one) => one.name).join(", ")}.`,
  });
}

/** The cluster and the node that a command names. @throws OpsError `unknown_cluster`, `not_built` or `unknown_node` */
export async function loadNode(services: Services, input: { readonly cluster: string; readonly node: string }) {
  const cluster = await loadCluster(services, input.cluster);
  return { cluster, node: findNode(cluster, input.node) };
}

/** The first node of a role; a cluster has at least one of each. */
export function firstOf(cluster: Cluster, role: Role): Node {
  const [node] = nodesWith(cluster, role);
  if (node === undefined) throw new TypeError(`${cluster.blueprint.name} has no ${role} node`);
  return node;
}

/** The admin node. It is in another region, so it sees the cluster as visitors do, and keeps copies of the databases. */
export const adminOf = (cluster: Cluster): Node => firstOf(cluster, "admin");

/** The machine of a node, as Linode lists it. @throws OpsError `machine_gone` */
export async function findProviderMachine(context: PlanContext, cluster: Cluster, node: Node): Promise<CloudNode> {
  const { name } = cluster.blueprint;
  const machines = await context.services.cloud.listNodes(clusterTag(name), context);
  const found = machines.find(({ id }) => id === node.linodeId);
  if (found !== undefined) return found;
  throw new OpsError({
    code: "machine_gone",
    node: node.name,
    message: `Its machine (Linode ${node.linodeId}) no longer exists.`,
    state: "Nothing was changed.",
    hint: `/cluster build ${name} creates a new one.`,
  });
}

/** The status of a node's machine at Linode. While Linode's API fails, a node that answers counts as `running`. */
export async function readPowerState(context: PlanContext, cluster: Cluster, node: Node): Promise<CloudNode["status"]> {
  try {
    return (await findProviderMachine(context, cluster, node)).status;
  } catch (error) {
    const isApiFailure = error instanceof OpsError && error.code !== "machine_gone";
    if (isApiFailure && (await findSilence(context, cluster, node)) === null) return "running";
    throw error;
  }
}

/** Suggests the command that brings an unreachable node back, depending on the status of its machine at Linode. */
export async function findWayBack(context: PlanContext, cluster: Cluster, node: Node): Promise<SuggestedCommand> {
  const { name } = cluster.blueprint;
  const machines = await observeValue(context, () => context.services.cloud.listNodes(clusterTag(name), context));
  const machine = machines.known
    ? (machines.value.find(({ id }) => id === node.linodeId)?.status ?? "gone")
    : "unknown";
  return findWayOut(troubleOf(machine), name, node.name);
}

/**
 * Whether a build skips a node because it is drained. A new machine, whose SSH is not on port 322 yet, is set up even
 * if its node is drained.
 */
export const isLeftAlone = (node: InventoryNode): boolean => isDrained(node) && node.sshPort === 322;

/**
 * Returns the cluster with the drains and temporary firewall rules that the inventory has now. A run changes these as
 * it goes, so call this only within a step or a plan.
 */
export async function loadCurrentStates(
  { services }: Pick<PlanContext, "services">,
  cluster: Cluster,
): Promise<Cluster> {
  const inventory = await services.clusters.inventory(cluster.blueprint.name);
  const nodes = cluster.nodes.map((node) => ({ ...node, drain: inventory?.nodes[node.name]?.drain }));
  return { ...cluster, nodes, temporaryRules: inventory?.temporaryRules };
}

/** Returns a node with the drain that the inventory has now. Call this only within a step or a plan. */
export const loadCurrentState = async (context: PlanContext, cluster: Cluster, { name }: Node): Promise<Node> =>
  findNode(await loadCurrentStates(context, cluster), name);

/** Why a node does not answer over SSH; `null` when it does. */
export async function findSilence(context: PlanContext, cluster: Cluster, node: Node): Promise<string | null> {
  return (await queryNode(context, cluster, node, [bootId])).failure;
}

/** Selects the nodes that answer over SSH. */
export async function listAnswering(context: PlanContext, cluster: Cluster, nodes: readonly Node[]): Promise<Node[]> {
  const silences = await Promise.all(nodes.map((node) => findSilence(context, cluster, node)));
  return nodes.filter((_, at) => silences[at] === null);
}
