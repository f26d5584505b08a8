import { ownSite } from "#core/run/site-scope.ts";
import { z } from "zod";
import { ClusterName, type Cluster } from "#core/cluster/cluster.ts";
import { SiteName, type HostedSite } from "#core/settings/hosted-site.ts";
import { formatSiteOptions, ServerOption } from "#core/settings/site-options.ts";
import { isManagedInFile, withKeysOf } from "#core/cluster/configured-sites.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { checkRestoreRoom } from "../backups/steps/check-restore-room.ts";
import { joinSentences } from "../steps/join-text.ts";
import { changeServer, describeApache, nameServer } from "./steps/change-server.ts";
import {
  chooseServer,
  findPlannedServer,
  loadAppliedSite,
  planServer,
  type ServerChoice,
} from "./steps/import-server.ts";
import { playbook, type HelpfulResult, type PlanContext, type Run } from "#core/run/playbook.ts";
import { copyDays, riskOfLoss } from "#core/run/risk-of-loss.ts";
import { SiteVersion, VersionName, type SitePart } from "#features/hosting/sites/ops/site-version.ts";
import { describeWrites, describeWrittenFiles } from "./steps/describe-writes.ts";
import { findFilesCopy } from "./steps/copy-before-commands.ts";
import { describeArchive, inspectArchive, formatArchiveName, type Archive } from "./steps/inspect-archive.ts";
import { findNewDatabase, planGateChange } from "./steps/guard-installer.ts";
import { addClosedNotice } from "./steps/private-link.ts";
import { withKeysOfRemovedSite } from "./steps/removed-site-keys.ts";
import { replaceSite, type Replacement } from "./steps/replace-site.ts";
import { serveVersion } from "./steps/serve-version.ts";
import {
  describePart,
  describeRest,
  describeSwitchImpact,
  isEmptyPart,
  listLosses,
  narrowPart,
  OnlyOption,
} from "./steps/site-part.ts";
import { findVersion, readVersions } from "./steps/site-versions.ts";
import { copyStaysUntil, listSiteCopies } from "./steps/site-copies.ts";
import { warnOfOtherCode } from "./steps/test-copies.ts";
import { checkDomains } from "./steps/check-domains.ts";
import { loadSite, siteChanges } from "./steps/site-releases.ts";
import { secretUrl } from "#core/command/option.ts";

/** Source of an archive. The pattern rules out paths and anything that a program would take for an option. */
export const ArchiveSource = z
  .string()
  .regex(
    /^(?:https:\/\/(?!-)[\w.-]+(?::\d+)?\/[^\s'"<>\\]*|(?![-.])[^/\\\p{C}\u2028\u2029]{1,200})$/u,
    "an archive is an address with https://, a file in the folder import, or a copy of the site",
  )
  .describe("https:// address of an archive, a file in the folder import, a copy or a version")
  .meta({ ...secretUrl, examples: ["shop.zip"] });

const PathInArchive = z
  .string()
  .regex(/^(?!-)[^\0\r\n"\\]{0,300}$/, "a path in the archive is like homedir/public_html");

/** Address at which a site was served before. */
export const FormerAddress = z
  .string()
  .regex(
    /^(?!-)[\p{L}\p{N}_.-]+(?::\d+)?(?:\/[\p{L}\p{N}_.~/-]*)?$/u,
    "an address is the site's former domain, with its port and folder if it had any",
  )
  .describe("former domain of the site, to be replaced with the current one in its data")
  .meta({ examples: ["old.example.org"] });

const input = z.object({
  cluster: ClusterName,
  site: SiteName,
  from: ArchiveSource,
  mode: z
    .enum(["preview"])
    .optional()
    .describe("preview shows the new site only to people with its link until you switch"),
  pages: PathInArchive.optional()
    .describe("folder in the archive that holds the site's files, if there are several candidates")
    .meta({ examples: ["homedir/public_html"] }),
  database: PathInArchive.optional()
    .describe("database dump in the archive, if there are several candidates")
    .meta({ examples: ["mysql/web12.sql"] }),
  address: FormerAddress.optional(),
  server: ServerOption.optional().describe(
    "web server for the site from now on; if left out, the archive may select Apache",
  ),
  only: OnlyOption,
});
type Input = z.infer<typeof input>;

/** Whether `from` names a version, such as `20261222041530`: the state before an import, a preview or a test copy. */
const isVersion = (from: string): boolean => VersionName.safeParse(from).success;

/** What an import that names no version reads: an archive, the files of a safety copy, or both. */
const ImportSource = z.object({
  hasArchive: z.boolean(),
  isCopy: z.boolean(),
  files: z.string().optional(),
  /** When the safety copy was begun, in milliseconds since 1970. */
  since: z.number().optional(),
});
type ImportSource = z.infer<typeof ImportSource>;

async function findSource(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  { from, only }: Input,
): Promise<ImportSource> {
  const copies = await listSiteCopies(context, cluster, site);
  const isCopy = from.endsWith(".gz") && copies.includes(from);
  const files = isCopy ? findFilesCopy(from) : undefined;
  if (files === undefined) return { hasArchive: true, isCopy };

  const since = Date.parse(files.replace(/^\w+-(.{10})-(..)(..)(..)$/, "$1T$2:$3:$4Z"));
  if (!copies.includes(files) || only === "database") return { hasArchive: true, isCopy, since };
  return { hasArchive: only !== "files", isCopy, files, since };
}

function toArchive({ from, pages, database, only }: Input, { hasArchive, isCopy }: ImportSource): Archive | null {
  if (!hasArchive) return null;
  const paths = { ...(pages !== undefined && { site: pages }), ...(database !== undefined && { database }) };
  return { source: from, isCopy, choice: { ...paths, ...(only !== undefined && { only }) } };
}

/** Replaces the content of a site with an archive, a copy or a stored version. */
const importSite = playbook({
  name: "site import",
  summary: "Import an existing site, or restore a copy",
  access: "operator",
  version: 3,
  input,
  // The previous content is stored as a version.
  risk: riskOfLoss("replaces", copyDays.beforeReplacement),
  scope: ownSite(),

  async plan(context, wanted) {
    const { cluster, site } = await loadSite(context.services, wanted);
    await refuseServerOption(context, wanted, site);
    return (isVersion(wanted.from) ? planVersion : planArchive)(context, cluster, site, wanted);
  },

  async run(run, wanted) {
    const result = await importWithServer(run, wanted);
    return addClosedNotice(run.services, wanted, result, { showsLink: true, isBeside: wanted.mode === "preview" });
  },
});

async function importWithServer(run: Run, wanted: Input): Promise<HelpfulResult> {
  const { cluster, site } = await loadSite(run.services, wanted);
  const change = findPlannedServer(run, await loadAppliedSite(run.services, wanted.cluster, site));
  if (change === null) return importContent(run, cluster, site, wanted, {});

  const undoOptions = `server=${formatSiteOptions(change.former).server}`;
  const imported = withKeysOf(site, change.changed, change.keys);
  return changeServer(run, wanted.cluster, change, (keep) =>
    importContent(run, cluster, imported, wanted, { undoOptions, beforeSwitch: async () => keep() }),
  );
}

const describeRetention = ({ services }: PlanContext): string =>
  `The replaced data is kept until ${copyStaysUntil(services)}.`;

const listContentChanges = (cluster: Cluster, site: HostedSite, { from }: Input) =>
  siteChanges(cluster, site.name, { field: "content", have: "as it is", want: formatArchiveName(from) });

async function planVersion(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  wanted: Input,
): Promise<PlanDetails> {
  const version = await findVersion(context, cluster, site, wanted.from);
  const part = choosePart(version, wanted);
  const lostWrites = await describeLaterWrites(context, cluster, site, version, part);
  const choice = await chooseServer(context.services, wanted.cluster, site, {}, wanted.server);
  const plan = await addServer(context, cluster, site, choice, {
    summary: joinSentences(
      `Makes ${describePart(part)} of version ${version.name} live in ${site.name}.${lostWrites}`,
      describeRest(part),
      describeRetention(context),
    ),
    impact: describeSwitchImpact(part),
    losses: listLosses(site.name, part, version.since),
    changes: listContentChanges(cluster, site, wanted),
  });
  const warned = await warnOfOtherCode(context, cluster, site, { code: version.code, part }, plan);
  return planGateChange(context, cluster, site, findNewDatabase(version, part), warned);
}

/** @throws OpsError `bad_input` if the version lacks the part that is asked for, or if it is to be previewed */
function choosePart({ name, part: offered }: SiteVersion, { only, mode }: Input): SitePart {
  const part = narrowPart(offered, only);
  if (!isEmptyPart(part) && mode === undefined) return part;
  throw new OpsError({
    code: "bad_input",
    message: isEmptyPart(part)
      ? `Version ${name} has only ${describePart(offered)}.`
      : `Version ${name} can only be made live; it cannot get a new preview.`,
    state: "Nothing was changed.",
    hint: `To make it live, repeat the command without “${isEmptyPart(part) ? "only=" : "preview"}”.`,
  });
}

async function planArchive(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  wanted: Input,
): Promise<PlanDetails> {
  const { from, mode } = wanted;
  const name = formatArchiveName(from);
  const { web } = await readVersions(context, cluster, site);
  const source = await findSource(context, cluster, site, wanted);
  const archive = toArchive(wanted, source);
  const contents = archive === null ? null : await inspectArchive(context, cluster, web, site, archive);

  // A plan without changes needs no approval; the run then lists the candidates.
  if (contents !== null && contents.choices.length > 0)
    return { summary: `${name} has several candidates for the site's files or its database.` };

  const part = { database: Boolean(contents?.database), files: source.files !== undefined || Boolean(contents?.site) };
  if (!part.database) await checkRestoreRoom(context, cluster, { site: site.name, countsFiles: false, servers: [] });
  const lostWrites = source.isCopy && part.database ? await describeWrites(context, cluster, site, { copy: from }) : "";
  const description =
    contents === null
      ? "Only the files are replaced; the database stays."
      : describeArchive(contents, site, wanted.address, {
          isCopy: source.isCopy,
          hasFiles: source.files !== undefined,
        });
  const timing = `The current site stays live until ${mode === "preview" ? "you switch" : "the new one answers"}.`;
  // A copy has run on this site, with its server.
  const choice = await chooseServer(
    context.services,
    wanted.cluster,
    site,
    source.isCopy ? {} : (contents ?? {}),
    wanted.server,
  );
  const plan = await addServer(context, cluster, site, choice, {
    summary: `Imports ${name} into ${site.name}. ${description}${lostWrites} ${timing} ${describeRetention(context)}`,
    ...(mode !== "preview" && {
      impact: `Visitors of ${site.name} get the imported content instead of the current content. ${describeSwitchImpact(part)}`,
      losses: listLosses(site.name, part, source.since ?? null),
    }),
    changes: listContentChanges(cluster, site, wanted),
    fingerprint: JSON.stringify([contents?.site, contents?.database, ...(contents?.account ? [contents.account] : [])]),
  });
  if (mode === "preview") return plan;
  const dump = contents?.database ?? null;
  const database = dump && { hasTables: dump.tables > 0, isFromElsewhere: source.since === undefined };
  return planGateChange(context, cluster, site, database, plan);
}

async function importContent(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: Input,
  ofServer: Pick<Replacement, "undoOptions"> & { readonly beforeSwitch?: () => Promise<void> },
): Promise<HelpfulResult> {
  const { from, mode } = wanted;
  if (isVersion(from)) {
    const step = { name: "version", title: `Find version ${from}`, value: SiteVersion };
    const version = await run.step(step, async (context) => ({
      sentence: `Version ${from} exists.`,
      value: await findVersion(context, cluster, site, from),
    }));
    const part = choosePart(version, wanted);
    await ofServer.beforeSwitch?.();
    const done = `Made ${describePart(part)} of version ${from} live in ${site.name}`;
    return serveVersion(run, cluster, { site, version, part, done, undoOptions: ofServer.undoOptions });
  }

  const source = await run.step(
    { name: "copies", title: `List the copies of ${site.name}`, value: ImportSource },
    async (context) => {
      const value = await findSource(context, cluster, site, wanted);
      return { sentence: `${formatArchiveName(from)} is ${value.isCopy ? "" : "not "}a copy of ${site.name}.`, value };
    },
  );
  const result = await replaceSite(run, cluster, site, {
    archive: toArchive(wanted, source),
    files: source.files,
    since: source.since,
    name: formatArchiveName(from),
    isPreview: mode === "preview",
    ...(wanted.address !== undefined && { formerDomain: wanted.address }),
    command: formatCommand(wanted),
    ...ofServer,
  });
  if (!result.ok) return result;

  const missingRecords = await checkDomains(run, cluster, site, false);
  if (missingRecords === "") return result;
  return { ...result, text: `${result.text ?? ""}\n${missingRecords}`.trim() };
}

/** @throws OpsError `bad_site` if the option `server` would change a site that only `nonet.yaml` changes */
async function refuseServerOption({ services }: PlanContext, wanted: Input, site: HostedSite): Promise<void> {
  if (wanted.server === undefined || wanted.server === formatSiteOptions(site).server) return;
  if (!isManagedInFile(await services.clusters.configured(wanted.cluster), site.name)) return;
  throw new OpsError({
    code: "bad_site",
    message: `${site.name} has “editable: false” in nonet.yaml, so an import cannot change its server.`,
    hint: `Set its “server” there, reload Nonet and run /cluster build ${wanted.cluster}. Then import without server=.`,
  });
}

/** Adds to a plan what the choice of the server changes, or warns of. */
async function addServer(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  { site: changed, reason, warnings }: ServerChoice,
  plan: PlanDetails,
): Promise<PlanDetails> {
  const warned = { ...plan, ...(warnings.length > 0 && { warnings }) };
  if (changed.server === site.server) return warned;

  const applied = await loadAppliedSite(context.services, cluster.blueprint.name, site);
  const { changes, note, effects } = await planServer(
    context,
    cluster,
    applied,
    withKeysOf(applied, changed, ["server"]),
  );
  const isOther = nameServer(changed) !== nameServer(site);
  const live = `The live site switches to ${nameServer(changed)} first and stays on it, because a preview uses the same web server as its site.`;
  const impact = joinSentences(plan.impact, changed.server === "apache" && describeApache(changed), ...effects);
  const back = isOther && `If the live site or the import fails, ${site.name} returns to ${nameServer(site)}.`;
  return {
    ...warned,
    summary: joinSentences(
      isOther && live,
      plan.summary,
      reason || `Sets its server to ${formatSiteOptions(changed).server}.`,
      back,
      note,
    ),
    ...(impact !== "" && { impact }),
    changes: [...(plan.changes ?? []), ...changes],
  };
}

/** Command that repeats this import with the same options. */
function formatCommand(wanted: Input): string {
  const options = (["mode", "pages", "database", "address", "server", "only"] as const)
    .filter((option) => wanted[option] !== undefined)
    .map((option) => `${option}="${wanted[option]}"`);
  return [`/site import ${wanted.cluster} ${wanted.site} "${wanted.from}"`, ...options].join(" ");
}

/** Describes the writes to the live site that a part of a version lacks. Each sentence begins with a space. */
async function describeLaterWrites(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  { since, database }: SiteVersion,
  part: SitePart,
): Promise<string> {
  if (since === null) return "";
  const table = typeof part.database === "string" ? part.database : undefined;
  const rows =
    part.database === false ? "" : await describeWrites(context, cluster, site, { time: since, database }, table);
  const folder = typeof part.files === "string" ? part.files : undefined;
  return `${rows}${part.files === false ? "" : await describeWrittenFiles(context, cluster, site, since, folder)}`;
}

export const siteImport = withKeysOfRemovedSite(importSite);
