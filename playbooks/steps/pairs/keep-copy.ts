import { z } from "zod";
import { nodesWith, type Cluster, type Node } from "../../../src/core/cluster.ts";
import { OpsError } from "../../../src/core/errors.ts";
import { formatSize } from "../../../src/core/format.ts";
import { desiredItem } from "../../../src/core/operation.ts";
import type { Run, PlanContext } from "../../../src/core/playbook.ts";
import type { Services } from "../../../src/core/services.ts";
import { sendCompleteCopy } from "../../../src/ops/database-copy.ts";
import { databaseSize } from "../../../src/ops/facts/database-size.ts";
import { fileSystems } from "../../../src/ops/facts/file-systems.ts";
import { keptCopies, keptFolder, receiveUntried, sendUntried, tryCopy } from "../../../src/ops/kept-copies.ts";
import { convergeStep } from "../converge-step.ts";
import { copyMs } from "./reseed.ts";

/** The node that keeps copies of databases: it is in another region, and has no data of its own. */
export function copyKeeper(cluster: Cluster): Node {
  const [admin] = nodesWith(cluster, "admin");
  if (admin === undefined) throw new TypeError(`${cluster.blueprint.name} has no admin node`);
  return admin;
}

/** Names of the copies that a cluster keeps, the oldest first. */
export async function listCopies(
  services: Services,
  cluster: Cluster,
  { signal }: Pick<PlanContext, "signal">,
): Promise<readonly string[]> {
  const target = services.connect(cluster.blueprint.name, copyKeeper(cluster));
  const [found] = await target.check([desiredItem(keptCopies, { names: [] })], { signal, deadlineMs: 30_000 });
  return keptCopies.state.optional().parse(found)?.names ?? [];
}

/**
 * Checks that databases can be copied whole: beside their data, because only their own version completes a copy, and on the
 * node that keeps it.
 * @throws OpsError `no_room`
 */
export async function checkCopyRoom(
  services: Services,
  cluster: Cluster,
  { signal }: Pick<PlanContext, "signal">,
): Promise<void> {
  const options = { signal, deadlineMs: 120_000 };
  const connect = (node: Node) => services.connect(cluster.blueprint.name, node);
  const sizes = await Promise.all(
    nodesWith(cluster, "db").map(async (node) => ({
      node,
      size: (await connect(node).read([databaseSize], options))[0],
    })),
  );
  const needed = Math.max(...sizes.map(({ size }) => size.usedKib * 1024 * 1.1));
  const keeper = copyKeeper(cluster);
  const [disks] = await connect(keeper).read([fileSystems], options);
  const root = disks.find(({ path }) => path === "/");
  const rooms = [
    ...sizes.map(({ node, size }) => ({ node, free: size.freeKib * 1024 })),
    { node: keeper, free: root?.bytes.free ?? 0 },
  ];
  const full = rooms.find(({ free }) => free < needed);
  if (full === undefined) return;
  throw new OpsError({
    code: "no_room",
    node: full.node.name,
    message: `It has no room for a copy of the databases: ${formatSize(needed)} required, ${formatSize(full.free)} free.`,
    state: "No data was changed.",
    hint: `Free space there, or give it a larger machine: /cluster scale ${cluster.blueprint.name} ${full.node.role} PLAN. Copies from before are in ${keptFolder} of ${keeper.name}; /cluster delete-copies deletes them.`,
  });
}

/**
 * Copies a database to the node that keeps copies, and tries what has arrived there. The copy has a name, and is kept, only
 * once MariaDB has started with it and read every table.
 */
export async function keepCopy(run: Run, cluster: Cluster, from: Node): Promise<void> {
  const { services } = run;
  const keeper = copyKeeper(cluster);
  const connect = (node: Node) => services.connect(cluster.blueprint.name, node);
  await run.step({ name: "copy room", title: "Check the room for a copy" }, async (context) => {
    await checkCopyRoom(services, cluster, context);
    return { sentence: "There is room for it." };
  });
  await run.step(
    { name: "keep copy", title: `Copy the databases to ${keeper.name}`, node: keeper.name },
    async ({ signal }) => {
      const options = { signal, deadlineMs: copyMs };
      await connect(keeper).pipe(receiveUntried, connect(from).stream(sendCompleteCopy, options), options);
      return { sentence: `Copied from ${from.name}.`, changed: 1 };
    },
  );
  await run.step({ name: "try copy", title: "Try the copy", node: from.name }, async ({ signal }) => {
    const options = { signal, deadlineMs: copyMs };
    await connect(from).pipe(tryCopy, connect(keeper).stream(sendUntried, options), options);
    return { sentence: `MariaDB started with what ${keeper.name} has, and read every table.` };
  });
  const names = await run.step(
    { name: "copies", title: "Name the copy", value: z.array(z.string()) },
    async (context) => {
      const name = `${new Date(services.clock.now()).toISOString().slice(0, 19).replaceAll(":", "-")}Z.tar.gz`;
      const value = [...(await listCopies(services, cluster, context)), name];
      return { sentence: `${keptFolder}/${name}.`, value };
    },
  );
  await convergeStep(run, cluster, keeper, {
    ...{ name: "name copy", title: `Keep the copy on ${keeper.name}` },
    stages: [{ name: "copies", items: [desiredItem(keptCopies, { names })] }],
  });
}
