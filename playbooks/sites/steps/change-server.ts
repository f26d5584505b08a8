import { isInService } from "#core/cluster/cluster.ts";
import type { HelpfulResult, Run } from "#core/run/playbook.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { joinLines, joinSentences } from "#playbooks/steps/join-text.ts";
import { loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { withStepSuffix } from "#playbooks/steps/steps-of-node.ts";
import { chooseWebServer } from "#playbooks/steps/web/ask-web-server.ts";
import { checkHtaccess } from "./check-htaccess.ts";
import { askBefore, checkLiveSite } from "./check-page.ts";
import { loadSiteDescription } from "./site-releases.ts";
import { takeBackSite, updateSites } from "./update-sites.ts";

export const nameServer = ({ server }: HostedSite): string => (server === "apache" ? "Apache" : "nginx");

/** Whether no address reaches `index.php` unless the site's own `.htaccess` says so. */
export const lacksFallback = ({ server, app }: HostedSite): boolean => server === "apache" && app === "php";

/** For plans that give a site Apache. */
export const describeApache = (site: HostedSite): string =>
  joinSentences(
    "All lines of its .htaccess files then take effect.",
    lacksFallback(site) && "A URL that matches no file reaches index.php only if an .htaccess rule sends it there.",
  );

/** A change of a site, as the nodes have it, that gives it the other web server. */
export interface ServerChange {
  readonly former: HostedSite;
  readonly changed: HostedSite;
  /** The keys that are saved. Edits of the others in `nonet.yaml` go on waiting for a build. */
  readonly keys: readonly (keyof HostedSite)[];
  /** Whether the live site must answer as well with that server as it did before. */
  readonly isChecked: boolean;
  /** Whether this run has only just set the site up with its former server. */
  readonly isSecond?: boolean;
}

/**
 * Saves a change of the server and applies it, then does the rest of the run. If anything fails before `finish` calls
 * `keep`, the site gets its former options back, on the nodes too.
 */
export async function changeServer(
  run: Run,
  name: string,
  { former, changed, keys, isChecked, isSecond = false }: ServerChange,
  finish: (keep: () => void) => Promise<HelpfulResult>,
): Promise<HelpfulResult> {
  const steps = withStepSuffix(run, " for server");
  const cluster = await loadAppliedCluster(run.services, name);
  const before = isChecked ? await askBefore(steps, cluster, former) : null;
  if (changed.server === "apache" && before !== null) {
    await checkHtaccess(steps, cluster, await chooseWebServer(steps, cluster, former.name), former, "live");
  }
  await run.services.turns?.hold();
  // A step of its own, because the step that saves may run twice.
  const edited = await steps.step(
    { name: "read", title: `Read the options of ${former.name}`, value: HostedSite },
    async () => ({
      sentence: "Noted its present options.",
      value: await loadSiteDescription(run.services, name, former.name),
    }),
  );
  await steps.step(
    { name: "save", title: `Save ${nameServer(changed)} as the server of ${changed.name}` },
    async () => {
      await run.services.clusters.changeSite(name, changed, keys);
      return { sentence: "Saved it in the blueprint.", changed: 1 };
    },
  );

  const progress = { isKept: false };
  const takeBack = async (): Promise<string> => {
    try {
      await takeBackSite(run, name, { former, changed, edited, keys });
      return `${former.name} is back on ${nameServer(former)}, with its former options.`;
    } catch (error) {
      if (!(error instanceof OpsError)) throw error;
      return `Not all web servers have switched back to ${nameServer(former)} for ${former.name} (${error.message}); /cluster build ${name} finishes the switch.`;
    }
  };
  const wanted = { cluster: name, site: changed.name };
  const result = await updateSites(steps, wanted, {
    between: isSecond ? former : undefined,
    verify: async (node) => {
      if (before === null || node.role !== "web" || !isInService(node)) return;
      await checkLiveSite(steps, cluster, node, {
        site: changed,
        before,
        novelty: nameServer(changed),
        code: "server_fails",
        remedy: "Correct the .htaccess files of the live site, then run the command again.",
      });
    },
    finish: () => finish(() => void (progress.isKept = true)),
  }).catch(async (error: unknown) => {
    if (progress.isKept || !(error instanceof OpsError)) throw error;
    const failure = toFailure(error);
    throw new OpsError({ ...failure, state: joinSentences(failure.state, await takeBack()) });
  });
  return result.ok || progress.isKept ? result : { ...result, text: joinLines(result.text, await takeBack()) };
}
