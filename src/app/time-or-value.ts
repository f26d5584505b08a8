/** Decides whether the last words of a line are its start time or belong to an option: `/site deploy prod shop tonight`. */
import type { Caller } from "#core/command/caller.ts";
import type { Command } from "#core/command/command.ts";
import { MistakeError } from "#core/command/mistake-error.ts";
import { endsWithDuration, optionsOf, takesSeveralWords } from "#core/command/option.ts";
import {
  acceptsWord,
  formatCommand,
  normalizeOptions,
  validateOptions,
  type OptionValues,
} from "#core/command/options.ts";
import { readOptions, type ParsedCommand } from "#core/command/parser.ts";
import { findProgramOption } from "#core/command/program-option.ts";
import { canRunLater, meansNow, parseEndTime, parseStartTime } from "#core/command/start-time.ts";
import { isStartTime, listTimeEndings, takeEndTime, takeNamedTime } from "#core/command/time-words.ts";
import { writeDuration } from "#core/util/duration.ts";
import { OpsError, summarizeFailure, toFailure } from "#core/util/errors.ts";
import { endSentence } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import { asCommand } from "#core/util/spans.ts";
import type { BotApiContext } from "./context.ts";
import { chooseNames } from "./known-names.ts";
import { splitTimeBeforeProgram } from "./program-time.ts";
import { findZoneOf } from "./start-time.ts";

/** Somebody waits for the answer, without a card. */
const lookUpMs = 30_000;

interface Line extends ParsedCommand {
  readonly context: BotApiContext;
  readonly caller: Caller;
}

/** Options that are complete and valid, and whose clusters, sites and nodes exist. */
interface Reading {
  readonly options: OptionValues;
  readonly input: object;
}

/** The text of the options, and the start time. */
interface SplitLine {
  readonly rest: string;
  readonly time?: string;
}

/** Takes the start time out of what follows the name of a command. @throws MistakeError `ambiguous_time` */
export async function splitStartTime(line: Line): Promise<SplitLine> {
  const { command, rest } = line;
  if (!canRunLater(command)) return { rest };
  if (findProgramOption(command) !== undefined) {
    const withProgram = splitTimeBeforeProgram(line, await line.context.services.clusters.list());
    if (withProgram !== undefined) return withProgram;
  }
  if (!endsWithDuration(command.input)) return splitTime(line);
  const end = takeEndTime(rest);
  if (end === undefined) return splitAroundDuration(line);
  return addDuration(line, await splitPeriodStart({ ...line, rest: end.rest }), end.time);
}

/** Says `until monday` as the duration from the start to then. @throws OpsError `bad_time` */
async function addDuration(line: Line, { rest, time }: SplitLine, end: string): Promise<SplitLine> {
  const { context, caller, command } = line;
  const { reading } = await tryReading({ ...line, rest });
  const cluster = (reading && command.playbook?.cluster(reading.input)) ?? null;
  const zone = await findZoneOf(context, context.allow(caller, { kind: "use", command, input: null }), cluster);
  const now = context.services.clock.now();
  const start = time === undefined || meansNow(time) ? { at: now, zone } : parseStartTime(time, zone, now);
  const duration = writeDuration(parseEndTime(end, start, now).at - start.at);
  return { rest: `${rest} for=${duration}`, ...(time !== undefined && { time }) };
}

/** The start may stand before the duration or after it: `from friday 08:00 for 3d`, `for 3d from friday 08:00`. */
async function splitAroundDuration(line: Line): Promise<SplitLine> {
  const index = [...line.rest.matchAll(/\s(?:--)?for[\s=]/gi)].at(-1)?.index;
  if (index === undefined) return splitTime(line);
  const before = await splitPeriodStart({ ...line, rest: line.rest.slice(0, index) });
  return before.time === undefined ? splitPeriodStart(line) : { ...before, rest: before.rest + line.rest.slice(index) };
}

/** A period may also start `now`, or `from` a time. */
async function splitPeriodStart(line: Line): Promise<SplitLine> {
  const text = line.rest.trimEnd();
  const now = /\s(?:right )?now$/i.exec(text);
  const found = await splitTime({ ...line, rest: text });
  const { rest, time } =
    now === null || found.time !== undefined ? found : { rest: text.slice(0, now.index), time: "now" };
  return time === undefined ? { rest } : { rest: rest.replace(/\s(?:from|starting)$/i, ""), time };
}

async function splitTime(line: Line): Promise<SplitLine> {
  const { command, rest } = line;
  const named = takeNamedTime(command, rest);
  if (named !== undefined) return named;
  // The last words of a restore are a moment of its own.
  if (Object.values(command.input.shape).some(takesSeveralWords)) return { rest };
  // A reason may name any time, as in “disk failed at 03:12”. Its plan says that it starts at once.
  return optionsOf(command).some(({ about }) => about === "prose") ? { rest } : splitLastWords(line);
}

async function splitLastWords(line: Line): Promise<SplitLine> {
  const { rest } = line;
  const endings = listTimeEndings(rest);
  const [likeliest] = endings;
  if (likeliest === undefined) return { rest };
  const { reading: whole, corrections = [] } = await tryReading(line);
  for (const ending of endings) {
    const { reading: timed } = await tryReading({ ...line, rest: ending.rest });
    if (timed === undefined) continue;
    return whole !== undefined && (await isValue(line, ending.time, whole, timed)) ? { rest } : ending;
  }
  // Where a name is mistyped, the corrected line decides, if it still has these words.
  const keepsWords = corrections.length > 0 && corrections.every((each) => each.endsWith(` ${likeliest.time}`));
  return whole !== undefined || keepsWords ? { rest } : likeliest;
}

async function tryReading({
  context,
  caller,
  command,
  rest,
}: Line): Promise<{ reading?: Reading; corrections?: string[] }> {
  const read = (clusters: readonly string[]) => normalizeOptions(command, readOptions({ command, rest }, clusters));
  try {
    const { options, question } = await chooseNames(context, {
      command,
      caller,
      line: `/${command.name}${rest}`,
      read,
    });
    if (question !== undefined) return { corrections: (question.next ?? []).map((next) => next.command) };
    return { reading: { options, input: validateOptions(command, options) } };
  } catch (error) {
    if (toFailure(error).code !== "bad_input") throw error;
    return {};
  }
}

/** For words that make a valid command both ways. */
async function isValue(line: Line, words: string, whole: Reading, timed: Reading): Promise<boolean> {
  const { command } = line;
  // A day alone is no start time.
  if (!/\s/.test(words) && !isStartTime(words)) return true;
  const filled = optionsOf(command).filter(({ name }) => whole.options[name] !== timed.options[name]);
  // Names were looked up. Of other options, one that takes any word proves nothing by taking these.
  if (filled.every(({ name, about }) => about !== null || !acceptsWord(command, name, "anything"))) return true;
  return askPlaybook(line, whole, timed).catch((error: unknown) => {
    if (!(error instanceof OpsError)) throw error;
    const why = endSentence(`Nonet could not look it up: ${summarizeFailure(toFailure(error))}`);
    const message = `“${words}” may be the ${filled[0]?.name ?? "value"} or a start time. ${why}`;
    throw ambiguousTimeError(command, message, { words, now: whole.options, later: timed.options });
  });
}

/** No node is asked for somebody who may use the command in neither way; such a line is denied afterwards. */
async function askPlaybook({ context, caller, command }: Line, whole: Reading, timed: Reading): Promise<boolean> {
  const { playbook } = command;
  if (playbook?.isOptionValue === undefined) return context.extension?.commands.includes(command) === true;
  if (![whole, timed].some(({ input }) => context.may(caller, { kind: "use", command, input }))) return true;
  const signal = AbortSignal.timeout(lookUpMs);
  const lookUp = { services: context.services, signal, shutdownSignal: signal, report: () => undefined };
  return playbook.isOptionValue(lookUp, whole.input).catch((cause: unknown) => {
    throw signal.aborted ? new OpsError({ code: "deadline", message: "The lookup timed out.", cause }) : cause;
  });
}

function ambiguousTimeError(
  command: Command,
  message: string,
  { words, now, later }: { readonly words: string; readonly now: OptionValues; readonly later: OptionValues },
): MistakeError {
  const atOnce = { command: `${formatCommand(command, now)} at=now`, label: "Run it now" };
  const time = isStartTime(words) ? JSON.stringify(words) : "TIME";
  const scheduled = { command: `${formatCommand(command, later)} at=${time}`, label: "Run it then" };
  return new MistakeError({
    code: "ambiguous_time",
    message,
    state: "Nothing was started.",
    hint: compose`Type ${asCommand(scheduled.command)} or ${asCommand(atOnce.command)}`,
    next: isStartTime(words) ? [scheduled, atOnce] : [atOnce],
  });
}
