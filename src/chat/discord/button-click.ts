import type { ButtonInteraction, ModalSubmitInteraction } from "discord.js";
import type { FormValues, MessageRef, SubmitResult } from "#core/command/bot-api.ts";
import { OpsError } from "#core/util/errors.ts";
import { withTimeout } from "#core/util/with-timeout.ts";
import type { Incoming, DiscordContext } from "./context.ts";
import { knownRunMessage, isStillRelevant, replyLate, runAcknowledged } from "./requests.ts";
import { replaceMentions } from "./mentions.ts";
import { resultMessage, failureMessage } from "./messages.ts";
import { actionModal, readFormValues } from "./modal.ts";
import { followUpWithOutput } from "./program-output.ts";
import { type Ack, followUp, postChange, replyPrivately, sendFirstAnswer } from "./reply.ts";

/** Milliseconds to look a button up. A form must be the first answer, for which Discord waits three seconds. */
const lookupMs = 2000;
/** Title of error messages. The label of the button is not repeated, because the button may be forged. */
const title = "This button";

const busy = () =>
  new OpsError({
    code: "busy",
    message: "Nonet is too busy to answer in time.",
    state: "Nothing was done.",
    hint: "Press the button again.",
  });

type Pressed = Incoming<ButtonInteraction | ModalSubmitInteraction>;

/** Does what a button stands for, or opens a form with its fields. */
export async function handleButtonClick(context: DiscordContext, incoming: Incoming<ButtonInteraction>): Promise<void> {
  const { api, now } = context;
  const { interaction } = incoming;
  const action = await withTimeout(lookupMs, api.findButton(...buttonOf(incoming)), busy).catch(
    async (error: unknown) => void (await replyPrivately(interaction, failureMessage(title, error, now()))),
  );
  if (action === undefined) return;
  if (action.fields.length === 0)
    return press(context, incoming, {}, await sendFirstAnswer(interaction, () => interaction.deferUpdate()));
  const ack = await sendFirstAnswer(interaction, () => interaction.showModal(actionModal(action)));
  if (ack === "late" && isStillRelevant(context, incoming))
    await replyLate(context, incoming, "Nothing was done; please press the button again.");
}

/** Does what a submitted form was opened for. */
export async function handleModalSubmission(
  context: DiscordContext,
  incoming: Incoming<ModalSubmitInteraction>,
): Promise<void> {
  const { interaction } = incoming;
  const ack = await sendFirstAnswer(interaction, () => interaction.deferUpdate());
  const values = replaceMentions(readFormValues(interaction.fields.fields), interaction, context.api);
  await press(context, incoming, values, ack);
}

function press(context: DiscordContext, incoming: Pressed, values: FormValues, ack: Ack): Promise<void> {
  return runAcknowledged(context, incoming, ack, {
    title,
    run: () => context.api.press(...buttonOf(incoming), values, incoming.caller),
    showResult: (result, isLate) => showResult(context, incoming, result, isLate),
    sendError: followUp,
  });
}

/** Answers are private unless they tell of a change. Other changes show in the card itself, and new runs get one. */
async function showResult(
  context: DiscordContext,
  incoming: Pressed,
  result: SubmitResult | undefined,
  isLate: boolean,
): Promise<void> {
  if (result?.kind === "run" && result.known !== undefined && !isLate) {
    const { caller, interaction } = incoming;
    return followUp(interaction, await knownRunMessage(context, caller.channel, result.runId, result.known));
  }
  if (!isLate) followUpWithOutput(context, incoming, result);
  if (result?.kind !== "answer") return;
  const message = resultMessage(result.card, context.now());
  if (result.shared && ((await postChange(context, incoming, message)) || isLate)) return;
  if (isLate) await replyLate(context, incoming, "The answer is private; please press the button again.");
  else await followUp(incoming.interaction, message);
}

/** The id of the button and the message it belongs to, as Discord vouches for them. */
function buttonOf({ interaction, place }: Pressed): [id: string, messageRef: MessageRef] {
  return [interaction.customId, { channelRef: `discord:${place}`, messageId: interaction.message?.id ?? "" }];
}
