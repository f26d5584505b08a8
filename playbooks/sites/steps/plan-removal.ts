import { withoutSite } from "#core/cluster/cluster.ts";
import { Plan, type PlannedChange } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { nameSome } from "#core/util/format.ts";
import type { PlannedRollout } from "#playbooks/steps/rollout/plan-rollout.ts";
import { planSiteUpdate } from "./update-sites.ts";

interface Removal {
  readonly cluster: string;
  readonly site: string;
}

/** What the nodes' configuration loses with a site. */
export const planRemoval = (context: PlanContext, removal: Removal): Promise<PlannedRollout> =>
  planSiteUpdate(context, removal, (applied) => withoutSite(applied, removal.site));

const identify = ({ node, operation, key, disruption }: PlannedChange): string =>
  JSON.stringify([node, operation, key, disruption]);

/**
 * Takes the configuration again, which the run has released since its plan. Other sites may have changed what it wants of the services
 * that they share. As while a plan waits for approval, the approval holds for derived changes of the same things at the same cost.
 * @throws OpsError `not_in_plan`, before any change, if the removal needs more by now
 */
export async function holdForRemoval(run: Run, removal: Removal): Promise<void> {
  const { cluster, site } = removal;
  const step = { name: "plan removal", title: "Compare the nodes with the plan", value: Plan.pick({ changes: true }) };
  const { changes } = await run.step(step, async (context) => {
    const approved = new Map(run.coverage?.plan?.changes.map((change) => [identify(change), change]));
    const differing = (await planRemoval(context, removal)).changes.filter((change) => {
      const planned = approved.get(identify(change));
      return planned === undefined || planned.digest !== change.digest;
    });
    const unapproved = differing.filter((change) => change.isDerived !== true || !approved.has(identify(change)));
    if (unapproved.length === 0) return { sentence: "The plan is still valid.", value: { changes: differing } };
    throw new OpsError({
      code: "not_in_plan",
      message: `Removing ${site} now needs changes that the approved plan lacks: ${nameSome(unapproved.map(({ key, node }) => `${key} on ${node}`))}.`,
      state: `${site} was copied, and is still served.`,
      hint: "Run the command again for a new plan.",
      next: [{ command: `/site remove ${cluster} ${site}`, label: "Plan again" }],
    });
  });
  run.coverage?.extend(changes);
}
