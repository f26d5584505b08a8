import type { BackupAccess } from "#core/cluster/backup-access.ts";
import { formatPrice } from "#core/cards/plan-lines.ts";
import { type Blueprint, type Cluster, type ClusterName } from "#core/cluster/cluster.ts";
import type { Generation } from "#core/cluster/generation.ts";
import type { Plan, PlanDetails } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { OpsError } from "#core/util/errors.ts";
import { formatDuration } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import {
  awaitsRestore,
  describeNewestBackups,
  listLaterWrites,
  readNewestBackups,
  unbackedLosses,
  planRestoredMachines,
  planRestore,
} from "#playbooks/backups/steps/plan-restore.ts";
import { requireBackupAccess } from "#playbooks/backups/steps/read-backups.ts";
import { describeDomainSwitch, planDomainSwitch } from "#playbooks/steps/balancer/domain-records.ts";
import { declareCachesOfNewBalancer } from "#playbooks/steps/balancer/lost-caches.ts";
import { joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { loadAppliedBlueprint, loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { chooseRegions, describeMove } from "#playbooks/steps/machines/choose-regions.ts";
import { nagiosLoss } from "#playbooks/steps/machines/disk-losses.ts";
import { listMailLosses } from "#playbooks/steps/web/hand-over-mail.ts";
import { findLastRegionDrill } from "./drill-record.ts";
import { chooseGenerationNumber, listGenerationMachines, priceMachines, sealBlueprint } from "./generations.ts";
import { findLossReason } from "./hand-over.ts";
import { listRetiredAddresses } from "./retire.ts";
import { planRelease } from "#playbooks/steps/dns/release-records.ts";
import { findGenerationRelease } from "./generation-release.ts";

/** @throws OpsError `no_backups` */
export const requireBackups = (services: Services, name: string): Promise<BackupAccess> =>
  requireBackupAccess(
    services,
    name,
    `Sites can only move to another region through their backups. Run /backup enable ${name}.`,
  );

/**
 * Whether the command continues a restore, because other machines have become the cluster and not all is done on them. Once they
 * have their data, they can move on to another `region` like any cluster.
 */
export async function isHalfMoved(services: Services, name: string, region?: string): Promise<boolean> {
  const restoring = (await services.vault.backups.read(name))?.restoring;
  if (restoring?.until === null || (await awaitsRestore(services, name))) return true;
  const { regions } = await loadAppliedBlueprint(services, name);
  return restoring !== undefined && (region ?? regions.cluster) === regions.cluster;
}

/** @throws OpsError `bad_region` if the cluster is in the region that it should move to */
export function refuseOwnRegion({ name, regions }: Blueprint, region: string | undefined): void {
  if (region !== regions.cluster) return;
  const message = `${name} is in ${region} already.`;
  throw new OpsError({
    code: "bad_region",
    message,
    hint: "Name another region, or leave the region out and Nonet will propose one.",
  });
}

/** The machines that a failover builds. */
interface Successor {
  readonly blueprint: Blueprint;
  /** What an earlier attempt has built in another region. */
  readonly abandoned: Generation | undefined;
}

/**
 * Finds the generation that takes over: that of an earlier attempt unless another region is wanted, else a new one.
 * @throws OpsError `bad_region`
 */
export async function findSuccessor(context: PlanContext, cluster: Cluster, region?: string): Promise<Successor> {
  const { services } = context;
  const { name } = cluster.blueprint;
  refuseOwnRegion(cluster.blueprint, region);
  const begun = (await services.clusters.generations.list(name)).find(({ state }) => state === "next");
  if (begun !== undefined && (region ?? begun.blueprint.regions.cluster) === begun.blueprint.regions.cluster)
    return { blueprint: sealBlueprint(cluster, begun.blueprint), abandoned: undefined };

  const backups = await requireBackups(services, name);
  const placed = await chooseRegions(context, cluster.blueprint, backups.region, region);
  const generation = await chooseGenerationNumber(context, cluster.blueprint);
  return { blueprint: sealBlueprint(cluster, { regions: placed.regions, generation }), abandoned: begun };
}

const lossless = "without loss";

/** Whether an approved plan has promised that no write is lost. */
export const isLosslessPlan = (plan: Pick<Plan, "changes"> | null | undefined): boolean =>
  plan?.changes.some(({ operation, changes }) => operation === "region" && changes[0]?.field === lossless) === true;

/**
 * Plans `/failover region`. It needs no answer from any node.
 * @throws OpsError `no_backups`, `bad_region`, or what Linode would refuse
 */
export async function planFailover(context: PlanContext, name: ClusterName, region?: string): Promise<PlanDetails> {
  const { services } = context;
  const access = await requireBackups(services, name);
  if (await isHalfMoved(services, name, region)) return planRestore(context, { cluster: name, region });

  const cluster = await loadAppliedCluster(services, name);
  const { blueprint, abandoned } = await findSuccessor(context, cluster, region);
  const addresses = [cluster.floating.lb.address, ...(await listRetiredAddresses(services, name))];
  const [machines, newest, lossReason, domains, drill, deletes] = await Promise.all([
    planRestoredMachines(context, blueprint),
    readNewestBackups(services, access, context),
    findLossReason(context, cluster),
    planDomainSwitch(context, blueprint, addresses),
    findLastRegionDrill(services, name),
    abandoned === undefined
      ? []
      : listGenerationMachines(context, abandoned).then((all) => priceMachines(context, all)),
  ]);
  const from = cluster.blueprint.regions.cluster;
  const { cluster: to, admin } = blueprint.regions;
  const pause =
    drill === undefined
      ? `as long as a backup and a restore take, which /cluster drill ${name} region measures`
      : `about ${formatDuration(drill.restoreSeconds * 1000)}, judging by the last drill`;
  const change = { field: lossReason === null ? lossless : "from the backups", have: from, want: to };
  const move = { node: "admin1", operation: "region", key: name, changes: [change] };
  const release = await findGenerationRelease(context, name, abandoned === undefined ? [] : [abandoned.blueprint]);
  return planRelease(context, release, {
    ...machines,
    input: { cluster: name, region: to },
    summary: joinSentences(
      `Builds ${name} in ${to}, with admin1 in ${admin}, restores all sites there, and permanently retires the machines in ${from}.`,
      lossReason !== null && `The cluster cannot move without losing data, because ${lossReason}.`,
      ...describeDomainSwitch(domains),
    ),
    impact:
      lossReason === null
        ? `All rows and files move. Once the new machines are ready, all sites are paused for ${pause}, plus the TTL of their DNS records.`
        : compose`${describeNewestBackups(newest)} Later writes can be exported if the old machines come back online.`,
    losses: [
      ...(lossReason === null
        ? await listMailLosses(context, cluster, cluster.nodes)
        : [
            ...(await listLaterWrites(services, name, newest)),
            ...(cluster.blueprint.mail === undefined ? [] : [{ kind: "mail", isPossible: true } as const]),
          ]),
      ...unbackedLosses,
      nagiosLoss,
    ],
    warnings: listSentences(
      ...(await describeMove(context, from, blueprint, access.region)),
      ...machines.warnings,
      access.region === null &&
        "Nonet cannot revoke the key of your own bucket, and the old machines have that key. Rotate it afterwards.",
    ),
    changes: [
      lossReason === null ? await declareCachesOfNewBalancer(context, cluster, move) : move,
      ...machines.changes,
    ],
    deletes,
    cost: `${formatPrice(machines.monthlyUsd)}, plus the old machines until you run /cluster delete-retired ${name}`,
    usualSeconds: drill?.seconds ?? machines.usualSeconds,
  });
}
