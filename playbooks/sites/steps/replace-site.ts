import { z } from "zod";
import { maskVisitorData } from "#core/util/visitor-privacy.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { versionDatabase, type HostedSite } from "#core/settings/hosted-site.ts";
import type { HelpfulResult, Run } from "#core/run/playbook.ts";
import { copyDays } from "#core/run/risk-of-loss.ts";
import { completeSite } from "#core/settings/site-app.ts";
import type { SitePart, SiteVersion } from "#features/hosting/sites/ops/site-version.ts";
import type { SiteTaskResult } from "#features/hosting/sites/ops/site-task.ts";
import type { FileSource } from "#features/hosting/sites/ops/staged-files.ts";
import { checkHtaccess } from "./check-htaccess.ts";
import { checkVersion, type VersionOrigin } from "./check-version.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { inspectArchive, type Archive } from "./inspect-archive.ts";
import { deleteVersion, findExpiry, nameVersion } from "./site-versions.ts";
import { offerPreview, serveVersion } from "./serve-version.ts";
import { stageVersion, type Staging } from "./stage-version.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";

/** The new content of a site. What neither the archive nor the copy has comes from the live site. */
export interface Replacement {
  readonly archive: Archive | null;
  /** Name of the copy with the files. */
  readonly files?: string | undefined;
  /** What can go live; by default, what the archive and the copy have. */
  readonly part?: SitePart;
  /** The content lacks the writes from this time on, in milliseconds since 1970. Left out, it comes from elsewhere. */
  readonly since?: number | undefined;
  /** Name in messages: `old.zip`. */
  readonly name: string;
  /** By default, an archive. Failures give the advice that fits it. */
  readonly origin?: VersionOrigin;
  /** The verdict once it is live; by default, that of an import. */
  readonly done?: string;
  /** Whether it stays a preview next to the live site, for those who have its link. */
  readonly isPreview: boolean;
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
  /** Whether only a password or certain addresses open its first page. */
  isGuarded: z.boolean().optional(),
  /** Domain that the data refers to, unless it is one of the site's. */
  domain: z.string().nullable(),
  choices: z.array(z.object({ what: z.string(), paths: z.array(z.string()) })),
});
type ArchiveSummary = z.infer<typeof ArchiveSummary>;

/** Stages a new version next to the live site, tests it, and makes it live or offers it as a preview. */
export async function replaceSite(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: Replacement,
): Promise<HelpfulResult> {
  const {
    archive,
    name,
    command,
    formerDomain,
    origin = "archive",
    done = `Imported ${name} into ${site.name}`,
  } = wanted;
  const next = await nameVersion(run, cluster, site);
  const web = findNode(cluster, next.web);

  const contents = archive === null ? null : await summarizeArchive(run, cluster, web, site, archive, name);
  if (contents !== null && contents.choices.length > 0) return askForChoice(contents.choices, name, command);

  const files = chooseFileSource(site, contents, wanted.files);
  const version: SiteVersion = {
    name: next.name,
    database: versionDatabase(site, next.name),
    part: wanted.part ?? { database: contents?.hasDatabase === true, files: files.kind !== "live" },
    since: wanted.since ?? null,
    until: findExpiry(next, copyDays.beforeReplacement),
    ...(archive?.isCopy === true && { copy: archive.source }),
  };
  const staging = { run, cluster, web, site, version, next, archive: contents, files, formerDomain };
  const staged = await stageAndTest(staging, origin, wanted.beforeSwitch);
  if (!staged.ok) return reportStagingFailure(site, staged, { name, origin, command });

  const ready = {
    site,
    version,
    done,
    text: staged.output,
    isNew: wanted.isNew ?? false,
    isGuarded: contents?.isGuarded ?? false,
    undoOptions: wanted.undoOptions,
  };
  const result = wanted.isPreview
    ? offerPreview(cluster, ready, name, next.key)
    : await serveVersion(run, cluster, ready);

  if (contents === null || contents.domain === null || formerDomain !== undefined) return result;
  return offerNewAddress(result, contents.domain, findOwnDomain(site), command, origin);
}

function chooseFileSource(site: HostedSite, contents: ArchiveSummary | null, copy: string | undefined): FileSource {
  if (copy !== undefined) return { kind: "copy", name: copy };
  if (contents?.hasFiles !== true) return { kind: "live" };
  if (site.source !== undefined) return { kind: "folders", folders: completeSite(site).shared };
  return { kind: contents.isPart ? "addition" : "archive" };
}

export const reportStagingFailure = (
  site: HostedSite,
  { output }: SiteTaskResult,
  { name, origin, command }: Required<Pick<Replacement, "name" | "origin" | "command">>,
): HelpfulResult => ({
  ok: false,
  verdict: `Could not ${verbs[origin]} ${name}; ${site.name} is unchanged`,
  text: maskVisitorData(output),
  next: [{ command, label: "Try again" }],
});

/** Offers to replace the old domain in the data of a moved site, whose links still lead there. */
function offerNewAddress(
  result: HelpfulResult,
  from: string,
  to: string,
  command: string,
  origin: VersionOrigin,
): HelpfulResult {
  const rename = { command: `${command} address=${from}`, label: `Replace ${from} in its data`.slice(0, 75) };
  return {
    ...result,
    text: `${result.text ?? ""}\nIts data refers to ${from}, so its links point to that domain. To change them to ${to}, ${verbs[origin]} it with address=${from}.`,
    next: [rename, ...(result.next ?? [])],
  };
}

const summarizeArchive = (run: Run, cluster: Cluster, web: Node, site: HostedSite, archive: Archive, name: string) =>
  run.step({ name: "look", title: `Inspect ${name}`, value: ArchiveSummary }, async (context) => {
    const found = await inspectArchive(context, cluster, web, site, archive);
    const { site: files, database, choices, domain } = found;
    const value = {
      hasFiles: files !== null,
      isPart: typeof files?.into === "string",
      hasDatabase: database !== null,
      prefix: database?.prefix ?? null,
      // nginx would close it to everybody.
      isGuarded: found.isGuarded === true && site.server === "apache",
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

/** Stages a version and requests its check page. One that fails is deleted. */
export async function stageAndTest(
  staging: Staging,
  origin: VersionOrigin,
  beforeSwitch?: Replacement["beforeSwitch"],
): Promise<SiteTaskResult> {
  const { run, cluster, web, site, version, next } = staging;
  let isReady = false;
  try {
    const staged = await stageVersion(staging);
    if (!staged.ok) return staged;
    if (next.hasPages) {
      if (site.server === "apache") await checkHtaccess(run, cluster, web, site, { preview: next.key });
      const { hasDatabase = false, isGuarded = false } = staging.archive ?? {};
      await checkVersion(run, cluster, { site, key: next.key, hasData: hasDatabase, origin, isGuarded });
    }
    await beforeSwitch?.(version);
    isReady = true;
    return staged;
  } finally {
    if (!isReady) await deleteVersion(run, cluster, web, site, version.name);
  }
}
