import { z } from "zod";
import type { Cluster, Node } from "../../../src/core/cluster/cluster.ts";
import { siteDatabase, type HostedSite } from "../../../src/core/settings/hosted-site.ts";
import { desiredItem } from "../../../src/core/cluster/operation.ts";
import type { HelpfulResult, Run } from "../../../src/core/run/playbook.ts";
import { completeSite } from "../../../src/core/settings/site-app.ts";
import { siteDisk, siteFiles, locateSiteProgram } from "../../../src/features/hosting/sites/ops/site-folders.ts";
import {
  forgottenVersion,
  versionFolder,
  type SiteVersion,
} from "../../../src/features/hosting/sites/ops/site-version.ts";
import type { SiteTaskResult } from "../../../src/features/hosting/sites/ops/site-task.ts";
import { askRelease } from "./ask-release.ts";
import { findFilesCopy } from "./copy-before-commands.ts";
import { checkHtaccess } from "./check-htaccess.ts";
import { checkVersion, type VersionOrigin } from "./check-version.ts";
import { convergeStep, type StepLabel } from "../../steps/converge-step.ts";
import { joinLines } from "../../steps/join-text.ts";
import { findNode } from "../../steps/load-cluster.ts";
import { inspectArchive, type Archive } from "./inspect-archive.ts";
import { isDatabaseLost } from "./lost-database.ts";
import { runInSite } from "./run-in-site.ts";
import { toQueryCommand } from "../../../src/features/hosting/sites/ops/site-query.ts";
import { nameVersion, prepareFiles, type NewVersion } from "./site-versions.ts";
import { offerPreview, serveVersion } from "./serve-version.ts";

export interface Replacement {
  /** `null` if only files are replaced, from a copy. */
  readonly archive: Archive | null;
  /** Name of the copy with the files, if it does not belong to the archive. */
  readonly files?: string;
  /** Name in messages: `old.zip`. */
  readonly name: string;
  /** By default, an archive. Failures give the advice that fits it. */
  readonly origin?: VersionOrigin;
  /** The verdict once it is live; by default, that of an import. */
  readonly done?: string;
  /** Whether it stays a preview next to the live site, for those who have its link. */
  readonly isPreview: boolean;
  /** New version, if it had to be named before the archive was made. */
  readonly next?: NewVersion;
  /** Without an archive: whether it gets an empty database, and not that of the live site. */
  readonly hasOwnDatabase?: boolean;
  /** Whether the site is new, so that there is nothing to go back to. */
  readonly isNew?: boolean;
  /** Called when the version has passed its test. If it throws, the version is deleted, and the live site stays. */
  readonly beforeSwitch?: (version: SiteVersion) => Promise<void>;
  /** Options with which the undo takes back what else the run has changed: `server=nginx`. */
  readonly undoOptions?: string | undefined;
  /** Former domain of the site, to be replaced in its data. */
  readonly formerDomain?: string;
  /** Command that repeats the replacement. Options can be appended to it. */
  readonly command: string;
}

const verbs: Readonly<Record<VersionOrigin, string>> = { archive: "import", backup: "restore", "live site": "make" };

/** Contents of an archive, as far as the later steps depend on them. */
const ArchiveSummary = z.object({
  hasFiles: z.boolean(),
  /** Whether the files are only a part of an application, such as its uploads, and are added to the rest. */
  isPart: z.boolean(),
  hasDatabase: z.boolean(),
  prefix: z.string().nullable(),
  /** Domain that the data refers to, unless it is one of the site's. */
  domain: z.string().nullable(),
  choices: z.array(z.object({ what: z.string(), paths: z.array(z.string()) })),
});
type ArchiveSummary = z.infer<typeof ArchiveSummary>;

/**
 * Imports an archive: stages a new version next to the live site, tests it, and switches. Wherever it is interrupted,
 * visitors get either the old site or the new one, each with its own database.
 */
export async function replaceSite(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: Replacement,
): Promise<HelpfulResult> {
  const { archive, name, command, origin = "archive", done = `Imported ${name} into ${site.name}` } = wanted;
  const next = wanted.next ?? (await nameVersion(run, cluster, site));
  const web = findNode(cluster, next.web);

  const contents = archive === null ? noArchive : await summarizeArchive(run, cluster, web, site, archive, name);
  if (contents.choices.length > 0) return askForChoice(contents.choices, name, command);

  const hasOwnDatabase = contents.hasDatabase || wanted.hasOwnDatabase === true;
  const liveDatabase = next.served?.database ?? "0";
  const version = { name: next.name, database: hasOwnDatabase ? next.name : liveDatabase };
  const copy = wanted.files ?? (archive?.isCopy === true ? findFilesCopy(archive.source) : undefined);
  const staging = { run, cluster, web, site, version, next, contents, copy, formerDomain: wanted.formerDomain };

  const staged = await stageAndTest(staging, origin, wanted.beforeSwitch);
  if (!staged.ok) {
    await deleteVersion(staging);
    const verdict = `Could not ${verbs[origin]} ${name}; ${site.name} is unchanged`;
    return { ok: false, verdict, text: staged.output, next: [{ command, label: "Try again" }] };
  }

  const ready = {
    site,
    version,
    done,
    text: staged.output,
    isNew: wanted.isNew ?? false,
    undoOptions: wanted.undoOptions,
  };
  const result = wanted.isPreview
    ? offerPreview(cluster, ready, name, next.key)
    : await serveVersion(run, cluster, web, { ...ready, next });

  if (contents.domain === null || wanted.formerDomain !== undefined) return result;
  return offerNewAddress(result, contents.domain, site.domains[0] ?? "", command, origin);
}

/** Offers to replace the old domain in the data of a moved site, whose links still lead there. */
function offerNewAddress(
  result: HelpfulResult,
  from: string,
  to: string,
  command: string,
  origin: VersionOrigin,
): HelpfulResult {
  // `/site copy` takes no address.
  if (origin === "live site") return result;
  const rename = { command: `${command} address=${from}`, label: `Replace ${from} in its data`.slice(0, 75) };
  return {
    ...result,
    text: `${result.text ?? ""}\nIts data refers to ${from}, so its links lead there. To change them to ${to}, ${verbs[origin]} it with address=${from}.`,
    next: [rename, ...(result.next ?? [])],
  };
}

/** Stand-in for the summary if there is no archive, only a copy of files. */
const noArchive: ArchiveSummary = {
  hasFiles: false,
  isPart: false,
  hasDatabase: false,
  prefix: null,
  domain: null,
  choices: [],
};

const summarizeArchive = (run: Run, cluster: Cluster, web: Node, site: HostedSite, archive: Archive, name: string) =>
  run.step({ name: "look", title: `Inspect ${name}`, value: ArchiveSummary }, async (context) => {
    const { site: files, database, choices, domain } = await inspectArchive(context, cluster, web, site, archive);
    const value = {
      hasFiles: files !== null,
      isPart: typeof files?.into === "string",
      hasDatabase: database !== null,
      prefix: database?.prefix ?? null,
      choices,
      domain: domain === null || site.domains.includes(domain) ? null : domain,
    };
    return { sentence: describeSummary(value), value };
  });

function describeSummary({ hasFiles, hasDatabase, choices }: ArchiveSummary): string {
  if (choices.length > 0) return "It has several candidates.";

  const contents = [hasFiles && "files", hasDatabase && "a database"].filter(Boolean);
  return `It has ${contents.join(" and ")}.`;
}

/** Offers a button for each candidate of the first open choice. */
function askForChoice(choices: ArchiveSummary["choices"], name: string, command: string): HelpfulResult {
  const { what = "", paths = [] } = choices[0] ?? {};
  const option = what === "site" ? "pages" : "database";
  return {
    ok: false,
    verdict: `${name} has ${paths.length} candidates for the ${option} of the site, so nothing was changed: choose one`,
    text: paths.join("\n"),
    next: paths.map((path) => ({ command: `${command} ${option}="${path}"`, label: `Use ${path}`.slice(0, 75) })),
  };
}

/** Version that is being staged. */
interface Staging {
  readonly run: Run;
  readonly cluster: Cluster;
  readonly web: Node;
  readonly site: HostedSite;
  readonly version: SiteVersion;
  readonly next: NewVersion;
  readonly contents: ArchiveSummary;
  /** Name of the copy that the files come from, such as one made before commands ran. */
  readonly copy: string | undefined;
  readonly formerDomain: string | undefined;
}

async function stageAndTest(
  staging: Staging,
  origin: VersionOrigin,
  beforeSwitch: Replacement["beforeSwitch"],
): Promise<SiteTaskResult> {
  const { run, cluster, web, site, next, contents } = staging;
  try {
    const staged = await stageVersion(staging);
    if (staged.ok && next.hasPages) {
      if (site.server === "apache") await checkHtaccess(run, cluster, web, site, { preview: next.key });
      await checkVersion(run, cluster, { site, key: next.key, hasData: contents.hasDatabase, origin });
    }
    if (staged.ok) await beforeSwitch?.(staging.version);
    return staged;
  } catch (error) {
    // A staged version could be repaired by SFTP before it goes live, but that is what previews are for.
    await deleteVersion(staging);
    throw error;
  }
}

async function deleteVersion({ run, cluster, web, site, version }: Staging): Promise<void> {
  const item = desiredItem(forgottenVersion, { site: site.name, version, forgotten: true });
  await convergeStep(run, cluster, web, { name: "forget version", title: "Delete the version that failed" }, item);
}

/** Loads the database and puts the files on the storage, without visitors seeing either. */
async function stageVersion(staging: Staging): Promise<SiteTaskResult> {
  const { run, cluster, web, site, version, next, contents, copy } = staging;

  let loaded = await loadData(staging, "");
  if (!loaded.ok && isDatabaseLost(loaded.output)) loaded = await loadData(staging, "again ");
  if (!loaded.ok) return loaded;

  const isCopy = !contents.hasFiles || contents.isPart || site.source !== undefined;
  const files = { site, version, key: next.key, isCopy, isStaged: contents.hasFiles };
  await prepareFiles(run, cluster, web, { ...files, ...(copy !== undefined && { copy }) });

  // Only existing files that get a new database may still name the old one.
  if (!isCopy || !hasNewDatabase(version)) return loaded;
  if (site.source !== undefined) return askRelease(run, cluster, web, { site, version, next }, loaded);

  const adapted = await adaptSettings(staging);
  return adapted.ok ? { ok: true, output: joinLines(loaded.output, adapted.output) } : adapted;
}

const hasNewDatabase = (version: SiteVersion): boolean => version.database === version.name;

/** @param attempt begins the name of the step, which a second attempt must not share with the first */
async function loadData(staging: Staging, attempt: string): Promise<SiteTaskResult> {
  if (staging.contents !== noArchive) return loadArchive(staging, `${attempt}prepare`);
  if (hasNewDatabase(staging.version)) return createDatabase(staging, `${attempt}create`);
  return { ok: true, output: "" };
}

function loadArchive(staging: Staging, stepName: string): Promise<SiteTaskResult> {
  const { site } = staging;
  const inbox = `${siteFiles(site)}/import`;
  // A site with a repository takes only the folders that its releases share.
  const action = site.source === undefined ? ["prepare", inbox] : ["share", inbox, completeSite(site).shared.join(",")];

  const step = { name: stepName, title: "Stage the new version" };
  return runImporter(staging, step, [...action, ...listDatabaseArguments(staging)]);
}

/** Arguments for the importer: the database to load, then the old and new URL if the domain is replaced. */
function listDatabaseArguments({ site, version, contents, formerDomain }: Staging): string[] {
  if (!contents.hasDatabase) return [];

  const database = `${siteDatabase(site)}_${version.name}`;
  if (formerDomain === undefined) return [database];
  return [database, `https://${formerDomain}`, `https://${site.domains[0] ?? ""}`];
}

function createDatabase(staging: Staging, stepName: string): Promise<SiteTaskResult> {
  const { site, version } = staging;
  const words = toQueryCommand(`CREATE DATABASE IF NOT EXISTS ${siteDatabase(site)}_${version.name}`);
  return runStagingTask(staging, { name: stepName, title: "Create its database" }, words);
}

function adaptSettings(staging: Staging): Promise<SiteTaskResult> {
  const { site, version, contents } = staging;
  const folder = `${siteFiles(site)}/${versionFolder(version)}`;
  const prefix = contents.prefix === null ? [] : [contents.prefix];

  const step = { name: "adapt", title: "Point the settings at the new database" };
  return runImporter(staging, step, ["adapt", folder, ...prefix]);
}

function runImporter(staging: Staging, step: StepLabel, args: readonly string[]): Promise<SiteTaskResult> {
  const [domain = ""] = staging.site.domains;
  const words = ["php", "-d", `nonet.domain=${domain}`, locateSiteProgram("import_site.php"), ...args];
  return runStagingTask(staging, step, words);
}

function runStagingTask(
  { run, cluster, web, site }: Staging,
  step: StepLabel,
  words: readonly string[],
): Promise<SiteTaskResult> {
  const folder = `${siteDisk(site)}/home`;
  const task = { site: site.name, seconds: 4 * 3600, isWatched: true, folder, repeatable: true, words };
  return runInSite(run, cluster, web, step, task);
}
