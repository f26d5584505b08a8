import { withKeysOfRemovedSite } from "./steps/removed-site-keys.ts";
import { z } from "zod";
import { ClusterName, type Cluster } from "../../src/core/cluster/cluster.ts";
import { siteDatabase, SiteName, type HostedSite } from "../../src/core/settings/hosted-site.ts";
import { formatSiteOptions, ServerOption } from "../../src/core/settings/site-options.ts";
import { isManagedInFile } from "../../src/core/cluster/configured-sites.ts";
import { OpsError } from "../../src/core/util/errors.ts";
import type { PlanDetails } from "../../src/core/run/plan.ts";
import { joinSentences } from "../steps/join-text.ts";
import { changeServer, describeApache, nameServer } from "./steps/change-server.ts";
import { chooseServer, findPlannedServer, planServer, type ServerChoice } from "./steps/import-server.ts";
import { playbook, type HelpfulResult, type PlanContext, type Run } from "../../src/core/run/playbook.ts";
import { copyDays, riskOfLoss } from "../../src/core/run/risk-of-loss.ts";
import { siteVersions } from "../../src/features/hosting/sites/ops/site-version.ts";
import { askWebServer } from "../steps/web/ask-web-server.ts";
import { describeWrites, describeWrittenFiles } from "./steps/describe-writes.ts";
import { findFilesCopy } from "./steps/copy-before-commands.ts";
import { describeArchive, inspectArchive, formatArchiveName } from "./steps/inspect-archive.ts";
import { replaceSite, type Replacement } from "./steps/replace-site.ts";
import { findVersion, serveStoredVersion } from "./steps/serve-version.ts";
import { copyStaysUntil, listSiteCopies } from "./steps/site-copies.ts";
import { checkDomains } from "./steps/check-domains.ts";
import { loadSite, siteChanges } from "./steps/site-releases.ts";
import { secretUrl } from "../../src/core/command/option.ts";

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
    "an address is a domain, with the port and the folder if it had them",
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
    .describe("folder of the archive with the pages, where several fit")
    .meta({ examples: ["homedir/public_html"] }),
  database: PathInArchive.optional()
    .describe("dump in the archive, where several fit")
    .meta({ examples: ["mysql/web12.sql"] }),
  address: FormerAddress.optional(),
  server: ServerOption.optional().describe(
    "web server of the site from now on; without it, an archive may choose Apache",
  ),
});
type Input = z.infer<typeof input>;

/** Whether `from` names a stored version, such as `20261222041530`: the state before an import, or a preview. */
const isVersion = (from: string): boolean => /^\d{14}$/.test(from);

const isCopyName = (from: string, copies: readonly string[]): boolean => from.endsWith(".gz") && copies.includes(from);

const toArchive = ({ from, pages, database }: Input, isCopy: boolean) => ({
  source: from,
  isCopy,
  choice: { ...(pages !== undefined && { site: pages }), ...(database !== undefined && { database }) },
});

/** Replaces the content of a site with an archive, a copy or a stored version. */
const importSite = playbook({
  name: "site import",
  summary: "Import an existing site, or restore a copy",
  access: "operator",
  version: 2,
  input,
  // The previous content is stored as a version.
  risk: riskOfLoss("replaces", copyDays.beforeReplacement),

  async plan(context, wanted) {
    const { cluster, site } = await loadSite(context.services, wanted);
    const { from, mode } = wanted;
    await refuseServerOption(context, wanted, site);
    const name = formatArchiveName(from);
    const retention = `The current version is kept until ${copyStaysUntil(context.services)}.`;
    const changes = siteChanges(cluster, site.name, { field: "content", have: "as it is", want: name });
    if (isVersion(from)) {
      const lostWrites = await describeSwitch(context, cluster, site, from);
      const summary = `Switches ${site.name} to version ${from}.${lostWrites} ${retention}`;
      const choice = await chooseServer(context.services, wanted.cluster, site, {}, wanted.server);
      return addServer(context, cluster, site, choice, { summary, changes });
    }

    const copies = await listSiteCopies(context, cluster, site);
    const isCopy = isCopyName(from, copies);
    const hasFilesCopy = isCopy && copies.includes(findFilesCopy(from) ?? "");
    const { web } = await askWebServer(context, cluster, siteVersions(site));
    const contents = await inspectArchive(context, cluster, web, site, toArchive(wanted, isCopy));

    // A plan without changes needs no approval; the run then lists the candidates.
    if (contents.choices.length > 0)
      return { summary: `${name} has several candidates for the pages or the database.` };

    const lostWrites = isCopy ? await describeWrites(context, cluster, site, { copy: from }) : "";
    const description = describeArchive(contents, site.domains, wanted.address, hasFilesCopy);
    const timing = `The current site stays live until ${mode === "preview" ? "you switch" : "the new one answers"}.`;
    // A copy has run on this site, with its server.
    const choice = await chooseServer(context.services, wanted.cluster, site, isCopy ? {} : contents, wanted.server);
    return addServer(context, cluster, site, choice, {
      summary: `Imports ${name} into ${site.name}: ${description}${lostWrites} ${timing} ${retention}`,
      ...(mode !== "preview" && {
        impact: `Visitors of ${site.name} get the imported content instead of the current one.`,
      }),
      changes,
      fingerprint: JSON.stringify([contents.site, contents.database, ...(contents.account ? [contents.account] : [])]),
    });
  },

  async run(run, wanted) {
    const { cluster, site } = await loadSite(run.services, wanted);
    const change = findPlannedServer(run, site);
    if (change === null) return importContent(run, cluster, site, wanted, {});

    const undoOptions = `server=${formatSiteOptions(change.former).server}`;
    return changeServer(run, wanted.cluster, change, (keep) =>
      importContent(run, cluster, change.changed, wanted, { undoOptions, beforeSwitch: async () => keep() }),
    );
  },
});

async function importContent(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: Input,
  ofServer: Pick<Replacement, "undoOptions"> & { readonly beforeSwitch?: () => Promise<void> },
): Promise<HelpfulResult> {
  const { from, mode } = wanted;
  if (isVersion(from)) return serveStoredVersion(run, cluster, site, from, ofServer);

  const isCopy = await checkIfCopy(run, cluster, site, from);
  const result = await replaceSite(run, cluster, site, {
    archive: toArchive(wanted, isCopy),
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
    message: `${site.name} is described in nonet.yaml, so an import cannot change its server.`,
    hint: `Set its “server” there, reload Nonet and run /cluster build ${wanted.cluster}. Then import without that option.`,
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

  const { changes, note, effects } = await planServer(context, cluster, site, changed);
  const isOther = nameServer(changed) !== nameServer(site);
  const live = `The live site gets ${nameServer(changed)} first, because all versions of a site share its server.`;
  const impact = joinSentences(
    plan.impact,
    isOther && live,
    changed.server === "apache" && describeApache(changed),
    ...effects,
  );
  const back = isOther && `If the live site or the import fails, ${site.name} returns to ${nameServer(site)}.`;
  return {
    ...warned,
    summary: joinSentences(
      plan.summary,
      reason || `Sets its server to ${formatSiteOptions(changed).server}.`,
      back,
      note,
    ),
    ...(impact !== "" && { impact }),
    changes: [...(plan.changes ?? []), ...changes],
  };
}

function checkIfCopy(run: Run, cluster: Cluster, site: HostedSite, from: string): Promise<boolean> {
  const step = { name: "copies", title: `List the copies of ${site.name}`, value: z.boolean() };
  return run.step(step, async (context) => {
    const value = isCopyName(from, await listSiteCopies(context, cluster, site));
    return { sentence: `${from} is ${value ? "" : "not "}a copy of ${site.name}.`, value };
  });
}

/** Command that repeats this import with the same options. */
function formatCommand(wanted: Input): string {
  const options = (["mode", "pages", "database", "address", "server"] as const)
    .filter((option) => wanted[option] !== undefined)
    .map((option) => `${option}="${wanted[option]}"`);
  return [`/site import ${wanted.cluster} ${wanted.site} "${wanted.from}"`, ...options].join(" ");
}

/** The name of a version is its time in UTC. */
const parseVersionTime = (name: string): number =>
  Date.parse(name.replace(/(....)(..)(..)(..)(..)(..)/, "$1-$2-$3T$4:$5:$6Z"));

/** Describes the writes to the live site that a stored version lacks. Each sentence begins with a space. */
async function describeSwitch(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  wanted: string,
): Promise<string> {
  const version = await findVersion(context, cluster, site, wanted);
  const { value: versions } = await askWebServer(context, cluster, siteVersions(site));
  const liveName = versions.served?.name ?? "";
  const time = parseVersionTime(liveName > version.name ? liveName : version.name);

  const files = await describeWrittenFiles(context, cluster, site, time);

  // After an import of files only, both versions share a database.
  if ((versions.served?.database ?? "0") === version.database) return files;

  const initialDatabase = siteDatabase(site);
  const database = version.database === "0" ? initialDatabase : `${initialDatabase}_${version.database}`;
  return `${await describeWrites(context, cluster, site, { time, database })}${files}`;
}

export const siteImport = withKeysOfRemovedSite(importSite);
