/** Saves options of a site and brings them to the nodes. A change that breaks the site is taken back. */
import { z } from "zod";
import { isInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import type { HelpfulResult, Run } from "#core/run/playbook.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { findSiteRelease } from "#playbooks/steps/dns/find-release.ts";
import { releaseRecords, reportRelease } from "#playbooks/steps/dns/release-records.ts";
import { joinLines, joinSentences } from "#playbooks/steps/join-text.ts";
import { loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { chooseWebServer } from "#playbooks/steps/web/ask-web-server.ts";
import { assessOptions } from "./assess-options.ts";
import { changeServer, nameServer } from "./change-server.ts";
import { checkDomains } from "./check-domains.ts";
import { askBefore, checkLiveSite } from "./check-page.ts";
import { listTypedKeys, resolveOptions, type WantedOptions } from "./plan-options.ts";
import { checkRedirectLoop, hasNewRedirects } from "./redirect-loop.ts";
import { sftpCommand } from "./sftp-command.ts";
import { takeBackSite, updateSites } from "./update-sites.ts";

const SiteChange = z.object({ former: HostedSite, changed: HostedSite, edited: HostedSite, isServed: z.boolean() });
type SiteChange = z.infer<typeof SiteChange>;

/** Failures of the checks after a change. */
const breakingCodes = ["check_fails", "redirect_loop"];

/** Carries out the plan of `planOptions`. */
export async function changeOptions(run: Run, wanted: WantedOptions): Promise<HelpfulResult> {
  const { services } = run;
  // A step of its own: were the step that saves repeated, it would add to and remove from its own result.
  const change = await run.step(
    { name: "read", title: `Read the options of ${wanted.site}`, value: SiteChange },
    async () => {
      return { sentence: "Noted its present options.", value: await resolveOptions(services, wanted) };
    },
  );
  const { former, changed } = change;
  const keys = listTypedKeys(wanted);
  const cluster = await loadAppliedCluster(services, wanted.cluster);
  const checkRedirects = async () => {
    if (hasNewRedirects(former, changed)) await checkRedirectLoop(run, cluster, changed);
  };
  if (nameServer(former) !== nameServer(changed)) {
    return changeServer(run, wanted.cluster, { former, changed, keys, isChecked: true }, async (keep) => {
      await checkRedirects();
      keep();
      return reportChange(run, wanted, change);
    });
  }

  const { isChecked } = assessOptions(cluster.blueprint, [former], changed);
  const page = await watchCheckPage(run, cluster, change, isChecked && change.isServed);
  const isSame = deepEqual(former, changed);
  await run.step({ name: "save", title: `Save ${wanted.site}` }, async () => {
    await services.clusters.changeSite(wanted.cluster, changed, keys);
    if (isSame) return { sentence: "Its options stay as they are." };
    return { sentence: "Saved its options in the blueprint.", changed: 1 };
  });
  const undo = async () => {
    try {
      await takeBackSite(run, wanted.cluster, { ...change, keys });
      return "The site has its former options again.";
    } catch (error) {
      if (!(error instanceof OpsError)) throw error;
      return `Not all nodes have the site's former options again (${error.message}); /cluster build ${wanted.cluster} finishes restoring them.`;
    }
  };
  const finish = async () => {
    await page.checkOnce();
    await checkRedirects();
    return reportChange(run, wanted, change);
  };
  const verify = async (node: Node) => {
    if (node.role === "web" && isInService(node)) await page.checkOnce(node);
  };
  return updateSites(run, wanted, { finish, verify, undo: isSame ? undefined : undo }).catch(async (error: unknown) => {
    const failure = toFailure(error);
    if (!breakingCodes.includes(failure.code)) throw error;
    throw new OpsError({ ...failure, state: joinSentences(failure.state, await undo()) });
  });
}

/** Requests the check page now. `checkOnce` compares with that on the first web server that has the change, or on any if none changes. */
async function watchCheckPage(run: Run, cluster: Cluster, { former, changed }: SiteChange, isChecked: boolean) {
  let pending = isChecked ? await askBefore(run, cluster, former) : null;
  return {
    async checkOnce(web?: Node): Promise<void> {
      const before = pending;
      if (before === null) return;
      pending = null;
      await checkLiveSite(run, cluster, web ?? (await chooseWebServer(run, cluster, changed.name)), {
        site: changed,
        before,
        novelty: "the new options",
        code: "check_fails",
        remedy: "Correct the options or the site, then run the command again.",
      });
    },
  };
}

/** What follows once the nodes have the change: DNS records, certificates, and the result. */
async function reportChange(run: Run, wanted: WantedOptions, { former, changed }: SiteChange): Promise<HelpfulResult> {
  const cluster = await loadAppliedCluster(run.services, wanted.cluster);
  const { name } = changed;
  const released = former.domains.some((domain) => !changed.domains.includes(domain))
    ? await releaseRecords(run, (context) => findSiteRelease(context, wanted.cluster, former, changed.domains))
    : null;
  const hasNewKey = changed.files.some((user) => !former.files.some((other) => deepEqual(other, user)));
  const text = joinLines(
    wanted.domains !== undefined && (await checkDomains(run, cluster, changed, true)),
    hasNewKey && `To connect: ${sftpCommand(cluster, changed)}`,
  );
  const { awaitingDeploy } = assessOptions(cluster.blueprint, [former], changed);
  const needsDeploy = awaitingDeploy.length > 0 && changed.source !== undefined;
  const isSame = run.coverage?.plan?.changes.length === 0;
  const result: HelpfulResult = {
    ok: true,
    verdict: isSame ? `${name} has these options already; nothing was changed` : `${name} has been updated`,
    ...(text !== "" && { text }),
    next: needsDeploy ? [{ command: `/site deploy ${wanted.cluster} ${name}`, label: "Deploy now" }] : [],
  };
  return reportRelease(result, released);
}
