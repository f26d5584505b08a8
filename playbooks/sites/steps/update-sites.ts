import { accountStage, siteSettingsStage } from "../../../src/cluster/database/desired/db-accounts.ts";
import { mountPoint } from "../../../src/cluster/storage/desired/replicated-disk.ts";
import { withoutSite, type Blueprint, type Cluster, type Node } from "../../../src/core/cluster/cluster.ts";
import type { Stage } from "../../../src/core/cluster/converge.ts";
import type { ClusterSecrets } from "../../../src/core/cluster/secrets.ts";
import type { HelpfulResult, PlanContext, Run } from "../../../src/core/run/playbook.ts";
import { OpsError, toFailure } from "../../../src/core/util/errors.ts";
import { availabilityStages } from "../../../src/features/hosting/availability/desired/availability.ts";
import { siteQuotaStages } from "../../../src/features/hosting/sites/desired/site-quotas.ts";
import { balancerStages } from "../../../src/roles/lb.ts";
import { nrpeStages } from "../../../src/roles/nrpe.ts";
import { contentStages, webStages } from "../../../src/roles/web.ts";
import { withOutageMeasurementPerNode } from "../../steps/measure-outage.ts";
import { joinSentences } from "../../steps/join-text.ts";
import { loadAppliedCluster } from "../../steps/load-cluster.ts";
import { recordMisses } from "../../steps/rollout/missed-changes.ts";
import { revertedCode } from "../../steps/rollout/revert-change.ts";
import { planRollout, type PlannedRollout } from "../../steps/rollout/plan-rollout.ts";
import { rollOut } from "../../steps/rollout/roll-out.ts";
import { monitoringStages } from "../../../src/cluster/admin/desired/nagios.ts";

/** Stages of a node that depend on the hosted sites. */
function siteStagesOn(cluster: Cluster, node: Node, secrets: ClusterSecrets): readonly Stage[] {
  switch (node.role) {
    case "db":
      return [siteSettingsStage(cluster), accountStage(cluster, secrets)];
    case "web":
      return [webStages, nrpeStages, contentStages].flatMap((stagesOf) => stagesOf(cluster, node, secrets));
    case "admin":
      return [...monitoringStages(cluster), ...availabilityStages(cluster, secrets)];
    case "nfs":
      return siteQuotaStages(cluster.blueprint, mountPoint);
    case "lb":
      return balancerStages(cluster, secrets);
  }
}

/** Plans what an edit of one site changes on the nodes, and what an earlier run for that site has left undone. */
export async function planSiteUpdate(
  context: PlanContext,
  { cluster: name, site }: { readonly cluster: string; readonly site: string },
  edit: (applied: Blueprint) => Blueprint,
): Promise<PlannedRollout> {
  const before = await loadAppliedCluster(context.services, name);
  const cluster = { ...before, blueprint: edit(before.blueprint) };
  const bases = [before, { ...before, blueprint: withoutSite(before.blueprint, site) }];
  return planRollout(context, { cluster, nodes: cluster.nodes, stagesOf: siteStagesOn, bases, sparesNodesOut: true });
}

interface SiteUpdate {
  /** The rest of the run. */
  readonly finish: () => Promise<HelpfulResult>;
  /** Takes back what the run has saved, if the change broke a node. */
  readonly undo?: () => Promise<unknown>;
}

/** Applies that plan, once the edit is saved. The result has the outage, if anything was restarted. */
export async function updateSites(run: Run, name: string, { finish, undo }: SiteUpdate): Promise<HelpfulResult> {
  const cluster = await loadAppliedCluster(run.services, name);
  await recordMisses(run, cluster);
  return withOutageMeasurementPerNode(run, cluster, async (measure) => {
    try {
      await rollOut(run, cluster, { name: "sites", title: "Set up the sites", stagesOf: siteStagesOn, measure });
    } catch (error) {
      const failure = toFailure(error);
      if (failure.code !== revertedCode || undo === undefined) throw error;
      const sentence = "The site has its former options again.";
      await run.step({ name: "undo", title: "Restore the former options", isCleanup: true }, async () => {
        await undo();
        return { sentence, changed: 1 };
      });
      throw new OpsError({ ...failure, state: joinSentences(failure.state, sentence) });
    }
    return finish();
  });
}
