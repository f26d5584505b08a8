/** Finds the words of a line that may be its start time. What they mean is up to `said-moment.ts`. */
import { attempt } from "../util/attempt.ts";
import { weekdays } from "../util/hours.ts";
import type { Command } from "./command.ts";
import { optionsOf } from "./option.ts";
import { removeCourtesy, wordPattern } from "./parser.ts";
import { monthName, readSaidMoment, weekdayName, amount } from "./said-moment.ts";
import { maxTimeLength, meansNow } from "./start-time.ts";
import { findNearest } from "./words.ts";

/** A time as it was typed, and the text without it. */
export interface TimeWords {
  readonly time: string;
  readonly rest: string;
}

const days = ["tonight", "today", "tomorrow", ...weekdays];
const day = `(?:${days.join("|")})`;
const clock = String.raw`(?:\d\d?(?:[:.]\d+){0,2}(?:\s?[ap]m)?|midnight|noon)`;
const datePart = String.raw`(?:\d|${weekdayName}\b|${monthName}\.?\s+\d)`;

/** Words that announce a time. Without them, `18` and `west` are a number and a name sooner than an hour and a zone. */
const announced = new RegExp(String.raw`^(?:(?:at|in)\s|(?:on\s+)?${day}(?:,?\s|$)|on\s+${datePart})`, "i");
const unannounced = new RegExp(String.raw`^(?=.*(?:\d:\d\d|\d\s?[ap]m\b|noon|midnight))${datePart}`, "i");
const dayWithClock = new RegExp(String.raw`^${day}\s+(?:at\s+)?${clock}(?:\s+(?!${day}$)\S+)?$`, "i");
const timeLike = new RegExp(String.raw`^(?:at|on|[ap]m|utc|${day}|${clock}|\d{4}-\d\d-\d\d|[a-z]+(?:/[\w+-]+)+)$`, "i");

/** Whether it names one moment: `friday 03:00` does, `friday` does not. */
export const isStartTime = (text: string): boolean =>
  text.length <= maxTimeLength && attempt(() => readSaidMoment(text, "future")) !== undefined;

/** Also true for a wrong time, so that it gets an answer about times. */
const isMeantAsTime = (text: string): boolean =>
  isStartTime(text) || text.split(/\s+/).every((word) => timeLike.test(word));

/** The words as they were typed, with their quotes, but for the values of `--name`. In prose, a quote may stay open. */
function listWords(text: string): RegExpExecArray[] {
  const words = [...text.matchAll(new RegExp(String.raw`${wordPattern.source}|\S+`, "gs"))];
  return words.filter((_, at) => !/^--[a-z][a-zA-Z]*$/.test(words[at - 1]?.[0] ?? ""));
}

/** Takes `at=TIME` or `--at TIME` out of what follows the name of a command. Prose keeps the latter, and `look at=db1`. */
export function takeNamedTime(command: Command, text: string): TimeWords | undefined {
  const hasProse = optionsOf(command).some(({ about }) => about === "prose");
  const named = listWords(text)
    .filter(([word]) => !hasProse || word !== "--at")
    .flatMap(({ index }) => readNamedTime(text, index) ?? []);
  const isTime = (time: string) =>
    meansNow(time) ||
    isMeantAsTime(time) ||
    opensTime(time) ||
    isStartTime(`in ${time}`) ||
    findNearest(time, days).length > 0;
  return named.findLast(({ time }) => !hasProse || isTime(time));
}

const opensTime = (text: string): boolean => announced.test(text) || unannounced.test(text);

function readNamedTime(text: string, index: number): TimeWords | undefined {
  const before = text.slice(0, index).trimEnd();
  const from = text.slice(index);
  const [whole, name = "", double, single, bare] =
    /^((?:--)?at=|--at\s+)(?:"([^"]*)"|'([^']*)'|(\S+))/.exec(from) ?? [];
  if (whole === undefined) return undefined;
  // `at=sunday 03:00` needs no quotes at the end of a line, but in `at=tonight 18` the number is another option.
  const toEnd = removeCourtesy(from.slice(name.length)).trim();
  const mayGoOn = bare !== undefined && (!name.endsWith("=") || !isStartTime(bare));
  if (mayGoOn && isStartTime(toEnd)) return { time: toEnd, rest: before };
  return { time: double ?? single ?? bare ?? "", rest: before + from.slice(whole.length) };
}

const endTime = /\s(?:(?:--)?until[\s=]|till\s)(.{1,100}?)(?=\s(?:from\s|starting\s|(?:--)?at=|--at\s)|$)/i;

/** Takes `until TIME` out of what follows the name of a command. A start time may come after it. */
export function takeEndTime(typed: string): TimeWords | undefined {
  const text = removeCourtesy(typed);
  const time = endTime.exec(text)?.[1];
  return time === undefined ? undefined : { time: time.trim(), rest: text.replace(endTime, "") };
}

/** The ways to read the last words as a time, the likeliest first. Quoted words and named options are never among them. */
export function listTimeEndings(typed: string): TimeWords[] {
  const text = removeCourtesy(typed);
  const endings = listWords(text)
    .filter(({ index }) => text.length - index <= maxTimeLength)
    .map(({ index }) => ({ time: text.slice(index).trim(), rest: text.slice(0, index).trimEnd() }))
    .filter(({ time }) => !/["'=`\u2018-\u201F]/.test(time) && opensTime(time) && isMeantAsTime(time));
  // `friday tonight` is a value and a time, but `tonight at 11:30` stays together although it is ambiguous.
  const rank = ({ time }: TimeWords) =>
    (announced.test(time) ? 0 : 2) + (isStartTime(time) || dayWithClock.test(time) ? 0 : 1);
  return endings.toSorted((one, other) => rank(one) - rank(other));
}

/** The time that prose ends or begins with: `new disk at 02:00`, `tonight for a new disk`. Whatever runs now runs `today`. */
export function findTimeInProse(prose: string): string | undefined {
  const text = prose.replace("--at ", "at ");
  const words = text.slice(0, maxTimeLength).split(/\s+/);
  const beginnings = words.map((_, dropped) => words.slice(0, words.length - dropped).join(" "));
  const times = [
    ...listTimeEndings(text).map(({ time }) => time),
    ...beginnings.filter((time) => announced.test(time) && isStartTime(time)),
  ];
  return times.find((time) => time.toLowerCase() !== "today");
}

const end = String.raw`(?:next )?${day}(?: (?:at )?${clock})?|\d{4}-\d\d-\d\d|${clock}`;
const period = new RegExp(String.raw`\b(?:for (?:${amount})+|(?:until|till) (?:${end})\b)`, "i");

/** The words of prose that sound like a duration or an end: `for 2h`, `until monday`. */
export const findPeriodInProse = (prose: string): string | undefined => period.exec(prose)?.[0];
