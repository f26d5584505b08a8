import { z } from "zod";
import { ClusterName, withSite, withThisSite, type Blueprint, type Cluster } from "../../src/core/cluster/cluster.ts";
import { valueIfKnown } from "../../src/core/cluster/fact.ts";
import { listSftpUsers } from "../../src/core/settings/sftp-user.ts";
import { OpsError, toFailure } from "../../src/core/util/errors.ts";
import { toAsciiDomain } from "../../src/core/settings/domain.ts";
import { GitAddress } from "../../src/core/settings/git-source.ts";
import { HostedSite, siteApps, SiteName } from "../../src/core/settings/hosted-site.ts";
import type { SuggestedCommand } from "../../src/core/command/action.ts";
import { playbook, type HelpfulResult, type PlanContext, type Run } from "../../src/core/run/playbook.ts";
import type { Services } from "../../src/core/run/services.ts";
import type { PlannedChange } from "../../src/core/run/plan.ts";
import { isManagedInFile } from "../../src/core/cluster/configured-sites.ts";
import { siteVersions, type SiteVersion } from "../../src/features/hosting/sites/ops/site-version.ts";
import { refuseReservedNames } from "../../src/core/cluster/reserved-names.ts";
import { observeValue } from "../../src/cluster/observation/query-node.ts";
import { joinLines, joinSentences } from "../steps/join-text.ts";
import { askWebServer } from "../steps/web/ask-web-server.ts";
import { deployRelease } from "./steps/deploy-release.ts";
import { loadBlueprint, loadCluster } from "../steps/load-cluster.ts";
import { checkDomains } from "./steps/check-domains.ts";
import { planSiteUpdate, updateSites } from "./steps/update-sites.ts";
import { changeServer, nameServer } from "./steps/change-server.ts";
import { chooseServer, findPlannedServer, isServerOpen, planServer } from "./steps/import-server.ts";
import { formatArchiveName, inspectArchive } from "./steps/inspect-archive.ts";
import { findUnusedNames, inspectDomains } from "./steps/inspect-domains.ts";
import { listDroppedOptions } from "./steps/list-dropped-options.ts";
import { PinnedCommit, planFirstCommit } from "./steps/pin-commit.ts";
import { replaceSite } from "./steps/replace-site.ts";
import { describeImport, fillRefusals, requireEmptySite } from "./steps/require-empty-site.ts";
import { contentKinds, findEmptySites, type ContentKind } from "./steps/site-content.ts";
import { describeMissingSftp, sftpCommand } from "./steps/sftp-command.ts";
import { loadSite, siteChanges } from "./steps/site-releases.ts";
import { ArchiveSource } from "./site-import.ts";
import { secretUrl } from "../../src/core/command/option.ts";

/** URL of an archive of a whole site; no git address looks like this. */
const archiveUrl = /^https:.*\.(?:zip|tar|tgz|tar\.\w+)(?:\?.*)?$/i;
const wordpressUrl = "https://wordpress.org/latest.tar.gz";

function isSiteSource(text: string): boolean {
  const schema = archiveUrl.test(text) ? ArchiveSource : GitAddress;
  return schema.safeParse(text).success;
}

const SiteSource = z
  .string()
  .refine(isSiteSource, {
    error:
      "a site comes from a git repository or an archive, like git@git.example.org:shop.git or https://example.org/shop.zip",
  })
  .describe("repository, or address of an archive; without it, you upload the files")
  .meta({ ...secretUrl, examples: ["https://git.example.org/shop.git"] });

const input = z.object({
  cluster: ClusterName,
  site: SiteName.describe("name of the new site"),
  domain: z
    .string()
    .overwrite(toAsciiDomain)
    .regex(z.regexes.hostname)
    .describe("domain of the site")
    .meta({ examples: ["shop.example.org"] }),
  app: z
    .enum(siteApps)
    .default("php")
    .describe("what it runs")
    .meta({ examples: ["wordpress"] }),
  from: SiteSource.optional(),
  commit: PinnedCommit,
});
type Input = z.infer<typeof input>;

/** Settings of the new site. A repository remains its source; an archive only provides its first files. */
const toSiteSettings = ({ site: name, domain, app, from }: Input) => ({
  name,
  domains: [domain.toLowerCase()],
  app,
  ...(from !== undefined && !archiveUrl.test(from) && { source: { git: from } }),
});

/** Archive with the first files of a site; `null` if they are uploaded or come from a repository. */
function findInitialArchive({ app, from }: Input): string | null {
  if (from === undefined) return app === "wordpress" ? wordpressUrl : null;
  return archiveUrl.test(from) ? from : null;
}

/** Whether a site begins with an archive of people, which may come from a host with Apache. */
const hasOwnArchive = ({ from }: Input): boolean => from !== undefined && archiveUrl.test(from);

/** The changes of `others` to things that `planned` does not touch. */
function listFurtherChanges(planned: readonly PlannedChange[], others: readonly PlannedChange[]): PlannedChange[] {
  const identify = ({ node, operation, key }: PlannedChange) => `${node} ${operation} ${key}`;
  const known = new Set(planned.map(identify));
  return others.filter((other) => !known.has(identify(other)));
}

/** Whether a site is as `nonet init` writes it. */
const lacksApplication = ({ editable, app, source }: HostedSite): boolean =>
  editable === true && app === "php" && source === undefined;

/** What `/site add` makes of its input. */
interface Addition {
  /** The site as it will be. */
  readonly site: HostedSite;
  readonly isNew: boolean;
  /** Content with which the command is refused. */
  readonly refusedContent: readonly ContentKind[];
}

/** @throws OpsError `bad_site` if name or domain belongs to another site, or `site_has_content` if it has another source */
async function resolveSite(services: Services, wanted: Input): Promise<Addition> {
  const blueprint = await loadBlueprint({ services }, wanted.cluster);
  const settings = toSiteSettings(wanted);
  if (wanted.commit !== undefined && settings.source === undefined) throw commitWithoutRepositoryError();
  const existing = blueprint.sites.find(({ name }) => name === wanted.site);
  if (existing === undefined) {
    refuseTakenDomain(blueprint, wanted);
    refuseReservedNames(withSite(blueprint, settings), blueprint);
    // Without first content, it serves what a site of this name has left, and replaces nothing.
    const isFilled = settings.source !== undefined || findInitialArchive(wanted) !== null;
    return { site: HostedSite.parse(settings), isNew: true, refusedContent: isFilled ? contentKinds : [] };
  }
  if (!existing.domains.includes(wanted.domain.toLowerCase())) throw nameTakenError(existing);

  if (existing.source !== undefined) {
    if (existing.source.git !== settings.source?.git || existing.app !== wanted.app)
      throw hasRepositoryError(wanted.cluster, existing);
    // A first deployment that failed leaves shared folders and tables. The next one keeps both.
    return { site: existing, isNew: false, refusedContent: ["release", "import"] };
  }

  const isInFile = isManagedInFile(await services.clusters.configured(wanted.cluster), wanted.site);
  if (isInFile && settings.source !== undefined) throw describedInFileError(wanted);
  const isChanged = !isInFile && (wanted.app !== "php" || settings.source !== undefined);
  const site = isChanged ? HostedSite.parse({ ...existing, ...settings, domains: existing.domains }) : existing;
  return { site, isNew: false, refusedContent: contentKinds };
}

/** `resolveSite`, with a look at the nodes. @throws OpsError also `content_unknown` */
async function resolveEmptySite(context: PlanContext, cluster: Cluster, wanted: Input): Promise<Addition> {
  const addition = await resolveSite(context.services, wanted);
  const { refusedContent: kinds } = addition;
  if (kinds.length > 0)
    await requireEmptySite(context, cluster, { site: wanted.site, kinds, state: "Nothing was changed." });
  return addition;
}

const commitWithoutRepositoryError = (): OpsError =>
  new OpsError({
    code: "bad_site",
    message: "Only a site from a repository can start with a commit.",
    state: "Nothing was changed.",
    hint: "Name the repository, or leave the commit out.",
  });

const hasRepositoryError = (cluster: string, { name, app }: HostedSite): OpsError =>
  new OpsError({
    code: "site_has_content",
    message: `${name} is a ${app} site with a repository already, and /site add changes neither.`,
    state: "Nothing was changed.",
    hint: `/site deploy ${cluster} ${name} deploys that repository. ${describeImport(cluster, name)}`,
  });

const describedInFileError = ({ cluster, site }: Input): OpsError =>
  new OpsError({
    code: "site_described",
    message: `${site} is defined in nonet.yaml, so /site add cannot give it a repository.`,
    state: "Nothing was changed.",
    hint: `Set its “source” there, reload Nonet, then run /cluster build ${cluster} and /site deploy ${cluster} ${site}.`,
  });

/** Explains what to do about a domain that was given to `nonet init`. @throws OpsError `bad_site` */
function refuseTakenDomain({ name, site, sites }: Blueprint, wanted: Input): void {
  const domain = wanted.domain.toLowerCase();
  const refusal = { code: "bad_site", state: "Nothing was changed." } as const;
  if (site.domains.includes(domain))
    throw new OpsError({
      ...refusal,
      message: `${domain} belongs to the unnamed site under the older key “site” in nonet.yaml.`,
      hint: `Remove it from “site.domains”, reload Nonet, run /cluster build ${name} and add the site again. The unnamed site's files and database stay where they are; /site import takes an archive of them.`,
    });
  const owner = sites.find(({ domains }) => domains.includes(domain));
  if (owner !== undefined && lacksApplication(owner))
    throw new OpsError({
      ...refusal,
      message: `${domain} is already a domain of ${owner.name}.`,
      hint: `To put this on that site, use its name: /site add ${name} ${owner.name} ${domain} ${wanted.app}${wanted.from === undefined ? "" : " ADDRESS"}.`,
    });
}

/** Adds a site with its own user, database and password, and serves its first content. */
export const siteAdd = playbook({
  name: "site add",
  summary: "Add a site with its own user and database",
  access: "operator",
  version: 3,
  input,
  risk: "reversible",

  async checkInput(services, wanted) {
    await resolveSite(services, wanted);
  },

  async plan(context, wanted) {
    const cluster = await loadCluster(context.services, wanted.cluster);
    const { blueprint } = cluster;
    const { site } = await resolveEmptySite(context, cluster, wanted);
    const rollout = await planSiteUpdate(context, wanted, (applied) => withThisSite(applied, site));
    // Only the user of the site may unpack its archive, so the plan cannot know yet which server that needs.
    const mayNeedApache = hasOwnArchive(wanted) && (await isServerOpen(context.services, wanted.cluster, site));
    const withApache = mayNeedApache ? await planServer(context, cluster, site, { ...site, server: "apache" }) : null;
    const { note, risk, impact } = withApache ?? rollout;
    const changes = [...rollout.changes, ...listFurtherChanges(rollout.changes, withApache?.changes ?? [])];

    const first = await planFirstCommit(context, cluster, site, wanted.commit);
    const content =
      first?.content ?? formatArchiveName(findInitialArchive(wanted) ?? wanted.from ?? "files that you upload");
    const isPrivate = wanted.from !== undefined && !wanted.from.startsWith("https:");
    const { publicKey } = isPrivate ? await context.services.vault.deployKey(wanted.cluster, wanted.site) : {};
    const dns = await observeValue(context, () => inspectDomains(context, cluster, [wanted.domain]));
    const unused = dns.known ? await findUnusedNames(context, cluster, dns.value) : [];

    const summary = joinSentences(
      `Serves ${wanted.domain} on ${blueprint.name} as ${wanted.site}, starting with ${content}. The site gets its own user, database and password.`,
      first?.sentence,
      mayNeedApache &&
        "It gets Apache only if the archive has lines in .htaccess that nginx does not follow; otherwise the changes for Apache are left out.",
      unused.length > 0 && `Adds a DNS record for ${cluster.floating.lb.address} at Linode.`,
      valueIfKnown(dns)?.mail,
      publicKey !== undefined && `First give the repository this deploy key: ${publicKey}`,
      note,
    );
    return {
      summary,
      risk,
      impact,
      losses: listDroppedOptions(blueprint.sites.find(({ name }) => name === site.name) ?? site, site),
      ...(first?.id !== undefined && { input: z.json().parse({ ...wanted, commit: first.id }) }),
      changes: [...siteChanges(cluster, wanted.site, { field: "domain", have: null, want: wanted.domain }), ...changes],
    };
  },

  async run(run, wanted) {
    const isNew = await saveSite(run, wanted);
    return updateSites(run, wanted.cluster, { finish: () => startSite(run, wanted, isNew) });
  },
});

async function startSite(run: Run, wanted: Input, isNew: boolean): Promise<HelpfulResult> {
  const { cluster, site } = await loadSite(run.services, wanted);
  const result = await serveFirstContent(run, cluster, site, wanted, isNew);
  const missingRecords = await checkDomains(run, cluster, site, true);
  const { certificates, declined = [] } = cluster.blueprint;
  const lacksCertificates = certificates === undefined && !declined.includes("certificates");

  const next: SuggestedCommand[] = [...(result.next ?? [])];
  if (missingRecords !== "") next.push({ command: `/site status ${wanted.cluster}`, label: "Check DNS again" });

  const text = joinLines(result.text, missingRecords, lacksCertificates && untrustedHint);
  return { ...result, next, ...(text !== "" && { text }) };
}

const untrustedHint =
  "Browsers do not trust its certificate: run nonet init again and accept the terms of Let's Encrypt, then reload Nonet and build the cluster.";

/** Adds the site to the blueprint. Returns `false` if it was there already. */
function saveSite(run: Run, wanted: Input): Promise<boolean> {
  const { services } = run;
  const step = { name: "save", title: `Save ${wanted.site}`, value: z.boolean().default(false) };
  return run.step(step, async (context) => {
    const { site, isNew } = await resolveEmptySite(context, await loadCluster(services, wanted.cluster), wanted);
    if (!isNew) {
      // It may be in nonet.yaml, and not built yet.
      await services.clusters.changeSite(wanted.cluster, site);
      return { sentence: `${wanted.site} was already saved.`, value: false };
    }

    await services.clusters.addSite(wanted.cluster, site);
    return { sentence: `Added ${wanted.site} to the blueprint.`, value: true, changed: 1 };
  });
}

const nameTakenError = ({ name, domains }: HostedSite): OpsError =>
  new OpsError({
    code: "bad_site",
    message: `There is a site ${name} already, for ${domains.join(", ")}.`,
    state: "Nothing was changed.",
    hint: "Choose another name, or add the domain with /site change.",
  });

/** Instructions for getting files into an empty site. */
function describeUpload(cluster: Cluster, site: HostedSite): string {
  const { blueprint } = cluster;
  const importCommand = `/site import ${blueprint.name} ${site.name} ADDRESS`;
  return listSftpUsers(blueprint, site).length === 0
    ? `Import them with ${importCommand}. ${describeMissingSftp(cluster)}`
    : `Upload them to the folder site with ${sftpCommand(cluster, site)}, or with ${importCommand}.`;
}

/** Deploys the repository or imports the archive, if the site has either. */
async function serveFirstContent(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: Input,
  isNew: boolean,
): Promise<HelpfulResult> {
  if (site.source !== undefined) return deployRelease(run, cluster, site, wanted);

  const { name } = cluster.blueprint;
  const domains = site.domains.join(", ");
  const source = findInitialArchive(wanted);
  const isEmpty = async () => (await findEmptySites(run, cluster, [site.name])).length > 0;
  if (source === null) {
    if (!(await isEmpty()))
      return { ok: true, verdict: `${name} serves ${domains} with the files that ${site.name} has` };
    const verdict = `${name} serves ${domains} as soon as ${site.name} has files`;
    return { ok: true, verdict, text: describeUpload(cluster, site) };
  }

  const command = `/site import ${name} ${site.name} ${source}`;
  const { ok, verdict, text = "", next = [] } = await importArchive(run, cluster, site, { source, command, isNew });
  const live = `${name} serves ${site.name} at https://${domains}`;
  if (ok && source !== wordpressUrl) return { ok, verdict: live, text, next };
  if (ok) {
    return {
      ok,
      verdict: live,
      manualStep: "finish the WordPress setup now: until then, any visitor can become admin.",
    };
  }

  if (source !== wordpressUrl || !(await isEmpty()))
    return { ok, verdict: `${site.name} exists: ${verdict}`, text, next };

  // Not a failure: people who move an existing site here upload their own files next.
  return {
    ok: true,
    verdict: `${site.name} is empty: ${name} serves ${domains} as soon as it has files`,
    text: joinLines(describeUpload(cluster, site), `WordPress could not be installed. ${verdict}`, text),
    next: [{ command, label: "Retry installing WordPress" }],
  };
}

interface InitialImport {
  readonly source: string;
  /** Command that repeats the import. */
  readonly command: string;
  readonly isNew: boolean;
}

/** Imports the first files. A failure is returned as a result, because the site exists either way. */
async function importArchive(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  { source, command, isNew }: InitialImport,
): Promise<HelpfulResult> {
  try {
    const archive = { source, isCopy: false, choice: {} };
    const name = formatArchiveName(source);
    const replace = (served: HostedSite, keepServer?: () => void) => {
      const beforeSwitch = (version: SiteVersion) => checkStillEmpty(run, cluster, site, version).then(keepServer);
      return replaceSite(run, cluster, served, { archive, name, isPreview: false, isNew, command, beforeSwitch });
    };
    if (source === wordpressUrl) return await replace(site);

    const planned = findPlannedServer(run, site);
    const { isApache, text } = await chooseFirstServer(run, cluster, planned?.former ?? site, source);
    const result =
      planned !== null && isApache
        ? await changeServer(run, cluster.blueprint.name, { ...planned, isChecked: false, isSecond: true }, (keep) =>
            replace(planned.changed, keep),
          )
        : await replace(site);
    return result.ok ? { ...result, text: joinLines(text, result.text) } : result;
  } catch (error) {
    const failure = toFailure(error);
    if (["cancelled", "internal", ...fillRefusals].includes(failure.code)) throw error;
    return { ok: false, verdict: failure.message, text: failure.output ?? "", next: [{ command, label: "Try again" }] };
  }
}

/** Whether the first archive of a site needs Apache, with the reason, or with a warning if the site must keep nginx. */
function chooseFirstServer(run: Run, cluster: Cluster, site: HostedSite, source: string) {
  const value = z.object({ isApache: z.boolean(), text: z.string() });
  return run.step({ name: "choose server", title: "Read the .htaccess files", value }, async (context) => {
    const { web } = await askWebServer(context, cluster, siteVersions(site));
    const contents = await inspectArchive(context, cluster, web, site, { source, isCopy: false, choice: {} });
    const choice = await chooseServer(run.services, cluster.blueprint.name, site, contents);
    const isApache = choice.site.server === "apache";
    const text = joinSentences(choice.reason, ...choice.warnings);
    return { sentence: `${site.name} is served by ${nameServer(choice.site)}.`, value: { isApache, text } };
  });
}

/** People can upload files while the site is set up and its archive is fetched, or while the bot is down. */
function checkStillEmpty(run: Run, cluster: Cluster, { name }: HostedSite, version: SiteVersion): Promise<void> {
  const kinds = contentKinds.filter((kind) => kind !== "tables" || version.part.database !== false);
  return run.step({ name: "still empty", title: `Check that ${name} is still empty` }, async (context) => {
    await requireEmptySite(context, cluster, {
      site: name,
      kinds,
      state: `${name} is set up; its content is unchanged.`,
    });
    return { sentence: "It has nothing that would be replaced." };
  });
}
