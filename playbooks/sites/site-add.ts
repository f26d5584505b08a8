import { ownSite } from "#core/run/site-scope.ts";
import { z } from "zod";
import { withSiteClosed } from "#core/cluster/closed-sites.ts";
import { withThisSite, type Cluster } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { listSftpUsers } from "#core/settings/sftp-user.ts";
import { toFailure } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { compose, plainText } from "#core/util/text.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { playbook, type HelpfulResult, type Run } from "#core/run/playbook.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { siteVersions, type SiteVersion } from "#features/hosting/sites/ops/site-version.ts";
import { observeValue } from "#cluster/observation/query-node.ts";
import { joinLines, joinSentences } from "../steps/join-text.ts";
import { askWebServer } from "../steps/web/ask-web-server.ts";
import { deployRelease } from "./steps/deploy-release.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { checkDomains } from "./steps/check-domains.ts";
import { planSiteUpdate, updateSites } from "./steps/update-sites.ts";
import { changeServer, nameServer } from "./steps/change-server.ts";
import { chooseServer, findPlannedServer, isServerOpen, planServer } from "./steps/import-server.ts";
import { formatArchiveName, inspectArchive } from "./steps/inspect-archive.ts";
import { findUnusedNames, inspectDomains } from "./steps/inspect-domains.ts";
import { listDroppedOptions } from "./steps/list-dropped-options.ts";
import { planFirstCommit } from "./steps/pin-commit.ts";
import {
  AddInput,
  findInitialArchive,
  hasOwnArchive,
  resolveEmptySite,
  resolveSite,
  wordpressUrl,
} from "./steps/resolve-addition.ts";
import { addClosedNotice } from "./steps/private-link.ts";
import { replaceSite } from "./steps/replace-site.ts";
import { fillRefusals, requireEmptySite } from "./steps/require-empty-site.ts";
import { contentKinds, findEmptySites, nameContent } from "./steps/site-content.ts";
import { describeMissingSftp, sftpCommand } from "./steps/sftp-command.ts";
import { loadSite, siteChanges } from "./steps/site-releases.ts";

/** The changes of `others` to things that `planned` does not touch. */
function listFurtherChanges(planned: readonly PlannedChange[], others: readonly PlannedChange[]): PlannedChange[] {
  const identify = ({ node, operation, key }: PlannedChange) => `${node} ${operation} ${key}`;
  const known = new Set(planned.map(identify));
  return others.filter((other) => !known.has(identify(other)));
}

const describeInheritance = ({ cluster, site, domain }: AddInput, left: string): string =>
  `A former site named ${site} left behind ${left}, which ${domain} will serve. For an empty site, choose another name. To delete the old content, continue and then run /site remove ${cluster} ${site}.`;

/** Adds a site with its own user, database and password, and serves its first content. */
export const siteAdd = playbook({
  name: "site add",
  summary: "Add a site with its own user and database",
  access: "operator",
  version: 4,
  input: AddInput,
  risk: "reversible",
  scope: ownSite(),

  async checkInput(services, wanted) {
    await resolveSite(services, wanted);
  },

  async plan(context, wanted) {
    const cluster = await loadCluster(context.services, wanted.cluster);
    const { blueprint } = cluster;
    const { site, beginsClosed, inherited } = await resolveEmptySite(context, cluster, wanted);
    const rollout = await planSiteUpdate(context, wanted, (applied) =>
      withSiteClosed(withThisSite(applied, site), site.name, beginsClosed),
    );
    // Only the user of the site may unpack its archive, so the plan cannot know yet which server that needs.
    const mayNeedApache = hasOwnArchive(wanted) && (await isServerOpen(context.services, wanted.cluster, site));
    const withApache = mayNeedApache ? await planServer(context, cluster, site, { ...site, server: "apache" }) : null;
    const { note, risk, impact } = withApache ?? rollout;
    const changes = [...rollout.changes, ...listFurtherChanges(rollout.changes, withApache?.changes ?? [])];

    const first = await planFirstCommit(context, cluster, site, wanted.commit);
    const left = inherited.length > 0 ? joinWithAnd(inherited.map(nameContent)) : undefined;
    const content =
      first?.content ?? formatArchiveName(findInitialArchive(wanted) ?? wanted.from ?? "files that you upload");
    const start =
      left === undefined
        ? `starting with ${content}. The site gets its own user, database and password.`
        : `with the user, folder and database of a former site ${site.name}.`;
    const isPrivate = wanted.from !== undefined && !wanted.from.startsWith("https:");
    const { publicKey } = isPrivate ? await context.services.vault.deployKey(wanted.cluster, wanted.site) : {};
    const dns = await observeValue(context, () => inspectDomains(context, cluster, [wanted.domain]));
    const unused = dns.known ? await findUnusedNames(context, cluster, dns.value) : [];

    const summary = joinSentences(
      `Serves ${wanted.domain} on ${blueprint.name} as ${wanted.site}, ${start}`,
      beginsClosed &&
        `Until you open the site, it can be reached only through its private link${hasOwnArchive(wanted) ? ", unless the archive includes the database" : ""}.`,
      first?.sentence,
      mayNeedApache &&
        "The site uses Apache only if the archive has .htaccess lines that nginx does not follow; otherwise the Apache changes are skipped.",
      unused.length > 0 && `Adds a DNS record for ${cluster.floating.lb.address} at Linode.`,
      valueIfKnown(dns)?.mail,
      publicKey !== undefined && `First add this deploy key to the repository: ${publicKey}`,
      note,
    );
    return {
      summary,
      risk,
      impact,
      ...(left !== undefined && { warnings: [describeInheritance(wanted, left)] }),
      losses: listDroppedOptions(blueprint.sites.find(({ name }) => name === site.name) ?? site, site),
      ...(first?.id !== undefined && { input: z.json().parse({ ...wanted, commit: first.id }) }),
      changes: [
        ...siteChanges(cluster, wanted.site, { field: "domain", have: null, want: wanted.domain }),
        ...(left === undefined
          ? []
          : siteChanges(cluster, wanted.site, { field: "inherited", have: null, want: left })),
        ...changes,
      ],
    };
  },

  async run(run, wanted) {
    const isNew = await saveSite(run, wanted);
    return updateSites(run, wanted, { isNew, finish: () => startSite(run, wanted, isNew) });
  },
});

async function startSite(run: Run, wanted: AddInput, isNew: boolean): Promise<HelpfulResult> {
  const { cluster, site } = await loadSite(run.services, wanted);
  const result = await serveFirstContent(run, cluster, site, wanted, isNew);
  const missingRecords = await checkDomains(run, cluster, site, true);
  const { certificates, declined = [] } = cluster.blueprint;
  const lacksCertificates = certificates === undefined && !declined.includes("certificates");

  const next: SuggestedCommand[] = [...(result.next ?? [])];
  if (missingRecords !== "") next.push({ command: `/site status ${wanted.cluster}`, label: "Check DNS again" });

  const text = joinLines(result.text, missingRecords, lacksCertificates && untrustedHint);
  return addClosedNotice(run.services, wanted, { ...result, next, ...(text !== "" && { text }) }, { showsLink: true });
}

const untrustedHint =
  "Browsers do not trust its certificate: run nonet init again and accept the terms of Let's Encrypt, then reload Nonet and build the cluster.";

/** Adds the site to the blueprint. Returns `false` if it was there already. */
function saveSite(run: Run, wanted: AddInput): Promise<boolean> {
  const { services } = run;
  const step = { name: "save", title: `Save ${wanted.site}`, value: z.boolean().default(false) };
  return run.step(step, async (context) => {
    const cluster = await loadCluster(services, wanted.cluster);
    const { site, isNew, beginsClosed } = await resolveEmptySite(context, cluster, wanted);
    await services.clusters.setSiteClosed(wanted.cluster, site.name, beginsClosed);
    if (!isNew) {
      // It may be in nonet.yaml, and not built yet.
      await services.clusters.changeSite(wanted.cluster, site);
      return { sentence: `${wanted.site} was already saved.`, value: false };
    }

    await services.clusters.addSite(wanted.cluster, site);
    return { sentence: `Added ${wanted.site} to the blueprint.`, value: true, changed: 1 };
  });
}

/** Instructions for getting files into an empty site. */
function describeUpload(cluster: Cluster, site: HostedSite): string {
  const { blueprint } = cluster;
  const importCommand = `/site import ${blueprint.name} ${site.name} ADDRESS`;
  return listSftpUsers(blueprint, site).length === 0
    ? `Import the files with ${importCommand}. ${describeMissingSftp(cluster)}`
    : `Upload the files to the folder “site” with ${sftpCommand(cluster, site)}, or import them with ${importCommand}.`;
}

/** Deploys the repository or imports the archive, if the site has either. */
async function serveFirstContent(
  run: Run,
  cluster: Cluster,
  site: HostedSite,
  wanted: AddInput,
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
  if (ok) return source === wordpressUrl ? { ok, verdict: live } : { ok, verdict: live, text, next };

  if (source !== wordpressUrl || !(await isEmpty()))
    return { ok, verdict: compose`${site.name} exists: ${verdict}`, text, next };

  // Not a failure: people who move an existing site here upload their own files next.
  return {
    ok: true,
    verdict: `${site.name} is empty: ${name} serves ${domains} as soon as it has files`,
    text: joinLines(describeUpload(cluster, site), `WordPress could not be installed. ${plainText(verdict)}`, text),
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
