import { readCardParts } from "../monitoring/card-parts.ts";
import { listNextSteps } from "../command/action.ts";
import { composeHint } from "../util/errors.ts";
import { joinWithOr } from "../util/format.ts";
import { compose, joinText, type Text } from "../util/text.ts";
import { asCommand, asName } from "../util/spans.ts";
import { announcementKey, findManualCommand } from "../run/unattended-runs.ts";
import { isTaken, type Notice, findClosingReason, findHelpfulCommand } from "../monitoring/notice.ts";
import { isScheduled, type RunView } from "../run/run-events.ts";
import { summarizePlan, type PlanSummary } from "./plan-summary.ts";
import { isRefused } from "./run-actions.ts";
import { describeNextSteps, shortId } from "./run-summary.ts";
import { withheldNote } from "../run/visibility.ts";

const nothing = "No action is needed.";
const scheduleConditions = "It runs only if its plan is still the same, and the cluster is healthy and not locked.";
const onCall = "whoever is on call";

/**
 * What a run needs now, and from whom; `null` while its question says it, and where no check has shown that nothing is needed.
 * @param wrong what is wrong with its cluster besides
 */
export function nextStepOfRun(view: RunView, wrong: string | null = null): Text | null {
  const { state, actor, failure, result, approval } = view;
  if (view.isRestricted && (state !== "waiting" || approval === null)) return withheldNote;
  const behind = view.waits?.behind;
  const who = findManualCommand(view) === undefined ? asName(actor) : onCall;
  const forActor = (step: Text): Text => compose`Next step for ${who}: ${step}`;
  switch (state) {
    case "queued":
      if (isScheduled(view))
        return compose`${scheduleConditions} ${asCommand(`/runs cancel ${shortId(view.id)}`)} cancels it.`;
      if (behind === undefined || behind.kind === "places" || behind.kind === "withheld") return null;
      if (behind.kind === "lock")
        return compose`It starts after somebody runs ${asCommand(behind.cluster === null ? "/unfreeze" : `/unlock ${behind.cluster}`)}.`;
      return compose`It starts when the run ahead of it has ended; ${asCommand(`/runs show ${shortId(behind.id)}`)} shows what that run is waiting for.`;
    case "running":
    case "rejected":
      return null;
    case "waiting":
      return approval?.plan ? describeHiddenPlan(summarizePlan(approval.plan)) : null;
    case "expired":
      return forActor("start it again if it is still needed.");
    case "done": {
      const commands = listNextSteps(result?.next);
      const steps = joinText([joinWithOr(commands.map(asCommand)), result?.manualStep], ", then ");
      if (steps !== "") return joinText([result?.ok === true && wrong, forActor(steps)]);
      if (result?.ok !== false) return wrong ?? (result?.brief?.level === undefined ? nothing : null);
      // Extensions and stored runs may name none.
      return forActor(
        asCommand(view.cluster === null ? `/runs details ${shortId(view.id)}` : `/cluster status ${view.cluster}`),
      );
    }
    case "failed":
    case "cancelled":
      return failure?.hint === undefined && isRefused(view)
        ? null
        : forActor((failure && composeHint(failure)) ?? describeNextSteps(view));
  }
}

/** Said before anybody presses a button: without the full plan an approval does not count. */
const describeHiddenPlan = ({ lines, left }: PlanSummary): string | null =>
  left === 0
    ? null
    : `Open the full plan before you approve: this card shows ${lines.length} of its ${lines.length + left} changes.`;

/** What a notice needs now, and from whom; `null` for a list of notices. */
export function nextStepOfNotice(notice: Notice, wrong: string | null = null): Text | null {
  const { topic, open, severity, acknowledgedBy, resolvedAt, actor, actions } = notice;
  if (topic === "digest") return null;
  if (notice.key === announcementKey(notice.cluster ?? "") && resolvedAt === null)
    return `${wrong ?? nothing} Acknowledging does not stop the run.`;
  if (findClosingReason(notice) !== undefined) return "Any remaining problem is reported again when the drain ends.";
  const help = findHelpfulCommand(notice);
  // A run that only reads needs no acknowledgement, but who started it wants to know more.
  if (topic === "failed" && severity === "info" && help !== undefined && actor !== null)
    return compose`Next step for ${asName(actor)}: ${asCommand(help.command)}`;
  const handling = acknowledgedBy === null ? null : compose`${asName(acknowledgedBy)} is handling it`;
  if (handling !== null && isTaken(notice))
    return help === undefined ? compose`${handling}.` : compose`${handling}: ${asCommand(help.command)}`;
  if (resolvedAt !== null) return wrong === null ? nothing : null;
  if (!open) return handling && compose`${handling}.`;
  const button = help && compose`“${help.label}” (${asCommand(help.command)})`;
  const { level = severity } = readCardParts(notice);
  // Without a button, its text may still ask for something.
  if (level === "info" && topic === "watch")
    return button === undefined ? null : compose`When you have time: ${button}`;
  if (severity === "info") return level === "info" ? (wrong ?? nothing) : null;
  if (topic === "glass") return `Next step for ${actor === null ? onCall : `anybody but ${actor}`}: acknowledge this.`;
  const buttons = [...actions.map(({ label }) => `“${label}”`), ...(button === undefined ? [] : [button])];
  if (buttons.length === 0) return "Next step: “Acknowledge”, then fix the problem yourself; no button can fix it.";
  return compose`Next step: ${joinWithOr(buttons)}`;
}
