import { z } from "zod";
import type { CloudNode } from "#core/cluster/cloud.ts";
import { Blueprint, labelPrefix, nodeLabel } from "#core/cluster/cluster.ts";
import { generationOf, hasUnexportedWrites, isFullyBackedUp, type Generation } from "#core/cluster/generation.ts";
import type { Loss } from "#core/run/loss.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { playbook, type PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { awaitsRestore } from "../backups/steps/plan-restore.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { joinSentences, listSentences } from "../steps/join-text.ts";
import { loadAppliedBlueprint, loadBlueprint } from "../steps/load-cluster.ts";
import { isExportedTo } from "../steps/machines/retired-exports.ts";
import { requireUnlocked } from "../steps/machines/require-unlocked.ts";
import { deleteGeneration, listEmptiedGroups, listGenerationMachines, priceMachines } from "./steps/generations.ts";
import { planRelease, releaseRecords, reportRelease } from "../steps/dns/release-records.ts";
import { findGenerationRelease } from "./steps/generation-release.ts";

/** Deletes all machines of a cluster that are not the cluster: retired ones, and what a failover or a drill has left. */
export const clusterDeleteRetired = playbook({
  name: "cluster delete-retired",
  summary: "Delete the machines that a region failover or its drill has left",
  access: "admin",
  input: clusterInput,
  risk: "dataloss",

  async plan(context, { cluster: name }) {
    const { services } = context;
    await loadBlueprint(context, name);
    const generations = await services.clusters.generations.list(name);
    if (generations.length === 0) return { summary: `No changes: ${name} has no retired machines.` };
    const hasMachines = Object.keys((await services.clusters.inventory(name))?.nodes ?? {}).length > 0;
    const restoring = (await services.vault.backups.read(name))?.restoring;
    const isUnchecked = restoring !== undefined && generations.some(({ restoredBy }) => restoredBy === restoring.id);
    if (hasMachines && (isUnchecked || (await awaitsRestore(services, name)))) throw unfinishedError(name);

    const machines = (await Promise.all(generations.map((one) => listGenerationMachines(context, one)))).flat();
    requireUnlocked(machines);
    const regions = [...new Set(machines.map(({ region }) => region))];
    const unrestored = [...new Set(generations.flatMap((generation) => generation.unrestored ?? []))];
    const live = await loadAppliedBlueprint(services, name);
    const unexported = listUnexported(live, generations);
    const blueprints = generations.map(({ blueprint }) => blueprint);
    return planRelease(context, await findGenerationRelease(context, name, blueprints), {
      summary: joinSentences(
        `Deletes ${pluralize(machines.length, "machine")} that ${name} does not use${regions.length === 0 ? "" : `, in ${joinWithAnd(regions)}`}.`,
        hasMachines && `The live cluster in ${live.regions.cluster} is not touched.`,
      ),
      impact: `None for visitors. Anyone who still uses an old address of ${name} will no longer get an answer.`,
      warnings: listSentences(
        unexported.length > 0 &&
          `These machines hold the only copy of what was written after their last backup. /cluster export-retired ${name} saves it.`,
        unrestored.length > 0 &&
          `These machines may hold the only copy of data of ${joinWithAnd(unrestored)}, which the backups did not restore. No export includes that data.`,
      ),
      losses: listLosses(generations, unexported),
      omitsAddressWarning: true,
      deletes: await priceMachines(context, machines),
      changes: await Promise.all(generations.map((generation) => planCleanup(context, generation, machines))),
    });
  },

  async run(run, { cluster: name }) {
    const approved = run.coverage?.plan?.changes.map(({ key }) => key) ?? [];
    const step = { name: "list", title: "List the retired machines", value: z.array(Blueprint) };
    const blueprints = await run.step(step, async () => {
      const all = (await run.services.clusters.generations.list(name)).map(({ blueprint }) => blueprint);
      const value = all.filter((blueprint) => approved.includes(labelPrefix(blueprint)));
      return { sentence: `${pluralize(value.length, "generation")} of machines.`, value };
    });
    const released = await releaseRecords(run, (context) => findGenerationRelease(context, name, blueprints));
    const counts = await run.parallel(blueprints, (blueprint) => deleteGeneration(run, blueprint));
    const deleted = counts.reduce((sum, count) => sum + count, 0);
    const verdict = `Deleted ${pluralize(deleted, "machine")}; only ${name} itself is billed now.`;
    return reportRelease({ ok: true, verdict, data: { deleted } }, released);
  },
});

/** What is deleted with the machines of a generation: its placement groups, and Nonet's record of it. */
async function planCleanup(
  context: PlanContext,
  { blueprint, state }: Generation,
  machines: readonly CloudNode[],
): Promise<PlannedChange> {
  const groups = await listEmptiedGroups(context, blueprint, machines);
  const have = `${joinWithAnd(groups.toSorted())} in ${blueprint.regions.cluster}`;
  return {
    node: "admin1",
    operation: "generation",
    key: labelPrefix(blueprint),
    changes: [
      ...(groups.length === 0 ? [] : [{ field: "placement groups", have, want: "deleted" }]),
      { field: "state", have: state, want: "deleted" },
    ],
  };
}

/** The generations that may have the only copy of some writes. An export on an admin1 that is retired by now goes with it. */
function listUnexported(live: Blueprint, generations: readonly Generation[]): Generation[] {
  const admin = { label: nodeLabel(live, "admin1") };
  return generations.filter((one) =>
    hasUnexportedWrites(isExportedTo(one, admin) ? one : { ...one, exportedTo: undefined }),
  );
}

function listLosses(generations: readonly Generation[], unexported: readonly Generation[]): Loss[] {
  const onlyOn = "the retired machines";
  const retired = generations.filter(({ state }) => state === "retired");
  const losses: Loss[] = [];
  if (unexported.length > 0) losses.push({ kind: "rows", onlyOn }, { kind: "files", onlyOn });
  for (const site of new Set(retired.flatMap(({ unrestored = [] }) => unrestored)))
    losses.push({ kind: "rows", site, onlyOn, isPossible: true }, { kind: "files", site, onlyOn, isPossible: true });
  if (retired.some((generation) => generation.blueprint.mail !== undefined && !isFullyBackedUp(generation)))
    losses.push({ kind: "mail", onlyOn, isPossible: true });
  // The generation that an export came from may be deleted and forgotten by now.
  if (retired.some(({ blueprint }) => generationOf(blueprint) > 1))
    losses.push({ kind: "copy", name: "the export of an earlier failover on a retired admin1", isPossible: true });
  if (retired.length > 0)
    losses.push({ kind: "copy", name: "the sites' exports and safety copies from before the move" });
  return [...losses, { kind: "log", name: "the logs of these machines" }];
}

const unfinishedError = (name: string): OpsError =>
  new OpsError({
    code: "restore_unfinished",
    message: `The sites of ${name} are not restored and checked on its new machines yet, so the old ones may still be needed.`,
    hint: `Run /failover region ${name} to finish the restore.`,
  });
