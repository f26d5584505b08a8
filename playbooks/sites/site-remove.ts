import { ownSite } from "#core/run/site-scope.ts";
import { z } from "zod";
import { convergeNode, observeValue, readFact } from "#cluster/observation/query-node.ts";
import { ClusterName, nodesWith, isInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { isManagedInFile } from "#core/cluster/configured-sites.ts";
import { OpsError } from "#core/util/errors.ts";
import { siteDatabase, SiteName, type HostedSite } from "#core/settings/hosted-site.ts";
import { listAccountNames } from "#core/settings/site-accounts.ts";
import { completeSite } from "#core/settings/site-app.ts";
import type { Loss } from "#core/run/loss.ts";
import { findExpiry } from "./steps/site-versions.ts";
import { desiredItem, type DesiredItem } from "#core/cluster/operation.ts";
import { nodeStep, playbook, type HelpfulResult, type PlanContext, type Run } from "#core/run/playbook.ts";
import { copyDays, riskOfLoss } from "#core/run/risk-of-loss.ts";
import { droppedDatabase } from "#cluster/database/ops/dropped-database.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { remainingDatabases } from "#features/hosting/sites/ops/facts/site-databases.ts";
import { removedSite, removedSiteUser } from "#features/hosting/sites/ops/site-copy.ts";
import { loadCluster, findNode } from "../steps/load-cluster.ts";
import { holdForRemoval, planRemoval } from "./steps/plan-removal.ts";
import { updateSites } from "./steps/update-sites.ts";
import { addOutage } from "../steps/rollout/assess-rollout.ts";
import { joinLines, joinSentences, listSentences } from "../steps/join-text.ts";
import {
  describeFurtherDumps,
  findFurtherDatabases,
  formatDatabases,
  omitClusterDatabase,
} from "./steps/further-databases.ts";
import { copyStaysUntil, packSite, type PackedSite } from "./steps/site-copies.ts";
import { openSite } from "./steps/traffic/change-gates.ts";
import { loadSite, siteChanges } from "./steps/site-releases.ts";
import { findActiveDatabase } from "../db/steps/read-sessions.ts";
import { requireCaughtUp, waitUntilApplied } from "../steps/database/catch-up.ts";
import { findSiteRelease } from "../steps/dns/find-release.ts";
import { planRelease, releaseRecords, reportRelease } from "../steps/dns/release-records.ts";

/** Takes a site off a cluster. A copy of it stays for a while. */
export const siteRemove = playbook({
  name: "site remove",
  summary: "Remove a site from a cluster; a copy is kept for 30 days",
  access: "admin",
  version: 3,
  input: z.object({ cluster: ClusterName, site: SiteName }),
  // Options, test copies and earlier versions are not kept with the copy.
  risk: riskOfLoss("replaces", 0),
  scope: ownSite(),

  checkInput: (services, { cluster, site }) => refuseConfiguredSite({ services }, cluster, site),

  async plan(context, { cluster: name, site: wanted }) {
    const { cluster, site } = await loadSite(context.services, { cluster: name, site: wanted });
    await refuseConfiguredSite(context, name, wanted);
    const further = await findFurtherDatabases(context, cluster, site);
    const rollout = await planRemoval(context, { cluster: name, site: wanted });
    const release = await findSiteRelease(context, name, site, []);
    return planRelease(context, release, {
      summary: joinSentences(
        `Deletes the files, database and system user of ${wanted}; ${site.domains.join(", ")} ${site.domains.length === 1 ? "is" : "are"} no longer served. A copy of its files, database, stored settings, SITE_SECRET and APP_KEY is kept until ${copyStaysUntil(context.services)}, and /site import can restore it. Its options, test copies and earlier releases and versions cannot be restored.`,
        further.length > 0 &&
          `Also deletes its additional ${formatDatabases(further)}; a dump of each is kept as long as the copy.`,
        rollout.note,
      ),
      impact: addOutage(rollout, `${wanted} goes offline.`).impact,
      losses: listLosses(site),
      changes: [...siteChanges(cluster, wanted, { field: "served", have: "yes", want: "no" }), ...rollout.changes],
    });
  },

  async run(run, { cluster: name, site }) {
    const { clusters, vault } = run.services;
    const before = await loadCluster(run.services, name);

    // Packing can take long, and changes no configuration.
    await run.services.turns?.release();
    // After an interruption the site may be gone from the blueprint; it was copied before that.
    const settings = before.blueprint.sites.find((one) => one.name === site) ?? { name: site };
    const packed = await packSite(run, before, settings);
    await holdForRemoval(run, { cluster: name, site });
    // While the blueprint has the site: after a failure, the same command finds its domains again.
    const released = await releaseRecords(run, async (context) =>
      findSiteRelease(context, name, (await loadSite(run.services, { cluster: name, site })).site, []),
    );

    await run.step({ name: "forget", title: `Remove ${site} from the blueprint` }, async () => {
      await clusters.removeSite(name, site);
      const until = findExpiry({ at: run.services.clock.now() }, copyDays.beforeReplacement);
      await vault.removedSites.remove(name, site, { copy: packed.file, until });
      return { sentence: `Removed ${site} from the configuration of all nodes.`, changed: 1 };
    });

    return reportRelease(
      await updateSites(run, { cluster: name, site }, { finish: () => deleteData(run, before, site, packed) }),
      released,
    );
  },
});

/** What leaves the cluster with a site. Its copy brings back the files and rows, the stored settings and the first two keys. */
function listLosses(removed: HostedSite): Loss[] {
  const { name: site, cron, workers, app, source } = completeSite(removed);
  const keys = [
    "SITE_SECRET",
    ...(app === "laravel" ? ["APP_KEY"] : []),
    ...(source ? ["deploy key", "webhook secret"] : []),
  ];
  return [
    { kind: "rows", site, hasFurtherDatabases: true },
    { kind: "files", site },
    ...keys.map((name): Loss => ({ kind: "key", site, name })),
    ...[...cron, ...workers].map(({ run }): Loss => ({ kind: "job", site, name: run.join(" ") })),
    ...["options", ".env"].map((name): Loss => ({ kind: "setting", site, name })),
    { kind: "copy", site, name: "the test copies, earlier releases and versions" },
  ];
}

const Removal = z.object({
  keptOn: z.string().optional(),
  /** Databases of the site that are still on the node, because no copy holds them. */
  remaining: z.array(z.string()).default([]),
});

const deleteMs = 600_000;

/** A standby loses the database by replication, however far it lags. Both steps run at once, so this one makes sure of the drop. */
async function waitForDrop(context: PlanContext, cluster: Cluster, node: Node, item: DesiredItem): Promise<void> {
  const active = findNode(cluster, await findActiveDatabase(context, cluster));
  if (active.name === node.name) return;
  await convergeNode(context, cluster, active, item, deleteMs);
  const state = `The database is gone from ${active.name}, and ${node.name} drops it when it catches up.`;
  requireCaughtUp(cluster, node, await waitUntilApplied(context, cluster, node), state);
}

async function deleteData(run: Run, cluster: Cluster, site: string, packed: PackedSite): Promise<HelpfulResult> {
  const { file, ofVersions, further } = packed;
  const { name, network } = cluster.blueprint;
  const remove = (role: "web" | "db", ...items: DesiredItem[]) =>
    run.parallel(nodesWith(cluster, role), (node) =>
      run.step({ ...nodeStep(node, "remove", `Delete ${site}`), value: Removal }, async (context) => {
        const deleteThere = async () => {
          let changed = 0;
          // One at a time, so that a long deletion does not take the lock of all sites for another item.
          for (const item of items) {
            if (role === "db") await waitForDrop(context, cluster, node, item);
            changed += (await convergeNode(context, cluster, node, item, deleteMs)).changed.length;
          }
          const names = role === "db" ? await readFact(context, cluster, node, remainingDatabases(site)) : [];
          return { changed, remaining: omitClusterDatabase(cluster, names) };
        };
        const done = isInService(node)
          ? ({ known: true, value: await deleteThere() } as const)
          : await observeValue(context, deleteThere);
        if (!done.known)
          return {
            sentence: `Skipped, because it is out of service: ${done.why}`,
            value: { keptOn: node.name, remaining: [] },
          };
        const { changed, remaining } = done.value;
        const sentence = remaining.length === 0 ? "Deleted." : `Deleted, except the ${formatDatabases(remaining)}.`;
        return { sentence, changed, value: { remaining } };
      }),
    );
  // The next site of this name must not find them.
  const missed = await openSite(run, cluster, site, {
    title: `Delete the pause and links of ${site}`,
    endsPause: true,
  });
  const gone = { site, removed: true };
  const webs = await remove("web", desiredItem(removedSite, gone), desiredItem(removedSiteUser, gone));
  const host = `${network.vlan}.%`;
  const databases = await remove(
    "db",
    desiredItem(droppedDatabase, {
      name: siteDatabase({ name: site }),
      users: listAccountNames({ name: site }),
      host,
      others: [...ofVersions, ...further],
      dropped: true,
    }),
  );

  const remaining = [...new Set(databases.flatMap((removal) => removal.remaining))];
  const text = joinLines(
    `Its copy ${file} stays until ${copyStaysUntil(run.services)}. To restore the site, add it again with /site add, then run /site import ${name} ${site} ${file}.`,
    describeFurtherDumps(further, file),
    missed &&
      `A load balancer did not answer. If ${site} was paused, that load balancer will also pause a new site of the same name until the old pause expires.`,
    remaining.length > 0 &&
      `Nonet has kept the ${formatDatabases(remaining)}, which the copy lacks, and which a new site named ${site} could read.`,
  );
  const kept = [...webs, ...databases].flatMap(({ keptOn }) => keptOn ?? []);
  const manualSteps = listSentences(
    kept.length > 0 && `rebuild ${joinWithAnd(kept)} with /node replace, to delete what is left of ${site} there`,
    remaining.length > 0 &&
      `save what you need of the ${formatDatabases(remaining)}, then run DROP DATABASE on the active database`,
  );
  return {
    ok: true,
    verdict: `Removed ${site} from ${name}`,
    text,
    ...(manualSteps.length > 0 && { manualStep: manualSteps.join("; ") }),
    data: { site, copy: file },
  };
}

/** Refuses a site that `nonet.yaml` locks. @throws OpsError `site_described` */
async function refuseConfiguredSite(
  { services }: Pick<PlanContext, "services">,
  name: string,
  site: string,
): Promise<void> {
  const configured = await services.clusters.configured(name);
  if (!isManagedInFile(configured, site)) return;

  throw new OpsError({
    code: "site_described",
    message: `${site} has “editable: false” in nonet.yaml, so commands cannot remove it.`,
    hint: `Delete that line, reload Nonet, and run /site remove ${name} ${site} again.`,
  });
}
