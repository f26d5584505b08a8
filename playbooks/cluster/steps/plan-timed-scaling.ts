import type { NodePrice } from "#core/cluster/cloud.ts";
import { asStartTime } from "#core/command/start-time.ts";
import type { PlanDetails, PlannedChange } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { formatDuration, joinWithAnd } from "#core/util/format.ts";
import { hourMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import {
  countPermanentServers,
  describeReturn,
  groupReturns,
  listBookedReturns,
  nameWeb,
} from "#features/nights/temporary-servers.ts";
import { joinSentences, listSentences } from "#playbooks/steps/join-text.ts";
import { loadAppliedBlueprint, loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { declareLogLoss } from "#playbooks/steps/machines/disk-losses.ts";
import { planScaling } from "./plan-scale.ts";
import { findTimedScaling, type TimedRequest, type TimedScaling } from "./timed-scaling.ts";

const hoursPerMonth = 730;

/**
 * One plan for adding web servers and deleting them again, so it needs the approval of both. As for `/cluster grow`, `nodes.web.max`
 * stands for the second yes. What is approved is the duration: without a start time, the end moves until then.
 * @throws OpsError `no_growth`, `booked_already`, `surplus_servers`, and what `planScale` throws
 */
export async function planTimedScaling(context: PlanContext, request: TimedRequest): Promise<PlanDetails> {
  const { name, count, durationMs } = request;
  const scaling = await findTimedScaling(context, request);
  const { start, until, size, servers } = scaling;
  refuseConflict(context, request, scaling);
  const { plan, remarks } = (await planUnlessSame(context, name, size)) ?? {};
  refuseDeletes(name, scaling, plan);

  const { max = 0 } = (await loadBlueprint(context, name)).nodes.web;
  const nodes = servers.map(nameWeb);
  const duration = formatDuration(durationMs);
  const period =
    context.startTime === undefined
      ? compose`from now until about ${asStartTime(until)}`
      : compose`from ${asStartTime(start)} until ${asStartTime(until)}`;
  const base = plan ?? withoutScaling;
  return {
    ...base,
    summary: joinSentences(
      compose`Gives ${name} ${size > count ? "at least " : ""}${count} web servers for ${duration}, ${period}.`,
      `At the end, Nonet deletes ${joinWithAnd(nodes)} without asking again, which leaves ${count - nodes.length}.`,
      remarks,
    ),
    explanation: [
      ...(base.explanation ?? []),
      `Nonet postpones the removal, and tells you, while a server is still needed or ${name} is locked or unhealthy. Open requests finish first. DNS records at Linode that point at a server are deleted with it.`,
    ],
    losses: declareLogLoss(nodes),
    ...(count > max && { risk: "outage" }),
    changes: [planKeeping(nodes, `for ${duration}, then drain and delete`), ...(base.changes ?? [])],
    cost: await describeCost(context, scaling),
    // A monthly total would read as if it stayed.
    monthlyUsd: null,
  };
}

/** The plan for a number without a duration, which makes temporary servers permanent. @throws OpsError what `planScale` throws */
export async function planPermanentScaling(context: PlanContext, name: string, count: number): Promise<PlanDetails> {
  const { services } = context;
  const blueprint = await loadAppliedBlueprint(services, name);
  const permanent = await countPermanentServers(services, blueprint);
  const length = Math.max(0, Math.min(count, blueprint.nodes.web.count) - permanent);
  const kept = Array.from({ length }, (_, offset) => nameWeb({ index: permanent + 1 + offset }));
  const returns = await listBookedReturns(services, name);

  const scaling = (await (kept.length === 0 ? planScaling : planUnlessSame)(context, name, count))?.plan;
  const summary = joinSentences(
    scaling?.summary,
    kept.length > 0 && `Makes ${joinWithAnd(kept)} of ${name} permanent.`,
  );
  const warnings = listSentences(
    returns.length > 0 && compose`This cancels ${joinWithAnd(returns.map(describeReturn))}.`,
    ...(scaling?.warnings ?? []),
  );
  return { ...(scaling ?? { ...withoutScaling, changes: [planKeeping(kept, "permanently")] }), summary, warnings };
}

const withoutScaling: PlanDetails = { summary: "", risk: "reversible", impact: "No node changes now." };

/** `undefined` if the cluster has that size. */
function planUnlessSame(context: PlanContext, name: string, count: number) {
  return planScaling(context, name, count).catch((error: unknown) => {
    if (toFailure(error).code === "same_size") return undefined;
    throw error;
  });
}

const planKeeping = (nodes: readonly string[], want: string): PlannedChange => ({
  node: nodes[0] ?? "",
  operation: "temporary servers",
  key: "web",
  changes: [{ field: nodes.join(", "), have: null, want }],
});

/** No booking shortens another. And a plan for later that counts on servers which leave before then would fail at its time. */
function refuseConflict(
  { startTime, isAgain }: PlanContext,
  { name, count }: TimedRequest,
  { servers, earlier }: TimedScaling,
): void {
  const [covering] = groupReturns(earlier.filter(({ index }) => index <= count));
  if (servers.length === 0 && covering !== undefined) {
    throw new OpsError({
      code: "booked_already",
      message: compose`${count} web servers are already scheduled for longer, until ${asStartTime(covering.until)}.`,
      hint: `To end that early, run /cluster scale ${name} web ${covering.web}, now or with a start time.`,
    });
  }
  const [next] = groupReturns(earlier);
  if (startTime === undefined || isAgain === true || next === undefined || next.until.at > startTime.at) return;
  throw new OpsError({
    code: "booked_already",
    message: compose`This cannot be planned yet, because ${describeReturn(next)} comes first, and changes the plan.`,
    hint: "Wait until those servers are removed before you schedule this, or choose a start time before their removal.",
  });
}

function refuseDeletes(name: string, { blueprint }: TimedScaling, plan: PlanDetails | undefined): void {
  const nodes = plan?.deletes?.map(({ node }) => node) ?? [];
  if (nodes.length === 0) return;
  throw new OpsError({
    code: "surplus_servers",
    message: `An earlier scaling left ${joinWithAnd(nodes)} behind, which this command would have to delete.`,
    hint: `Name a larger number, or run /cluster scale ${name} web ${blueprint.nodes.web.count} first.`,
  });
}

/** Time that is booked already is not counted again. */
async function describeCost(
  context: PlanContext,
  { blueprint, start, until, servers, earlier }: TimedScaling,
): Promise<string> {
  const { type } = blueprint.nodes.web;
  const price = (await context.services.cloud.prices([type], blueprint.regions.cluster, context)).get(type);
  if (price?.monthlyUsd == null) return "unknown";

  let usd = 0;
  for (const { index } of servers) {
    const from = Math.max(start.at, earlier.find((server) => server.index === index)?.until.at ?? 0);
    usd += estimateUsd(price.monthlyUsd, price.hourlyUsd, Math.ceil((until.at - from) / hourMs));
  }
  return `about $${usd.toFixed(2)} extra in total`;
}

/** Linode bills each hour that has begun, up to the monthly price. */
function estimateUsd(monthlyUsd: number, hourlyUsd: NodePrice["hourlyUsd"], hours: number): number {
  const rest = (hours % hoursPerMonth) * (hourlyUsd ?? monthlyUsd / hoursPerMonth);
  return Math.floor(hours / hoursPerMonth) * monthlyUsd + Math.min(monthlyUsd, rest);
}
