import { z } from "zod";
import { observeValue, pipeNodes, readFact } from "#cluster/observation/query-node.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { generationOf, joinRetired, type RecoveryPoint } from "#core/cluster/generation.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { OpsError } from "#core/util/errors.ts";
import { endSentence, formatSize, pluralize } from "#core/util/format.ts";
import {
  exportRoom,
  locateExport,
  receiveExport,
  sendLaterFiles,
  sendLaterTransactions,
} from "#features/backups/ops/later-writes.ts";
import { adminOf, findNode } from "#playbooks/steps/load-cluster.ts";
import { findGeneration } from "./in-generation.ts";
import { findLaterWrites, LaterWrites, type ExportSource } from "./find-later-writes.ts";

/** Retired machines whose successors have restored their backups. */
export interface RetiredMachines {
  readonly number: number;
  readonly old: Cluster;
  readonly point: RecoveryPoint;
}

/** What an export has saved on admin1. It is complete if it has no gaps. */
export interface GenerationExport {
  readonly generation: number;
  readonly folder: string;
  readonly files: readonly (ExportSource & { readonly name: string })[];
  readonly gaps: readonly string[];
}

/** What admin1 keeps free for its own work. */
const spareBytes = 512 * 1024 ** 2;

/** @throws OpsError if the cluster has no retired machines, or none with a recovery point */
export async function listRetiredMachines({ clusters }: Services, cluster: string): Promise<RetiredMachines[]> {
  const retired = (await clusters.generations.list(cluster)).filter(({ state }) => state === "retired");
  if (retired.length === 0) {
    throw new OpsError({
      code: "no_retired_machines",
      message: `${cluster} has no retired machines, so there is nothing to export.`,
      hint: `Machines are retired when a cluster leaves its region. /cluster status ${cluster} shows those in service.`,
    });
  }
  const found = retired.flatMap((generation) => {
    const [old, point] = [joinRetired(generation), generation.recoveryPoint];
    return old === undefined || point === undefined ? [] : { number: generationOf(old.blueprint), old, point };
  });
  if (found.length > 0) return found;
  throw new OpsError({
    code: "no_recovery_point",
    message: `The backups of the retired machines of ${cluster} have not been restored yet, so it is unknown what data the new machines lack.`,
    hint: `Complete /failover region ${cluster}, then run this command again.`,
  });
}

/** Saves on the cluster's admin1 what retired machines have written after their recovery point, as far as they answer. */
export async function exportGeneration(
  run: Run,
  cluster: Cluster,
  retired: RetiredMachines,
): Promise<GenerationExport> {
  const { number, old, point } = retired;
  const folder = locateExport(number);
  const step = {
    name: `find writes ${number}`,
    title: `Find the last writes of generation ${number}`,
    value: LaterWrites,
  };
  const found = await run.step(step, async (context) => {
    const value = await findLaterWrites(context, old, point);
    await requireRoom(context, cluster, value.sources);
    const amounts = value.sources.map(
      ({ node, kind, count }) => `${findNode(old, node).label} has ${pluralize(count, kind)}.`,
    );
    return { sentence: [...amounts, ...value.gaps].join(" "), value };
  });

  const files: GenerationExport["files"][number][] = [];
  const gaps = [...found.gaps];
  for (const source of found.sources) {
    const name = source.kind === "file" ? `files-${source.node}.tar.gz` : `transactions-${source.node}.sql.gz`;
    const failure = await copySource(run, cluster, retired, source, `${folder}/${name}`);
    if (failure === null) files.push({ ...source, name });
    else gaps.push(failure);
  }
  if (gaps.length === 0) await noteExport(run, retired, `${adminOf(cluster).label}:${folder}`);
  return { generation: number, folder, files, gaps };
}

async function requireRoom(context: PlanContext, cluster: Cluster, sources: readonly ExportSource[]): Promise<void> {
  const keeper = adminOf(cluster);
  const needed = sources.reduce((sum, { bytes }) => sum + bytes, spareBytes);
  const free = await readFact(context, cluster, keeper, exportRoom);
  if (free >= needed) return;
  throw new OpsError({
    code: "no_room_for_export",
    node: keeper.name,
    message: `The export needs up to ${formatSize(needed)} on ${keeper.name}, and ${formatSize(free)} are free.`,
    state: "Nothing was copied. The retired machines keep their data.",
    hint: `Make room on ${keeper.name} or give it a larger plan, then run /cluster export-retired ${cluster.blueprint.name} again.`,
  });
}

/** Returns why the copy failed, or `null`. A node that fails does not keep the others from being saved. */
function copySource(run: Run, cluster: Cluster, retired: RetiredMachines, source: ExportSource, path: string) {
  const { number, old, point } = retired;
  const from = findNode(old, source.node);
  const title = `Save the ${source.kind}s of ${from.label}`;
  return run.step({ name: `save ${from.name} ${number}`, title, value: z.string().nullable() }, async (context) => {
    const send = source.kind === "file" ? sendLaterFiles(point.files) : sendLaterTransactions(point.position);
    const copy = await observeValue(context, () =>
      pipeNodes(context, cluster, [from, send], [adminOf(cluster), receiveExport(path)], { beginsLate: true }),
    );
    if (copy.known) return { sentence: `Saved as ${path}.`, value: null, changed: 1 };
    const failure = `The ${source.kind}s of ${from.label} could not be copied: ${endSentence(copy.why)}`;
    return { sentence: failure, value: failure };
  });
}

async function noteExport(run: Run, { number, old }: RetiredMachines, exportedTo: string): Promise<void> {
  await run.step(
    { name: `note export ${number}`, title: `Record the export of generation ${number}` },
    async ({ services }) => {
      // Read again, because the copies may have taken hours.
      const generation = await findGeneration(services, old.blueprint);
      if (generation !== undefined) await services.clusters.generations.save({ ...generation, exportedTo });
      return { sentence: `The export is complete, in ${exportedTo}.` };
    },
  );
}
