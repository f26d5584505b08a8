/**
 * Decides whether new content closes or opens a site. A site counts as installed once it has tables, so it is closed before its first code
 * goes live without any, or before it loses them all. It opens when a database with tables arrives.
 */
import { z } from "zod";
import { readFact } from "#cluster/observation/query-node.ts";
import { isClosed, mayHaveInstaller } from "#core/cluster/closed-sites.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { filledDatabases, storedContent } from "#features/hosting/sites/ops/facts/site-content.ts";
import { siteVersions, type SitePart, type SiteVersion } from "#features/hosting/sites/ops/site-version.ts";
import { findActiveDatabase } from "#playbooks/db/steps/read-sessions.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { findNode, loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";
import { closeSites } from "./traffic/change-gates.ts";
import { planFlagChanges } from "./traffic/set-flags.ts";

/** The database that replaces the live one: that of a version, or a dump that is not loaded yet. `null` if the live one stays. */
export type NewDatabase = (({ readonly name: string } | { readonly hasTables: boolean }) & DatabaseOrigin) | null;

interface DatabaseOrigin {
  /** False for an earlier state of the site itself, or a test copy. */
  readonly isFromElsewhere: boolean;
}

/** A single table does not count. */
export const findNewDatabase = ({ database: name, since }: SiteVersion, part: SitePart): NewDatabase =>
  part.database === true ? { name, isFromElsewhere: since === null } : null;

const GateChange = z.enum(["close", "open", "none"]);
type GateChange = z.infer<typeof GateChange>;

async function chooseGateChange(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  database: NewDatabase,
): Promise<GateChange> {
  const wasClosed = isClosed(await loadBlueprint(context, cluster.blueprint.name), site);
  if (!mayHaveInstaller(site) || (wasClosed && database === null)) return "none";
  const { value: stored } = await askWebServer(context, cluster, storedContent(site.name));
  const hasCode = site.source === undefined ? stored.hasFiles : stored.hasRelease;
  if (hasCode && database === null) return "none";

  const active = findNode(cluster, await findActiveDatabase(context, cluster));
  const filled = await readFact(context, cluster, active, filledDatabases(site.name));
  const hadTables = filled.includes((await askWebServer(context, cluster, siteVersions(site))).value.liveDatabase);
  if (database === null) return hadTables ? "none" : "close";

  const getsTables = "name" in database ? filled.includes(database.name) : database.hasTables;
  if (!wasClosed) return !getsTables && (hadTables || !hasCode) ? "close" : "none";
  // The tables of a closed site may be those of an unfinished installation, and so may be those of its own copies.
  return getsTables && (database.isFromElsewhere || !hadTables) ? "open" : "none";
}

/** Adds to the plan of new content that it closes or opens its site, if it does. */
export async function planGateChange(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  database: NewDatabase,
  plan: PlanDetails,
): Promise<PlanDetails> {
  const change = await chooseGateChange(context, cluster, site, database);
  if (change === "none") return plan;
  const [sentence, have, want] =
    change === "close"
      ? [
          `Closes ${site.name} to visitors, because it will have no database tables. Until you run /site resume, only its private link gives access.`,
          "no",
          "yes",
        ]
      : [`Opens ${site.name} to all visitors, because it gets its database.`, "yes", "no"];
  return {
    ...plan,
    summary: joinSentences(plan.summary, sentence),
    changes: [...(plan.changes ?? []), ...planFlagChanges(cluster, site.name, { field: "closed", have, want })],
  };
}

/** Closes a site, if the content that is about to go live may be an installer. Returns whether that content may open it instead. */
export async function guardInstaller(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  database: NewDatabase,
): Promise<boolean> {
  if (!mayHaveInstaller(site)) return false;
  const sentences: Readonly<Record<GateChange, string>> = {
    close: "It will have no tables, so it is closed first.",
    open: "It gets its database, so it can be opened.",
    none: "Visitors' access to the site does not change.",
  };
  const step = { name: "installed", title: `Check whether ${site.name} is installed`, value: GateChange };
  const change = await run.step(step, async (context) => {
    const value = await chooseGateChange(context, cluster, site, database);
    return { sentence: sentences[value], value };
  });
  if (change === "close") await closeSites(run, cluster, [site.name]);
  return change === "open";
}

/** For a build: the sites of a destroyed cluster begin empty, and so closed. They were kept as they were for a restore. */
export async function closeDestroyedSites({ clusters }: Services, name: string): Promise<void> {
  const inventory = await clusters.inventory(name);
  if (inventory === undefined || Object.keys(inventory.nodes).length > 0) return;
  for (const site of (await clusters.blueprint(name))?.sites ?? [])
    await clusters.setSiteClosed(name, site.name, mayHaveInstaller(site));
}
