import { readFact } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { findOwnDomain, type SiteDomains } from "#core/settings/main-domain.ts";
import { formatSize, pluralize } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { completeSite } from "#core/settings/site-app.ts";
import { longestTaskSeconds } from "#features/hosting/sites/ops/site-task.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { checkImportRoom } from "./check-import-room.ts";
import { describeEntries } from "./describe-entries.ts";
import {
  archiveInspection,
  type ArchiveRequest,
  type ArchiveInspection,
} from "#features/hosting/import/ops/facts/archive-inspection.ts";

/** Name of an archive on cards: its source without the query string or the placeholder for a secret. */
export const formatArchiveName = (source: string): string => source.replace(/(?:\?.*|\/nonet-[0-9a-f]{16})$/, "");

/** Archive to import, and the paths in it that the user chose. */
export interface Archive {
  /** URL, name of an uploaded file, or name of a copy. */
  readonly source: string;
  readonly isCopy: boolean;
  readonly choice: ArchiveRequest["choice"];
}

/** The web server ends an inspection that makes no progress. */
const inspectionTimeoutMs = longestTaskSeconds * 1000;

/**
 * Has a web server download and unpack an archive, and returns what it contains. The site does not change. The download
 * stays there until the import, and is repeated only if the archive has changed.
 * @throws OpsError `unusable_archive` when nothing in it can be imported
 */
export async function inspectArchive(
  context: PlanContext,
  cluster: Cluster,
  web: Node,
  site: HostedSite,
  archive: Archive,
): Promise<ArchiveInspection> {
  const { clock, vault } = context.services;
  const startedAt = clock.monotonic();
  const source = await vault.archiveAddresses.reveal(cluster.blueprint.name, archive.source);
  const hasReleases = site.source !== undefined;
  const inspection = archiveInspection({
    site: site.name,
    look: String(startedAt),
    kind: classifyArchive(archive),
    source,
    choice: { ...archive.choice, domains: site.domains, ...(hasReleases && { shared: completeSite(site).shared }) },
  });

  for (;;) {
    const progress = await readFact(context, cluster, web, inspection, minuteMs);
    if (progress.state === "failed") throw unusableError(progress.why);
    if (progress.state === "done") {
      if (progress.found.refusal !== null) throw unusableError(progress.found.refusal);
      await checkImportRoom(context, cluster, progress.found);
      return progress.found;
    }

    if (clock.monotonic() - startedAt > inspectionTimeoutMs)
      throw unusableError("The inspection took longer than a day.");
    context.report(progress.bytes === 0 ? "Inspecting the archive." : `Downloaded ${formatSize(progress.bytes)}.`);
    await clock.sleep(1000, context.signal);
  }
}

function classifyArchive({ source, isCopy }: Archive): ArchiveRequest["kind"] {
  if (isCopy) return "copy";
  return source.startsWith("https://") ? "address" : "file";
}

const unusableError = (why: string): OpsError =>
  new OpsError({
    code: "unusable_archive",
    message: why,
    state: "Nothing was changed.",
    hint: "An archive should hold the files of one site, or a dump of its database, or both, as zip or tar.",
  });

/** Says in whole sentences what an import takes from an archive, and how its database compares with the live one. */
export function describeArchive(
  { site, database, account, notes, domain, now }: ArchiveInspection,
  target: SiteDomains,
  /** Domain to replace in the data. */
  formerDomain: string | undefined,
  /** `isCopy`: Nonet made the archive itself, so its paths say nothing. `hasFiles`: a copy of the files comes with that dump. */
  { isCopy, hasFiles }: { readonly isCopy: boolean; readonly hasFiles: boolean },
): string {
  return joinSentences(
    site !== null && `The files come from ${[".", ""].includes(site.path) ? "the whole archive" : site.path}.`,
    database !== null && !isCopy && `The database comes from ${database.path}.`,
    database !== null && compareDump(database, now),
    site === null && (hasFiles ? "The files are restored from the same copy." : "The site's files are not changed."),
    site !== null && database === null && "The site's database is not changed.",
    account ? describeEntries(account) : "",
    describeDomainChange(domain, target, formerDomain),
    ...notes,
  );
}

/** `The imported database has 14 tables. Its table posts has 212 rows; the live one has 198.` */
function compareDump(
  { tables, rows }: NonNullable<ArchiveInspection["database"]>,
  live: ArchiveInspection["now"],
): string {
  const liveRows = new Map(Object.entries(live?.rows ?? {}));
  const counts = Object.entries(rows)
    .filter(([table, count]) => count > 0 || (liveRows.get(table) ?? 0) > 0)
    .slice(0, 3)
    .map(([table, count]) => {
      const comparison = liveRows.has(table) ? `; the live one has ${liveRows.get(table)}` : "";
      return `Its table ${table} has ${pluralize(count, "row")}${comparison}.`;
    });
  return joinSentences(tables !== 0 && `The imported database has ${pluralize(tables, "table")}.`, ...counts);
}

/** @param domain the one that the imported data refers to */
function describeDomainChange(domain: string | null, site: SiteDomains, formerDomain?: string): string {
  if (domain === null || site.domains.includes(domain)) return "";

  const current = findOwnDomain(site);
  if (domain === formerDomain) return `Replaces ${domain} with ${current} in its data.`;
  return `Its data refers to ${domain}, not ${current}: links and the login will point to the old domain unless you add address=${domain}.`;
}
