import { describeAlone } from "#core/run/approval.ts";
import { formatPlan } from "#core/cards/plan-lines.ts";
import { visibleDiff } from "#core/cards/run-actions.ts";
import { describeFailure } from "#core/util/errors.ts";
import { plainText } from "#core/util/text.ts";
import type { RunEventBody } from "#core/run/run-events.ts";
import type { TextMessage } from "#core/run/notifier.ts";
import { describeRequest } from "./approval-calls.ts";
import type { Row } from "#store/sql/store.ts";
import { explainPlan } from "#core/cards/plan-summary.ts";
import { hidePrivateLinks } from "#core/cards/channel-card.ts";
import type { Result } from "#core/run/playbook.ts";

type FinishedEvent = Extract<RunEventBody, { kind: "run.finished" }>;

/** Characters of output above which it is sent as a file. */
const maxInlineLength = 2500;
/** The same for a diff, which shares the card with more. */
const maxInlineDiff = 1400;

const outcomes = {
  done: "Finished.",
  failed: "Failed.",
  rejected: "Rejected; nothing was changed.",
  expired: "The approval expired; nothing was changed.",
  cancelled: "Cancelled.",
};

export function describeOutcome({ failure, result, outcome }: FinishedEvent): string {
  if (failure !== null) return describeFailure(failure);
  return plainText((result?.brief ?? result)?.verdict || outcomes[outcome]);
}

/**
 * The messages below the card of a run that an event causes; runs that only read have none but their output. `at` is in
 * milliseconds since 1970.
 */
export function messagesForEvent(
  { event, run }: { readonly event: RunEventBody; readonly run: Row },
  at: number,
): TextMessage[] {
  const isChange = run["risk"] !== "read";
  const message = isChange ? messageFor(event, run, at) : undefined;
  return hidePrivateLinks([...listAttachments(event, isChange), ...(message === undefined ? [] : [message])]);
}

/** What the card has no room for. */
function listAttachments(event: RunEventBody, isChange: boolean): TextMessage[] {
  const attach = (tone: TextMessage["tone"], text: string): TextMessage[] => [{ text, tone, mentions: [] }];
  if (event.kind === "approval.requested") {
    const { plan } = event.approval;
    if (plan === null) return [];
    const explanation = explainPlan(plan).map((line) => `• ${line}`);
    return [
      ...(explanation.length > 0 ? attach("log", ["More about this plan:", ...explanation].join("\n")) : []),
      ...(visibleDiff(plan).left > 0 ? attach("diff", formatPlan(plan).join("\n")) : []),
    ];
  }
  if (event.kind !== "run.finished" || event.result === null) return [];
  const { text = "", diff = [], drawing }: Partial<Result> = event.result.isPrivate === true ? {} : event.result;
  const changes = diff.join("\n");
  return [
    ...(text.length > maxInlineLength ? attach("file", text) : []),
    ...(changes.length > maxInlineDiff ? attach("diff", changes) : []),
    ...(isChange && drawing === undefined ? attach("timeline", "Timeline of this run") : []),
  ];
}

/** Seconds for which people keep looking at a card. */
const attentionSeconds = 10;

/** Whether the card is enough: nothing has happened, or a small change has gone well at once. */
const isSeenOnCard = ({ outcome, result, seconds }: FinishedEvent, run: Row): boolean =>
  outcome === "rejected" || (result?.ok === true && run["risk"] === "reversible" && seconds < attentionSeconds);

function messageFor(event: RunEventBody, run: Row, at: number): TextMessage | undefined {
  const requester = String(run["actor"]);
  const news = (text: string, mentions: readonly string[] = []): TextMessage => ({ text, tone: "news", mentions });
  const log = (text: string): TextMessage => ({ text, tone: "log", mentions: [] });
  switch (event.kind) {
    case "step.finished":
      return log(
        `${event.name}: ${plainText(event.sentence)}${event.changed === 0 ? "" : ` (changed: ${event.changed})`}`,
      );
    case "step.failed":
      return news(`${event.name} failed: ${describeFailure(event.failure)}`);
    case "run.started":
      return event.resumed ? log("Resumed after an interruption.") : undefined;
    case "run.stopping":
      return news(`${event.actor} cancelled it.`);
    case "approval.requested":
      return news(describeRequest(event.approval, run, at), event.approval.need.who);
    case "approval.voted":
      return news(`${event.actor} approved; a second person must also approve.`);
    case "approval.decided": {
      const text = event.actor === null ? "The approval expired." : `${event.actor} ${event.verdict} it.`;
      return news(text, event.actor === requester ? [] : [requester]);
    }
    case "approval.refused":
      return news(event.reason, [requester]);
    case "glass.broken":
      return news(`${describeAlone(event)} used a break-glass approval: ${event.reason}`);
    case "glass.acknowledged":
      return news(`${event.actor} reviewed the break-glass approval.`);
    case "run.finished":
      return isSeenOnCard(event, run)
        ? news(describeOutcome(event))
        : { text: describeOutcome(event), tone: "result", mentions: [requester] };
    case "run.queued":
    case "run.waiting":
    case "step.started":
    case "step.said":
    case "clock.jumped":
      return undefined;
  }
}
