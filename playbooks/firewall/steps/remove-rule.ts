import type { z } from "zod";
import type { Overlap } from "#cluster/firewall/checks/rule-overlaps.ts";
import type { Cluster, ClusterName } from "#core/cluster/cluster.ts";
import { hasEnded } from "#core/cluster/temporary-rules.ts";
import { playbook } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { applyRules, plannedRule, planRules, reportRules, type RuleChange } from "./change-rules.ts";

/** Declares a command that ends temporary rules early. */
export function ruleRemoval<S extends z.ZodObject<{ cluster: typeof ClusterName }>>(parts: {
  readonly name: string;
  readonly summary: string;
  readonly impact?: string;
  readonly input: S;
  /** @returns with `rule` as a noun: `block of 203.0.113.7/32` */
  readonly find: (input: z.infer<S>) => RuleChange & { readonly rule: string };
  /** The other rules that keep its effect. */
  readonly findOverlaps: (cluster: Cluster, input: z.infer<S>, now: number) => Overlap[];
}) {
  const { find, findOverlaps, ...declaration } = parts;
  const load = (services: Services, input: z.infer<S>) => loadAppliedCluster(services, String(input["cluster"]));
  const checkInput = async (services: Services, input: z.infer<S>): Promise<void> => {
    const { blueprint, temporaryRules = [] } = await load(services, input);
    const { removes, rule } = find(input);
    if (temporaryRules.some((one) => removes(one) && !hasEnded(one, services.clock.now()))) return;
    throw new OpsError({
      code: "no_such_rule",
      message: `${blueprint.name} has no temporary ${rule}.`,
      state: "Nothing was changed.",
      hint: `/firewall list ${blueprint.name} shows the rules. To remove a rule that comes from nonet.yaml, edit that file. The cluster's own ports stay open.`,
    });
  };
  return playbook({
    access: "operator",
    risk: "reversible",
    impact: "No outage expected.",
    ...declaration,
    checkInput,
    async plan(context, input) {
      await checkInput(context.services, input);
      const cluster = await load(context.services, input);
      const change = find(input);
      const overlaps = findOverlaps(cluster, input, context.services.clock.now());
      const { changes, note } = await planRules(context, cluster, change);
      return {
        summary: joinSentences(`Ends the ${change.rule}.`, ...overlaps.map(({ message }) => message), note),
        changes: [plannedRule(change.role, `End the ${change.rule}`), ...changes],
      };
    },
    async run(run, input) {
      const cluster = await load(run.services, input);
      const change = find(input);
      const lacking = await applyRules(run, cluster, change);
      const overlaps = findOverlaps(cluster, input, run.services.clock.now());
      return reportRules(cluster, { done: `The ${change.rule} has ended`, lacking, overlaps });
    },
  });
}
