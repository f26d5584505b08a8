import { z } from "zod";
import { observeValue } from "#cluster/observation/query-node.ts";
import { Cluster, clusterTag, type Labelled } from "#core/cluster/cluster.ts";
import { listGroupLabels, listOwnMachines } from "../steps/machines/labels.ts";
import { sha256 } from "#core/util/hash.ts";
import { playbook, runInParallel, type HelpfulResult, type PlanContext, type Run } from "#core/run/playbook.ts";
import { storageBillingHint } from "#core/cluster/object-storage.ts";
import type { Loss } from "#core/run/loss.ts";
import { findBuiltCluster } from "#core/run/built-cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { pluralize } from "#core/util/format.ts";
import type { Services } from "#core/run/services.ts";
import { describeLastBackup, isBackedUp } from "../steps/backups/last-backup.ts";
import { joinSentences } from "../steps/join-text.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { withLastBackup } from "../region/steps/hand-over.ts";
import { adminOf } from "../steps/load-cluster.ts";
import { forgetExports } from "../steps/machines/retired-exports.ts";
import { listAdminLosses } from "../steps/machines/disk-losses.ts";
import { listMailLosses } from "../steps/web/hand-over-mail.ts";
import { requireUnlocked } from "../steps/machines/require-unlocked.ts";
import type { Release } from "../steps/dns/assess-release.ts";
import { deletedRecordsSnapshot } from "../steps/dns/deleted-records.ts";
import { findMachineRelease, selectDomains } from "../steps/dns/find-release.ts";
import { planRelease, releaseRecords, reportRelease } from "../steps/dns/release-records.ts";

/** A cluster may have machines although its blueprint is gone. */
const loadLabelled = async ({ clusters }: Services, name: string): Promise<Labelled> =>
  (await clusters.blueprint(name)) ?? { name };

/** Machines that carry the cluster's tag at Linode, split by whether the inventory has them. */
async function findMachines(context: PlanContext, name: string) {
  const inventory = await context.services.clusters.inventory(name);
  const known = new Map(Object.entries(inventory?.nodes ?? {}).map(([node, { linodeId }]) => [linodeId, node]));
  const tagged = await listOwnMachines(context.services.cloud, await loadLabelled(context.services, name), context);
  return {
    ours: tagged
      .filter(({ id }) => known.has(id))
      .map((machine) => ({ ...machine, node: known.get(machine.id) ?? "" })),
    foreign: tagged.filter(({ id }) => !known.has(id)),
  };
}

const Machine = z.object({
  id: z.int(),
  label: z.string(),
  node: z.string(),
  reserved: z.array(z.string()).readonly().default([]),
});
type Machine = z.infer<typeof Machine>;

const ListedMachine = Machine.extend({ waitsForBackup: z.boolean().default(false) });

/** Adds the addresses that people have reserved. A machine whose addresses cannot be read can still be deleted. */
async function addReserved(
  context: PlanContext,
  name: string,
  machines: readonly Omit<Machine, "reserved">[],
): Promise<Machine[]> {
  const { cloud, clusters } = context.services;
  const inventory = await clusters.inventory(name);
  return runInParallel(machines, async ({ id, label, node }) => {
    const own = inventory?.nodes[node]?.ipv4.address;
    const found = await observeValue(context, () => cloud.addresses(id, context, { own }));
    return { id, label, node, reserved: found.known ? (found.value.reserved ?? []) : [] };
  });
}

function describeReserved(machines: readonly Machine[]): string {
  const addresses = machines.flatMap(({ reserved }) => reserved).join(", ");
  return addresses && ` Reserved addresses stay, and cost money until you release them in Cloud Manager: ${addresses}.`;
}

/** All addresses of the cluster, and the domains that it has served. */
async function findRelease(
  context: PlanContext,
  name: string,
  machines: readonly { readonly id: number }[],
): Promise<Release> {
  const { clusters } = context.services;
  const inventory = await clusters.inventory(name);
  const ids = machines.map(({ id }) => id);
  const blueprint = (await clusters.blueprint(name)) ?? { name };
  const release = await findMachineRelease(context, blueprint, ids, inventory === undefined ? [] : [inventory]);
  const applied = await clusters.applied(name);
  return { ...release, ...(applied !== undefined && release.publicAddresses.length > 0 && selectDomains(applied)) };
}

/** Deletes a cluster: only machines that carry its tag and are in the inventory. */
export const destroy = playbook({
  name: "destroy",
  command: "cluster destroy",
  summary: "Delete a cluster's machines and all their data",
  access: "admin",
  input: clusterInput,
  risk: "dataloss",

  async plan(context, { cluster: name }) {
    const { ours, foreign } = await findMachines(context, name);
    requireUnlocked(ours);
    const kept =
      foreign.length === 0
        ? ""
        : ` Kept, because they are not in the inventory: ${foreign.map(({ label }) => label).join(", ")}.`;
    const hasRetired = (await context.services.clusters.generations.list(name)).length > 0;
    const retired = hasRetired
      ? ` Machines left over from a region failover or region drill are kept until you run /cluster delete-retired ${name}.`
      : "";
    return planRelease(context, await findRelease(context, name, ours), {
      summary: `Deletes ${pluralize(ours.length, "machine")} with all data.${retired}${kept}${describeReserved(await addReserved(context, name, ours))}`,
      omitsAddressWarning: true,
      deletes: ours.map(({ node, label, region, id }) => ({
        node,
        label,
        ...(hasRetired && { region }),
        id,
        monthlyUsd: null,
      })),
      impact: joinSentences("All sites go offline.", await describeBackups(context, name)),
      losses: ours.length === 0 ? [] : await listLosses(context, name),
      cost: "these machines are no longer billed",
      usualSeconds: 30,
      fingerprint: sha256(JSON.stringify(ours.map(({ id }) => id))),
    });
  },

  async run(run, { cluster: name }) {
    const { cloud, clusters, vault, snapshots } = run.services;
    const listing = { name: "list", title: `List the machines of ${name}`, value: z.array(ListedMachine) };
    const ours = await run.step(listing, async (context) => {
      const found = await findMachines(context, name);
      const hasBackups = await isBackedUp(context, name);
      const value = (await addReserved(context, name, found.ours)).map((machine) => ({
        ...machine,
        waitsForBackup: hasBackups,
      }));
      return { sentence: `${pluralize(value.length, "machine")} found.`, value };
    });
    const deleteMachine = ({ id, label, node }: Machine) =>
      run.step({ name: `delete ${node}`, title: `Delete ${node}`, node }, async (context) => {
        await forgetExports(run.services, name, { label });
        await cloud.deleteNode(id, clusterTag(name), context);
        return { sentence: `${label} is deleted.`, changed: 1 };
      });
    const missing = ours.some(({ waitsForBackup }) => waitsForBackup) && (await backUpOrAsk(run, name));
    const released = await releaseRecords(run, (context) => findRelease(context, name, ours), { isOfCluster: true });
    await run.parallel(ours, deleteMachine);
    const cleanup = { name: "forget", title: "Check for leftovers", value: z.array(z.string()) };
    const left = await run.step(cleanup, async (context) => {
      await deleteGroups(context, name, ours);
      const found = await listOwnMachines(cloud, await loadLabelled(run.services, name), context);
      const inventory = await clusters.inventory(name);
      await rememberAddress(run.services, name, inventory?.publicAddress?.address);
      if (inventory !== undefined) {
        await clusters.saveInventory({ cluster: inventory.cluster, nodes: {}, publicAddress: null });
      }
      await vault.forget(name);
      await snapshots.forget(name, deletedRecordsSnapshot);
      const value = found.map(({ label, type }) => `${label} (${type})`);
      return { sentence: value.length === 0 ? "No machine is left." : `Still there: ${value.join(", ")}.`, value };
    });
    const end = await describeEnd(run.services, name, left, ours);
    return reportRelease({ ...end, verdict: joinSentences(end.verdict, missing) }, released);
  },
});

async function describeBackups(context: PlanContext, name: string): Promise<string> {
  const { backups } = context.services.vault;
  if ((await backups.read(name)) !== null)
    return joinSentences("The backups are kept and still billed.", await describeLastBackup(context, name));
  return (await backups.readIdle(name))?.wereUsed === true
    ? "Backups are off, so no final backup is made. Earlier backups are kept and still billed."
    : "There are no backups.";
}

/** With backups, undelivered mail goes into the last one. */
async function listLosses(context: PlanContext, name: string): Promise<Loss[]> {
  const cluster = await findBuiltCluster(context.services, name);
  const mail: Loss[] =
    cluster !== undefined && (await isBackedUp(context, name))
      ? await listMailLosses(context, cluster, cluster.nodes)
      : [{ kind: "mail" }];
  const ofAdmin = cluster === undefined ? [] : await listAdminLosses(context, cluster, adminOf(cluster));
  return [
    { kind: "rows" },
    { kind: "files" },
    ...mail,
    ...ofAdmin.filter(({ kind }) => kind === "copy"),
    { kind: "address", name: "all addresses" },
    { kind: "log", name: "all logs" },
  ];
}

/**
 * Makes a last backup, and asks before a cluster is deleted without a complete one. Returns sentences about what the backups lack.
 * @throws OpsError `backup_failed` without a yes; the sites are served again then
 */
async function backUpOrAsk(run: Run, name: string): Promise<string> {
  const step = { name: "cluster", title: "Read the inventory", value: Cluster.nullable() };
  const cluster = await run.step(step, async () => {
    const value = (await findBuiltCluster(run.services, name)) ?? null;
    return { sentence: `${name} is ${value === null ? "not " : ""}completely built.`, value };
  });
  let lacking = "";
  const confirm = async ({ missing }: { readonly missing: string }) => {
    lacking = missing;
    if (missing === "") return;
    const onlyOn = "these machines";
    const outcome = await run.ask({
      name: "without backup",
      title: "Decide whether to delete without a final backup",
      risk: "dataloss",
      losses: [{ kind: "rows", onlyOn }, { kind: "files", onlyOn }, { kind: "mail" }],
      evidence: { facts: [["why", missing]] },
      question: `The last backup of ${name} is incomplete. Delete the cluster's machines anyway?`,
      otherwise: "no machine is deleted",
    });
    if (outcome === "approved") return;
    throw new OpsError({
      code: "backup_failed",
      message: `No machine was deleted, because the last backup of ${name} is incomplete. ${missing}`,
      hint: `See /backup status ${name}, then run the same command again.`,
      next: [{ command: `/backup status ${name}`, label: "Show the backups" }],
    });
  };
  if (cluster === null)
    await confirm({ missing: "The cluster is not completely built, so no node can make a backup." });
  else await withLastBackup(run, cluster, true, confirm);
  return lacking;
}

/** Linode deletes no placement group that has members. One with machines of others stays, and costs nothing. */
async function deleteGroups(context: PlanContext, name: string, deleted: readonly { readonly id: number }[]) {
  const { cloud } = context.services;
  const labels = listGroupLabels(await loadLabelled(context.services, name));
  for (const { label, members } of await cloud.listPlacementGroups(`${name}-`, context)) {
    const isOurs = labels.includes(label);
    const isEmpty = members.every((member) => deleted.some(({ id }) => id === member));
    if (isOurs && isEmpty) await cloud.deletePlacementGroup(label, context);
  }
}

/** Names all that is left and costs money. Buckets stay also where backups were switched off. */
async function describeEnd(
  { vault, clusters }: Services,
  name: string,
  left: readonly string[],
  deleted: readonly Machine[],
): Promise<HelpfulResult> {
  const canRestore = (await vault.backups.read(name)) !== null;
  const hasBuckets = canRestore || (await vault.backups.readIdle(name)) !== null;
  const backups = hasBuckets ? ` Its backups are kept and still cost money. ${storageBillingHint}` : "";
  const kept = backups + describeReserved(deleted);
  if (left.length > 0) {
    const verdict = `${name} is deleted, except for machines that were not in its inventory. They carry the tag ${clusterTag(name)} and still cost money: ${left.join(", ")}. Delete them in Cloud Manager if nobody needs them.${kept}`;
    return { ok: false, verdict, next: [{ command: `/cluster destroy ${name}`, label: "Check again" }] };
  }
  if ((await clusters.generations.list(name)).length > 0) {
    const verdict = `${name} is deleted. Its retired machines are kept, and still cost money.${kept}`;
    return { ok: true, verdict, next: [{ command: `/cluster delete-retired ${name}`, label: "Delete them, too" }] };
  }
  if (kept === "")
    return { ok: true, verdict: `${name} is deleted. No machine is left, and there are no further costs.` };
  const restore = { command: `/cluster restore ${name}`, label: "Restore it from its backups", isOptional: true };
  return {
    ok: true,
    verdict: `${name} is deleted. No machine is left.${kept}`,
    ...(canRestore && { next: [restore] }),
  };
}

/** Domains that still lead to the old address can follow when the cluster is built again from its backups. */
async function rememberAddress({ vault }: Services, name: string, address: string | undefined): Promise<void> {
  const backup = await vault.backups.read(name);
  if (backup === null) return;
  const { restoring: _ended, ...access } = backup;
  await vault.backups.save(name, { ...access, ...(address !== undefined && { formerAddress: address }) });
}
