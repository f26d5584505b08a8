import { formatActionId, type CardAction } from "../command/action.ts";
import { type Card, type CardState, emptyCard } from "./card.ts";
import { nextStepOfNotice } from "./next-step.ts";
import { isTaken, type Notice, findClosingReason } from "../monitoring/notice.ts";
import { formatUtcTime } from "../util/format.ts";

/** Whether a notice needs an acknowledgement. */
const isUnacknowledged = ({ open, severity }: Notice): boolean => open && severity !== "info";

/** Creates the card of a notice. */
export function noticeCard(notice: Notice): Card {
  const reason = findClosingReason(notice);
  const [ending, outcome] = reason === undefined ? ["Resolved", "Resolved."] : ["Closed", `Closed because ${reason}.`];
  return {
    ...emptyCard,
    title: notice.resolvedAt !== null && notice.topic === "watch" ? `${ending}: ${notice.title}` : notice.title,
    state: stateOf(notice),
    // What was wrong is a fact once it is over.
    verdict: notice.resolvedAt === null ? notice.text : (new Map(notice.facts).get("outcome") ?? outcome),
    nextStep: nextStepOfNotice(notice),
    facts: factsOf(notice),
    table: notice.table,
    diff: notice.resolvedAt === null ? (new Map(notice.facts).get("diff")?.split("\n") ?? []) : [],
    actions: [
      ...(isUnacknowledged(notice) || isTaken(notice) ? [...notice.actions, ...commandActions(notice)] : []),
      ...(isUnacknowledged(notice) ? [acknowledgeAction(notice)] : []),
    ],
    // Without a start no duration is shown; with an end the update is not delayed as progress is.
    endedAt: notice.lastAt,
  };
}

const commandActions = ({ id, next, actions }: Notice): CardAction[] =>
  next.map(({ label }, index) => ({
    id: formatActionId({ action: "next", target: id, hash: index.toString(16) }),
    label,
    style: index === 0 && actions.length === 0 ? "primary" : "plain",
    fields: [],
  }));

const acknowledgeAction = ({ id }: Notice): CardAction => ({
  id: formatActionId({ action: "acknowledge", target: id, hash: "" }),
  label: "Acknowledge",
  style: "plain",
  fields: [],
});

function stateOf(notice: Notice): CardState {
  const { severity, topic } = notice;
  if (topic === "failed" && severity === "info") return "failed";
  if (severity === "info" || (topic !== "digest" && !notice.open && !isTaken(notice))) return "done";
  return severity === "critical" ? "failed" : "asking";
}

function factsOf(notice: Notice): Card["facts"] {
  const { severity, cluster, count, firstAt, lastAt, acknowledgedBy, acknowledgedAt, resolvedAt } = notice;
  // This says from when to when.
  const hasLasted = notice.facts.some(([name]) => name === "lasted");
  const facts = notice.facts.flatMap(([name, value]): [string, string][] =>
    name === "diff" ||
    name === "closed because" ||
    (hasLasted && name === "since") ||
    (resolvedAt !== null && name === "outcome")
      ? []
      : [[name, value]],
  );
  if (resolvedAt !== null) facts.unshift(["reported as", notice.text]);
  if (severity !== "info") facts.push(["severity", severity]);
  if (cluster !== null && !notice.title.split(/[ :,]+/).includes(cluster)) facts.push(["cluster", cluster]);
  if (count > 1)
    facts.push(["occurred", `${count} times since ${formatUtcTime(firstAt)}, last at ${formatUtcTime(lastAt)}`]);
  if (acknowledgedBy !== null)
    facts.push(["acknowledged", `by ${acknowledgedBy} at ${formatUtcTime(acknowledgedAt ?? lastAt)}`]);
  if (resolvedAt !== null && !hasLasted) facts.push(["resolved", `at ${formatUtcTime(resolvedAt)}`]);
  if (isSuperseded(notice)) facts.push(["continued", "in a newer notice"]);
  return facts;
}

/** Whether it was closed because a newer notice with the same key replaced it. */
const isSuperseded = ({ topic, open, acknowledgedBy, resolvedAt }: Notice): boolean =>
  topic !== "digest" && !open && acknowledgedBy === null && resolvedAt === null;
