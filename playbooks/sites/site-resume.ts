import { flagFile, flagNames } from "../../src/features/hosting/traffic/ops/flag-files.ts";
import { desiredItem } from "../../src/core/cluster/operation.ts";
import { planFlagChanges, setFlags } from "./steps/traffic/set-flags.ts";
import { findServedSite } from "../../src/core/settings/served-site.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { SiteName } from "../../src/core/settings/hosted-site.ts";
import { ClusterName } from "../../src/core/cluster/blueprint.ts";
import { z } from "zod";
import { playbook } from "../../src/core/run/playbook.ts";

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
      changes: planFlagChanges(cluster, site, { field: "paused", have: null, want: "no" }),
    };
  },
  async run(run, { cluster: name, site }) {
    const cluster = await loadCluster(run.services, name);
    const { key } = findServedSite(cluster.blueprint, site);

    const removal = desiredItem(flagFile, { name: flagNames.pause(key), content: "", until: 0 });
    const warning = await setFlags(run, cluster, `Resume ${site}`, [removal]);
    return { ok: true, verdict: `Visitors get ${site} again`, ...(warning !== "" && { text: warning }) };
  },
});
