import { z } from "zod";
import { convergeNode, readFact } from "#cluster/observation/query-node.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { nodesWith, listInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { procedureItem, desiredItem, type Change, type DesiredItem } from "#core/cluster/operation.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { nodeStep, type HelpfulResult, type Run, type PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { fileItem } from "#cluster/machine/ops/file.ts";
import { siteAnswer } from "#features/hosting/sites/ops/facts/site-answer.ts";
import { siteReleases, type SiteReleases } from "#features/hosting/sites/ops/facts/site-releases.ts";
import { currentReleaseFile, followedRelease, unpackedRelease } from "#features/hosting/sites/ops/site-release.ts";
import { toStepOutcome } from "#playbooks/steps/converge-step.ts";
import { loadBlueprint, loadCluster } from "#playbooks/steps/load-cluster.ts";
import { askWebServer, unlessUnreachable } from "#playbooks/steps/web/ask-web-server.ts";
import { describeAnswer, isWell, requestPage, visitSite } from "#playbooks/steps/web/visit-site.ts";
import { findOwnDomain } from "#core/settings/main-domain.ts";

/** Long enough for a failover of the storage, during which a node blocks. */
const deadlineMs = 120_000;

/** @throws OpsError `unknown_site` */
export function findSite({ blueprint: { name, sites } }: Pick<Cluster, "blueprint">, wanted: string): HostedSite {
  const site = sites.find((one) => one.name === wanted);
  if (site !== undefined) return site;
  throw new OpsError({
    code: "unknown_site",
    message: `${name} has no site ${wanted}.`,
    state: "Nothing was changed.",
    hint: `/site status ${name} lists its sites. Add new ones with /site add, or describe them under “sites” of the cluster in nonet.yaml and run /cluster build ${name}.`,
  });
}

/** Loads a site, even if its cluster is not built. @throws OpsError `unknown_cluster` or `unknown_site` */
export const loadSiteDescription = async (services: Services, cluster: string, site: string): Promise<HostedSite> =>
  findSite({ blueprint: await loadBlueprint({ services }, cluster) }, site);

/** The cluster and the site that a command names. @throws OpsError `unknown_cluster`, `not_built` or `unknown_site` */
export async function loadSite(services: Services, input: { readonly cluster: string; readonly site: string }) {
  const cluster = await loadCluster(services, input.cluster);
  return { cluster, site: findSite(cluster, input.site) };
}

/** The same change of a site on all web servers, as part of a plan. */
export const siteChanges = (cluster: Cluster, site: string, change: Change): PlannedChange[] =>
  nodesWith(cluster, "web").map((web) => ({ node: web.name, operation: "site", key: site, changes: [change] }));

/** Releases of a site on the storage, and the web server that reported them. */
export interface KnownReleases extends SiteReleases {
  readonly web: string;
}

/** @throws OpsError `no_web_server` */
export async function readReleases(
  context: PlanContext,
  cluster: Cluster,
  { name }: Pick<HostedSite, "name">,
): Promise<KnownReleases> {
  const { web, value } = await askWebServer(context, cluster, siteReleases(name));
  return { web: web.name, ...value };
}

export const findCommit = ({ kept }: SiteReleases, release: string | null): string | undefined =>
  kept.find(({ name }) => name === release)?.commit;

interface ChosenRelease {
  readonly site: HostedSite;
  readonly release: string;
}

/**
 * Unpacks a release on all web servers and requests its check page there, without visitors. One that is unreachable or out of
 * service fetches the release by itself. Returns the names of the others.
 * @throws OpsError `release_fails` when the page fails
 */
export async function prepareRelease(run: Run, cluster: Cluster, { site, release }: ChosenRelease): Promise<string[]> {
  const domain = findOwnDomain(site);
  const request = { domain, path: site.check, at: { release, site: site.name } };
  const unpacked = desiredItem(unpackedRelease, { site: site.name, release });

  const prepared = await run.parallel(listInService(cluster, "web"), (web) =>
    run.step({ ...nodeStep(web, "prepare", "Test the release"), value: z.array(z.string()) }, async (context) => {
      // Any other failure stops the deployment: that web server would go on serving the old release.
      const reply = await unlessUnreachable(context, async () => {
        await convergeNode(context, cluster, web, unpacked, deadlineMs);
        const first = await readFact(context, cluster, web, siteAnswer(request), deadlineMs);
        return first.isBusy === true ? requestPage(context, cluster, web, request) : first;
      });
      if (!reply.known) return { sentence: `${reply.why} It gets the release when it is back.`, value: [] };

      const answer = reply.value;
      if (!isWell(answer)) {
        throw new OpsError({
          code: "release_fails",
          node: web.name,
          message: `${site.check} of the new release ${describeAnswer(answer)}.`,
          state: "No visitor has seen it; the live site is unchanged.",
          hint: `Fix it and deploy again. To test another page instead, run /site change ${cluster.blueprint.name} ${site.name} check=PATH.`,
        });
      }
      return { sentence: `${site.check} ${describeAnswer(answer)}.`, value: [web.name] };
    }),
  );

  const ready = prepared.flat();
  if (ready.length > 0) return ready;
  throw new OpsError({
    code: "no_web_server",
    message: "The release could not be installed on any web server.",
    state: "The release was not activated.",
    hint: `Run /cluster status ${cluster.blueprint.name}.`,
  });
}

/** Switches web servers to a release, all at once. `stepPrefix` tells the steps of a rollback in the same run apart. */
async function switchRelease(
  run: Run,
  cluster: Cluster,
  { site, release, webs }: ChosenRelease & { readonly webs: readonly Node[] },
  stepPrefix: "" | "back " = "",
): Promise<void> {
  const sentences = {
    changed: `Release ${release} is now active.`,
    unchanged: `Release ${release} was already active.`,
  };
  const apply = (web: Node, name: string, title: string, item: DesiredItem) =>
    run.step(nodeStep(web, `${stepPrefix}${name}`, title), async (context) =>
      toStepOutcome(await convergeNode(context, cluster, web, item, deadlineMs), sentences),
    );

  const [first] = webs;
  if (first === undefined) return;

  // The marker is on the storage, so unreachable web servers follow it later.
  const marker = procedureItem(fileItem(currentReleaseFile(site), `${release}\n`));
  await apply(first, "choose", `Mark release ${release} as current`, { ...marker, isOfOneSite: true });

  const followed = desiredItem(followedRelease, { site: site.name, follows: true, release });
  await run.parallel(webs, (web) => apply(web, "switch", `Serve release ${release}`, followed));
}

interface ReleaseSwitch extends ChosenRelease {
  /** Release that was live before; `null` for the first one. */
  readonly before: string | null;
  /** Names of the web servers that have the release. */
  readonly ready: readonly string[];
}

/** Suggestion for when the code has been fixed. */
export const deployAgain = ({ blueprint }: Cluster, site: HostedSite): SuggestedCommand => ({
  command: `/site deploy ${blueprint.name} ${site.name}`,
  label: "Deploy again",
});

/** Switches to a release, requests the site from outside as a visitor would, and rolls back if that fails. */
export async function serveRelease(run: Run, cluster: Cluster, wanted: ReleaseSwitch): Promise<HelpfulResult> {
  const { site, release, before, ready } = wanted;
  const webs = nodesWith(cluster, "web").filter(({ name }) => ready.includes(name));
  await switchRelease(run, cluster, { site, release, webs });

  const answer = await visitSite(run, cluster, site);
  const data = { site: site.name, release };
  if (answer === null || isWell(answer)) {
    const unreachable = listInService(cluster, "web")
      .map(({ name }) => name)
      .filter((name) => !ready.includes(name));
    const pending = unreachable.length === 0 ? "" : `; ${joinWithAnd(unreachable)} will follow when reachable again`;
    const unchecked = answer === null ? ", but it could not be checked from outside" : "";
    const verdict = `${joinWithAnd(ready)} serve release ${release} of ${site.name}${pending}${unchecked}`;
    return { ok: true, verdict, data };
  }

  const domain = findOwnDomain(site);
  const next = [deployAgain(cluster, site)];
  if (before === null || before === release) {
    const verdict = `${domain} ${describeAnswer(answer)}, and there is no release to roll back to`;
    return { ok: false, verdict, next, data };
  }

  await switchRelease(run, cluster, { site, release: before, webs }, "back ");
  const verdict = `${domain} ${describeAnswer(answer)} with release ${release}, so Nonet rolled back to release ${before}`;
  return { ok: false, verdict, next, data: { ...data, release: before, failedRelease: release } };
}
