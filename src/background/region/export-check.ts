import { isDeepStrictEqual } from "node:util";
import { listUnretired } from "#playbooks/region/steps/retire.ts";
import { createAlert, checkObserved, checkResult, type Alert } from "#cluster/observation/alert.ts";
import { periodicCheck } from "#cluster/observation/periodic-check.ts";
import { hasUnexportedWrites } from "#core/cluster/generation.ts";
import type { Services } from "#core/run/services.ts";

/** The regions whose retired databases and storage are back, with writes that nobody has exported. */
async function listExportable(services: Services, name: string): Promise<string[]> {
  const regions: string[] = [];
  for (const generation of await services.clusters.generations.list(name)) {
    if (!hasUnexportedWrites(generation) || generation.recoveryPoint === undefined) continue;
    const unretired = await listUnretired(services, generation);
    if (unretired.every(({ role }) => role !== "db" && role !== "nfs"))
      regions.push(generation.blueprint.regions.cluster);
  }
  return regions;
}

export const offerExport = (cluster: string, region: string): Alert =>
  createAlert(
    "retired writes",
    {},
    {
      title: `The retired machines in ${region} are back, and hold the writes made after their last backup`,
      next: { command: `/cluster export-retired ${cluster}`, label: "Export their last writes" },
      more: [{ command: `/cluster delete-retired ${cluster}`, label: "Delete them" }],
    },
  );

/** Offers the export of what retired machines wrote after their last backup. It asks no node. */
export const exportCheck = periodicCheck({
  name: "retired",
  everyMs: 5 * 60_000,
  // The run that retires returned machines is apart from the cluster's queue, so monitoring does not see it end.
  isOutdated: async (services, { blueprint }, before) =>
    !isDeepStrictEqual(await listExportable(services, blueprint.name), before ?? []),
  readExternal: (services, { blueprint }) => listExportable(services, blueprint.name),
  evaluate: (_readings, { cluster, before, external }) => ({
    keep: external.known ? external.value : before,
    results: [
      checkObserved(external, "the retired machines", "retired", ([region]) =>
        checkResult(region === undefined ? null : offerExport(cluster.blueprint.name, region)),
      ),
    ],
  }),
});
