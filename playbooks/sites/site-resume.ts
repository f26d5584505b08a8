import { ownSite } from "#core/run/site-scope.ts";
import { listClosedSites } from "#core/cluster/closed-sites.ts";
import { openSite } from "./steps/traffic/change-gates.ts";
import { planFlagChanges } from "./steps/traffic/set-flags.ts";
import { findServedSite } from "#core/settings/served-site.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";
import { playbook, type Run } from "#core/run/playbook.ts";
import { observeValue } from "#cluster/observation/query-node.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { releaseJobs } from "../backups/steps/hold-jobs.ts";
import { isEndless } from "#core/cluster/pauses.ts";
import { joinLines, joinSentences, listSentences } from "../steps/join-text.ts";

/** Lets all visitors into a site that is closed or paused. */
export const siteResume = playbook({
  name: "site resume",
  summary: "Open a closed site to everybody, or end its pause",
  access: "operator",
  input: z.object({ cluster: ClusterName, site: SiteName }),
  risk: "reversible",
  scope: ownSite({ isBrief: true, changesGate: true }),
  needsBuild: () => false,
  impact: "Visitors reach the site again.",
  isUrgent: true,
  async plan({ services }, { cluster: name, site }) {
    const cluster = await loadCluster(services, name);
    const { key } = findServedSite(cluster.blueprint, site);
    const jobs = isEndless(cluster.blueprint.pauses?.[key]) && "Its cron jobs, workers and database events run again.";
    if (listClosedSites(cluster.blueprint).includes(key))
      return {
        summary: joinSentences(`Opens ${site}, which is closed, and ends its pause if it has one.`, jobs),
        impact: `Everybody reaches ${site}. If its installer is not finished, any visitor can become its administrator.`,
        changes: planFlagChanges(cluster, site, { field: "closed", have: "yes", want: "no" }),
      };
    return {
      summary: joinSentences(`Ends the pause of ${site}.`, jobs),
      explanation: listSentences(
        jobs === false && "If a failed restore paused the site, its jobs, workers and database events run again too.",
      ),
      changes: planFlagChanges(cluster, site, { field: "paused", have: null, want: "no" }),
    };
  },
  async run(run, { cluster: name, site }) {
    const cluster = await loadCluster(run.services, name);
    const { key } = findServedSite(cluster.blueprint, site);

    const warning = await openSite(run, cluster, key, { title: `Resume ${site}`, endsPause: true });
    const isHosted = cluster.blueprint.sites.some((hosted) => hosted.name === key);
    const text = joinLines(warning, isHosted && (await resumeJobs(run, cluster, key)));
    return { ok: true, verdict: `${site} is open to all visitors`, ...(text !== "" && { text }) };
  },
});

/** Returns a sentence for the result; empty if nothing has waited. A storage that is down does not fail the command. */
function resumeJobs(run: Run, cluster: Cluster, site: string): Promise<string> {
  return run.step({ name: "jobs", title: "Start suspended jobs", value: z.string() }, async (context) => {
    const released = await observeValue(context, () => releaseJobs(context, cluster, site));
    if (!released.known) {
      const value = `If its jobs were stopped by an indefinite pause or a failed restore, they are still stopped; repeat the command later. ${released.why}`;
      return { sentence: value, value };
    }
    if (!released.value) return { sentence: "No jobs were suspended.", value: "" };
    const value = "Its jobs, workers and database events run again.";
    return { sentence: value, value, changed: 1 };
  });
}
