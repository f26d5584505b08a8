import { flagFile, flagNames } from "../../src/features/hosting/traffic/ops/flag-files.ts";
import { desiredItem } from "../../src/core/cluster/operation.ts";
import { planFlagChanges, setFlags } from "./steps/traffic/set-flags.ts";
import { findServedSite } from "../../src/core/settings/served-site.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { SiteName } from "../../src/core/settings/hosted-site.ts";
import { ClusterName } from "../../src/core/cluster/blueprint.ts";
import { z } from "zod";
import { playbook, type Run } from "../../src/core/run/playbook.ts";
import { observeValue } from "../../src/cluster/observation/query-node.ts";
import type { Cluster } from "../../src/core/cluster/cluster.ts";
import { releaseJobs } from "../backups/steps/hold-jobs.ts";
import { joinLines } from "../steps/join-text.ts";

/** Ends the pause of a site early. */
export const siteResume = playbook({
  name: "site resume",
  summary: "End the pause of a site",
  access: "operator",
  input: z.object({ cluster: ClusterName, site: SiteName }),
  risk: "reversible",
  impact: "Visitors reach the site again.",
  isUrgent: true,
  async plan({ services }, { cluster: name, site }) {
    const cluster = await loadCluster(services, name);
    // Throws for an unknown site.
    findServedSite(cluster.blueprint, site);
    return {
      summary: `Ends the pause of ${site}.`,
      explanation: ["If a failed restore has paused it, its jobs, workers and database events run again too."],
      changes: planFlagChanges(cluster, site, { field: "paused", have: null, want: "no" }),
    };
  },
  async run(run, { cluster: name, site }) {
    const cluster = await loadCluster(run.services, name);
    const { key } = findServedSite(cluster.blueprint, site);

    const removal = desiredItem(flagFile, { name: flagNames.pause(key), content: "", until: 0 });
    const warning = await setFlags(run, cluster, `Resume ${site}`, [removal]);
    const isHosted = cluster.blueprint.sites.some((hosted) => hosted.name === key);
    const text = joinLines(warning, isHosted && (await resumeJobs(run, cluster, key)));
    return { ok: true, verdict: `Visitors get ${site} again`, ...(text !== "" && { text }) };
  },
});

/** Returns a sentence for the result; empty if nothing has waited. A storage that is down does not fail the command. */
function resumeJobs(run: Run, cluster: Cluster, site: string): Promise<string> {
  return run.step({ name: "jobs", title: "Start jobs that have waited", value: z.string() }, async (context) => {
    const released = await observeValue(context, () => releaseJobs(context, cluster, site));
    if (!released.known) {
      const value = `If its jobs have waited since a failed restore, they still do; repeat the command later. ${released.why}`;
      return { sentence: value, value };
    }
    if (!released.value) return { sentence: "None has waited.", value: "" };
    const value = "Its jobs, workers and database events run again.";
    return { sentence: value, value, changed: 1 };
  });
}
