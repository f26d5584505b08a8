import type { Command } from "#core/command/command.ts";
import { MistakeError } from "#core/command/mistake-error.ts";
import { validateOptions } from "#core/command/options.ts";
import { findProgramOption } from "#core/command/program-option.ts";
import type { Result } from "#core/run/playbook.ts";
import { toFailure } from "#core/util/errors.ts";
import type { BotApiContext } from "./context.ts";
import { chooseNames, type TypedCommand } from "./known-names.ts";
import { correctOptions, getMistakeContext } from "./mistakes.ts";

/**
 * The validated options of a command, or the question which name was meant.
 * @param time the start time as it was typed, which suggested corrections keep
 * @throws MistakeError `bad_input`
 */
export async function readCommandInput(context: BotApiContext, typed: TypedCommand, time: string | undefined) {
  const { command } = typed;
  try {
    const { given, question } = await parseOptions(context, typed);
    return question === undefined ? { given } : { question: keepTime(command, question, time) };
  } catch (error) {
    if (!(error instanceof MistakeError)) throw error;
    throw new MistakeError(keepTime(command, { ...toFailure(error), next: error.next }, time));
  }
}

async function parseOptions(context: BotApiContext, typed: TypedCommand) {
  const { command, caller, line } = typed;
  try {
    const { options, question } = await chooseNames(context, typed);
    return question === undefined ? { given: validateOptions(command, options) } : { question };
  } catch (error) {
    if (toFailure(error).code !== "bad_input") throw error;
    throw correctOptions(error, line, command, await getMistakeContext(context, caller));
  }
}

/** Adds the start time to suggested corrections, so that their buttons do not run a scheduled command at once. */
function keepTime<T extends Pick<Result, "next">>(command: Command, result: T, time: string | undefined): T {
  if (time === undefined || result.next === undefined) return result;
  const next = result.next.map((each) => ({ ...each, command: addStartTime(command, each.command, time) }));
  return { ...result, next };
}

/** Adds a start time to a line of this command. Lines of other commands stay as they are. */
export function addStartTime(command: Command, line: string, time: string | undefined): string {
  const [start, option] = [`/${command.name} `, `at=${JSON.stringify(time)}`];
  if (time === undefined || !line.startsWith(start)) return line;
  // After a program, it would be one of its words.
  return findProgramOption(command) === undefined
    ? `${line} ${option}`
    : `${start}${option} ${line.slice(start.length)}`;
}
