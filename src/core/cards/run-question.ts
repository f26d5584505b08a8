import { describeRequester, type RunOrigin } from "../run/run-events.ts";
import { asStartTime } from "../command/start-time.ts";
import { findTimeInProse, findPeriodInProse, isStartTime } from "../command/time-words.ts";
import { confirmationText, describeApprovers, describeConditions } from "../run/approval-requirement.ts";
import type { ApprovalView } from "../run/approval.ts";
import { compose, joinText, plainText, sliceText, type Text } from "../util/text.ts";
import { asTime } from "../util/spans.ts";
import type { Plan } from "../run/plan.ts";
import type { CardQuestion } from "./card.ts";
import { describeImpact } from "./impact.ts";
import { formatPrice } from "./plan-lines.ts";
import { summarizePlan, explainPlan } from "./plan-summary.ts";

/** What people are asked while an approval is open. */
export function createQuestion(approval: ApprovalView, run: Pick<RunOrigin, "startTime" | "agent"> = {}): CardQuestion {
  const { startTime } = run;
  const { id, plan, question, risk, need: requirement, votes, requester, reason, drift } = approval;
  const [subject, remarks] = question === null ? splitSentence(plan?.summary ?? "") : [question.question, ""];
  const effect = joinText([reason, subject]);
  const approvers = describeApprovers(requirement, votes);
  const cost = plan === null ? undefined : describeCost(plan);
  const expiry = asTime(Date.parse(approval.expiresAt));
  const otherwise = question === null ? "" : `; then ${question.otherwise}`;
  const reading = startTime === undefined && plan !== null ? describeTimeWords(plan) : undefined;
  const notes = joinText([
    reading,
    plan && describePeriodWords(plan),
    remarks,
    ...describeConditions(requirement, votes, requester),
  ]);
  const start = startTime === undefined || plan === null ? undefined : asStartTime(startTime);
  const { lines, left } = plan === null ? { lines: [], left: 0 } : summarizePlan(plan);
  const warnings = (plan?.warnings ?? []).map((warning) => ["Careful", warning] as const);
  const losses = (plan ?? question)?.losses;
  const impact = describeImpact({ risk, impact: plan?.impact, losses });
  const proposal =
    run.agent === undefined
      ? []
      : [["Proposed by", describeRequester({ ...run, actor: requester })] as const, ...listAgentReason(run)];
  return {
    id,
    text: joinText([
      effect,
      ...warnings.map((field) => joinText(field, ": ")),
      start && compose`Starts on ${start}.`,
      ...proposal.map((field) => `${field.join(": ")}.`),
      `Needs approval from ${approvers}.`,
      (plan?.impact ?? losses?.[0]) && impact,
      notes,
      cost && `Cost: ${cost}.`,
      compose`Expires at ${expiry}${otherwise}.`,
    ]),
    effect,
    fields: [
      ...warnings,
      ...(start === undefined ? [] : [["Starts", start] as const]),
      ["Impact", impact],
      ...(cost === undefined ? [] : [["Cost", cost] as const]),
      ...proposal,
      [votes.length === 0 ? "Approver" : "Waiting for", approvers],
      ["Approve by", compose`${expiry}${otherwise}`],
    ],
    notes,
    changes: left === 0 ? lines : [...lines, `… and ${left} more`],
    explanation: plan === null ? [] : explainPlan(plan),
    details: drift,
    approveWith: confirmationText(requirement, votes),
  };
}

/** The field with an agent's reason. It stands in quotation marks, because Nonet has not checked what it says. */
export const listAgentReason = ({ agent }: Pick<RunOrigin, "agent">): [string, string][] =>
  agent?.reason === undefined ? [] : [["Agent's reason", `“${agent.reason}”`]];

/** Options that hold the moment of a restore or of mails, or the end of an SFTP key; nobody takes those for a start time. */
const momentOptions = ["time", "until", "files"];

/** Says that words which sound like a start time were not taken for one. */
function describeTimeWords({ input }: Plan): string | undefined {
  for (const [option, value] of Object.entries(input ?? {})) {
    const words = typeof value === "string" && !momentOptions.includes(option) ? findTimeInProse(value) : undefined;
    if (words === undefined || findPeriodInProse(String(value))?.endsWith(words)) continue;
    const time = isStartTime(words) ? words.replace(/^at\s+/i, "") : "tonight";
    return `Starts as soon as it is approved: “${words}” was read as the ${option}, not as a start time. To start later, add a time such as at=${/\s/.test(time) ? `"${time}"` : time}.`;
  }
  return undefined;
}

/** Says that words of the reason which sound like a duration or an end were not taken for one. */
function describePeriodWords({ input }: Plan): string | undefined {
  const reason: unknown = new Map(Object.entries(input ?? {})).get("reason");
  const words = typeof reason === "string" ? findPeriodInProse(reason) : undefined;
  return (
    words &&
    `“${words}” was read as part of the reason, and sets no end time. Put a duration such as 2h before the reason.`
  );
}

/** How the monthly bill changes, and what the cluster costs then; `undefined` if the plan knows of no costs. */
function describeCost({ cost, creates, deletes, monthlyUsd }: Plan): string | undefined {
  const change = cost ?? describeMachineCosts(creates, deletes);
  if (monthlyUsd === null) return change;
  // A new cluster has nothing to compare with.
  if (change === undefined || change === formatPrice(monthlyUsd)) return `${formatPrice(monthlyUsd)} in all`;
  if (change.startsWith(formatPrice(monthlyUsd))) return change;
  return `${change}; $${monthlyUsd.toFixed(2)} in all`;
}

function describeMachineCosts(creates: Plan["creates"], deletes: Plan["deletes"]): string | undefined {
  if (creates.length + deletes.length === 0) return undefined;
  if ([...creates, ...deletes].some(({ monthlyUsd }) => monthlyUsd === null)) return "unknown";
  const addUp = (machines: readonly { readonly monthlyUsd: number | null }[]) =>
    machines.reduce((sum, { monthlyUsd }) => sum + (monthlyUsd ?? 0), 0);
  return describeCostChange(addUp(deletes), addUp(creates));
}

/** `$10.00 more a month`, for the field of a plan. Amounts are monthly, and `null` where they are unknown. */
export function describeCostChange(before: number | null, after: number | null): string {
  if (before === null || after === null) return "unknown";
  if (before === after) return "no change";
  return `$${Math.abs(after - before).toFixed(2)} ${after > before ? "more" : "less"} a month`;
}

/** The first sentence, and the others. */
export function splitSentence(text: Text): readonly [first: Text, rest: Text] {
  const [withSpace, first] = /^(.*?[.?!]) \s*/.exec(plainText(text)) ?? [];
  if (withSpace === undefined || first === undefined) return [text, ""];
  return [sliceText(text, 0, first.length), sliceText(text, withSpace.length, plainText(text).trimEnd().length)];
}
