import { z } from "zod";
import { Blueprint, labelPrefix } from "../../src/core/cluster/cluster.ts";
import { generationOf, hasUnexportedWrites } from "../../src/core/cluster/generation.ts";
import { playbook } from "../../src/core/run/playbook.ts";
import { OpsError } from "../../src/core/util/errors.ts";
import { joinWithAnd, pluralize } from "../../src/core/util/format.ts";
import { awaitsRestore } from "../backups/steps/plan-restore.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { listSentences } from "../steps/join-text.ts";
import { loadBlueprint } from "../steps/load-cluster.ts";
import { requireUnlocked } from "../steps/machines/require-unlocked.ts";
import { deleteGeneration, listGenerationMachines, priceMachines } from "./steps/generations.ts";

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
    // The generation that an export came from may be deleted and forgotten by now.
    const mayHaveExport = generations.some(
      ({ state, blueprint }) => state === "retired" && generationOf(blueprint) > 1,
    );
    return {
      summary: `Deletes ${pluralize(machines.length, "machine")} beside ${name}${regions.length === 0 ? "" : `, in ${joinWithAnd(regions)}`}.`,
      impact: `None for visitors. Whoever still has an old address of ${name} no longer gets an answer.`,
      warnings: listSentences(
        generations.some(hasUnexportedWrites) &&
          `They have the only copy of what was written after their last backup. /cluster export-retired ${name} saves it.`,
        unrestored.length > 0 &&
          `They may have the only copy of data of ${joinWithAnd(unrestored)}, which the backups did not bring back. No export has those.`,
        mayHaveExport &&
          "If an earlier failover had an export, it is on an admin1 that is retired by now: fetch it first.",
      ),
      omitsAddressWarning: true,
      deletes: await priceMachines(context, machines),
      changes: generations.map(({ blueprint, state }) => ({
        node: "admin1",
        operation: "generation",
        key: labelPrefix(blueprint),
        changes: [{ field: "state", have: state, want: "deleted" }],
      })),
    };
  },

  async run(run, { cluster: name }) {
    const approved = run.coverage?.plan?.changes.map(({ key }) => key) ?? [];
    const step = { name: "list", title: "List the retired machines", value: z.array(Blueprint) };
    const blueprints = await run.step(step, async () => {
      const all = (await run.services.clusters.generations.list(name)).map(({ blueprint }) => blueprint);
      const value = all.filter((blueprint) => approved.includes(labelPrefix(blueprint)));
      return { sentence: `${pluralize(value.length, "generation")} of machines.`, value };
    });
    const counts = await run.parallel(blueprints, (blueprint) => deleteGeneration(run, blueprint));
    const deleted = counts.reduce((sum, count) => sum + count, 0);
    return {
      ok: true,
      verdict: `Deleted ${pluralize(deleted, "machine")}; only ${name} itself is billed now.`,
      data: { deleted },
    };
  },
});

const unfinishedError = (name: string): OpsError =>
  new OpsError({
    code: "restore_unfinished",
    message: `The sites of ${name} are not restored and checked on its new machines yet, so the old ones may still be needed.`,
    hint: `/failover region ${name} finishes that.`,
  });
