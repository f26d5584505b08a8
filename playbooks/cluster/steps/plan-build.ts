import { findLockouts } from "#playbooks/firewall/steps/needed-networks.ts";
import { withPauses } from "#core/cluster/pauses.ts";
import { listClosedSites } from "#core/cluster/closed-sites.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import { sha256 } from "#core/util/hash.ts";
import {
  lacksFloatingAddress,
  nodesWith,
  nodeLabel,
  peerOf,
  plannedNodes,
  type Blueprint,
  type Inventory,
  type Node,
  isSetUp,
  type Cluster,
} from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { canonicalJson } from "#core/util/json.ts";
import type { Plan, PlannedChange, PlanDetails } from "#core/run/plan.ts";
import { removeEffects } from "#core/run/plan-effects.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { desiredState } from "#roles/desired-state.ts";
import { describeExposure, findHugeNetworks } from "#cluster/firewall/desired/flows.ts";
import { joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { checkAvailability, describeUnknownPrices, monthlyTotal } from "#playbooks/steps/machines/availability.ts";
import { describeClosedSsh } from "#playbooks/steps/setup/closed-ssh.ts";
import { checkCreation } from "#playbooks/steps/machines/check-creation.ts";
import { loadPlacedBlueprint } from "#playbooks/steps/machines/first-admin-region.ts";
import { isLeftAlone } from "#playbooks/steps/load-cluster.ts";
import { planNodesOut } from "./nodes-out.ts";
import {
  expectFloatingAddress,
  planCluster,
  type PlannedCluster,
  missingMachines,
  nameNewAddresses,
} from "./plan-changes.ts";
import { addOutage } from "#playbooks/steps/rollout/assess-rollout.ts";
import {
  planRollout,
  unknownNodeChange,
  type StagesOf,
  type PlannedRollout,
} from "#playbooks/steps/rollout/plan-rollout.ts";
import type { CloudNode } from "#core/cluster/cloud.ts";
import { fixedSettingError, refuseFixedSettings } from "#core/cluster/fixed-settings.ts";
import {
  adoptedPlans,
  adoptPlans,
  describeResizeImpact,
  findResizes,
  planResizes,
} from "#playbooks/steps/machines/plan-resize.ts";
import { listMachines } from "#playbooks/steps/storage/storage-disk.ts";
import { awaitsRestore } from "#playbooks/backups/steps/plan-restore.ts";
import { planBucketKey } from "#playbooks/backups/steps/own-bucket-key.ts";
import { planBackups } from "#playbooks/backups/steps/backups-in-build.ts";
import { isOlder } from "#playbooks/node/steps/upgrade-system.ts";
import { checkRecreatable } from "#playbooks/steps/pair/sync-record.ts";
import { joinWithAnd, pluralize, nameSome } from "#core/util/format.ts";
import { formatPrice } from "#core/cards/plan-lines.ts";
import { firstUpdatesNote } from "#playbooks/steps/machines/update-new-machine.ts";
import { describeDueMoves, describeGroupLimits, readWebGroups } from "#playbooks/steps/machines/web-groups.ts";
import { listServedSites } from "#core/settings/served-site.ts";
import type { Loss } from "#core/run/loss.ts";
import { listMemoryLosses } from "#playbooks/steps/machines/disk-losses.ts";
import { listDroppedSettings, listReplacedJobs } from "./dropped-settings.ts";
import { planEarlierBackups } from "./earlier-backups.ts";
import { describeFileEdits } from "./overridden-options.ts";
import { planAddress } from "./plan-address.ts";
import { findDomainRelease } from "#playbooks/steps/dns/find-release.ts";
import { planRelease } from "#playbooks/steps/dns/release-records.ts";
import { planReturn } from "#playbooks/steps/dns/return-records.ts";
import { refuseRedirectLoops } from "#playbooks/sites/steps/redirect-loop.ts";

/** Nine machines take four to six minutes in the lab, and about one more at Linode. */
const usualSeconds = 360;

/**
 * The plan of `/cluster build`: machines to create, and differences on existing ones (one round trip each).
 * @param startsEmpty whether a cluster without machines may be built although it has backups
 */
export async function planBuild(context: PlanContext, name: string, startsEmpty = false): Promise<PlanDetails> {
  const { services } = context;
  const stored = await loadPlacedBlueprint(context, name);
  await refuseDuringRestore(services, name);
  const storedPrices = await checkAvailability(context, stored);
  const inventory = await services.clusters.inventory(name);
  const existing = await listMachines(services.cloud, stored, context);
  const earlier = existing.length === 0 ? await planEarlierBackups(context, name, startsEmpty) : undefined;
  const configured = await services.clusters.configured(name);
  refuseFixedSettings(configured ?? stored, stored);
  refuseOtherRegions(stored, existing);
  const blueprint = adoptPlans(stored, inventory, existing);
  const prices = blueprint === stored ? storedPrices : await checkAvailability(context, blueprint);
  const labels = new Set(existing.map(({ label }) => label));
  const creates = missingMachines(blueprint, labels, prices);
  const warnings = await checkCreation(context, blueprint, creates, prices);
  const planned = planCluster(blueprint, inventory, existing);
  await checkRecreatable(context, planned.cluster, labels);
  const adopted = adoptedPlans(stored, blueprint);
  const resizes = findResizes(planned.cluster, existing);
  // A node that is not in order yet is repaired before its plan changes.
  const { changes: newPlans, summary } = await planResizes(context, planned.cluster, resizes, prices);
  const rollout = await planChanges(context, expectFloatingAddress(planned), existing);
  const address = await planAddress(context, blueprint, inventory);
  const bucketKey = await planBucketKey(context, blueprint);
  const returning = await planReturn(context, blueprint);
  const onNodes = [...address.changes, ...returning, ...rollout.changes, ...newPlans, ...bucketKey.changes];
  const backups = await planBackups(context, blueprint, existing.length === 0);
  const changes = [...onNodes, ...adopted, ...backups.changes];
  const monthlyUsd = monthlyTotal(blueprint, prices, services.cloud.extraIpv4MonthlyUsd);
  const exposures = await listNewExposures(services, blueprint);
  const webs = await readWebGroups(context, blueprint);
  const { risk, impact } = newPlans.length > 0 ? addOutage(rollout, describeResizeImpact(resizes)) : rollout;
  const applied = (await services.clusters.applied(name)) ?? blueprint;
  if (existing.length > 0) await refuseRedirectLoops(context, planned.cluster, applied);
  const edits = await describeFileEdits(services, applied, blueprint);
  const release = await findDomainRelease(context, applied, blueprint);
  return planRelease(context, release, {
    risk: exposures.length > 0 ? "outage" : risk,
    summary: joinSentences(
      formatSummary(creates.length, onNodes, backups.changes.length > 0),
      existing.length === 0 && describeFirstSites(blueprint),
      existing.length > 0 && (await describeNewClosedSites(services, blueprint)),
      address.summary,
      summary,
      rollout.note,
      describeUnknownPrices(blueprint, prices),
      describeSurplus(blueprint, inventory),
      ...describeAdopted(adopted),
      describeOtherSystems(blueprint, inventory),
      describeScaled(blueprint, configured),
      backups.summary,
    ),
    warnings: [
      ...(earlier?.warnings ?? []),
      ...exposures,
      ...edits.warnings,
      ...listReplacedJobs(existing.length === 0 ? [] : applied.sites, blueprint.sites),
      ...listAccessWarnings(services, planned.cluster, onNodes),
      ...warnings,
      ...backups.warnings,
      ...describeDueMoves(blueprint, webs),
    ],
    explanation: [
      ...address.explanation,
      ...edits.explanation,
      ...explainNewMachines(planned.cluster, creates),
      ...describeGroupLimits(blueprint, webs),
      ...bucketKey.explanation,
      ...backups.explanation,
    ],
    impact,
    losses: earlier?.losses ?? (await listLosses(context, planned.cluster, creates)),
    ...(existing.length === 0 && { impact: "No outage: the cluster is new.", omitsAddressWarning: true }),
    ...((existing.length === 0 || backups.storageUsd > 0) && {
      cost: describeTotalCost(monthlyUsd, backups.storageUsd),
    }),
    creates,
    changes,
    monthlyUsd,
    usualSeconds: creates.length === 0 ? 60 : usualSeconds,
    // People pause a site for a build that they have approved already.
    fingerprint: sha256(
      canonicalJson({
        blueprint: withPauses(blueprint),
        labels: [...labels].toSorted(),
        changes: removeEffects(changes),
      }),
    ),
  });
}

async function listLosses(context: PlanContext, cluster: Cluster, creates: Plan["creates"]): Promise<Loss[]> {
  const applied = await context.services.clusters.applied(cluster.blueprint.name);
  const [database] = nodesWith(cluster, "db").filter((db) => creates.some(({ node }) => node === db.name));
  const peer = database && peerOf(cluster, database);
  const isCopied =
    database !== undefined && peer !== undefined && isSetUp(peer) && creates.every(({ node }) => node !== peer.name);
  return [
    ...(isCopied ? await listMemoryLosses(context, cluster, database) : []),
    ...(applied === undefined ? [] : listDroppedSettings(applied, cluster.blueprint)),
  ];
}

function describeFirstSites(blueprint: Blueprint): string | false {
  const domains = listServedSites(blueprint).flatMap((site) => site.domains.slice(0, 1));
  return domains.length > 0 && `The cluster will serve ${nameSome(domains)}${describeCertificates(blueprint)}.`;
}

function describeCertificates({ certificates, declined = [] }: Blueprint): string {
  if (certificates !== undefined) return ", with certificates that Nonet orders and renews";
  return declined.includes("certificates")
    ? ""
    : ", but browsers will show a warning until nonet.yaml has “certificates”";
}

async function describeNewClosedSites({ clusters }: Services, blueprint: Blueprint): Promise<string | false> {
  const served = (await clusters.applied(blueprint.name))?.sites ?? [];
  const added = listClosedSites(blueprint).filter((name) => served.every((site) => site.name !== name));
  return (
    added.length > 0 &&
    `Keeps ${nameSome(added)} closed to visitors until you run /site resume. Get an access link with /site link.`
  );
}

/** Who is locked out, and who is let in. */
const listAccessWarnings = (services: Services, cluster: Cluster, changes: readonly PlannedChange[]): string[] => [
  ...findLockouts(services, cluster).map(({ message }) => message),
  ...describeClosedSsh(cluster, changes),
  ...findHugeNetworks(cluster.blueprint).map(({ message }) => `${message}.`),
];

/** The public floating address is the second one of the first load balancer. */
const explainNewMachines = ({ nodes }: Cluster, creates: Plan["creates"]): string[] =>
  listSentences(
    creates.some(({ node }) => node === "lb1") &&
      "The cost includes a second IPv4 address for lb1. If Linode refuses it, Nonet drafts a support ticket for you.",
    creates.length === nodes.length && "A new account may also need a ticket to raise its limit of machines.",
    (creates.length > 0 || !nodes.every(isSetUp)) && firstUpdatesNote,
  );

/** Object storage is billed once for the account, so it is no part of any cluster's total. */
function describeTotalCost(monthlyUsd: number | null, storageUsd: number): string {
  const storage =
    storageUsd === 0 ? "" : `, plus $${storageUsd.toFixed(2)} for backups in the account's object storage`;
  return formatPrice(monthlyUsd) + storage;
}

/** A build would serve empty sites. @throws OpsError `restore_unfinished` */
async function refuseDuringRestore(services: Services, name: string): Promise<void> {
  const isEmpty = (await services.vault.backups.read(name))?.restoring?.until === null;
  if (!isEmpty && !(await awaitsRestore(services, name))) return;
  throw new OpsError({
    code: "restore_unfinished",
    message: `${name} is being restored from its backups, and its data is not loaded yet.`,
    state: "Nothing was changed.",
    hint: `/cluster restore ${name} continues the restore. To start from scratch, run /cluster destroy ${name} first, and /cluster delete-retired ${name} if it has retired machines.`,
  });
}

/** @throws OpsError `fixed_setting` where a machine is not in the region of its node */
function refuseOtherRegions(blueprint: Blueprint, existing: readonly CloudNode[]): void {
  for (const { name, role, region: want } of plannedNodes(blueprint)) {
    const have = existing.find(({ label }) => label === nodeLabel(blueprint, name))?.region;
    if (have === undefined || have === want) continue;
    const edit = { key: `regions.${role === "admin" ? "admin" : "cluster"}`, have, want, why: "machines cannot move" };
    const way =
      role === "admin"
        ? `delete ${nodeLabel(blueprint, name)} at Linode first`
        : `run /failover region ${blueprint.name} ${want}`;
    throw fixedSettingError(blueprint.name, { ...edit, way });
  }
}

/** Changes on existing nodes, including those that new nodes cause there. */
async function planChanges(
  context: PlanContext,
  planned: PlannedCluster,
  existing: readonly CloudNode[],
): Promise<PlannedRollout> {
  const { cluster, known } = planned;
  const isOff = (node: Node) => existing.some(({ label, status }) => label === node.label && status === "offline");
  const isReady = (node: Node) => known.has(node.name) && isSetUp(node);
  const there = cluster.nodes.filter(
    (node) => !isLeftAlone(node) && existing.some(({ label }) => label === node.label),
  );
  const { changes, ...rollout } = await planRollout(context, {
    cluster,
    // Reading secrets creates them, and a plan for a new cluster must not.
    nodes: there.filter((node) => isReady(node) && !isOff(node)),
    stagesOf: listOwnStages,
    // The rules of load balancers change if a drain loses its end.
    isTentative:
      lacksFloatingAddress(cluster) ||
      known.size < cluster.nodes.length ||
      nodesWith(cluster, "web").some(({ drain }) => drain?.until),
    unread: "converge",
  });
  // They serve nobody, so whatever the run does there interrupts nothing.
  const unread = there
    .filter((node) => !isReady(node) || isOff(node))
    .map((node) => ({
      ...unknownNodeChange(node, isOff(node) ? "off" : "exists, not configured yet"),
      disruption: "outage" as const,
    }));
  const out = await planNodesOut(context, planned);
  return {
    ...rollout,
    changes: [...out.changes, ...unread, ...nameNewAddresses(changes, planned)],
    note: joinSentences(rollout.note, out.note),
  };
}

/** What a pair shares waits while one of its nodes is drained. */
export const listOwnStages: StagesOf = (cluster, node, secrets) =>
  desiredState(cluster, node, secrets)
    .filter(({ name }) => name !== "pair" || !nodesWith(cluster, node.role).some(isLeftAlone))
    .flatMap(({ stages }) => stages);

/** Warnings of what `nonet.yaml` exposes that the last build did not. */
async function listNewExposures({ clusters }: Services, { name, firewall }: Blueprint): Promise<string[]> {
  const before =
    (await clusters.inventory(name)) === undefined ? [] : ((await clusters.applied(name))?.firewall?.open ?? []);
  const fresh = (firewall?.open ?? []).filter((opening) => !before.some((old) => deepEqual(old, opening)));
  const exposures = new Set(fresh.flatMap((opening) => describeExposure(opening) ?? []));
  return [...exposures].map((what) => `“firewall.open” opens ${what}, which needs a second person's approval.`);
}

/** A note about machines that the blueprint no longer wants: only scaling drains them before it deletes them. */
function describeSurplus(blueprint: Blueprint, inventory: Inventory | undefined): string {
  const wanted = new Set(plannedNodes(blueprint).map(({ name }) => name));
  const surplus = Object.keys(inventory?.nodes ?? {}).filter((name) => !wanted.has(name));
  if (surplus.length === 0) return "";
  const command = `/cluster scale ${blueprint.name} web ${blueprint.nodes.web.count}`;
  return `These machines are left unchanged, because they are no longer in the blueprint: ${joinWithAnd(surplus)}. To delete them, run ${command}.`;
}

/** A note about machines that run another operating system than the blueprint names. */
function describeOtherSystems({ name, os }: Blueprint, inventory: Inventory | undefined): string {
  if (os === undefined) return "";
  const others = Map.groupBy(Object.entries(inventory?.nodes ?? {}), ([, node]) => node.os);
  others.delete(os);
  if (others.size === 0) return "";
  const found = [...others].map(
    ([other, nodes]) => `${joinWithAnd(nodes.map(([node]) => node))} with ${systems[other].name}`,
  );
  const way = [...others.keys()].some((other) => isOlder(other, os)) ? `, but /cluster upgrade ${name} ${os} does` : "";
  return `Not changed, although the blueprint says ${systems[os].name}: ${found.join("; ")}. A build never reinstalls a machine${way}. To keep the installed systems, remove “os” from nonet.yaml.`;
}

/** Notes about machines that somebody resized at Linode, and about storage that would have to become smaller. */
function describeAdopted(adopted: readonly PlannedChange[]): (string | false | undefined)[] {
  const all = adopted.flatMap(({ node, changes }) => changes.map((change) => ({ node, ...change })));
  const plans = all.flatMap(({ node, field, want }) => (field === "plan" ? [`${want} for ${node}`] : []));
  const storage = all.find(({ field }) => field === "storage");
  return [
    plans.length > 0 && `Machines were resized at Linode; the blueprint adopts ${joinWithAnd(plans)}.`,
    storage &&
      `The storage stays at ${storage.want} instead of the requested ${storage.have}: a disk with files on it cannot shrink. To use less, build another cluster and copy the files there.`,
  ];
}

/** A note about what chat or Linode changed since: it stays until the same value changes in `nonet.yaml`. */
function describeScaled(wanted: Blueprint, configured: Blueprint | undefined): string {
  if (configured === undefined) return "";
  const count = wanted.nodes.web.count;
  const sizes = adoptedPlans(configured, wanted).flatMap(({ key: role, changes }) =>
    changes.map(({ field, have, want }) =>
      field === "storage"
        ? { stays: `${want} of storage`, line: `storageMb: ${wanted.storageMb}`, have }
        : { stays: `${want} for ${role}`, line: `nodes.${role}.type: ${want}`, have },
    ),
  );
  const webs = { stays: `${count} web servers`, line: `nodes.web.count: ${count}`, have: configured.nodes.web.count };
  const kept = [...(count === webs.have ? [] : [webs]), ...sizes];
  if (kept.length === 0) return "";
  const found = joinWithAnd(kept.map(({ stays, have }) => `${stays} (configured: ${have})`));
  const lines = joinWithAnd(kept.map(({ line }) => `“${line}”`));
  return `Keeps ${found}, because that change is newer than nonet.yaml. To make the file match, set ${lines}.`;
}

function formatSummary(creates: number, changes: readonly PlannedChange[], startsBackups: boolean): string {
  if (creates === 0 && changes.length === 0)
    return startsBackups ? "Switches backups on." : "No changes: the cluster matches its blueprint.";
  const own = changes.filter(({ operation }) => !["drain", "placement"].includes(operation));
  const nodes = new Set(own.map(({ node }) => node)).size;
  const soFar = creates > 0 ? " so far; more may follow once all machines have addresses" : "";
  const parts = [
    ...(creates > 0 ? [`Creates ${pluralize(creates, "machine")}`] : []),
    ...(changes.length > 0 ? [`${pluralize(own.length, "change")} on ${pluralize(nodes, "node")}${soFar}`] : []),
    ...(startsBackups ? ["switches backups on"] : []),
  ];
  return `${parts.join("; ")}.`;
}
