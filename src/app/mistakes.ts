import type { SubmitResult } from "#core/command/bot-api.ts";
import type { Caller } from "#core/command/caller.ts";
import { guessCommands } from "#core/command/guess.ts";
import { helpCommandIn } from "#core/command/help.ts";
import { describeGuesses, suggestGuesses, suggestHelp, type MistakeContext } from "#core/command/mistake.ts";
import { clusterOptions, type Command } from "#core/command/command.ts";
import { composeFailure, toFailure } from "#core/util/errors.ts";
import { toPlain, listParts } from "#core/util/text.ts";
import { MistakeError } from "#core/command/mistake-error.ts";
import type { Result } from "#core/run/playbook.ts";
import type { BotApiContext } from "./context.ts";
import { resultCard } from "./results.ts";
import { listUsableSites } from "./visible-sites.ts";

/** The commands that the caller can use, and the clusters and sites that they can be used on. */
export async function getMistakeContext(context: BotApiContext, caller: Caller): Promise<MistakeContext> {
  const { clusters } = context.services;
  const commands = context.commandsFor(caller);
  const mayUse = (cluster: string) => (command: Command) =>
    clusterOptions(command).some((option) =>
      context.may(caller, { kind: "use", command, input: { [option]: cluster }, partial: true }),
    );
  const usable = (await clusters.list()).filter((cluster) => commands.some(mayUse(cluster)));
  // Everybody may use some commands, which says nothing about the sites that a person may know.
  const granted = commands.filter((command) => command.access !== "anyone" && clusterOptions(command).length > 0);
  const names = usable.map(async (name) => [name, await listUsableSites(context, granted, name, caller)] as const);
  return { commands, names: new Map(await Promise.all(names)), helpCommand: helpCommandIn(caller.via) };
}

/** Adds to an error about the options of a command what was probably meant. */
export function correctOptions(error: unknown, line: string, command: Command, context: MistakeContext): MistakeError {
  const failure = toFailure(error);
  const guesses = guessCommands(line, context, command);
  // That it is incomplete, the error has said.
  const news = guesses.filter((guess) => guess.command !== command || guess.isComplete);
  const question = describeGuesses(news);
  return new MistakeError({
    ...failure,
    ...(question !== "" && { hint: question }),
    next: news.length > 0 ? suggestGuesses(news, context) : suggestHelp(command, context),
  });
}

/**
 * Turns a mistake that has suggestions into a private answer with buttons. A terminal has none, and its scripts read the
 * code of the error. @throws every other error
 */
export function answerMistake(error: unknown, caller: Caller): SubmitResult {
  if (!(error instanceof MistakeError) || error.next.length === 0 || caller.via === "console") throw error;
  const { message, table, next } = error;
  const failure = toFailure(error);
  const answer = table === undefined ? { verdict: composeFailure(failure) } : { verdict: message, table };
  return { ...askPrivately("Nothing was started", { ok: false, ...answer, next }), failure };
}

/** Asks only the caller what was meant. A next step would only repeat the commands that the question has, or offer help. */
export function askPrivately(title: string, result: Result): Extract<SubmitResult, { kind: "answer" }> {
  const card = resultCard(title, result);
  const said = listParts(result.verdict).flatMap((part) =>
    typeof part !== "string" && part.kind === "command" ? part.text : [],
  );
  const isSaid = result.next?.every(({ command }) => said.includes(command) || command.startsWith("/help "));
  const nextStep = isSaid === true ? null : card.nextStep;
  return { kind: "answer", card: { ...card, state: "asking", nextStep }, result: toPlain(result), shared: false };
}
