/** What a change of a site's options does on the nodes, and when it is refused because it would take the live site away. */
import { siteShares } from "#cluster/storage/ops/facts/site-shares.ts";
import { withThisSite, type Cluster } from "#core/cluster/cluster.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { isWildcard } from "#core/settings/domain.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { listRedirectedDomains } from "#core/settings/main-domain.ts";
import { completeSite } from "#core/settings/site-app.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { listLowerUploadSettings } from "#features/hosting/sites/desired/php-value.ts";
import { lacksDocumentRoot } from "#features/hosting/sites/ops/facts/document-root.ts";
import { storedContent } from "#features/hosting/sites/ops/facts/site-content.ts";
import { joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { askWebServer } from "#playbooks/steps/web/ask-web-server.ts";
import { hasNewRedirects, refuseRedirectLoops } from "./redirect-loop.ts";
import { collectFromRole } from "./traffic/collect-from-role.ts";

interface SiteChange {
  readonly cluster: Cluster;
  readonly former: HostedSite;
  readonly changed: HostedSite;
}

/** What the plan says about a change. */
interface ChangeEffects {
  readonly summary: string;
  readonly warnings: readonly string[];
  /** Whether the site already uses more than its new quota. */
  readonly isOverQuota: boolean;
}

/** @throws OpsError `site_has_content`, `no_document_root` or `redirect_loop` */
export async function checkSiteChange(
  context: PlanContext,
  cluster: Cluster,
  former: HostedSite,
  changed: HostedSite,
): Promise<ChangeEffects> {
  const change = { cluster, former, changed };
  const { blueprint } = cluster;
  await refuseMovedCode(context, change);
  await refuseMissingRoot(context, change);
  await refuseRedirectLoops(context, { ...cluster, blueprint: withThisSite(blueprint, changed) }, { sites: [former] });
  const overQuota = await warnOfFullQuota(context, change);
  return {
    isOverQuota: overQuota !== false,
    summary: joinSentences(
      describeRedirects(change),
      !deepEqual(former.workers, changed.workers) &&
        "Within a minute, new workers start with the site's full permissions, and removed workers are told to stop.",
      former.storageMb !== changed.storageMb && "The quota applies within a minute.",
    ),
    warnings: listSentences(warnOfPhpLimit(change), warnOfWiderRoot(change), overQuota),
  };
}

/** A site with a repository is served from releases, and one without from the storage. Neither sees the files of the other. */
async function refuseMovedCode(context: PlanContext, { cluster, former, changed }: SiteChange): Promise<void> {
  const isGained = changed.source !== undefined;
  if (isGained === (former.source !== undefined)) return;
  const { value } = await askWebServer(context, cluster, storedContent(former.name));
  if (!value.hasFiles && !value.hasRelease) return;

  const { name } = cluster.blueprint;
  throw new OpsError({
    code: "site_has_content",
    fields: [{ name: "repository" }],
    message: isGained
      ? `The live files of ${former.name} are on the storage. With a repository, neither its pages nor its uploads would be served.`
      : `${former.name} is served from releases of its repository. Without it, neither its pages nor its uploads would be served.`,
    hint: `Add a second site ${isGained ? "with" : "without"} the repository, using /site add. Transfer the data with /site export ${name} ${former.name} and /site import. Then move the domains with /site change.`,
  });
}

async function refuseMissingRoot(context: PlanContext, { cluster, former, changed }: SiteChange): Promise<void> {
  const root = completeSite(changed).documentRoot;
  if (root === completeSite(former).documentRoot) return;
  if (!(await askWebServer(context, cluster, lacksDocumentRoot(changed))).value) return;

  throw new OpsError({
    code: "no_document_root",
    fields: [{ name: "documentRoot" }],
    message: `The live code of ${changed.name} has no folder ${root}, so every page would fail with that document root.`,
    hint:
      changed.source === undefined
        ? "Upload the folder first, or name another one with documentRoot=."
        : "First deploy a commit that has both the present folder and the new one, or name another one with documentRoot=.",
  });
}

function describeRedirects({ former, changed }: SiteChange): string {
  if (!hasNewRedirects(former, changed)) return "";
  const wildcards = changed.domains.filter(isWildcard);
  return joinSentences(
    `Redirects ${joinWithAnd(listRedirectedDomains(changed))} permanently to ${changed.mainDomain}.`,
    wildcards.length > 0 && `Other names that match ${joinWithAnd(wildcards)} are not redirected.`,
  );
}

function warnOfPhpLimit({ former, changed: { uploadMb, php } }: SiteChange): string | false {
  const lower = uploadMb === undefined || uploadMb === former.uploadMb ? [] : listLowerUploadSettings(php, uploadMb);
  return (
    lower.length > 0 &&
    `The site's own PHP settings keep uploads below ${uploadMb} MB. To remove them, add php="${lower.map((name) => `-${name}`).join("; ")}".`
  );
}

function warnOfWiderRoot({ former, changed }: SiteChange): string | false {
  const before = completeSite(former).documentRoot;
  const after = completeSite(changed).documentRoot;
  const isWider = before !== after && (after === "." || before.startsWith(`${after}/`));
  return isWider && `Visitors can then request files outside ${before}, such as the site's libraries and logs.`;
}

async function warnOfFullQuota(
  context: PlanContext,
  { cluster, former, changed }: SiteChange,
): Promise<string | false> {
  const { name, storageMb } = changed;
  if (storageMb === undefined || storageMb === former.storageMb) return false;
  const { values } = await collectFromRole(context, cluster, "nfs", siteShares);
  // The figure is left out, because it changes between the plan and its approval.
  return (
    values.flat().some(({ site, usedMb }) => site === name && usedMb >= storageMb) &&
    `${name} already uses more than ${storageMb} MB, so its uploads and sessions will fail until files are deleted.`
  );
}
