import { z } from "zod";
import { trialTag, type BackupAccess } from "#core/cluster/backup-access.ts";
import { smallestRootMb, swapMb, type NodePrice, type NodeSpec } from "#core/cluster/cloud.ts";
import { Node, nodeLabel, nodePlan, nodesWith, type Cluster, type Role } from "#core/cluster/cluster.ts";
import { measureRegions, preferRegion, rankRegions } from "#core/cluster/nearest-regions.ts";
import { OpsError } from "#core/util/errors.ts";
import { valueIfKnown, type Fact } from "#core/cluster/fact.ts";
import { formatSize, joinWithAnd } from "#core/util/format.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { observeValue, readFact } from "#cluster/observation/query-node.ts";
import { cloudConfig } from "#cluster/machine/desired/base.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { mountPoint } from "#cluster/storage/desired/replicated-disk.ts";
import { trialName, trialNode } from "#roles/trial-machine.ts";
import { databaseSize } from "#cluster/database/ops/facts/database-size.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { firstOf } from "#playbooks/steps/load-cluster.ts";
import { checkAccount, checkGrants } from "#playbooks/steps/machines/check-creation.ts";
import { findObstacle, readAccountRegions } from "#playbooks/steps/machines/region-admission.ts";
import { removeFirewalls } from "#playbooks/steps/machines/remove-firewalls.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { updateNewMachine } from "#playbooks/steps/machines/update-new-machine.ts";
import { waitForNewMachine } from "#playbooks/steps/machines/wait-for-ssh.ts";

/** Linode plans for the test machine, the smallest first. */
const types = [1, 2, 4, 6, 8, 16, 20, 24, 32].map((size) => `g6-standard-${size}`);

/** Region, plan and price of the test machine. */
const TrialSize = z.object({
  region: z.string(),
  type: z.string(),
  monthlyUsd: z.number().nullable(),
  hourlyUsd: z.number().nullable().default(null),
});
type TrialSize = Readonly<z.infer<typeof TrialSize>>;

/**
 * Measures the disk and memory that a restore test needs. The databases exist twice for a while, and code lies beside
 * the archives that it comes from.
 */
async function measureNeeds(context: PlanContext, cluster: Cluster) {
  const { blueprint } = cluster;
  const measure = <T>(role: Role, fact: Fact<T>) =>
    Promise.all(
      nodesWith(cluster, role).map((node) =>
        observeValue(context, () => readFact(context, cluster, node, fact, 120_000)),
      ),
    );

  const sizes = await measure("db", databaseSize);
  const databasesMb = Math.max(...sizes.map((size) => (valueIfKnown(size)?.usedKib ?? 0) / 1024));

  const disks = await measure("nfs", fileSystems);
  const usedMb = disks.map((observed) => {
    const disk = valueIfKnown(observed)?.find(({ path }) => path === mountPoint);
    return disk === undefined ? 0 : (disk.bytes.total - disk.bytes.free) / 1024 ** 2;
  });
  // If no node reports its usage, the size of the disk is the upper limit.
  const filesMb = Math.max(...usedMb) || blueprint.storageMb;

  return {
    diskMb: Math.ceil(smallestRootMb + swapMb + 2.5 * databasesMb + 1.5 * filesMb),
    // Two database servers, and PHP of each site.
    memoryMb: 1200 + 60 * blueprint.sites.length,
  };
}

/**
 * Lists the regions of the backups and of the cluster, as far as they accept the machine. The machine holds all data
 * unencrypted, so backups abroad come last.
 * @throws OpsError `bad_region` if neither does
 */
async function listTrialRegions(
  context: PlanContext,
  { blueprint }: Cluster,
  backupRegion: string | null,
  mayCrossBorder: boolean,
): Promise<string[]> {
  const { all, closed } = await readAccountRegions(context.services.cloud, context);
  const orders = types.map((type) => ({ type, vlan: nodeLabel(blueprint.name, trialName), placementGroup: null }));
  const home = blueprint.regions.cluster;
  const stored = backupRegion ?? home;
  const candidates = rankRegions(all, home, [stored, home], {
    compare: preferRegion(all, stored),
    allowsOverseas: true,
  })
    .filter((id) => mayCrossBorder || measureRegions(all, home, id) === "same-country")
    .flatMap((id) => all.filter((region) => region.id === id))
    .map((region) => ({ id: region.id, obstacle: findObstacle(region, closed, orders) }));

  const open = candidates.filter(({ obstacle }) => obstacle === null);
  if (open.length > 0) return open.map(({ id }) => id);

  const obstacles = candidates.map(({ id, obstacle }) => `${id} ${obstacle}`).join("; ");
  throw new OpsError({
    code: "bad_region",
    message: `Cannot create a machine for the restore test: ${obstacles}.`,
    state: "Nothing was changed.",
    hint:
      "Ask Linode's support to enable the region for your account. Until then, test the backups by restoring single sites: " +
      "/site restore.",
  });
}

/**
 * Finds the smallest machine on which everything has room, where the backups are or else where the cluster is.
 * @param mayCrossBorder whether it may be abroad, which only a plan can announce
 * @throws OpsError `cloud_forbidden`, `bad_region`, `cloud_out_of_stock` or `trial_too_large`
 */
export async function findTrialSize(
  context: PlanContext,
  cluster: Cluster,
  { region: backupRegion }: Pick<BackupAccess, "region">,
  mayCrossBorder = true,
): Promise<TrialSize> {
  const { cloud } = context.services;
  const needs = await measureNeeds(context, cluster);
  const isEnough = (price: NodePrice) => price.diskMb >= needs.diskMb && price.memoryMb >= needs.memoryMb;
  await checkGrants(cloud, context);
  const regions = await listTrialRegions(context, cluster, backupRegion, mayCrossBorder);

  const soldOut: string[] = [];
  for (const region of regions) {
    for (const type of types) {
      const price = (await cloud.prices([type], region, context)).get(type);
      if (price === undefined || !isEnough(price)) continue;
      if (price.inStock) return { region, type, monthlyUsd: price.monthlyUsd, hourlyUsd: price.hourlyUsd };
      soldOut.push(`${type} in ${region}`);
    }
  }

  const state = "Nothing was changed.";
  if (soldOut.length > 0) {
    const message = `Linode is out of stock of the plans that a restore test needs: ${joinWithAnd(soldOut)}.`;
    throw new OpsError({ code: "cloud_out_of_stock", message, state, hint: "Try again later." });
  }
  throw new OpsError({
    code: "trial_too_large",
    message: `No Linode plan has the ${formatSize(needs.diskMb * 1024 ** 2)} of disk that a restore test needs.`,
    state,
    hint: "Test the backups by restoring single sites: /site restore.",
  });
}

/** The machine's price, which Linode charges by the hour. The monthly price is reached after 28 days. */
export function describeHourlyPrice({ hourlyUsd, monthlyUsd }: TrialSize): string {
  const format = (usd: number) => `$${usd.toFixed(3)} an hour`;
  if (typeof hourlyUsd === "number") return format(hourlyUsd);
  if (monthlyUsd === null) return "an unknown amount";
  return format(monthlyUsd / (28 * 24));
}

/** Creates the machine and waits until it answers. It is in no inventory, and has a network of its own. */
export async function createTrialMachine(run: Run, cluster: Cluster, access: BackupAccess): Promise<Node> {
  const { services } = run;
  const { blueprint } = cluster;
  const { name } = blueprint;
  const size = await run.step({ name: "size", title: "Choose a machine", value: TrialSize }, async (context) => {
    const isAnnounced = run.coverage?.plan?.creates.some(({ region }) => region === access.region) === true;
    const value = await findTrialSize(context, cluster, access, isAnnounced);
    return { sentence: `${value.type} in ${value.region}, for ${describeHourlyPrice(value)}.`, value };
  });

  const { privateIp } = nodePlan(blueprint, "web", 1);
  const step = { name: "create trial", title: "Create the machine", node: trialName, value: Node };
  return run.step(step, async (context) => {
    const hostKey = await services.vault.hostKey(name, trialName);
    const botKey = await services.vault.botKey(name);
    const { os } = firstOf(cluster, "db");
    await checkAccount(services.cloud, systems[os].image, context);

    const spec: NodeSpec = {
      label: nodeLabel(name, trialName),
      region: size.region,
      type: size.type,
      image: systems[os].image,
      tags: [trialTag(name)],
      authorizedKeys: [botKey.publicKey],
      dataDiskMb: null,
      placementGroup: null,
      userData: cloudConfig(trialName, hostKey, botKey.publicKey),
      vlan: { label: nodeLabel(name, trialName), ipamAddress: `${privateIp}/24` },
    };

    const machine = await services.cloud.ensureNode(spec, context);
    const opened = await removeFirewalls(services, machine.id, context);
    const { ipv4, ipv6 } = await services.cloud.addresses(machine.id, context);
    const value = trialNode(blueprint, {
      linodeId: machine.id,
      label: machine.label,
      region: machine.region,
      type: machine.type,
      ipv4,
      ipv6,
      os,
      hostKey: hostKey.publicKey,
      sshPort: 22,
    });
    await waitForNewMachine(context, cluster, value);
    const updated = await updateNewMachine(context, cluster, value);
    return { sentence: joinSentences(`${machine.label} answers (Linode ${machine.id}).${opened}`, updated), value };
  });
}

/** Names the test machines that exist and cost money, a sentence each: of a running test, or left by an earlier one. */
export async function describeTrialMachines(context: PlanContext, cluster: string): Promise<readonly string[]> {
  const { cloud } = context.services;
  const found = await observeValue(context, () => cloud.listNodes(trialTag(cluster), context));
  if (!found.known) return [`Could not check for leftover test machines: ${found.why}`];
  return found.value.map(
    ({ label, id, type }) =>
      `${label} (Linode ${id}, ${type}) was created for a restore test and costs money. ` +
      `If no test is running, the next test will delete it: /backup test ${cluster}`,
  );
}

/** Deletes all test machines of a cluster, including leftovers of earlier runs, as one step. */
export function deleteTrialMachines(run: Run, cluster: string, when: "before" | "after"): Promise<void> {
  const { cloud } = run.services;
  const title = when === "before" ? "Delete leftover test machines" : "Delete the machine";
  return run.step({ name: `delete ${when}`, title, isCleanup: when === "after" }, async (context) => {
    const found = await cloud.listNodes(trialTag(cluster), context);
    for (const { id } of found) await cloud.deleteNode(id, trialTag(cluster), context);
    const labels = joinWithAnd(found.map(({ label, id }) => `${label} (Linode ${id})`));
    return { sentence: found.length === 0 ? "No test machine exists." : `Deleted ${labels}.` };
  });
}
