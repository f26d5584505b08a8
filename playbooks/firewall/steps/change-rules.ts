import { connectNode, observeValue } from "#cluster/observation/query-node.ts";
import { type SuggestedCommand } from "#core/command/action.ts";
import { unresponsiveMs } from "#core/cluster/target.ts";
import { findDifferences, type Stage } from "#core/cluster/converge.ts";
import { firewallStage } from "#cluster/machine/desired/base.ts";
import type { Overlap } from "#cluster/firewall/checks/rule-overlaps.ts";
import { isInService, type Node, nodesWith, type Cluster, type Role } from "#core/cluster/cluster.ts";
import { hasEnded, Drain, describeOrder, plannedEnd, type TemporaryRule } from "#core/cluster/temporary-rules.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { nodeStep, runInSequence, type HelpfulResult, type PlanContext, type Run } from "#core/run/playbook.ts";
import { Duration } from "#core/util/duration.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { formatDuration, joinWithAnd } from "#core/util/format.ts";
import { compose, type Text } from "#core/util/text.ts";
import { splitIntoLines } from "#core/cluster/split-change.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { updateInventory } from "#playbooks/steps/machines/create.ts";
import { planRollout } from "#playbooks/steps/rollout/plan-rollout.ts";
import { hasPlannedChange } from "#playbooks/steps/rollout/roll-out.ts";
import { z } from "zod";

/** A change of the temporary rules of one role. */
export interface RuleChange {
  readonly role: Role;
  /** Whether a rule ends now, or is replaced. */
  readonly removes: (rule: TemporaryRule) => boolean;
  readonly adds?: TemporaryRule;
}

const roleOf = (rule: TemporaryRule): Role => (rule.kind === "open" ? rule.opening.role : "lb");

/** The kernel remembers an idle connection for five days (`nf_conntrack_tcp_timeout_established`). */
const idleConnectionMs = 5 * 86_400_000;

/** The rules afterwards. An opening that is closed stays, to refuse the connections that it let in. */
function editRules(rules: Cluster["temporaryRules"], { removes, adds }: RuleChange, now: number): TemporaryRule[] {
  const kept = (rules ?? []).flatMap((rule): TemporaryRule[] => {
    if (!removes(rule)) return [rule];
    if (rule.kind !== "open" || adds !== undefined) return [];
    return [{ ...rule, until: Math.min(now, rule.until ?? now), isClosed: true }];
  });
  return adds === undefined ? kept : [...kept, adds];
}

/**
 * A new rule with an end rewrites every firewall of its role, so the rules there that match no packet any more go with it. Plans leave
 * that out: it has no effect, and would make them depend on the time.
 */
function dropSpentRules(rules: Cluster["temporaryRules"], { role, adds }: RuleChange, now: number) {
  if (adds === undefined || adds.until === null) return rules;
  const isSpent = (rule: TemporaryRule) => hasEnded(rule, rule.kind === "open" ? now - idleConnectionMs : now);
  return rules?.filter((rule) => roleOf(rule) !== role || !isSpent(rule));
}

/** What people order: why, and for how long. */
export interface OrderInput {
  readonly reason: string;
  readonly for?: string | undefined;
}

/** Stands for an order in a plan. */
export const planOrder = (input: OrderInput): Drain => ({
  by: "",
  reason: input.reason,
  since: 0,
  until: input.for === undefined ? null : plannedEnd,
});

/** `for 2 h`. */
export const describeLength = (input: OrderInput): string =>
  input.for === undefined ? "until further notice" : `for ${formatDuration(Duration.parse(input.for))}`;

/** Fixes the time of an order, as a step. */
export function startOrder(run: Run, input: OrderInput): Promise<Drain> {
  return run.step({ name: "order", title: "Record the start time", value: Drain }, async ({ services }) => {
    // Nodes count in whole seconds.
    const since = Math.floor(services.clock.now() / 1000) * 1000;
    const until = input.for === undefined ? null : since + Duration.parse(input.for);
    const value = { by: run.actor, reason: input.reason, since, until };
    return { sentence: `Ordered ${describeOrder(value)}`, value };
  });
}

const stagesOf = (cluster: Cluster, node: Node): Stage[] => [firewallStage(cluster, node)];

/**
 * The lines of iptables that change on the nodes that answer, and a note about what else it changes or leaves. Other rules may come and
 * go while the plan waits.
 */
export async function planRules(context: PlanContext, cluster: Cluster, change: RuleChange) {
  const temporaryRules = editRules(cluster.temporaryRules, change, context.services.clock.now());
  const { changes, note } = await planRollout(context, {
    cluster: { ...cluster, temporaryRules },
    bases: [cluster],
    nodes: nodesWith(cluster, change.role),
    stagesOf,
    isTentative: true,
    // Only the lines say which rules end.
    isDerived: change.adds !== undefined,
    unread: "skip",
  });
  return { changes: changes.map((one) => ({ ...one, changes: one.changes.flatMap(splitIntoLines) })), note };
}

/** Says in a plan which rule is added or removed. Without it, nodes that do not answer would leave nothing to approve. */
export const plannedRule = (role: Role, text: string): PlannedChange => ({
  node: role,
  operation: "temporary rule",
  key: role,
  changes: [{ field: "rule", have: null, want: text }],
});

/** Saves a change, and brings it to the nodes of the plan. Returns the names of those that lack it, because they do not answer. */
export async function applyRules(run: Run, { blueprint: { name } }: Cluster, change: RuleChange): Promise<string[]> {
  await run.step({ name: "save rules", title: "Save the declared rules" }, async ({ services }) => {
    const now = services.clock.now();
    await updateInventory(services, name, (inventory) => ({
      ...inventory,
      temporaryRules: editRules(dropSpentRules(inventory.temporaryRules, change, now), change, now),
    }));
    return { sentence: "Saved.", changed: 1 };
  });
  const cluster = await loadAppliedCluster(run.services, name);
  const nodes = nodesWith(cluster, change.role);
  const due = nodes.filter((node) => hasPlannedChange(run, node, stagesOf(cluster, node)));
  await runInSequence(due, (node) =>
    convergeStep(run, cluster, node, nodeStep(node, "rules", "Change the firewall"), stagesOf(cluster, node)),
  ).catch((error: unknown) => {
    const failure = toFailure(error);
    const state = joinSentences(failure.state, `The change is saved, so /repair firewall ${name} applies it.`);
    throw new OpsError({ ...failure, state });
  });
  const others = nodes.filter((node) => !due.includes(node));
  if (others.length === 0) return [];
  const step = { name: "silent", title: "Check the other nodes", value: z.array(z.string()) };
  return run.step(step, async (context) => {
    const differing = others.map(async (node) => ((await hasRules(context, cluster, node)) ? [] : node.name));
    const value = (await Promise.all(differing)).flat();
    return {
      sentence: value.length === 0 ? "The other nodes have these rules." : `Not confirmed: ${joinWithAnd(value)}.`,
      value,
    };
  });
}

async function hasRules(context: PlanContext, cluster: Cluster, node: Node): Promise<boolean> {
  const options = { signal: context.signal, deadlineMs: 30_000, silenceMs: unresponsiveMs };
  const { items } = firewallStage(cluster, node);
  const found = await observeValue(context, () => findDifferences(connectNode(context, cluster, node), items, options));
  return found.known && found.value.length === 0;
}

interface RuleOutcome {
  /** Without a full stop. */
  readonly done: Text;
  /** Names of the nodes that did not get the change. */
  readonly lacking: readonly string[];
  readonly overlaps?: readonly Overlap[];
  /** A button that takes it back. */
  readonly undo?: SuggestedCommand;
}

/** The result of a change of rules. A node that is out of service gets them when it is rejoined. */
export function reportRules(
  { blueprint, nodes }: Cluster,
  { done, lacking, overlaps = [], undo }: RuleOutcome,
): HelpfulResult {
  const ok = !nodes.some((node) => isInService(node) && lacking.includes(node.name));
  const exception = lacking.length === 0 ? "" : `, but not yet on ${joinWithAnd(lacking)}, which did not answer`;
  return {
    ok,
    verdict: joinSentences(compose`${done}${exception}.`, ...overlaps.map(({ message }) => message)),
    next: [
      ...(ok ? [] : [{ command: `/repair firewall ${blueprint.name}`, label: "Apply the declared rules" }]),
      ...overlaps.flatMap(({ next }) => next ?? []),
      ...(undo === undefined ? [] : [{ ...undo, isOptional: true }]),
    ],
    ...(overlaps.length > 0 && { data: { overlaps: overlaps.map(({ origin, network }) => ({ origin, network })) } }),
  };
}
