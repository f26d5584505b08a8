import {
  nodeLabel,
  pairRoles,
  peerOf,
  plannedNodes,
  roles,
  withMachineType,
  withStorageMb,
  type Blueprint,
  type Cluster,
  type Inventory,
  type Node,
} from "#core/cluster/cluster.ts";
import { formatPrice } from "#core/cards/plan-lines.ts";
import { OpsError } from "#core/util/errors.ts";
import { formatSize, joinWithAnd, pluralize } from "#core/util/format.ts";
import type { PlannedChange, Plan } from "#core/run/plan.ts";
import { type PlanContext } from "#core/run/playbook.ts";
import { formatStorage } from "#core/cluster/wanted-size.ts";
import { unresponsiveMs } from "#core/cluster/target.ts";
import { observePatiently } from "#cluster/health/observe-cluster.ts";
import { connectNode, observeValue } from "#cluster/observation/query-node.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { phpWorkerStages } from "#features/hosting/sites/desired/php-fpm.ts";
import { tableCacheItem } from "#cluster/database/desired/db-limits.ts";
import { redoLogFileItem } from "#cluster/database/desired/redo-log.ts";
import { planRollout, type StagesOf } from "../rollout/plan-rollout.ts";
import { joinSentences } from "../join-text.ts";
import { checkStock, priceKey, rootDiskMb, type Prices } from "./availability.ts";
import { planLeave } from "../maintenance/check-leave.ts";
import { requireHealthyPair, sortForUpgrade } from "../maintenance/plan-upgrade.ts";
import { canShareGroup } from "./web-groups.ts";
import { largestStorageMb, type Machine } from "../storage/storage-disk.ts";
import { describeMoves } from "../maintenance/switch-over.ts";
import { roleSteps } from "../roles.ts";

/** A node whose machine differs from what the blueprint wants. */
export interface Resize {
  readonly node: Node;
  /** Its Linode plan. */
  readonly have: string;
  /** MB of its storage disk, where that must grow. */
  readonly storageMb: number | null;
}

/** The nodes whose machines have another plan than the blueprint wants, or a smaller storage disk. */
export function findResizes({ blueprint, nodes }: Cluster, machines: readonly Machine[]): Resize[] {
  return nodes.flatMap((node) => {
    const machine = machines.find(({ label }) => label === nodeLabel(blueprint, node.name));
    if (machine === undefined) return [];
    const storageMb = (machine.storageMb ?? Infinity) < blueprint.storageMb ? machine.storageMb : null;
    return machine.type === node.type && storageMb === null ? [] : [{ node, have: machine.type, storageMb }];
  });
}

/**
 * The blueprint with the plans that somebody has given to machines at Linode. They become the wanted ones, unless the blueprint
 * has changed, too, since Nonet last worked on the machine. Storage disks cannot become smaller, so the largest one counts.
 */
export function adoptPlans(
  blueprint: Blueprint,
  inventory: Inventory | undefined,
  machines: readonly Machine[],
): Blueprint {
  const largest = largestStorageMb(machines);
  const start = largest > blueprint.storageMb ? withStorageMb(blueprint, largest) : blueprint;
  return plannedNodes(blueprint).reduce((adopted, { name, role, type }) => {
    const known = inventory?.nodes[name];
    const machine = machines.find(({ id }) => id === known?.linodeId);
    const isChanged = machine !== undefined && known?.machineType === type && machine.type !== type;
    return isChanged ? withMachineType(adopted, role, machine.type) : adopted;
  }, start);
}

/** The roles whose wanted plan or storage differs between two blueprints, as part of a plan. */
export const adoptedPlans = (before: Blueprint, after: Blueprint): PlannedChange[] =>
  roles.flatMap((role) => {
    const isOther = before.nodes[role].type !== after.nodes[role].type;
    const changes = [
      ...(isOther ? [{ field: "plan", have: before.nodes[role].type, want: after.nodes[role].type }] : []),
      ...(role === "nfs" && before.storageMb !== after.storageMb
        ? [{ field: "storage", have: formatStorage(before.storageMb), want: formatStorage(after.storageMb) }]
        : []),
    ];
    return changes.length === 0 ? [] : [{ node: role, operation: "blueprint", key: role, changes }];
  });

/**
 * Checks that Linode has the new plans of machines and that their files fit, and describes the changes and what users notice.
 * @throws OpsError `cloud_out_of_stock` or `disk_too_full`
 */
export async function planResizes(
  context: PlanContext,
  cluster: Cluster,
  resizes: readonly Resize[],
  prices: Prices,
): Promise<Pick<Plan, "changes" | "summary">> {
  const { blueprint } = cluster;
  if (resizes.length === 0) return { changes: [], summary: "" };
  const newMachines = resizes.flatMap(({ node, have }) => (have === node.type ? [] : [{ ...node, node: node.name }]));
  checkStock(newMachines, prices);
  const changes = await Promise.all(
    resizes.map(async ({ node, have, storageMb }) => {
      await checkRoom(context, cluster, node, prices);
      const storage =
        storageMb === null
          ? []
          : [{ field: "storage", have: formatStorage(storageMb), want: formatStorage(blueprint.storageMb) }];
      const machine = { node: node.name, operation: "machine", key: node.name };
      if (have === node.type) return { ...machine, changes: storage };
      const old = await observeValue(context, () => context.services.cloud.prices([have], node.region, context));
      const usd = old.known ? old.value.get(have)?.monthlyUsd : undefined;
      const wanted = prices.get(priceKey(node.type, node.region))?.monthlyUsd;
      const change = { field: "plan", have: withPrice(have, usd), want: withPrice(node.type, wanted) };
      return { ...machine, changes: [change, ...storage] };
    }),
  );
  const obstacles = await describeObstacles(context, newMachines);
  const waits = await describeMoves(
    context,
    cluster,
    newMachines.map(({ role }) => role),
  );
  const nodes = newMachines
    .filter(({ role }) => role === "web" || role === "db")
    .map((node) => ({ ...node, machineType: node.type }));
  const settings = await planRollout(context, { cluster, nodes, stagesOf: listSizedFiles, unread: "converge" });
  return {
    changes: [...changes, ...settings.changes],
    summary: joinSentences(describe(resizes, blueprint), ...obstacles, waits),
  };
}

/** The settings of a web server or a database that follow from its plan. */
const listSizedFiles: StagesOf = (cluster, node) =>
  node.role === "web"
    ? phpWorkerStages(cluster, node)
    : [{ name: "memory", items: [tableCacheItem(cluster.blueprint, node), redoLogFileItem(cluster.blueprint, node)] }];

/** Linode changes no plan while a payment is due or the machine waits for a migration, and says so only after the shutdown. */
async function describeObstacles(context: PlanContext, nodes: readonly Node[]): Promise<string[]> {
  if (nodes.length === 0) return [];
  // Not every token may read them.
  const announced = await observeValue(context, () => context.services.cloud.maintenance(context));
  if (!announced.known) return [];
  const { maintenance, notifications } = announced.value;
  const migrations = [...maintenance, ...notifications].filter(({ type }) => type.includes("migration"));
  const waiting = nodes.filter(({ linodeId }) => migrations.some(({ nodeId }) => nodeId === linodeId));
  const causes = [
    ...(notifications.some(({ type }) => type === "payment_due") ? ["a payment is due"] : []),
    ...waiting.map(({ name }) => `a migration of ${name} is pending`),
  ];
  return causes.length === 0 ? [] : [`Linode will probably refuse the new plan, because ${joinWithAnd(causes)}.`];
}

/**
 * Puts resizes into the order in which they will be done, after checking that each node can be taken out of service.
 * @throws OpsError the first check that fails
 */
export async function sortResizes(
  context: PlanContext,
  cluster: Cluster,
  resizes: readonly Resize[],
): Promise<Resize[]> {
  const observation = await observePatiently(context, cluster);
  for (const { node } of resizes) {
    const peer = peerOf(cluster, node);
    // A stopped change leaves a node in standby. If it has its plan already, nothing here returns it to service.
    if (peer !== undefined && resizes.every((other) => other.node.name !== peer.name)) {
      await planLeave(context, cluster, node);
    }
    await requireHealthyPair(context, observation, node);
  }
  const nodes = resizes.map(({ node }) => node);
  return sortForUpgrade(observation, nodes).flatMap((node) => resizes.find((resize) => resize.node === node) ?? []);
}

const withPrice = (type: string, usd: number | null | undefined): string =>
  usd === undefined ? type : `${type}, ${usd === null ? "price unknown" : formatPrice(usd)}`;

function describe(order: readonly Resize[], { name, storageMb }: Blueprint): string {
  const planned = order.filter(({ node, have }) => node.type !== have).map(({ node }) => node.name);
  const grown = order.filter((one) => one.storageMb !== null).map(({ node }) => node.name);
  const newMb = Math.max(0, ...order.map((one) => storageMb - (one.storageMb ?? storageMb)));
  return joinSentences(
    planned.length > 0 && `Changes the Linode plan of ${joinWithAnd(planned)}.`,
    grown.length > 0 && `Enlarges the storage disk of ${joinWithAnd(grown)} to ${formatStorage(storageMb)}.`,
    `${order.length === 1 ? "The node is" : "One at a time, each node is"} off for ${planned.length > 0 ? "20 minutes or more" : "several minutes"} while the others serve.`,
    order.some(({ node, have }) => node.type !== have && ["web", "db"].includes(node.role)) &&
      "The PHP and MariaDB settings are adjusted to the new memory size.",
    order.some(({ node, have }) => node.role === "web" && !canShareGroup(have, node.type)) &&
      `The web servers leave their placement group, which cannot mix these plans; run /cluster spread ${name} afterwards.`,
    newMb > 0 && describeSync(newMb),
    order.some(({ node }) => node.role === "admin") && "Nagios pauses while admin1 is off.",
  );
}

/** What visitors notice while machines are resized. */
export function describeResizeImpact(resizes: readonly Resize[]): string {
  const moves = pairRoles.filter((role) => resizes.some(({ node }) => node.role === role));
  const failovers = moves.map((role) => `One ${role} failover. ${roleSteps[role].move.impact}`);
  if (failovers.length > 0) return joinSentences(...failovers);
  return resizes.length === 0
    ? "None; no machine is changed."
    : "No outage expected, but less redundancy while a node is off.";
}

/** DRBD synchronizes at most 50 MB/s (`resync-rate` in `desired/replicated-disk.ts`). */
const describeSync = (megabytes: number): string =>
  `The new space is synchronized at the end, which takes at least ${pluralize(Math.ceil(megabytes / 3000), "minute")}; until then, no node can take over the storage.`;

/** Checks that the files of a node fit on the disk of a smaller plan, with a tenth to spare. */
async function checkRoom(context: PlanContext, cluster: Cluster, node: Node, prices: Prices): Promise<void> {
  const price = prices.get(priceKey(node.type, node.region));
  if (price === undefined) return;
  const target = connectNode(context, cluster, node);
  const options = { signal: context.signal, deadlineMs: 30_000, silenceMs: unresponsiveMs };
  // A node that does not answer has to be repaired first, which is checked elsewhere.
  const found = await observeValue(context, async () => (await target.read([fileSystems], options))[0]);
  const root = found.known ? found.value.find(({ path }) => path === "/") : undefined;
  const used = root === undefined ? 0 : root.bytes.total - root.bytes.free;
  const room = rootDiskMb(cluster.blueprint, node.role, price) * 1024 * 1024;
  if (used * 1.1 <= room) return;
  throw new OpsError({
    code: "disk_too_full",
    node: node.name,
    message: `Its files take up ${formatSize(used)}, too much for the system disk of ${node.type} (${formatSize(room)}).`,
    state: "Nothing was changed.",
    hint: "Choose a larger plan, or remove files first.",
  });
}

/** @param size what the cluster has, as a sentence without its end: `prod has 3 web servers` */
export const sameSizeError = (name: string, size: string): OpsError =>
  new OpsError({
    code: "same_size",
    message: `${size} already.`,
    hint: `To see their state: /cluster status ${name}.`,
  });
