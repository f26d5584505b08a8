import { accountStage, siteSettingsStage } from "../../../src/cluster/database/desired/db-accounts.ts";
import { mountPoint } from "../../../src/cluster/storage/desired/replicated-disk.ts";
import {
  withoutSite,
  withThisSite,
  type Blueprint,
  type Cluster,
  type Node,
} from "../../../src/core/cluster/cluster.ts";
import type { Stage } from "../../../src/core/cluster/converge.ts";
import { deepEqual, procedureItem, type DesiredItem } from "../../../src/core/cluster/operation.ts";
import type { HostedSite } from "../../../src/core/settings/hosted-site.ts";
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
import { planRollout, type PlannedRollout, type StagesOf } from "../../steps/rollout/plan-rollout.ts";
import { rollOut } from "../../steps/rollout/roll-out.ts";
import { asCleanup, withStepSuffix } from "../../steps/steps-of-node.ts";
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

/**
 * Those stages for a second change of a site in one run. No plan can compare the nodes with the state in between, so they
 * are a procedure as far as they differ from it.
 */
const siteStagesFrom =
  (between: HostedSite): StagesOf =>
  (cluster, node, secrets) => {
    const before = { ...cluster, blueprint: withThisSite(cluster.blueprint, between) };
    const others = siteStagesOn(before, node, secrets).flatMap(({ items }) => items);
    const isSame = ({ operation, key, want }: DesiredItem) =>
      others.some((other) => other.key === key && other.operation === operation && deepEqual(other.want, want));
    return siteStagesOn(cluster, node, secrets).map((stage) => ({
      ...stage,
      items: stage.items.map((item) => (isSame(item) ? item : procedureItem(item))),
    }));
  };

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
  /** The site as this run has set it up before. */
  readonly between?: HostedSite | undefined;
  /** Runs after each node. */
  readonly verify?: (node: Node) => Promise<void>;
}

/** Applies that plan, once the edit is saved. The result has the outage, if anything was restarted. */
export async function updateSites(
  run: Run,
  name: string,
  { finish, undo, between, verify }: SiteUpdate,
): Promise<HelpfulResult> {
  const cluster = await loadAppliedCluster(run.services, name);
  const stagesOf = between === undefined ? siteStagesOn : siteStagesFrom(between);
  await recordMisses(run, cluster);
  return withOutageMeasurementPerNode(run, cluster, async (measure) => {
    try {
      await rollOut(run, cluster, {
        name: "sites",
        title: "Set up the sites",
        stagesOf,
        measure,
        ...(verify && { verify }),
      });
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

/** Gives a site its former options again, in the blueprint and on the nodes, also in a run that was cancelled. */
export async function takeBackSite(run: Run, name: string, former: HostedSite, changed: HostedSite): Promise<void> {
  const steps = withStepSuffix(asCleanup(run), " back");
  await steps.step({ name: "save", title: "Restore the former options" }, async () => {
    await run.services.clusters.changeSite(name, former);
    return { sentence: "Saved them in the blueprint.", changed: 1 };
  });

  const applied = await loadAppliedCluster(run.services, name);
  const cluster = { ...applied, blueprint: withThisSite(applied.blueprint, former) };
  await rollOut(steps, cluster, { name: "sites", title: "Take the change back", stagesOf: siteStagesFrom(changed) });
}
