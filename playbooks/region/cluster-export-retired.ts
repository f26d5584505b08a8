import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { playbook, type HelpfulResult } from "#core/run/playbook.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import { asExactTime } from "#core/util/spans.ts";
import { locateExport } from "#features/backups/ops/later-writes.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { adminOf, loadCluster } from "../steps/load-cluster.ts";
import { exportGeneration, listRetiredMachines, type GenerationExport } from "./steps/export-generation.ts";

/** Saves what the machines of a former region wrote after the backups that their successors have restored. It never merges. */
export const clusterExportRetired = playbook({
  name: "cluster export-retired",
  summary: "Save what retired machines wrote after their last backup",
  access: "admin",
  input: clusterInput,
  risk: "reversible",
  impact: "Visitors notice nothing, and no site's data changes.",

  async plan({ services }, { cluster: name }) {
    const retired = await listRetiredMachines(services, name);
    const keeper = adminOf(await loadCluster(services, name));
    const origins = retired.map(
      ({ old, point }) =>
        compose`${joinWithAnd(listDataLabels(old))} in ${old.blueprint.regions.cluster} wrote after ${asExactTime(Math.min(point.databases, point.files) * 1000)}`,
    );
    return {
      summary: compose`Saves what the retired machines ${joinWithAnd(origins)}. The transactions (as SQL) and the changed files are stored on the live ${keeper.name} (${keeper.label}). Nothing is merged into the sites.`,
      explanation: ["Nonet first retires any old database and storage nodes that it could not reach earlier."],
      changes: retired.map(({ number }) => ({
        node: keeper.name,
        operation: "export",
        key: locateExport(number),
        changes: [{ field: "content", have: null, want: `the last writes of generation ${number}` }],
      })),
    };
  },

  async run(run, { cluster: name }) {
    const cluster = await loadCluster(run.services, name);
    const exports: GenerationExport[] = [];
    for (const retired of await listRetiredMachines(run.services, name))
      exports.push(await exportGeneration(run, cluster, retired));
    return describeExports(cluster, exports);
  },
});

/** Labels, because the live nodes have the same names. */
const listDataLabels = (old: Cluster): string[] =>
  [...nodesWith(old, "db"), ...nodesWith(old, "nfs")].map(({ label }) => label);

function describeExports(cluster: Cluster, exports: readonly GenerationExport[]): HelpfulResult {
  const { name } = cluster.blueprint;
  const keeper = adminOf(cluster);
  const text = exports.flatMap((one) => describeFolder(keeper.ipv4.address, one)).join("\n");
  const data = {
    exports: exports.map(({ generation, folder, files, gaps }) => ({
      generation,
      folder,
      files: files.map((file) => file.name),
      isComplete: gaps.length === 0,
    })),
  };
  const gaps = exports.flatMap((one) => one.gaps);
  const details = { data, ...(text !== "" && { text }) };
  if (gaps.length > 0) {
    const verdict = `The export is incomplete, and may lack acknowledged writes. ${gaps.join(" ")} Keep the retired machines.`;
    return {
      ok: false,
      verdict,
      ...details,
      next: [{ label: "Export again", command: `/cluster export-retired ${name}` }],
    };
  }
  return {
    ok: true,
    verdict: `${keeper.name} now has everything that the retired machines of ${name} wrote after their last backup. Nothing was merged.`,
    ...details,
    next: [{ label: "Delete the retired machines", command: `/cluster delete-retired ${name}`, isOptional: true }],
  };
}

function describeFolder(address: string, { folder, files }: GenerationExport): string[] {
  if (files.length === 0) return [];
  const hasBothDatabases = files.filter(({ kind, count }) => kind === "transaction" && count > 0).length > 1;
  return [
    ...files.map(({ name, kind, count }) => `${name}: ${pluralize(count, kind)}`),
    ...(hasBothDatabases ? ["A transaction that was replicated is in both files, with the same GTID."] : []),
    `scp -P 322 -r root@${address}:${folder} .`,
  ];
}
