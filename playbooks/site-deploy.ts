import { z } from "zod";
import { ClusterName, nodesWith } from "../src/core/cluster.ts";
import { joinWithAnd } from "../src/core/format.ts";
import { GitRef } from "../src/core/git-source.ts";
import { SiteName } from "../src/core/hosted-site.ts";
import { playbook } from "../src/core/playbook.ts";
import { copyDays, riskOfLoss } from "../src/core/risk-of-loss.ts";
import { completeSite } from "../src/core/site-app.ts";
import { describeWayBack } from "./steps/sites/copy-before-commands.ts";
import { deployRelease, sourceOf } from "./steps/sites/deploy-release.ts";
import { loadCluster } from "./steps/load-cluster.ts";
import { findSite, readReleases } from "./steps/sites/site-releases.ts";

/** Serves new code of a site. */
export const siteDeploy = playbook({
  name: "site deploy",
  summary: "Fetch, build and try the code of a site, then serve it on all web servers at once",
  access: "operator",
  version: 2,
  input: z.object({
    cluster: ClusterName,
    site: SiteName,
    ref: GitRef.optional()
      .describe("branch, tag or commit; without it, the one in nonet.yaml")
      .meta({ examples: ["v1.2"] }),
  }),
  risk: riskOfLoss("may delete", copyDays.beforeCommands),

  async plan(context, { cluster: name, site: wanted, ref }) {
    const cluster = await loadCluster(context.services, name);
    const site = findSite(cluster, wanted);
    const source = sourceOf(site);
    const webs = nodesWith(cluster, "web");
    const { current, kept } = await readReleases(context.services, cluster, site, context);
    const have = kept.find((one) => one.name === current)?.commit ?? current;
    const want = `${ref ?? source.ref} of ${source.git}`;
    const commands = completeSite(site).migrate.map((words) => words.join(" "));
    const migrates = commands.length === 0 ? "" : ` Runs ${joinWithAnd(commands)} for it.`;
    const wayBack = site.app === "static" ? "" : ` ${describeWayBack(context.services, site)}`;
    return {
      summary: `Deploys ${want} to ${joinWithAnd(webs.map((web) => web.name))} as ${site.name}.${migrates}${wayBack}`,
      changes: webs.map((web) => ({
        ...{ node: web.name, operation: "site", key: site.name },
        changes: [{ field: "release", have, want }],
      })),
    };
  },

  async run(run, { cluster: name, site, ref }) {
    const cluster = await loadCluster(run.services, name);
    return deployRelease(run, cluster, findSite(cluster, site), ref);
  },
});
