import { z } from "zod";
import { connectNode, pipeNodes, readFact } from "#cluster/observation/query-node.ts";
import { nodesWith, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Fact } from "#core/cluster/fact.ts";
import { formatSize } from "#core/util/format.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { Run, PlanContext } from "#core/run/playbook.ts";
import { sendCompleteCopy } from "#cluster/database/ops/database-copy.ts";
import { databaseFiles, packedShare } from "#cluster/database/ops/facts/database-files.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { keptCopies, keptFolder, receiveUntried, sendUntried, tryCopy } from "#cluster/database/ops/kept-copies.ts";
import { convergeStep } from "../converge-step.ts";
import { adminOf } from "../load-cluster.ts";
import { estimateTemporaryServer } from "#cluster/database/checks/copy-room.ts";

/** The desired state in which the admin node keeps no copies of the databases. */
export const noCopies = desiredItem(keptCopies, { names: [] });

/** Lists the file names of the database copies that the admin node keeps, oldest first. */
export async function listCopies(context: PlanContext, cluster: Cluster): Promise<readonly string[]> {
  const target = connectNode(context, cluster, adminOf(cluster));
  const [found] = await target.check([noCopies], { signal: context.signal, deadlineMs: 30_000 });
  return keptCopies.state.optional().parse(found)?.names ?? [];
}

/**
 * Checks that there is disk space for a full copy of the databases. Each database node needs room beside its data,
 * because only the same MariaDB version can prepare a `mariadb-backup` copy. The admin node needs room for the
 * compressed archive.
 * @throws OpsError `no_room`
 */
export async function checkCopyRoom(context: PlanContext, cluster: Cluster): Promise<void> {
  const read = <T>(node: Node, fact: Fact<T>) => readFact(context, cluster, node, fact, 120_000);
  const databases = await Promise.all(
    nodesWith(cluster, "db").map(async (node) => {
      const files = await read(node, databaseFiles);
      return { node, need: estimateTemporaryServer(files), free: files.free, share: await read(node, packedShare) };
    }),
  );
  const keeper = adminOf(cluster);
  const { free = 0, total = 0 } = (await read(keeper, fileSystems)).find(({ path }) => path === "/")?.bytes ?? {};
  // A twentieth of admin1's disk stays free: the compressed size is only an estimate, and takeovers need room there.
  const packed = Math.max(...databases.map(({ need, share }) => need * share));
  const kept = { node: keeper, need: packed + total / 20, free };
  const full = [...databases, kept].find((room) => room.free < room.need);
  if (full === undefined) return;
  throw new OpsError({
    code: "no_room",
    node: full.node.name,
    message: `Not enough disk space for a copy of the databases: ${formatSize(full.need)} required, ${formatSize(full.free)} free.`,
    state: "No data was changed.",
    hint: `Free up space on that node, or give it a larger machine: /cluster scale ${cluster.blueprint.name} ${full.node.role} PLAN. Earlier copies are in ${keptFolder} on ${keeper.name}; /cluster delete-copies deletes them.`,
  });
}

/**
 * Copies the data of the database node `from` to the admin node, and tests the archive that arrived. The archive gets
 * its final name, and is kept, only after MariaDB has started from it and read every table.
 */
export async function keepCopy(run: Run, cluster: Cluster, from: Node): Promise<void> {
  const keeper = adminOf(cluster);
  await run.step({ name: "copy room", title: "Check disk space for a copy" }, async (context) => {
    await checkCopyRoom(context, cluster);
    return { sentence: "There is enough disk space for a copy." };
  });
  const copying = { name: "keep copy", title: `Copy the databases to ${keeper.name}`, node: keeper.name };
  await run.step(copying, async (context) => {
    await pipeNodes(context, cluster, [from, sendCompleteCopy], [keeper, receiveUntried], { beginsLate: true });
    return { sentence: `Copied from ${from.name}.`, changed: 1 };
  });
  await run.step({ name: "try copy", title: "Test the copy", node: from.name }, async (context) => {
    await pipeNodes(context, cluster, [keeper, sendUntried], [from, tryCopy]);
    return { sentence: `MariaDB started from the copy on ${keeper.name} and read every table.` };
  });
  const naming = { name: "copies", title: "Name the copy", value: z.array(z.string()) };
  const names = await run.step(naming, async (context) => {
    const name = `${new Date(run.services.clock.now()).toISOString().slice(0, 19).replaceAll(":", "-")}Z.tar.gz`;
    return { sentence: `${keptFolder}/${name}.`, value: [...(await listCopies(context, cluster)), name] };
  });
  const keeping = { name: "name copy", title: `Keep the copy on ${keeper.name}` };
  await convergeStep(run, cluster, keeper, keeping, desiredItem(keptCopies, { names }));
}
