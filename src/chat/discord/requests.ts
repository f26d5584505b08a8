import type { RepliableInteraction } from "discord.js";
import { describeFailure, toFailure } from "#core/util/errors.ts";
import type { Incoming, DiscordContext } from "./context.ts";
import { failureMessage, lateMessage, type OutgoingMessage, infoMessage } from "./messages.ts";
import { postPublicly, type Ack } from "./reply.ts";
import type { KnownRun } from "#core/command/bot-api.ts";
import { escapeMarkdown } from "./markdown.ts";

/** Milliseconds after which a request is ignored: the person has moved on. */
const maxAgeMs = 600_000;
/** Milliseconds between two late replies to the same person in a channel. */
const pauseMs = 30_000;

interface AcknowledgedRequest<T> {
  /** For errors and the log. */
  readonly title: string;
  readonly run: () => Promise<T>;
  readonly showResult: (result: T, isLate: boolean) => Promise<void>;
  /** Sends an error privately. */
  readonly sendError: (interaction: RepliableInteraction, message: OutgoingMessage) => Promise<void>;
}

/** Does what a command or click asks for, at most once, and shows its result or why it failed. */
export async function runAcknowledged<T>(
  context: DiscordContext,
  incoming: Incoming<RepliableInteraction>,
  ack: Ack,
  { title, run, showResult, sendError }: AcknowledgedRequest<T>,
): Promise<void> {
  const { rest, session, userQueue, log, now } = context;
  if (ack === "taken") return;
  await rest.yieldToAcknowledgements();
  // Stored before anything is done, so that a new process does not do it again.
  await session.save();
  const isLate = ack === "late";
  if (isLate && !isStillRelevant(context, incoming)) return;
  const showError = (error: unknown): Promise<void> => {
    const failure = toFailure(error);
    const details = { code: failure.code, user: incoming.caller.id, reason: describeFailure(failure) };
    if (failure.code === "internal") log.error({ ...details, err: error }, `${title} in Discord failed`);
    else log.info(details, `${title} in Discord was rejected`);
    // A late reply is public and therefore leaves out the reason.
    if (isLate) return replyLate(context, incoming, "Nothing was done; please try again.");
    return sendError(incoming.interaction, failureMessage(title, error, now()));
  };
  await userQueue.run(incoming.caller.id, () => run().then((result) => showResult(result, isLate), showError));
}

/** Whether a request that Discord no longer waits for is still to be done. */
export function isStillRelevant({ now, log }: DiscordContext, { interaction }: Incoming): boolean {
  const age = now() - interaction.createdTimestamp;
  const isRelevant = age < maxAgeMs;
  const seconds = Math.round(age / 1000);
  log.warn(
    { seconds },
    isRelevant ? "a Discord request arrived late" : "ignored a Discord request that arrived too late",
  );
  return isRelevant;
}

/** Answers in the channel, where Discord accepts no private answer any more; once for several late requests. */
export async function replyLate(context: DiscordContext, incoming: Incoming, text: string): Promise<void> {
  const { now, monotonic, lateReplies } = context;
  const { interaction, caller, place } = incoming;
  const key = `${caller.id} ${place}`;
  if (monotonic() - (lateReplies.get(key) ?? -Infinity) < pauseMs) return;
  lateReplies.set(key, monotonic());
  const seconds = Math.round((now() - interaction.createdTimestamp) / 1000);
  await postPublicly(context, incoming, lateMessage(caller.id, seconds, text));
}

/** Says how a run stands that existed before, with a link to its card, which is sent again in case somebody deleted it. */
export async function knownRunMessage(
  { api, allowed }: DiscordContext,
  channel: string,
  runId: string,
  { title, standing }: KnownRun,
): Promise<OutgoingMessage> {
  const card = await api.renewCard(runId, `discord:${channel}`);
  const link = card === null ? "" : ` https://discord.com/channels/${allowed.guild}/${channel}/${card}`;
  return infoMessage(`**${escapeMarkdown(title)}**: ${escapeMarkdown(standing)}${link}`);
}
