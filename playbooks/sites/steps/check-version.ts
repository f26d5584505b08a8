import { listInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { nodeStep, type PlanContext, type Run } from "#core/run/playbook.ts";
import type { SiteAnswer } from "#features/hosting/sites/ops/facts/site-answer.ts";
import { unlessUnreachable } from "#playbooks/steps/web/ask-web-server.ts";
import { describeAnswer, isRestricted, isWell, requestPage } from "#playbooks/steps/web/visit-site.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";

/** Paths of installers. They must not go live: the first visitor would own the site. */
const installer = /\/(?:install|installation|setup)(?:\.php|\/|$)/;

export const leadsToInstaller = ({ location = "" }: SiteAnswer): boolean => installer.test(location);

/** Origin of a version: an imported archive, the backups, or the live site. */
export type VersionOrigin = "archive" | "backup" | "live site";

interface Wording {
  readonly subject: string;
  /** Hint when the check page fails. */
  readonly onFailure: string;
  /** Hint when the application finds no tables and redirects to its installer. */
  readonly onInstaller: string;
}

const wordings: Readonly<Record<VersionOrigin, Wording>> = {
  archive: {
    subject: "new site",
    onFailure: "Fix the archive and import it again.",
    onInstaller: "Export all tables of the old database with their data, and import it again.",
  },
  backup: {
    subject: "restored site",
    onFailure:
      "The site may have been broken or incomplete at that time: restore another time, or only a part with table= or folder=.",
    onInstaller: "Its tables were missing at that time. Restore a time at which the site worked.",
  },
  "live site": {
    subject: "copy",
    onFailure:
      "If the live site fails too, repair it first. If not, the page may need a service that a copy cannot reach.",
    onInstaller: "Finish the setup of the live site, then copy it again.",
  },
};

interface StagedVersion {
  readonly site: HostedSite;
  readonly key: string;
  readonly hasData: boolean;
  readonly origin: VersionOrigin;
  /** Whether its rules admit only some visitors to its first page. */
  readonly isGuarded: boolean;
}

/** More than a site needs to reach its main domain, its language and its form for signing in. */
const maxRedirects = 5;

/**
 * Requests the check page. For an archive, it follows redirects within the site as a browser does, because `.htaccess` often sends
 * the first request to another of the site's domains before any PHP runs. Returns the last answer, and its path without the query, which
 * may hold a token.
 */
async function visitVersion(
  context: PlanContext,
  cluster: Cluster,
  web: Node,
  { site, key, hasData, origin }: StagedVersion,
): Promise<{ readonly path: string; readonly answer: SiteAnswer }> {
  let page = { domain: findOwnDomain(site), path: site.check };
  for (let redirects = 0; ; redirects += 1) {
    const answer = await requestPage(context, cluster, web, { ...page, at: { preview: key } });
    const next = URL.parse(answer.location ?? "");
    const isFollowed = origin === "archive" && redirects < maxRedirects && !(hasData && leadsToInstaller(answer));
    if (!isFollowed || next === null || !site.domains.includes(next.hostname))
      return { path: page.path.replace(/\?.*/, ""), answer };
    page = { domain: next.hostname, path: next.pathname + next.search };
  }
}

/**
 * Requests the check page of a staged version from each web server. An unreachable one is skipped: it serves the same
 * as the others when it is back.
 * @throws OpsError `version_fails` when the page fails
 */
export async function checkVersion(run: Run, cluster: Cluster, version: StagedVersion): Promise<void> {
  const { site, hasData, origin, isGuarded } = version;
  const wording = wordings[origin];
  await run.parallel(listInService(cluster, "web"), (web) =>
    run.step(nodeStep(web, "try", `Test the ${wording.subject}`), async (context) => {
      const reply = await unlessUnreachable(context, () => visitVersion(context, cluster, web, version));
      if (!reply.known) return { sentence: reply.why };

      const { path, answer } = reply.value;
      if (hasData && leadsToInstaller(answer)) throw notInstalledError(web, answer.location ?? "", wording);
      if (isWell(answer)) return { sentence: `${path} ${describeAnswer(answer)}.` };
      if (isRestricted(answer, isGuarded))
        return { sentence: `${path} has restricted access (status ${answer.status}), so its page is not tested.` };

      throw new OpsError({
        code: "version_fails",
        node: web.name,
        message: `${path} of the ${wording.subject} ${describeAnswer(answer)}.`,
        state: "No visitor has seen it; the live site is unchanged.",
        hint: `${wording.onFailure} To test another page instead, run /site change ${cluster.blueprint.name} ${site.name} check=PATH.`,
      });
    }),
  );
}

const notInstalledError = (web: Node, location: string, { subject, onInstaller }: Wording): OpsError =>
  new OpsError({
    code: "version_fails",
    node: web.name,
    message: `The ${subject} redirects to its installer at ${location}: it cannot find its tables in the database.`,
    state: "No visitor has seen it; the live site is unchanged.",
    hint: onInstaller,
  });
