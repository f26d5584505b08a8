import {
  parseActionId,
  parseCommandAction,
  type ActionRef,
  type CardAction,
  type SuggestedCommand,
} from "#core/command/action.ts";
import { webChannel, type FormValues, type MessageRef, type SubmitResult } from "#core/command/bot-api.ts";
import type { BotEngine } from "#core/run/bot-engine.ts";
import { noticeCard } from "#core/cards/notice-card.ts";
import { formatPlan } from "#core/cards/plan-lines.ts";
import { runCard } from "#core/cards/run-card.ts";
import { commandLineOf } from "#core/cards/run-queue-position.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import type { RunView } from "#core/run/run-events.ts";
import { answerApproval, cancelRun } from "./approvals.ts";
import { getCommand, noOpenApprovalError, type BotApiContext } from "./context.ts";
import { acknowledgeNotice } from "./notice-actions.ts";
import type { ApiRequest } from "./request-audit.ts";
import { resultCard } from "./results.ts";
import { submitText } from "./submit.ts";
import { toBuiltInLine } from "#core/command/built-in-names.ts";
import { describePlan } from "#core/run/plan.ts";
import { refuseAgent } from "./agents.ts";
import { toChannelCard } from "#core/cards/channel-card.ts";
import { includesVisibility } from "#core/run/visibility.ts";

/** A button that its message has at this moment, and what it belongs to. */
type FoundButton = { readonly action: CardAction; readonly actionRef: ActionRef } & (
  | { readonly notice: Notice; readonly run?: undefined }
  | { readonly notice?: undefined; readonly run: RunView }
);

/** See `BotApi.findButton`. */
export const findButton = async (context: BotApiContext, id: string, messageRef: MessageRef): Promise<CardAction> =>
  parseCommandAction(id) === undefined
    ? (await resolveButton(context.engine, id, messageRef)).action
    : { id, label: "", style: "plain", fields: [] };

/** See `BotApi.press`. */
export async function pressButton(
  context: BotApiContext,
  id: string,
  messageRef: MessageRef,
  values: FormValues,
  request: ApiRequest,
): Promise<SubmitResult | undefined> {
  refuseAgent(request.caller, "A button");
  const command = parseCommandAction(id);
  if (command !== undefined) return submitText(context, command, request);
  const { actionRef, notice, run } = await resolveButton(context.engine, id, messageRef);
  const { action } = actionRef;
  if (action === "next") {
    const suggested = findSuggestedCommand(actionRef, notice?.next ?? run?.result?.next ?? run?.failure?.next);
    const line = context.engine.unmaskCommand(suggested);
    return submitText(context, await qualifySuggestion(context, line, notice ? notice.runId : run.id), request);
  }
  if (notice !== undefined) {
    request.audited = { kind: "acknowledge", cluster: notice.cluster, data: { notice: notice.id }, understood: true };
    await acknowledgeNotice(context, notice, request.caller);
  } else if (action === "resume" || action === "retry") {
    return submitText(context, `/runs ${action} ${run.id}`, request);
  } else if (action === "details") {
    return submitText(context, toBuiltInLine(context.commands, `/runs details ${shortId(run.id)}`), request);
  } else if (action === "plan") {
    return showPlan(context, run, request);
  } else if (action === "cancel") {
    await cancelRun(context, run, request);
  } else if (action !== "acknowledge") {
    // Only these fields: the others of a form are anything that a client sends.
    const { typed, code, reason } = values;
    const filled = Object.fromEntries(Object.entries({ typed, code, reason }).filter(([, value]) => value));
    const outcome = await answerApproval(context, run, { ...filled, verdict: verdicts[action] }, request);
    if (outcome === "unread") return showPlan(context, run, request);
  }
  return undefined;
}

const verdicts = { approve: "approved", refuse: "rejected", break: "break-glass" } as const;

/** @throws OpsError `stale_button` unless the message has this button now. */
async function resolveButton(engine: BotEngine, id: string, messageRef: MessageRef): Promise<FoundButton> {
  const actionRef = parseActionId(id);
  if (actionRef === undefined) throw staleButtonError("This button was not created by Nonet.");
  const { action: kind, target, hash } = actionRef;
  const find = ({ actions }: { readonly actions: readonly CardAction[] }) => actions.find((action) => action.id === id);
  if (kind === "acknowledge" || kind === "next") {
    const notice = await findNoticeAt(engine, messageRef);
    if (notice?.id === target) {
      const action = find(noticeCard(notice));
      if (action !== undefined) return { action, actionRef, notice };
      throw staleButtonError(describeClosed(notice));
    }
    if (kind === "acknowledge") throw wrongMessageError();
  }
  const run = await engine.view(target);
  if (run === undefined) throw wrongMessageError();
  if (!(await isCardOf(engine, run, messageRef))) {
    // A notice offers some buttons of its run, too.
    const notice = await findNoticeAt(engine, messageRef);
    if (notice === undefined || find(noticeCard(notice)) === undefined) throw wrongMessageError();
  }
  const action = find(runCard(run)) ?? find(toChannelCard(runCard(run), run));
  if (action !== undefined) return { action, actionRef, run };
  if (hash === "" || kind === "next") throw staleButtonError("This button no longer does anything.");
  if (run.state !== "waiting") throw noOpenApprovalError(run.approval);
  throw staleButtonError("The plan or question has changed since this card was posted.");
}

async function findNoticeAt({ notices }: BotEngine, messageRef: MessageRef): Promise<Notice | undefined> {
  if (messageRef.channelRef !== webChannel) return notices.under(messageRef);
  return (await notices.beginning(messageRef.messageId)).find(({ id }) => id === messageRef.messageId);
}

const isCardOf = async (
  { placements }: BotEngine,
  { id }: RunView,
  { channelRef, messageId }: MessageRef,
): Promise<boolean> => messageId === (channelRef === webChannel ? id : await placements.messageOf(id, channelRef));

/** The command comes from the record of the run or notice: the button only carries its position. */
function findSuggestedCommand({ hash }: ActionRef, commands: readonly SuggestedCommand[] = []): SuggestedCommand {
  const suggested = commands[Number.parseInt(hash, 16)];
  if (suggested === undefined) throw staleButtonError("This command is no longer suggested.");
  return suggested;
}

/** Only a run of the extension means the extension's command by a name that Nonet has, too. */
async function qualifySuggestion(
  { commands, engine, extension }: BotApiContext,
  line: string,
  runId: string | null,
): Promise<string> {
  const qualified = toBuiltInLine(commands, line);
  if (qualified === line || runId === null) return qualified;
  const run = await engine.view(runId);
  return extension?.playbooks.some(({ name }) => name === run?.playbook) === true ? line : qualified;
}

async function showPlan(context: BotApiContext, run: RunView, { caller }: ApiRequest): Promise<SubmitResult> {
  const { approval } = run;
  if (approval === null || approval.plan === null) throw noOpenApprovalError(approval);
  const command = getCommand(context.commands, "runs show");
  const person = context.allow(caller, { kind: "see", command, run });
  if (!includesVisibility(context.authorizer.visibilityOf(caller, run), "plan")) {
    throw new OpsError({
      code: "forbidden",
      message: `The plan of ${commandLineOf(run)} is shown only to people who may run that command or approve the plan.`,
      state: "Nothing was done.",
      hint: `Ask ${run.actor}.`,
    });
  }
  await context.engine.placements.planOpened(approval.id, person);
  const result = { ok: true, verdict: describePlan(approval.plan) };
  const title = `The full plan of ${commandLineOf(run)}`;
  const nextStep = "To approve it, press Approve on the run's card.";
  const card = { ...resultCard(title, result), nextStep, diff: formatPlan(approval.plan) };
  return { kind: "answer", card, result, shared: false };
}

const describeClosed = ({ title, acknowledgedBy, resolvedAt }: Notice): string =>
  acknowledgedBy === null || resolvedAt !== null
    ? `This notice is already closed: ${title}.`
    : `${acknowledgedBy} has already acknowledged this: ${title}.`;

const wrongMessageError = (): OpsError => staleButtonError("This button does not belong to the message it is under.");

const staleButtonError = (message: string): OpsError =>
  new OpsError({
    code: "stale_button",
    message,
    state: "Nothing was done.",
    hint: "Use the newest card; /runs list and /notices list show what is open.",
  });
