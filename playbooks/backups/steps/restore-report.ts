import { z } from "zod";
import { readFact } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { siteDatabase, type HostedSite } from "#core/settings/hosted-site.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { singleSiteName } from "#core/cluster/site-certificates.ts";
import { damagedFiles } from "#features/backups/ops/facts/damaged-files.ts";
import { loadReport, type LoadedDatabase } from "#features/backups/ops/loaded-databases.ts";
import { siteVersions } from "#features/hosting/sites/ops/site-version.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";

/** Problems and remarks about the restore of one site. */
const SiteReport = z.object({
  /** The key of a site, or the name of a database that belongs to none. */
  name: z.string(),
  /** What is missing, in sentences; `null` where all is there. */
  problem: z.string().nullable(),
  /** Whether live data is missing, rather than that of a preview or an earlier version. */
  affectsVisitors: z.boolean(),
  /** What else its owners have to know. */
  note: z.string().nullable(),
});
export type SiteReport = Readonly<z.infer<typeof SiteReport>>;

/** The nodes that may have loaded databases or restored files, and one that serves the files. */
interface RestoringNodes {
  readonly databases: readonly Node[];
  readonly storage: readonly Node[];
  readonly web: Node;
}

const readMs = 60_000;

/** Remarks of MariaDB or of the comparison about a restored database, beyond the statement that it is equal. */
const findRemarks = ({ message }: LoadedDatabase): string => message.replace(/^.*? are equal[^.]*\./, "").trim();

/**
 * Reads what the nodes have noted about a whole restore, as one step. Sites that came back without a remark are left
 * out. The notes are on the nodes, so a run that continues an interrupted restore finds them too.
 */
export function readRestoreReport(run: Run, cluster: Cluster, nodes: RestoringNodes): Promise<SiteReport[]> {
  const step = { name: "report", title: "Check the restored data of each site", value: z.array(SiteReport) };
  return run.step(step, async (context) => {
    const reports = await collectReports(context, cluster, nodes);
    const value = reports.filter(({ problem, note }) => problem !== null || note !== null);
    const failed = value.filter(({ problem }) => problem !== null).map(({ name }) => name);
    const sentence =
      failed.length === 0 ? "All data was restored." : `Data of ${joinWithAnd(failed)} was not restored.`;
    return { sentence, value };
  });
}

async function collectReports(context: PlanContext, cluster: Cluster, nodes: RestoringNodes): Promise<SiteReport[]> {
  const loads = await Promise.all(nodes.databases.map((node) => readFact(context, cluster, node, loadReport, readMs)));
  // After a failover between two attempts, both databases have a report.
  const newest = loads.toSorted((one, other) => (one?.at ?? 0) - (other?.at ?? 0)).at(-1);
  const lists = await Promise.all(nodes.storage.map((node) => readFact(context, cluster, node, damagedFiles, readMs)));
  const missingFiles = new Map(lists.flatMap((list) => Object.entries(list)));

  const unassigned = new Set(newest?.databases);
  const claimDatabases = (matches: (name: string) => boolean): LoadedDatabase[] => {
    const claimed = [...unassigned].filter(({ name }) => matches(name));
    for (const database of claimed) unassigned.delete(database);
    return claimed;
  };

  const reports: SiteReport[] = [];
  for (const site of cluster.blueprint.sites) {
    const base = siteDatabase(site);
    // Previews, test copies and kept versions have a suffix: `_nonet_TIME`, or `_TIME` from earlier releases.
    const databases = claimDatabases((name) => name.replace(/(?:_nonet)?_\d+$/, "") === base);
    // Which one is live matters only if one has failed.
    const isComplete = databases.every(({ isEqual }) => isEqual);
    const live = isComplete ? base : await readLiveDatabase(context, cluster, nodes.web, site);
    reports.push(describeSite(site.name, databases, live, missingFiles.get(site.name)));
  }

  const single = cluster.blueprint.site;
  const singleName = single.domains.length === 0 ? single.database.name : singleSiteName;
  const singleDatabases = claimDatabases((name) => name === single.database.name);
  reports.push(describeSite(singleName, singleDatabases, single.database.name));

  for (const database of unassigned) reports.push(describeSite(database.name, [database], null));
  return reports;
}

async function readLiveDatabase(context: PlanContext, cluster: Cluster, web: Node, site: HostedSite): Promise<string> {
  return (await readFact(context, cluster, web, siteVersions(site), readMs)).liveDatabase;
}

/**
 * @param served the database that visitors get
 * @param files what is missing of the files
 */
function describeSite(
  name: string,
  databases: readonly LoadedDatabase[],
  served: string | null,
  files?: string,
): SiteReport {
  const failed = databases.filter(({ isEqual }) => !isEqual);
  const loaded = databases.filter(({ isEqual }) => isEqual);
  const failures = failed.map((database) => `Database ${database.name} was left empty. ${database.message}`);
  const remarks = loaded.flatMap((database) => [findRemarks(database), describeUnknownEvents(database)]);
  return {
    name,
    problem: joinSentences(...failures, files) || null,
    affectsVisitors: files !== undefined || failed.some((database) => database.name === served),
    note: joinSentences(...remarks) || null,
  };
}

/** Names the events whose status a backup does not tell, and what to do about them; empty where there are none. */
export function describeUnknownEvents({ name, unknownEvents }: Pick<LoadedDatabase, "name" | "unknownEvents">): string {
  if (unknownEvents.length === 0) return "";
  const events = joinWithAnd(unknownEvents);
  return joinSentences(
    `These events of ${name} are disabled, because the backup does not record whether they were enabled: ${events}.`,
    "Enable those that should run with ALTER EVENT … ENABLE.",
  );
}
