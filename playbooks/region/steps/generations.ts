/** Builds a generation of machines beside the cluster, and deletes one. */
import { z } from "zod";
import type { CloudNode } from "#core/cluster/cloud.ts";
import { Cluster, clusterTag, labelPrefix, withPlacement, type Blueprint } from "#core/cluster/cluster.ts";
import { generationOf, type Generation } from "#core/cluster/generation.ts";
import type { Plan } from "#core/run/plan.ts";
import { runInParallel, type PlanContext, type Run } from "#core/run/playbook.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { firstOf, loadNodes } from "#playbooks/steps/load-cluster.ts";
import { createMachines } from "#playbooks/steps/machines/create.ts";
import { listGroupLabels, listOwnMachines, readGeneration } from "#playbooks/steps/machines/labels.ts";
import { inGeneration } from "./in-generation.ts";

/** A number that no generation has, be it in the store or only at Linode, and whose labels nothing else on the account uses. */
export async function chooseGenerationNumber(context: PlanContext, blueprint: Blueprint): Promise<number> {
  const { cloud, clusters } = context.services;
  const stored = await clusters.generations.list(blueprint.name);
  const all = await cloud.listNodes(null, context);
  const machines = all.filter(({ tags }) => tags.includes(clusterTag(blueprint.name)));
  const groups = await cloud.listPlacementGroups(`${blueprint.name}-`, context);
  const taken = [...all, ...groups].map(({ label }) => label);
  const isTaken = (prefix: string) => taken.some((label) => label.startsWith(`${prefix}-`));

  const known = [blueprint, ...stored.map((generation) => generation.blueprint)].map(generationOf);
  let generation = Math.max(...known, ...machines.map(readGeneration)) + 1;
  while (isTaken(labelPrefix({ ...blueprint, generation }))) generation += 1;
  return generation;
}

/**
 * The blueprint of a generation that is built beside a cluster. It runs the same operating system, because the backups of the
 * databases are physical copies.
 */
export function sealBlueprint(cluster: Cluster, placement: Pick<Blueprint, "regions" | "generation">): Blueprint {
  const { mail: _relay, ...blueprint } = withPlacement(cluster.blueprint, placement);
  return { ...blueprint, os: firstOf(cluster, "db").os, isSealed: true };
}

/** Stores a generation before any of its machines exists, so that none can be forgotten. It keeps those of an earlier attempt. */
export async function registerGeneration(
  { services: { clusters } }: PlanContext,
  state: "next" | "drill",
  blueprint: Blueprint,
): Promise<void> {
  const all = await clusters.generations.list(blueprint.name);
  const known = all.find((generation) => generationOf(generation.blueprint) === generationOf(blueprint));
  const inventory = known?.inventory ?? { cluster: blueprint.name, nodes: {}, publicAddress: null };
  await clusters.generations.save({ state, blueprint, inventory });
}

/** Creates the machines of a registered generation. They are returned by a step, because the store may have moved on at a replay. */
export async function createGeneration(
  outer: Run,
  blueprint: Blueprint,
  floatingAddress: "optional" | "none",
): Promise<Cluster> {
  const run = inGeneration(outer, blueprint);
  await createMachines(run, blueprint, { floatingAddress });
  return run.step({ name: "machines", title: "List the new machines", value: Cluster }, async () => {
    const value = await loadNodes(run.services, blueprint);
    return { sentence: `${pluralize(value.nodes.length, "machine")} run.`, value };
  });
}

/**
 * The machines of a generation that exist at Linode. Of a retired one, only those of its inventory: others may have its tags. One
 * that was never the cluster has a number of its own, and perhaps a machine whose creation was cut short.
 */
export async function listGenerationMachines(context: PlanContext, generation: Generation): Promise<CloudNode[]> {
  const { state, blueprint, inventory } = generation;
  const machines = await listOwnMachines(context.services.cloud, blueprint, context);
  const ids = Object.values(inventory.nodes).map(({ linodeId }) => linodeId);
  return machines.filter(({ id }) => state !== "retired" || ids.includes(id));
}

/** The machines of a generation with their prices, as a plan that deletes them lists them: by label and region. */
export async function priceMachines(context: PlanContext, machines: readonly CloudNode[]): Promise<Plan["deletes"]> {
  return runInParallel(machines, async ({ id, label, type, region }) => {
    const prices = await context.services.cloud.prices([type], region, context);
    return { node: label.replace(/.*-/, ""), label, region, id, monthlyUsd: prices.get(type)?.monthlyUsd ?? null };
  });
}

/** The monthly price of machines; `null` if that of one is unknown. */
export const sumPrices = (machines: readonly { readonly monthlyUsd: number | null }[]): number | null =>
  machines.reduce<number | null>(
    (sum, { monthlyUsd }) => (sum === null || monthlyUsd === null ? null : sum + monthlyUsd),
    0,
  );

/** The labels of a generation's placement groups that are empty once these machines are deleted. */
export async function listEmptiedGroups(
  context: PlanContext,
  blueprint: Blueprint,
  deleted: readonly CloudNode[],
): Promise<string[]> {
  const groups = await context.services.cloud.listPlacementGroups(labelPrefix(blueprint), context);
  return groups
    .filter(({ label }) => listGroupLabels(blueprint).includes(label))
    .filter(({ members }) => members.every((member) => deleted.some(({ id }) => id === member)))
    .map(({ label }) => label);
}

/** Deletes the machines and placement groups of a stored generation, and only then forgets it. Returns how many machines. */
export function deleteGeneration(run: Run, blueprint: Blueprint, { isCleanup = false } = {}): Promise<number> {
  const { cloud, clusters } = run.services;
  const number = generationOf(blueprint);
  const step = {
    name: `delete generation ${number}`,
    title: `Delete the machines of generation ${number}, built for ${blueprint.regions.cluster}`,
    isCleanup,
  };
  return run.step({ ...step, value: z.int() }, async (context) => {
    const all = await clusters.generations.list(blueprint.name);
    const generation = all.find((stored) => generationOf(stored.blueprint) === number);
    if (generation === undefined) return { sentence: "They are deleted already.", value: 0 };

    const machines = await listGenerationMachines(context, generation);
    await runInParallel(machines, ({ id }) => cloud.deleteNode(id, clusterTag(blueprint.name), context));
    for (const label of await listEmptiedGroups(context, blueprint, machines))
      await cloud.deletePlacementGroup(label, context);
    await clusters.generations.forget(generation);
    return {
      sentence: `Deleted ${joinWithAnd(machines.map(({ label }) => label)) || "no machine"}.`,
      value: machines.length,
      changed: machines.length,
    };
  });
}
