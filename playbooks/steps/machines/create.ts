import { z } from "zod";
import type { CloudNode, KnownAddresses, NodeSpec } from "#core/cluster/cloud.ts";
import {
  clusterTag,
  nodeLabel,
  nodePlan,
  pairRoles,
  plannedNodes,
  systemFor,
  type Blueprint,
  type InventoryNode,
  type Node,
  type NodePlan,
  type Cluster,
} from "#core/cluster/cluster.ts";
import { runInParallel, type Run, type PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { cloudConfig } from "#cluster/machine/desired/base.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { isLeftAlone } from "../load-cluster.ts";
import { groupLabel, listGenerationTags, vlanLabel } from "./labels.ts";
import { checkFirstMachine } from "./check-first-machine.ts";
import {
  choosePublicAddress,
  findFloatingAddress,
  sharePublicAddress,
  type FloatingAddressNeed,
} from "./public-address.ts";
import { updateInventory } from "./update-inventory.ts";
import { readWebGroups } from "./web-groups.ts";
import { isInService, removeFirewalls } from "./remove-firewalls.ts";
import { forgetExports } from "./retired-exports.ts";
import { isPairRole } from "#core/cluster/roles.ts";

export { updateInventory };

/**
 * Creates the missing machines and addresses of a cluster, and adopts those of an earlier attempt. Returns how many
 * machines were created or changed.
 */
export async function createMachines(
  run: Run,
  blueprint: Blueprint,
  { floatingAddress = "required" }: { readonly floatingAddress?: FloatingAddressNeed } = {},
): Promise<number> {
  await run.step({ name: "placement groups", title: "Placement groups" }, async (context) => {
    const { cluster: region } = blueprint.regions;
    await runInParallel(pairRoles, (role) =>
      run.services.cloud.ensurePlacementGroup(groupLabel(blueprint, role), region, context),
    );
    return { sentence: "The nodes of each pair run on different hosts." };
  });
  const holder = nodePlan(blueprint, "lb", 1);
  const peers = plannedNodes(blueprint).filter(({ role, name }) => role === "lb" && name !== holder.name);
  const others = plannedNodes(blueprint).filter(({ role }) => role !== "lb");
  const create = (plan: NodePlan) => createMachine(run, blueprint, plan);
  const first = await create(holder);
  // Linode may want a support ticket for the address, or refuse to share it. Both show before further machines cost money.
  await run.step({ name: "public address", title: "Public floating address" }, (context) =>
    choosePublicAddress(context, blueprint, floatingAddress),
  );
  const balancers = await run.parallel(peers, create);
  await run.step({ name: "share address", title: "Share the public address" }, (context) =>
    sharePublicAddress(context, blueprint, floatingAddress),
  );
  const rest = await run.parallel(others, create);
  return [first, ...balancers, ...rest].filter(Boolean).length;
}

/** Creates a machine as one step, or prepares the existing one. Returns whether it changed anything. */
export function createMachine(run: Run, blueprint: Blueprint, plan: NodePlan): Promise<boolean> {
  const step = { name: `create ${plan.name}`, title: `Create ${plan.name}`, node: plan.name, value: z.boolean() };
  return run.step(step, (context) => createNode(context, blueprint, plan));
}

/** A node to create, and what its machine will run. */
type NodeToCreate = NodePlan & Pick<Node, "os">;

/** The specification of a node's machine. Its host key always comes from the store. */
export async function machineSpec({ vault }: Services, blueprint: Blueprint, plan: NodeToCreate): Promise<NodeSpec> {
  const hostKey = await vault.hostKey(blueprint.name, plan.name);
  const botKey = await vault.botKey(blueprint.name);
  return {
    label: nodeLabel(blueprint, plan.name),
    region: plan.region,
    type: plan.type,
    image: systems[plan.os].image,
    tags: [
      clusterTag(blueprint.name),
      `ha:role=${plan.role}`,
      `ha:node=${plan.name}`,
      ...listGenerationTags(blueprint),
    ],
    authorizedKeys: [botKey.publicKey],
    userData: cloudConfig(plan.name, hostKey, botKey.publicKey),
    vlan: plan.privateIp === null ? null : { label: vlanLabel(blueprint), ipamAddress: `${plan.privateIp}/24` },
    dataDiskMb: plan.role === "nfs" ? blueprint.storageMb : null,
    placementGroup: isPairRole(plan.role) ? groupLabel(blueprint, plan.role) : null,
  };
}

async function createNode(context: PlanContext, blueprint: Blueprint, wanted: NodePlan) {
  const { services } = context;
  const inventory = await services.clusters.inventory(blueprint.name);
  if (await hasDrainedMachine(context, blueprint, inventory?.nodes[wanted.name]))
    return { sentence: `${wanted.name} is drained, and left alone.`, value: false };
  const plan = { ...wanted, os: systemFor(blueprint, inventory, wanted) };
  const spec = { ...(await machineSpec(services, blueprint, plan)), ...(await chooseGroup(context, blueprint, plan)) };
  const node = await services.cloud.ensureNode(spec, context).catch(async (error: unknown) => {
    await saveUnfinishedNode(context, blueprint, plan).catch(() => undefined);
    throw error;
  });
  if (node.created && plan.role === "admin") await forgetExports(services, blueprint.name, node);
  const isDone = node.created || (await isInService(context, blueprint, plan, node));
  const opened = isDone ? "" : await removeFirewalls(services, node.id, context);
  await saveNode(context, blueprint, plan, node);
  await checkFirstMachine(context, blueprint, plan);
  const verb = node.created ? "was created" : node.booted ? "was off and has been booted" : "exists";
  const changed = node.created || node.booted || opened !== "";
  const sentence = `${node.label} ${verb} (Linode ${node.id}, ${node.region}).${opened}${describeGroupRefusal(node)}`;
  return { sentence, value: changed, changed: changed ? 1 : 0 };
}

/** A web server that may share a host is better than none. */
async function chooseGroup(context: PlanContext, blueprint: Blueprint, plan: NodePlan): Promise<Partial<NodeSpec>> {
  if (plan.role !== "web") return {};
  const webs = await readWebGroups(context, blueprint);
  return { placementGroup: webs.find(({ node }) => node === plan.name)?.group ?? null, isGroupOptional: true };
}

const describeGroupRefusal = ({ groupRefusal }: { readonly groupRefusal?: string }): string =>
  groupRefusal === undefined
    ? ""
    : ` It may share a host with another node, because creating it in a placement group failed. ${groupRefusal}`;

/** People may have switched it off on purpose. */
async function hasDrainedMachine(
  context: PlanContext,
  { name }: Blueprint,
  known: InventoryNode | undefined,
): Promise<boolean> {
  if (known === undefined || !isLeftAlone(known)) return false;
  const machines = await context.services.cloud.listNodes(clusterTag(name), context);
  return machines.some(({ id }) => id === known.linodeId);
}

/** A machine whose creation failed or was cancelled costs money, and only what is in the inventory is ever deleted. */
async function saveUnfinishedNode(context: PlanContext, blueprint: Blueprint, plan: NodeToCreate): Promise<void> {
  const afterCancel = { ...context, signal: AbortSignal.any([context.shutdownSignal, AbortSignal.timeout(10_000)]) };
  const machines = await context.services.cloud.listNodes(clusterTag(blueprint.name), afterCancel);
  const label = nodeLabel(blueprint, plan.name);
  const node = machines.find((machine) => machine.label === label && machine.region === plan.region);
  if (node !== undefined) await saveNode(afterCancel, blueprint, plan, node);
}

async function readKnownAddresses({ clusters }: Services, cluster: string, id: number): Promise<KnownAddresses> {
  const inventory = await clusters.inventory(cluster);
  const node = Object.values(inventory?.nodes ?? {}).find(({ linodeId }) => linodeId === id);
  return { own: node?.ipv4.address, floating: findFloatingAddress(inventory?.publicAddress) };
}

async function saveNode(context: PlanContext, blueprint: Blueprint, plan: NodeToCreate, node: CloudNode) {
  const { services } = context;
  const { publicKey: hostKey } = await services.vault.hostKey(blueprint.name, plan.name);
  const addresses = await readKnownAddresses(services, blueprint.name, node.id);
  const { ipv4, ipv6 } = await services.cloud.addresses(node.id, context, addresses);
  await updateInventory(services, blueprint.name, (inventory) => {
    // SSH of a new machine under the same name listens on port 22 again.
    const known = inventory.nodes[plan.name];
    const sshPort = known?.linodeId === node.id ? known.sshPort : 22;
    const { id: linodeId, label, type: machineType } = node;
    const entry: InventoryNode = { linodeId, label, machineType, ipv4, ipv6, hostKey, os: plan.os, sshPort };
    return {
      ...inventory,
      nodes: { ...inventory.nodes, [plan.name]: { ...entry, ...(known?.drain && { drain: known.drain }) } },
    };
  });
}

/** Changes what the inventory says of a node, if it has that node. */
export const updateNode = (services: Services, cluster: Cluster, { name }: Node, change: Partial<InventoryNode>) =>
  updateInventory(services, cluster.blueprint.name, (inventory) => {
    const known = inventory.nodes[name];
    if (known === undefined) return inventory;
    return { ...inventory, nodes: { ...inventory.nodes, [name]: { ...known, ...change } } };
  });
