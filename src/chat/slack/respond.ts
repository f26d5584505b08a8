import type { ModalView } from "@slack/types";
import type { KnownRun, SubmitResult } from "#core/command/bot-api.ts";
import type { Card } from "#core/cards/card.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { OpsError } from "#core/util/errors.ts";
import { plainText } from "#core/util/text.ts";
import type { TextLine } from "#render/message/checklist.ts";
import { needsFile } from "#render/message/files.ts";
import { sendOutputWhenEnded } from "../program-output.ts";
import { escapeMrkdwn, proseBlocks } from "./blocks.ts";
import { slackMessage } from "./card.ts";
import type { SlackContext, RequestContext } from "./context.ts";
import { slackErrorCode } from "./errors.ts";
import { resultModal } from "./modal-views.ts";
import { sendTextAsFile } from "./private-file.ts";
import type { MessageContent, ReplyTarget } from "./responder.ts";
import { toSlackTextMessage } from "./text-message.ts";

/** Characters that always fit into a message; a modal holds five times as much. */
const maxMessageText = 5000;
const maxModalText = 5 * maxMessageText;

/** Text without markup and mentions. */
export function plainMessage(text: string): MessageContent {
  const { files: _, ...message } = toSlackTextMessage({ text, tone: "news", mentions: [] }, []);
  return message;
}

/** Says where the card of a run is, and links to it unless `url` is `null`. */
export const cardLine = (runId: string, where: string, url: string | null): TextLine => ({
  strong: `The card of run ${shortId(runId)}`,
  plain: ` is ${where}.`,
  ...(url === null ? {} : { url }),
});

/** Says how a run stands that existed before, and links to its card; without a link it says where that is. */
export const knownRunLine = ({ title, standing }: KnownRun, where: string, url: string | null): TextLine => ({
  strong: title,
  plain: `: ${standing}${url === null ? ` Its card is in ${where}.` : ""}`,
  ...(url === null ? {} : { url }),
});

const linkMessage = (line: TextLine): MessageContent => ({
  text: escapeMrkdwn([plainText(line.strong) + plainText(line.plain), line.url ?? ""].join(" ").trim()),
  blocks: proseBlocks([line]),
});

/** Shows the result of a request. A private answer that is too long for a message opens as a modal, if Slack allows one. */
export async function respondToUser(
  context: SlackContext,
  request: RequestContext,
  result: SubmitResult,
  triggerId: string | null,
): Promise<void> {
  const { responder, now, log } = context;
  if (result.kind === "run") return announceRun(context, request, result);
  const { card, shared } = result;
  const { replyTarget } = request;
  if (shared) return responder.send(replyTarget, slackMessage(card, { now: now(), revision: "answer" }), "channel");
  if (triggerId !== null && textLength(card) > maxMessageText) {
    try {
      await openModal(context, triggerId, resultModal(card, now()));
      if (needsFile(card.text ?? "", maxModalText)) await sendTextAsFile(context, replyTarget, card);
      return;
    } catch (error) {
      log.warn({ err: error }, "Slack did not open an answer as a modal; it is sent as a message");
    }
  }
  await sendPrivateCard(context, replyTarget, card);
}

/** Text that the card cuts follows as a file. */
async function sendPrivateCard(context: SlackContext, target: ReplyTarget, card: Card): Promise<void> {
  await context.responder.send(target, slackMessage(card, { now: context.now(), revision: "answer" }), "caller");
  if (needsFile(card.text ?? "", maxMessageText)) await sendTextAsFile(context, target, card);
}

/** The engine posts the cards of runs to channels. Where it cannot, the caller gets the result. */
async function announceRun(
  context: SlackContext,
  { caller, replyTarget, isMember }: RequestContext,
  submitted: Extract<SubmitResult, { kind: "run" }>,
): Promise<void> {
  const { api, responder, cardLinks } = context;
  const { runId, known } = submitted;
  if (isMember) sendOutputWhenEnded(api, submitted, caller, (card) => sendPrivateCard(context, replyTarget, card));
  const { channel, thread } = replyTarget;
  const reply = (message: MessageContent) => responder.send(replyTarget, message, "caller");
  if (isMember && known !== undefined) {
    return reply(linkMessage(knownRunLine(known, "this channel", await cardLinks.renew(api, runId, channel))));
  }
  if (isMember) {
    if (thread === null) return;
    const url = await cardLinks.waitFor(api, runId, channel);
    return reply(linkMessage(cardLine(runId, "in the channel, outside of this thread", url)));
  }
  const invitation = channel.startsWith("D") ? "" : " Invite it with /invite @nonet to show cards to everybody.";
  const standing = known === undefined ? "" : `${known.title}: ${known.standing} `;
  const text = `${standing}The bot is not in this channel, so only you will see the result of run ${shortId(runId)}, when it has ended.${invitation}`;
  await reply(plainMessage(text));
  const stop = api.follow(
    runId,
    ({ card, result }) => {
      if (result === null) return;
      stop();
      void sendPrivateCard(context, replyTarget, { ...card, actions: [] });
    },
    caller,
  );
}

function textLength({ text, diff, table }: Card): number {
  const cells = table?.rows.flat() ?? [];
  return [text ?? "", ...diff, ...cells].join(" ").length;
}

/**
 * Opens a modal. Slack allows one per request, within three seconds.
 * @throws OpsError `form_late` after that.
 */
export async function openModal({ slack }: SlackContext, trigger_id: string, view: ModalView): Promise<void> {
  try {
    await slack.call("urgent", (web) => web.views.open({ trigger_id, view }));
  } catch (error) {
    const code = slackErrorCode(error);
    if (code !== "expired_trigger_id" && code !== "exchanged_trigger_id") throw error;
    throw new OpsError({
      code: "form_late",
      message: "Slack did not open the form, because the request had expired.",
      state: "Nothing was done.",
      hint: "Try again, or type the command with its options.",
    });
  }
}
