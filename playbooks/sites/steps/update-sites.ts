import { withoutSite, withThisSite, type Blueprint, type Node } from "#core/cluster/cluster.ts";
import { deepEqual, procedureItem, type DesiredItem } from "#core/cluster/operation.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import type { HelpfulResult, PlanContext, Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { listSiteStages } from "#roles/site.ts";
import { withOutageMeasurementPerNode } from "#playbooks/steps/measure-outage.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { recordMisses } from "#playbooks/steps/rollout/missed-changes.ts";
import { revertedCode } from "#playbooks/steps/rollout/revert-change.ts";
import { planRollout, type PlannedRollout, type StagesOf } from "#playbooks/steps/rollout/plan-rollout.ts";
import { rollOutSite } from "#playbooks/steps/rollout/roll-out-site.ts";
import { asCleanup, withStepSuffix } from "#playbooks/steps/steps-of-node.ts";
import { firewall } from "#cluster/firewall/ops/iptables.ts";

const stagesOfSite =
  (site: string): StagesOf =>
  (cluster, node, secrets) =>
    listSiteStages(cluster, node, secrets, site);

const stagesWithoutFirewall =
  (site: string): StagesOf =>
  (cluster, node, secrets) =>
    listSiteStages(cluster, node, secrets, site).filter(({ items }) =>
      items.every(({ operation }) => operation !== firewall),
    );

/**
 * A firewall is replaced whole, with any rule that somebody has added by hand. So only a change of the site's SFTP keys touches it.
 * A /site change without options also updates it, to finish an interrupted change of keys.
 */
function concernsFirewall(before: Blueprint, after: Blueprint, name: string): boolean {
  const [former, changed] = [before, after].map(({ sites }) => sites.find((site) => site.name === name));
  const keys = changed?.files ?? [];
  return !deepEqual(former?.files ?? [], keys) || (keys.length > 0 && deepEqual(former, changed));
}

/**
 * Those stages for a second change of a site in one run. No plan can compare the nodes with the state in between, so they
 * are a procedure as far as they differ from it.
 */
const siteStagesFrom =
  (between: HostedSite): StagesOf =>
  (cluster, node, secrets) => {
    const before = { ...cluster, blueprint: withThisSite(cluster.blueprint, between) };
    const others = listSiteStages(before, node, secrets, between.name).flatMap(({ items }) => items);
    const isSame = ({ operation, key, want }: DesiredItem) =>
      others.some((other) => other.key === key && other.operation === operation && deepEqual(other.want, want));
    return listSiteStages(cluster, node, secrets, between.name).map((stage) => ({
      ...stage,
      items: stage.items.map((item) => (isSame(item) ? item : procedureItem(item))),
    }));
  };

/**
 * Plans what an edit of one site changes on the nodes, and what an earlier run for that site has left undone. From here until
 * `updateSites` has applied it, the run holds the configuration.
 */
export async function planSiteUpdate(
  context: PlanContext,
  { cluster: name, site }: { readonly cluster: string; readonly site: string },
  edit: (applied: Blueprint) => Blueprint,
): Promise<PlannedRollout> {
  await context.services.turns?.holdInStep(context);
  const before = await loadAppliedCluster(context.services, name);
  const cluster = { ...before, blueprint: edit(before.blueprint) };
  const bases = [before, { ...before, blueprint: withoutSite(before.blueprint, site) }];
  const stagesOf = concernsFirewall(before.blueprint, cluster.blueprint, site)
    ? stagesOfSite(site)
    : stagesWithoutFirewall(site);
  return planRollout(context, {
    cluster,
    nodes: cluster.nodes,
    stagesOf,
    bases,
    sparesNodesOut: true,
    isDerived: true,
  });
}

interface SiteUpdate {
  /** The rest of the run. */
  readonly finish: () => Promise<HelpfulResult>;
  /** Takes the change back, if it broke the site. Returns a sentence about that. */
  readonly undo?: (() => Promise<string>) | undefined;
  /** The site as this run has set it up before. */
  readonly between?: HostedSite | undefined;
  /** Whether this run has added the site. */
  readonly isNew?: boolean;
  /** Runs after each node. */
  readonly verify?: (node: Node) => Promise<void>;
}

/** Applies that plan, once the edit is saved. The result has the outage, if anything was restarted. */
export async function updateSites(
  run: Run,
  { cluster: name, site }: { readonly cluster: string; readonly site: string },
  { finish, undo, between, verify, isNew }: SiteUpdate,
): Promise<HelpfulResult> {
  await run.services.turns?.hold();
  const cluster = await loadAppliedCluster(run.services, name);
  const stagesOf = between === undefined ? stagesOfSite(site) : siteStagesFrom(between);
  await recordMisses(run, cluster);
  return withOutageMeasurementPerNode(run, cluster, async (measure) => {
    try {
      await rollOutSite(run, cluster, {
        name: "sites",
        title: `Set up ${site}`,
        site,
        isNew,
        stagesOf,
        measure,
        ...(verify && { verify }),
      });
    } catch (error) {
      const failure = toFailure(error);
      if (failure.code !== revertedCode || undo === undefined) throw error;
      throw new OpsError({ ...failure, state: joinSentences(failure.state, await undo()) });
    }
    await run.services.turns?.release();
    return finish();
  });
}

interface SavedChange {
  /** The site as the nodes had it, and as they were to get it. */
  readonly former: HostedSite;
  readonly changed: HostedSite;
  /** The site with the edits in `nonet.yaml` that were waiting for a build. They go on waiting. */
  readonly edited: HostedSite;
  /** The keys that were saved. */
  readonly keys: readonly (keyof HostedSite)[];
}

/** Gives a site its former options again, in the blueprint and on the nodes, also in a run that was cancelled. */
export async function takeBackSite(
  run: Run,
  name: string,
  { former, changed, edited, keys }: SavedChange,
): Promise<void> {
  const steps = withStepSuffix(asCleanup(run), " back");
  await run.services.turns?.hold({ isCleanup: true });
  await steps.step({ name: "save", title: "Restore the former options" }, async () => {
    await run.services.clusters.changeSite(name, edited, keys, former);
    return { sentence: "Saved them in the blueprint.", changed: 1 };
  });

  const applied = await loadAppliedCluster(run.services, name);
  const cluster = { ...applied, blueprint: withThisSite(applied.blueprint, former) };
  await rollOutSite(steps, cluster, {
    name: "sites",
    title: "Roll back the change",
    site: former.name,
    stagesOf: siteStagesFrom(changed),
  });
  await run.services.turns?.release();
}
