import { commandLineOf } from "#core/cards/run-queue-position.ts";
import { describeStanding } from "#core/cards/run-standing.ts";
import type { SubmitResult } from "#core/command/bot-api.ts";
import { toBuiltInLine } from "#core/command/built-in-names.ts";
import type { Caller } from "#core/command/caller.ts";
import type { Command, CommandResult } from "#core/command/command.ts";
import { helpCommandIn } from "#core/command/help.ts";
import { runsProgram } from "#core/command/program-option.ts";
import type { Result } from "#core/run/playbook.ts";
import type { BotApiContext } from "./context.ts";
import type { TypedCommand } from "./known-names.ts";
import { resultCard } from "./results.ts";
import { getOwnChannels } from "./show-change.ts";
import { viewRun } from "./visible-runs.ts";
import { runCard } from "#core/cards/run-card.ts";
import { resultOf } from "#core/cards/run-result.ts";
import type { ChannelRef } from "#core/command/channel-ref.ts";
import { isFinished, type RunView } from "#core/run/run-events.ts";
import { includesVisibility } from "#core/run/visibility.ts";
import { plainText, toPlain } from "#core/util/text.ts";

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
  return { kind: "answer", card, result: toPlain(answer), shared: isShared };
}

/**
 * Shows the card of a run in the caller's channels. If the run existed before, the caller is also told how it stands. Who could
 * neither start nor approve it in that channel gets a private answer instead.
 */
export async function showRun(
  context: BotApiContext,
  { command, caller }: TypedCommand,
  { runId, joined = false }: Extract<CommandResult, { kind: "run" }>,
  { actor, input }: { readonly actor: string; readonly input: object },
): Promise<SubmitResult> {
  const { engine, services } = context;
  // The code of a command can name any run, whether or not it says that the run existed.
  const whole = joined || command.playbook === undefined ? await engine.view(runId) : undefined;
  const run = whole && viewRun(context, caller, whole);
  const isNew = !joined && run?.actor === actor && !isFinished(run);
  for (const channelRef of getOwnChannels(caller)) {
    if (whole && run && !isNew && !(await mayShowCard(context, caller, whole, channelRef))) return answerPrivately(run);
    await engine.placements.show(runId, channelRef);
  }
  if (run === undefined || !joined) {
    const starter = whole === undefined ? command : context.commands.find(({ starts }) => starts === whole.playbook);
    const hasProgramOutput = starter !== undefined && runsProgram(starter, whole?.input ?? input);
    return { kind: "run", runId, ...(hasProgramOutput && { hasProgramOutput }) };
  }
  const standing = describeStanding(run, actor, services.clock.now());
  return { kind: "run", runId, known: { title: commandLineOf(run), standing } };
}

async function mayShowCard(
  { authorizer, engine }: BotApiContext,
  caller: Caller,
  run: RunView,
  channelRef: ChannelRef,
): Promise<boolean> {
  // Its card in a channel would only lead to the private answer.
  if (run.result?.isPrivate === true) return false;
  const needed = run.state === "waiting" ? "plan" : "details";
  if (includesVisibility(authorizer.visibilityOf(caller, run, "here"), needed)) return true;
  return (await engine.placements.messageOf(run.id, channelRef)) !== null;
}

/** The buttons of a run work only under its own card. */
function answerPrivately(run: RunView): SubmitResult {
  const card = { ...runCard(run), actions: [] };
  return {
    kind: "answer",
    card,
    result: resultOf(run) ?? { ok: true, verdict: plainText(card.verdict) },
    shared: false,
  };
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
