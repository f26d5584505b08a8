import { commandLineOf } from "../core/cards/run-queue-position.ts";
import { describeStanding } from "../core/cards/run-standing.ts";
import type { SubmitResult } from "../core/command/bot-api.ts";
import { toBuiltInLine } from "../core/command/built-in-names.ts";
import type { Caller } from "../core/command/caller.ts";
import type { Command, CommandResult } from "../core/command/command.ts";
import { helpCommandIn } from "../core/command/help.ts";
import type { Result } from "../core/run/playbook.ts";
import type { BotApiContext } from "./context.ts";
import type { TypedCommand } from "./known-names.ts";
import { resultCard } from "./results.ts";
import { getOwnChannels } from "./show-change.ts";

/** The title of an answer: the command line, with `/help` spelled as in the caller's chat. */
export const formatAnswerTitle = ({ line, caller }: TypedCommand): string =>
  line.replace(/^\/help(?= |$)/, helpCommandIn(caller.via));

/** The answer of a command that has ended at once. A card that the whole channel sees names who asked. */
export function renderAnswer(
  context: BotApiContext,
  typed: TypedCommand,
  { result, isShared = false }: { readonly result: Result; readonly isShared?: boolean },
  actor: string,
): SubmitResult {
  const answer = qualifySuggestions(context, typed.command, result);
  const card = { ...resultCard(formatAnswerTitle(typed), answer), facts: isShared ? [["by", actor] as const] : [] };
  return { kind: "answer", card, result: answer, shared: isShared };
}

/** Shows the card of a run in the caller's channels. If the run existed before, the caller is also told how it stands. */
export async function showRun(
  { engine, services }: BotApiContext,
  caller: Caller,
  { runId, joined = false }: Extract<CommandResult, { kind: "run" }>,
  actor: string,
): Promise<SubmitResult> {
  for (const channelRef of getOwnChannels(caller)) await engine.placements.show(runId, channelRef);
  const run = joined ? await engine.view(runId) : undefined;
  if (run === undefined) return { kind: "run", runId };
  const standing = describeStanding(run, actor, services.clock.now());
  return { kind: "run", runId, known: { title: commandLineOf(run), standing } };
}

/** Makes the suggestions of a built-in command name built-in commands, even where an extension has taken their name. */
export function qualifySuggestions<T extends Pick<Result, "next">>(
  { commands, extension }: BotApiContext,
  command: Command,
  result: T,
): T {
  if (result.next === undefined || extension?.commands.includes(command) === true) return result;
  return { ...result, next: result.next.map((next) => ({ ...next, command: toBuiltInLine(commands, next.command) })) };
}
