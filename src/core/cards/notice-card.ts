import { formatActionId, type CardAction } from "../command/action.ts";
import { isCardPart, readCardParts } from "../monitoring/card-parts.ts";
import { findHelpfulCommand, severities, stageOf, type Notice } from "../monitoring/notice.ts";
import { endSentence } from "../util/format.ts";
import { compose, type Text } from "../util/text.ts";
import { asTime } from "../util/spans.ts";
import { type Card, emptyCard } from "./card.ts";
import { nextStepOfNotice } from "./next-step.ts";
import { chooseTitle } from "./title-width.ts";

/** Creates the card of a notice. @param wrong what is wrong with its cluster now */
export function noticeCard(notice: Notice, wrong: string | null = null): Card {
  const { visitors, diff, "all-clear": allClear } = readCardParts(notice);
  const isOver = notice.resolvedAt !== null;
  const words = isOver ? describeEnd(notice) : describeProblem(notice);
  return {
    ...emptyCard,
    ...words,
    ...chooseSign(notice),
    // Only an all-clear says anew what visitors get.
    ...(visitors !== undefined &&
      (!isOver || hasLasted(notice)) &&
      !isSuperseded(notice) && { impact: isOver ? visitors : omitHeadline(notice, visitors) }),
    // An all-clear does not say that no action is needed: a site may be down for another reason.
    nextStep: allClear === undefined ? nextStepOfNotice(notice, wrong) : null,
    facts: listFacts(notice, words.title),
    table: notice.table,
    diff: isOver ? [] : (diff?.split("\n") ?? []),
    actions: listActions(notice),
    // Without a start no duration is shown; with an end the update is not delayed as progress is.
    endedAt: notice.lastAt,
  };
}

type Words = Pick<Card, "title" | "verdict">;

/** What a short title leaves out follows below it. */
function describeProblem(notice: Notice): Words {
  const { headline } = readCardParts(notice);
  const title = headline === undefined ? chooseTitle(notice.title) : addCluster(notice, headline);
  if (title === notice.title) return { title, verdict: notice.text };
  const full = namesCluster(notice, title) ? removeCluster(notice) : notice.title;
  return { title, verdict: compose`${omitHeadline(notice, toSentence(full))} ${notice.text}` };
}

/** Below the title `shop is down`, a sentence need not begin with that. */
function omitHeadline(notice: Notice, sentence: string): string {
  const beginning = `${readCardParts(notice).headline}: `;
  if (!sentence.toLowerCase().startsWith(beginning.toLowerCase())) return sentence;
  return sentence.charAt(beginning.length).toUpperCase() + sentence.slice(beginning.length + 1);
}

function describeEnd(notice: Notice): Words {
  const { "all-clear": allClear, "closed because": reason, outcome = "Resolved.", headline } = readCardParts(notice);
  const name = (ending: string) => chooseTitle(`${ending}: ${notice.title}`, `${ending}: ${headline ?? notice.title}`);
  if (reason !== undefined) return { title: name("Closed"), verdict: `Closed because ${reason}.` };
  return { title: allClear === undefined ? name("Resolved") : addCluster(notice, allClear), verdict: outcome };
}

/** A long name gives way to the news. The command of a run has it already. */
const addCluster = ({ cluster, topic }: Notice, headline: string): string =>
  topic === "watch" && cluster !== null ? chooseTitle(`${cluster}: ${headline}`, headline) : chooseTitle(headline);

const removeCluster = ({ cluster, title }: Notice): string =>
  title.startsWith(`${cluster}: `) ? title.slice(`${cluster}: `.length) : title;

const namesCluster = ({ cluster }: Notice, title: string): boolean =>
  cluster === null || title.split(/[ :,]+/).includes(cluster);

/** Most titles begin with the name of a node, a site or a file, which keeps its spelling. */
const toSentence = (title: string): string =>
  endSentence(title).replace(
    /^(a|the|there|no|nobody|only|last|failed|errant|fencing) /,
    (word) => word.charAt(0).toUpperCase() + word.slice(1),
  );

/** Only good news gets a tick. */
function chooseSign(notice: Notice): Pick<Card, "state" | "sign"> {
  const { topic, resolvedAt, open, next } = notice;
  if (isSuperseded(notice) || readCardParts(notice)["closed because"] !== undefined) return { state: "dropped" };
  if (resolvedAt !== null || (topic === "glass" && !open)) return { state: "done" };
  const level = findLevel(notice);
  if (level === "critical") return { state: "failed", sign: "alarm" };
  if (level === "warning") return { state: "asking" };
  // A run that was rejected or cancelled has nothing to look into.
  if (topic === "failed") return { state: next.length === 0 ? "dropped" : "failed" };
  return topic === "ended" ? { state: "done" } : { state: "done", sign: "information" };
}

const findLevel = (notice: Notice) => severities.find((one) => one === readCardParts(notice).level) ?? notice.severity;

/** What helps comes first, and what only silences comes last. */
function listActions(notice: Notice): CardAction[] {
  const { id: target, topic, open, actions, next } = notice;
  const stage = stageOf(notice);
  const help = findHelpfulCommand(notice);
  if (stage === "over" && !(topic === "watch" && open && help !== undefined)) return [];
  const commands = next.map((command, index): CardAction => ({
    id: formatActionId({ action: "next", target, hash: index.toString(16) }),
    label: command.label,
    style: command === help && actions.length === 0 ? "primary" : "plain",
    fields: [],
  }));
  if (stage !== "open") return [...actions, ...commands];
  const id = formatActionId({ action: "acknowledge", target, hash: "" });
  const acknowledge = { id, label: "Acknowledge", fields: [] };
  return help === undefined && actions.length === 0
    ? [{ ...acknowledge, style: "primary" }, ...commands]
    : [...actions, ...commands, { ...acknowledge, style: "plain" }];
}

/** That fact says from when to when. */
const hasLasted = ({ facts }: Notice): boolean => facts.some(([name]) => name === "lasted");

function listFacts(notice: Notice, title: string): Card["facts"] {
  const { cluster, count, firstAt, lastAt, acknowledgedBy, acknowledgedAt, resolvedAt } = notice;
  // The readings of an alert are out of date once it is over.
  const facts = notice.facts.filter(([name]) => (hasLasted(notice) ? name === "lasted" : !isCardPart(name)));
  if (resolvedAt !== null) facts.unshift(["reported as", describePast(notice, title)]);
  else if (findLevel(notice) !== "info") facts.push(["severity", findLevel(notice)]);
  if (cluster !== null && !namesCluster(notice, title)) facts.push(["cluster", cluster]);
  if (count > 1) facts.push(["occurred", compose`${count} times since ${asTime(firstAt)}, last at ${asTime(lastAt)}`]);
  if (acknowledgedBy !== null)
    facts.push(["acknowledged", compose`by ${acknowledgedBy} at ${asTime(acknowledgedAt ?? lastAt)}`]);
  if (resolvedAt !== null && !hasLasted(notice)) facts.push(["resolved", compose`at ${asTime(resolvedAt)}`]);
  if (isSuperseded(notice)) facts.push(["continued", "in a newer notice"]);
  return facts;
}

function describePast(notice: Notice, title: string): Text {
  if (hasLasted(notice)) return removeCluster(notice);
  return title.endsWith(notice.title) ? notice.text : compose`${toSentence(removeCluster(notice))} ${notice.text}`;
}

/** Whether it was closed because a newer notice with the same key replaced it. */
const isSuperseded = ({ topic, open, acknowledgedBy, resolvedAt }: Notice): boolean =>
  topic !== "digest" && !open && acknowledgedBy === null && resolvedAt === null;
