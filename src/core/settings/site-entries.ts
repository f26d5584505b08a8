/** How the entries of a site's lists are written in chat. */
import { z } from "zod";
import { unwrapOptional } from "../command/option.ts";
import { deepEqual } from "../cluster/operation.ts";
import { attempt } from "../util/attempt.ts";
import { Duration } from "../util/duration.ts";
import { formatDateTime } from "../util/format.ts";
import { minuteMs } from "../util/time-units.ts";
import { findDomainProblem, normalizeDomain } from "./domain.ts";
import { readCommand, type HostedSite } from "./hosted-site.ts";
import { findPhpValueProblem } from "./php-problems.ts";
import type { SftpUser } from "./sftp-user.ts";
import {
  addQuotes,
  badEntry,
  formatArguments,
  formatWord,
  matchEntry,
  parseArguments,
  quoteText,
  removeQuotes,
} from "./site-entry-text.ts";
import type { SiteOption, SiteOptionName } from "./site-option-list.ts";

/** Where and when an entry is read. Without `now`, durations stay as they are. */
export interface EntryClock {
  readonly zone: string;
  readonly now?: number;
}

/** The text form of the entries of a list. Those of a record are pairs of key and value. */
export interface EntrySyntax<Entry = unknown> {
  /** Whether commas and spaces separate entries too. */
  readonly isWord?: boolean;
  /** Characters of the whole option, where it needs more than most. */
  readonly maxLength?: number;
  format(entry: Entry): string;
  /** The schema validates the result. @param present the list as it is */
  parse(text: string, present: readonly Entry[]): Entry;
  /** An addition replaces the entry that has the same identity. Default: its text. */
  identify?(entry: Entry): string;
  /** A shorter text by which it can be removed. */
  name?(entry: Entry): string;
  /** For plans. Default: its text. */
  describe?(entry: Entry): string;
  /** Rewrites the times in an entry so that they mean the same anywhere and at any time. */
  pin?(text: string, clock: EntryClock): string;
}

const words = (normalize = (word: string) => word): EntrySyntax<string> => ({
  isWord: true,
  format: formatWord,
  parse: (text) => normalize(removeQuotes(text)),
});

const domains: EntrySyntax<string> = {
  ...words(),
  maxLength: 9000,
  parse(text, present) {
    const domain = normalizeDomain(removeQuotes(text));
    // A site may keep a domain that it could not get today.
    const problem = present.includes(domain) ? undefined : findDomainProblem(domain);
    if (problem !== undefined) throw badEntry(problem);
    return domain;
  },
};

const programs: EntrySyntax<string[]> = { format: formatArguments, parse: parseArguments };

const cronJobs: EntrySyntax<NonNullable<HostedSite["cron"]>[number]> = {
  format: ({ schedule, run }) => `${schedule} ${formatArguments(run)}`,
  parse(text) {
    const [schedule = "", run = ""] = matchEntry(text, /^((?:\S+ +){5})(.+)$/, "*/5 * * * * php bin/send_mails.php");
    return { schedule: schedule.trim().replaceAll(/ +/g, " "), run: parseArguments(run) };
  },
  name: ({ run }) => formatArguments(run),
};

const workers: EntrySyntax<HostedSite["workers"][number]> = {
  format: ({ run, count }) => `${count === 1 ? "" : `${count}x `}${formatArguments(run)}`,
  parse(text) {
    const [count = "1", run = ""] = matchEntry(text, /^(?:(\d+) ?[x×] +)?(?!\d+ )(.+)$/, "2x php artisan queue:work");
    return { run: parseArguments(run), count: Number(count) };
  },
  identify: ({ run }) => formatArguments(run),
  name: ({ run }) => formatArguments(run),
};

const commands: EntrySyntax<[string, HostedSite["commands"][string]]> = {
  format([name, command]) {
    const { run, risk } = readCommand(command);
    return `${name}${risk === "dataloss" ? "" : ` (${risk})`}: ${formatArguments(run)}`;
  },
  parse(text, present) {
    const pattern = /^([\w-]+)(?: *\((\w*)\))?: +(.+)$/;
    const [name = "", risk, typed = ""] = matchEntry(text, pattern, "clear-cache: php artisan cache:clear");
    const run = parseArguments(typed);
    if (risk === "reversible" || risk === "outage") return [name, { run, risk }];
    if (risk === "dataloss") return [name, run];
    if (risk !== undefined) throw badEntry(`a risk is reversible, outage or dataloss, not ${quoteText(risk)}`);
    // A command keeps its risk as long as it runs the same program with the same arguments, also under another name.
    const candidates = present.filter(([, command]) => deepEqual(readCommand(command).run, run));
    const [, same] = candidates.find(([former]) => former === name) ?? candidates[0] ?? [];
    return [name, same ?? run];
  },
  identify: ([name]) => name,
  name: ([name]) => name,
};

const phpSettings: EntrySyntax<[string, HostedSite["php"][string]]> = {
  format: ([name, value]) => (/[;']|^\s|\s$|^$/.test(String(value)) ? `${name} = "${value}"` : `${name} = ${value}`),
  parse(text) {
    const [typedName = "", typed = ""] = matchEntry(text, /^([\w.]+) *= *(.*)$/, "memory_limit = 256M");
    const [name, value] = [typedName.toLowerCase(), removeQuotes(typed)];
    // A stored value that is typed as it is shown is never parsed, so a site may keep one that it could not get today.
    const problem = findPhpValueProblem(name, value);
    if (problem !== undefined) throw badEntry(`${name}: ${problem}`);
    if (/^(?:on|true|yes)$/i.test(value)) return [name, true];
    return [name, /^(?:off|false|no)$/i.test(value) ? false : value];
  },
  identify: ([name]) => name,
  name: ([name]) => name,
};

const keyPattern = /^(\S+) +(.+) +from +(.+?)(?: +(for|until) +(.+))?$/;
const readKeyBody = ({ key }: SftpUser): string => key.split(" ")[1] ?? "";

const sftpKeys: EntrySyntax<SftpUser> = {
  format: ({ name, key, from, until }) =>
    `${name} ${/[;"']/.test(key) ? addQuotes(key) : key} from ${from.join(",")}${until === undefined ? "" : ` until ${until}`}`,
  parse(text) {
    const example = "alice ssh-ed25519 AAAA… from 198.51.100.0/24 for 7d";
    // The text is not repeated, because it may be a private key.
    const [, name = "", key = "", from = "", word, end = ""] = keyPattern.exec(text) ?? [];
    if (name === "") throw badEntry(`an entry needs a name, a public key and a network, like “${example}”`);
    if (word === "for") throw badEntry(`${quoteText(end)} is not a duration such as 12h, 7d or 2w`);
    const unquoted = key.startsWith('"') ? parseArguments(key).join(" ") : key;
    return { name, key: unquoted, from: from.split(/[ ,]+/), ...(word !== undefined && { until: end }) };
  },
  identify: (user) => `${user.name} ${readKeyBody(user)}`,
  name: ({ name }) => name,
  describe: (user) =>
    `${user.name} (key …${readKeyBody(user).slice(-12)}) from ${user.from.join(", ")}, ${
      user.until === undefined ? "with no expiry" : `until ${formatDateTime(Date.parse(user.until))}`
    }`,
  pin(text, clock) {
    const [, , , , word, end = ""] = keyPattern.exec(text) ?? [];
    const moment = word === "for" ? addDuration(end, clock) : readLocalTime(end, clock);
    if (word === undefined || moment === undefined) return text;
    const start = text.slice(0, -end.length).trimEnd().slice(0, -word.length);
    return `${start}until ${Temporal.Instant.fromEpochMilliseconds(moment).toString()}`;
  },
};

/** Rounded up to the minute, which is what plans show. */
function addDuration(text: string, { now }: EntryClock): number | undefined {
  const milliseconds = Duration.safeParse(text).data;
  if (milliseconds === undefined || now === undefined) return undefined;
  return Math.ceil((now + milliseconds) / minuteMs) * minuteMs;
}

/** `2027-01-17 18:00`, or `2027-01-17` for the end of that day. `UTC` may follow, as in plans. */
function readLocalTime(text: string, { zone }: EntryClock): number | undefined {
  const [, date, time, utc] = /^(\d{4}-\d\d-\d\d)(?:[ T](\d\d:\d\d))?(?: (UTC))?$/.exec(text) ?? [];
  if (date === undefined) return undefined;
  const local = attempt(() => Temporal.PlainDateTime.from(`${date}T${time ?? "00:00"}`));
  return local?.add({ days: time === undefined ? 1 : 0 }).toZonedDateTime(utc ?? zone).epochMilliseconds;
}

const ownSyntaxes: Partial<Record<SiteOptionName, EntrySyntax>> = {
  domains,
  shared: words((folder) => folder.replace(/\/$/, "")),
  proxies: words((proxy) => proxy.toLowerCase()),
  cron: cronJobs,
  workers,
  commands,
  php: phpSettings,
  files: sftpKeys,
};

/** `undefined` for an option that is no list. Lists of words and of programs need no syntax of their own. */
export function findEntrySyntax({ name, schema }: SiteOption): EntrySyntax | undefined {
  const list = unwrapOptional(schema);
  if (!(list instanceof z.ZodArray || list instanceof z.ZodRecord)) return undefined;
  const element = list instanceof z.ZodArray ? list.element : undefined;
  const own = ownSyntaxes[name];
  if (own !== undefined) return own;
  if (element instanceof z.ZodArray) return programs;
  if (element instanceof z.ZodString) return words();
  throw new TypeError(`the entries of ${name} need a syntax in site-entries.ts`);
}

export const identifyEntry = (syntax: EntrySyntax, entry: unknown): string =>
  syntax.identify?.(entry) ?? syntax.format(entry);

/** The entries of a list or a record. */
export const toEntries = (value: unknown): readonly unknown[] =>
  Array.isArray(value) ? value : Object.entries(value ?? {});
