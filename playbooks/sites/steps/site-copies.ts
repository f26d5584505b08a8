import { z } from "zod";
import { convergeNode } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { desiredItem, type DesiredItem } from "#core/cluster/operation.ts";
import type { Run, PlanContext } from "#core/run/playbook.ts";
import { dayMs } from "#core/util/time-units.ts";
import { copyDays } from "#core/run/risk-of-loss.ts";
import type { Services } from "#core/run/services.ts";
import {
  copyPath,
  exportPath,
  siteCopy,
  siteCopyNames,
  type SiteExport,
} from "#features/hosting/sites/ops/site-copy.ts";
import { formatDumpPattern, nameFurtherDump } from "#features/hosting/sites/ops/further-dumps.ts";
import { servedCode } from "#features/hosting/sites/ops/site-folders.ts";
import { askWebServer, chooseWebServer } from "#playbooks/steps/web/ask-web-server.ts";
import { convergeStep, type StepLabel } from "#playbooks/steps/converge-step.ts";
import { formatDatabases, readSiteDatabases, type SiteDatabases } from "./further-databases.ts";
import { isLostDatabaseError, waitForDatabase } from "./lost-database.ts";
import { watchedDeadlineMs } from "#cluster/machine/ops/watch-progress.ts";

type CopiedSite = Pick<HostedSite, "name" | "source">;

/** The copies of a site, the newest first. They stay for 30 days. */
export const listSiteCopies = async (context: PlanContext, cluster: Cluster, { name }: HostedSite) =>
  (await askWebServer(context, cluster, siteCopyNames(name))).value;

/** `shop-2026-12-21-083112.tar.gz`, after the time in UTC. */
const nameCopy = (services: Services, site: string): string =>
  `${site}-${new Date(services.clock.now()).toISOString().slice(0, 19).replaceAll(/[T:]/g, "-")}.tar.gz`;

/** Expiry date of a copy that is made now. */
export const copyStaysUntil = ({ clock }: Services, days: number = copyDays.beforeReplacement): string =>
  new Date(clock.now() + days * dayMs).toISOString().slice(0, 10);

/** Chooses the name of a copy in a step, so that a replay finds the same one. */
export const nameCopyStep = (run: Run, choose: () => string): Promise<string> =>
  run.step({ name: "name copy", title: "Name the copy", value: z.string() }, () => {
    const value = choose();
    return Promise.resolve({ sentence: `${value}.`, value });
  });

interface PackStep extends StepLabel {
  /** Target file. One that ends with `.sql.gz` gets only the database. */
  readonly path: string;
  readonly forOthers?: SiteExport | undefined;
}

/** Runs a step that dumps databases, and once more under another name if the database fails over meanwhile. */
async function retryAfterFailover<T>(
  run: Run,
  cluster: Cluster,
  web: Node,
  { site, name }: { readonly site: string; readonly name: string },
  pack: (stepName: string) => Promise<T>,
): Promise<T> {
  try {
    return await pack(name);
  } catch (error) {
    if (!isLostDatabaseError(error)) throw error;
    await waitForDatabase(run, cluster, web, site);
    return pack(`again ${name}`);
  }
}

function toCopyItem(site: CopiedSite, { path, forOthers }: PackStep, database?: string): DesiredItem {
  return desiredItem(siteCopy, {
    site: site.name,
    code: servedCode(site),
    path,
    ...(forOthers !== undefined && { forOthers }),
    ...(database !== undefined && { database }),
  });
}

/** Packs a site with its live database alone, as the source of a new version. Copies that are kept need `packWithAllDatabases`. */
export async function packCopy(run: Run, cluster: Cluster, web: Node, site: CopiedSite, step: PackStep): Promise<void> {
  const item = toCopyItem(site, step);
  await retryAfterFailover(run, cluster, web, { site: site.name, name: step.name }, (name) =>
    convergeStep(run, cluster, web, { name, title: step.title, deadlineMs: watchedDeadlineMs }, item),
  );
}

function splitPath(path: string): { readonly folder: string; readonly file: string } {
  const slash = path.lastIndexOf("/");
  return { folder: path.slice(0, slash), file: path.slice(slash + 1) };
}

/** The copy itself, then a dump beside it for each further database. */
function listCopyItems(site: CopiedSite, step: PackStep, further: readonly string[]): DesiredItem[] {
  const { folder, file } = splitPath(step.path);
  const notes = further.length === 0 ? [] : [`additional databases, next to this archive: ${formatDumpPattern(file)}`];
  const forOthers = step.forOthers && { ...step.forOthers, besides: [...step.forOthers.besides, ...notes] };
  const dumps = further.map((database) =>
    toCopyItem(site, { ...step, path: `${folder}/${nameFurtherDump(database, file)}` }, database),
  );
  return [toCopyItem(site, { ...step, forOthers }), ...dumps];
}

/** `SiteDatabases` at the time of a copy. A run that has stored no lists knows of none. */
const PackedDatabases = z.object({
  ofVersions: z.array(z.string()).readonly().default([]),
  further: z.array(z.string()).readonly().default([]),
});

/** Packs a site with its live database, and dumps each further database beside that. Returns the databases that it has found. */
export function packWithAllDatabases(
  run: Run,
  cluster: Cluster,
  web: Node,
  site: CopiedSite,
  step: PackStep,
): Promise<SiteDatabases> {
  const { file } = splitPath(step.path);
  return retryAfterFailover(run, cluster, web, { site: site.name, name: step.name }, (name) =>
    run.step({ name, title: step.title, node: web.name, value: PackedDatabases }, async (context) => {
      const databases = await readSiteDatabases(context, cluster, web, site);
      let changed = 0;
      for (const item of listCopyItems(site, step, databases.further))
        changed += (await convergeNode(context, cluster, web, item, watchedDeadlineMs)).changed.length;

      const dumps = databases.further.length === 0 ? "" : `, and dumps of the ${formatDatabases(databases.further)}`;
      return { sentence: `Wrote ${file}${dumps}.`, changed, value: databases };
    }),
  );
}

/** A packed site: the name of its archive, and the databases that it had then. */
export interface PackedSite extends SiteDatabases {
  readonly file: string;
}

/** Packs a site with its databases: as a copy, or with `forOthers` as an export for download. */
export async function packSite(
  run: Run,
  cluster: Cluster,
  site: CopiedSite,
  forOthers?: SiteExport,
): Promise<PackedSite> {
  const { name } = site;
  const web = await chooseWebServer(run, cluster, name);
  const file = await nameCopyStep(run, () => nameCopy(run.services, name));

  const path = forOthers === undefined ? copyPath(name, file) : exportPath(name, file);
  const title = `Copy ${name} with its database`;
  const databases = await packWithAllDatabases(run, cluster, web, site, { name: "pack", title, path, forOthers });
  return { ...databases, file };
}
