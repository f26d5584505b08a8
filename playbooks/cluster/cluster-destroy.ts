import { z } from "zod";
import { observeValue } from "../../src/cluster/observation/query-node.ts";
import { clusterTag, type Labelled } from "../../src/core/cluster/cluster.ts";
import { listGroupLabels, listOwnMachines } from "../steps/machines/labels.ts";
import { sha256 } from "../../src/core/util/hash.ts";
import { playbook, runInParallel, type HelpfulResult, type PlanContext } from "../../src/core/run/playbook.ts";
import { storageBillingHint } from "../../src/core/cluster/object-storage.ts";
import { pluralize } from "../../src/core/util/format.ts";
import type { Services } from "../../src/core/run/services.ts";
import { describeLastBackup, isBackedUp, makeLastBackup } from "../steps/backups/last-backup.ts";
import { joinSentences } from "../steps/join-text.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { requireUnlocked } from "../steps/machines/require-unlocked.ts";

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

/** Web servers go before the last backup, so that no site writes after it. */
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
    return {
      summary: `Deletes ${pluralize(ours.length, "machine")} with all data.${kept}${describeReserved(await addReserved(context, name, ours))}`,
      omitsAddressWarning: true,
      deletes: ours.map(({ node, label, id }) => ({ node, label, id, monthlyUsd: null })),
      impact: joinSentences(
        "All sites go offline; their live data and addresses are lost. Backups, if any, are kept and still billed.",
        await describeLastBackup(context, name),
      ),
      cost: "these machines are no longer billed",
      usualSeconds: 30,
      fingerprint: sha256(JSON.stringify(ours.map(({ id }) => id))),
    };
  },

  async run(run, { cluster: name }) {
    const { cloud, clusters, vault, snapshots } = run.services;
    const listing = { name: "list", title: `List the machines of ${name}`, value: z.array(ListedMachine) };
    const ours = await run.step(listing, async (context) => {
      const found = await findMachines(context, name);
      const hasBackups = await isBackedUp(context, name);
      const value = (await addReserved(context, name, found.ours)).map((machine) => ({
        ...machine,
        waitsForBackup: hasBackups && !machine.node.startsWith("web"),
      }));
      return { sentence: `${pluralize(value.length, "machine")} found.`, value };
    });
    const deleteMachine = ({ id, label, node }: Machine) =>
      run.step({ name: `delete ${node}`, title: `Delete ${node}`, node }, async (context) => {
        await cloud.deleteNode(id, clusterTag(name), context);
        return { sentence: `${label} is deleted.`, changed: 1 };
      });
    const { first = [], last = [] } = Object.groupBy(ours, ({ waitsForBackup }) => (waitsForBackup ? "last" : "first"));
    await run.parallel(first, deleteMachine);
    const losses = last.length > 0 && (await makeLastBackup(run, name));
    await run.parallel(last, deleteMachine);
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
      await snapshots.forget(name);
      const value = found.map(({ label, type }) => `${label} (${type})`);
      return { sentence: value.length === 0 ? "No machine is left." : `Still there: ${value.join(", ")}.`, value };
    });
    const end = await describeEnd(run.services, name, left, ours);
    return { ...end, verdict: joinSentences(end.verdict, losses) };
  },
});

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
  if (kept === "") return { ok: true, verdict: `${name} is deleted. No machine is left, and no more costs arise.` };
  const restore = { command: `/cluster restore ${name}`, label: "Restore it from its backups" };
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
