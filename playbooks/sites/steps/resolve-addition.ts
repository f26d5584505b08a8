/** The options of `/site add`, the site that they describe, and why it may be refused. */
import { z } from "zod";
import { ClusterName, withSite, type Blueprint, type Cluster } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { NewDomain } from "#core/settings/domain.ts";
import { GitAddress } from "#core/settings/git-source.ts";
import { HostedSite, siteApps, SiteName } from "#core/settings/hosted-site.ts";
import { type PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { isClosed, mayHaveInstaller } from "#core/cluster/closed-sites.ts";
import { isManagedInFile } from "#core/cluster/configured-sites.ts";
import { refuseReservedNames } from "#core/cluster/reserved-names.ts";
import { loadAppliedBlueprint, loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { PinnedCommit } from "./pin-commit.ts";
import { describeImport, requireEmptySite } from "./require-empty-site.ts";
import { contentKinds, type ContentKind } from "./site-content.ts";
import { ArchiveSource } from "../site-import.ts";
import { secretUrl } from "#core/command/option.ts";

/** URL of an archive of a whole site; no git address looks like this. */
const archiveUrl = /^https:.*\.(?:zip|tar|tgz|tar\.\w+)(?:\?.*)?$/i;
export const wordpressUrl = "https://wordpress.org/latest.tar.gz";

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

export const AddInput = z.object({
  cluster: ClusterName,
  site: SiteName.describe("name of the new site"),
  domain: NewDomain.describe("domain of the site").meta({ examples: ["shop.example.org"] }),
  app: z
    .enum(siteApps)
    .default("php")
    .describe("what it runs")
    .meta({ examples: ["wordpress"] }),
  from: SiteSource.optional(),
  commit: PinnedCommit,
});
export type AddInput = z.infer<typeof AddInput>;

/** Settings of the new site. A repository remains its source; an archive only provides its first files. */
const toSiteSettings = ({ site: name, domain, app, from }: AddInput) => ({
  name,
  domains: [domain],
  app,
  ...(from !== undefined && !archiveUrl.test(from) && { source: { git: from } }),
});

/** Archive with the first files of a site; `null` if they are uploaded or come from a repository. */
export function findInitialArchive({ app, from }: AddInput): string | null {
  if (from === undefined) return app === "wordpress" ? wordpressUrl : null;
  return archiveUrl.test(from) ? from : null;
}

/** Whether a site begins with an archive of people, which may come from a host with Apache. */
export const hasOwnArchive = ({ from }: AddInput): boolean => from !== undefined && archiveUrl.test(from);

/** Whether a site is as `nonet init` writes it. */
const lacksApplication = ({ editable, app, source }: HostedSite): boolean =>
  editable !== false && app === "php" && source === undefined;

/** What `/site add` makes of its input. */
interface Addition {
  /** The site as it will be. */
  readonly site: HostedSite;
  readonly isNew: boolean;
  /** Content with which the command is refused. */
  readonly refusedContent: readonly ContentKind[];
}

/** @throws OpsError `bad_site` if name or domain belongs to another site, or `site_has_content` if it has another source */
export async function resolveSite(services: Services, wanted: AddInput): Promise<Addition> {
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
  if (!existing.domains.includes(wanted.domain)) throw nameTakenError(existing);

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

interface CheckedAddition extends Addition {
  readonly beginsClosed: boolean;
  /** What a former site of this name has left, and the new one will serve. */
  readonly inherited: readonly ContentKind[];
}

/** `resolveSite`, with a look at the nodes. @throws OpsError also `content_unknown` */
export async function resolveEmptySite(
  context: PlanContext,
  cluster: Cluster,
  wanted: AddInput,
): Promise<CheckedAddition> {
  const addition = await resolveSite(context.services, wanted);
  const { refusedContent: kinds } = addition;
  const content = await requireEmptySite(context, cluster, { site: wanted.site, kinds, state: "Nothing was changed." });

  // A site that has just left nonet.yaml is still served, and goes on as it is.
  const applied = await loadAppliedBlueprint(context.services, wanted.cluster);
  const served = kinds.length === 0 ? applied.sites.find(({ name }) => name === wanted.site) : undefined;
  const beginsClosed = served === undefined ? mayHaveInstaller(addition.site) : isClosed(applied, served);
  return { ...addition, beginsClosed, inherited: addition.isNew ? content : [] };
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
    message: `${name} is already a ${app} site with a repository. /site add cannot change its application or its repository.`,
    state: "Nothing was changed.",
    hint: `/site deploy ${cluster} ${name} deploys that repository. ${describeImport(cluster, name)}`,
  });

const describedInFileError = ({ cluster, site }: AddInput): OpsError =>
  new OpsError({
    code: "site_described",
    message: `${site} has “editable: false” in nonet.yaml, so /site add cannot give it a repository.`,
    state: "Nothing was changed.",
    hint: `Set its “source” there, reload Nonet, then run /cluster build ${cluster} and /site deploy ${cluster} ${site}.`,
  });

/** Explains what to do about a domain that was given to `nonet init`. @throws OpsError `bad_site` */
function refuseTakenDomain({ name, site, sites }: Blueprint, wanted: AddInput): void {
  const { domain } = wanted;
  const refusal = { code: "bad_site", state: "Nothing was changed." } as const;
  if (site.domains.includes(domain))
    throw new OpsError({
      ...refusal,
      message: `${domain} belongs to the unnamed site under the older key “site” in nonet.yaml.`,
      hint: `Remove it from “site.domains”, reload Nonet, run /cluster build ${name} and add the site again. The unnamed site's files and database stay where they are; you can import an archive of them with /site import.`,
    });
  const owner = sites.find(({ domains }) => domains.includes(domain));
  // Among several sites, the one with this domain may be another customer's, whose name stays unsaid.
  if (owner !== undefined && sites.length === 1 && lacksApplication(owner))
    throw new OpsError({
      ...refusal,
      message: `${domain} is already a domain of ${owner.name}.`,
      hint: `To set up that existing site, use its name: /site add ${name} ${owner.name} ${domain} ${wanted.app}${wanted.from === undefined ? "" : " ADDRESS"}.`,
    });
}

const nameTakenError = ({ name, domains }: HostedSite): OpsError =>
  new OpsError({
    code: "bad_site",
    message: `A site named ${name} already exists, for ${domains.join(", ")}.`,
    state: "Nothing was changed.",
    hint: "Choose another name, or add the domain with /site change.",
  });
