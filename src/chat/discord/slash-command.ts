import {
  ApplicationCommandOptionType,
  type AutocompleteInteraction,
  type ChatInputCommandInteraction,
  MessageFlags,
  PermissionFlagsBits,
} from "discord.js";
import type { FormValues, SubmitResult } from "#core/command/bot-api.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { findAliased } from "#core/command/parser.ts";
import { findProgramOption, findSecretOption } from "#core/command/program-option.ts";
import type { Command } from "#core/command/command.ts";
import { withTimeout } from "#core/util/with-timeout.ts";
import { declaredName, readCommandOptions } from "./commands.ts";
import type { Incoming, DiscordContext } from "./context.ts";
import { commandOf } from "./interaction.ts";
import { knownRunMessage, replyLate, runAcknowledged } from "./requests.ts";
import { replaceMentions } from "./mentions.ts";
import { infoMessage, resultMessage } from "./messages.ts";
import { followUpWithOutput } from "./program-output.ts";
import { deleteReply, editReply, postChange, sendFirstAnswer } from "./reply.ts";

/** Milliseconds for suggestions. Discord waits three seconds, and people keep typing. */
const suggestionMs = 2000;
/** Discord's limits of suggestions: their number, and characters of each. */
const maxSuggestions = { count: 25, length: 100 };

/**
 * Runs a slash command. The acknowledgement is private, because an error concerns only the caller, and Discord does not
 * allow to change that later.
 */
export async function handleSlashCommand(
  context: DiscordContext,
  incoming: Incoming<ChatInputCommandInteraction>,
): Promise<void> {
  const { interaction } = incoming;
  const ack = await sendFirstAnswer(interaction, () => interaction.deferReply({ flags: MessageFlags.Ephemeral }));
  const invoked = commandOf(interaction);
  const run = () => {
    const { api, commands } = context;
    const command = findInvoked(commands, invoked.name);
    const typed = readCommandOptions(invoked, command);
    const values = { ...replaceMentions(typed, interaction, api), ...pickExactValues(command, typed) };
    return api.submitForm(invoked.name, values, incoming.caller);
  };
  await runAcknowledged(context, incoming, ack, {
    title: `/${invoked.name}`,
    run,
    showResult: async (result, isLate) => {
      await showResult(context, incoming, result, isLate);
      if (!isLate) followUpWithOutput(context, incoming, result);
    },
    sendError: editReply,
  });
}

/** A program's words and a secret stay as they are, also where they look like a mention. */
function pickExactValues(command: Command | undefined, values: FormValues): FormValues {
  const exact = command === undefined ? [] : [findProgramOption(command), findSecretOption(command)];
  return Object.fromEntries(Object.entries(values).filter(([name]) => exact.includes(name)));
}

const findInvoked = (commands: readonly Command[], invoked: string): Command | undefined =>
  commands.find(({ name }) => name === invoked) ?? findAliased(commands, invoked);

/** Suggests values for an option; none to people without access to the command, or when it takes too long. */
export async function suggestValues(
  { commands, api }: DiscordContext,
  { interaction, caller }: Incoming<AutocompleteInteraction>,
): Promise<void> {
  const invoked = commandOf(interaction);
  const command = findInvoked(commands, invoked.name);
  const focused = invoked.options.find((option) => option.focused === true);
  if (command === undefined || focused === undefined)
    return void (await sendFirstAnswer(interaction, () => interaction.respond([])));
  const others = invoked.options.filter((option) => option !== focused);
  const query = {
    command: command.name,
    option: declaredName(focused.name, command),
    typed: String(focused.value ?? ""),
    given: readCommandOptions({ ...invoked, options: others }, command),
  };
  const suggestions = await withTimeout(suggestionMs, api.complete(query, caller)).catch(() => []);
  const isNumber = focused.type !== ApplicationCommandOptionType.String;
  const choices = suggestions
    .filter(({ value }) => value !== "" && value.length <= maxSuggestions.length)
    .slice(0, maxSuggestions.count)
    .map(({ value, label }) => ({
      name: (label === "" ? value : label).slice(0, maxSuggestions.length),
      value: isNumber ? Number(value) : value,
    }));
  await sendFirstAnswer(interaction, () => interaction.respond(choices));
}

/** Queries are answered privately, changes in the channel. The outbox posts the cards of runs. */
async function showResult(
  context: DiscordContext,
  incoming: Incoming<ChatInputCommandInteraction>,
  result: SubmitResult,
  isLate: boolean,
): Promise<void> {
  const { now } = context;
  const { interaction, caller } = incoming;
  if (result.kind === "answer" && !result.shared) {
    if (isLate) return replyLate(context, incoming, "The answer is private; please run the command again.");
    return editReply(interaction, resultMessage(result.card, now()));
  }
  if (result.kind === "answer") {
    const message = resultMessage(result.card, now());
    if (!(await postChange(context, incoming, message))) return isLate ? undefined : editReply(interaction, message);
  }
  if (isLate) return;
  const canPost = interaction.appPermissions.has([PermissionFlagsBits.ViewChannel, PermissionFlagsBits.SendMessages]);
  if (result.kind === "run" && result.known !== undefined && canPost)
    return editReply(interaction, await knownRunMessage(context, caller.channel, result.runId, result.known));
  // The output is a follow-up, which would otherwise replace the deferred answer that is deleted below.
  if (result.kind === "run" && result.hasProgramOutput === true && canPost)
    return editReply(interaction, infoMessage("When the program has finished, its output is shown only to you."));
  if (result.kind === "answer" || canPost) return deleteReply(interaction);
  const where = `Use /runs details ${shortId(result.runId)}, or let the bot see this channel and send messages in it.`;
  await editReply(interaction, infoMessage(`The run has no card here, because the bot cannot post. ${where}`));
}
