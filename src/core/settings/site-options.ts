/** The options of a site as text, in both directions. */
import { z } from "zod";
import { unwrapOptional } from "../command/option.ts";
import { deepEqual } from "../cluster/operation.ts";
import { OpsError, toFailure } from "../util/errors.ts";
import { endSentence, joinWithOr } from "../util/format.ts";
import { canonicalJson } from "../util/json.ts";
import { describeSchemaIssue } from "../util/schema-messages.ts";
import type { HostedSite } from "./hosted-site.ts";
import { listContradictions } from "./hosted-sites.ts";
import { completeSite, listApplicationJobs } from "./site-app.ts";
import { findEntrySyntax, toEntries, type EntryClock, type EntrySyntax } from "./site-entries.ts";
import {
  badEntry,
  defaultValue,
  formatWord,
  isKeyword,
  noEntries,
  removeQuotes,
  splitEntries,
  toPlainText,
} from "./site-entry-text.ts";
import { editList } from "./site-list-edit.ts";
import {
  readEffectiveOption,
  readOption,
  siteOptions,
  writeOption,
  type SiteOption,
  type SiteOptionName,
} from "./site-option-list.ts";

/** What people have typed for options of a site. */
export type TypedSiteOptions = { readonly [Name in SiteOptionName]?: string | number | undefined };

/** The `server` of a site as commands take it. `default` leaves it open: nginx, until an import or a deploy needs Apache. */
export const ServerOption = z.enum(["nginx", "apache", defaultValue]);

/** A value of an option as text, with an entry in each line. */
export function formatOptionValue(option: SiteOption, value: unknown): string {
  const syntax = findEntrySyntax(option);
  if (syntax !== undefined)
    return toEntries(value)
      .map((entry) => syntax.format(entry))
      .join("\n");
  if (unwrapOptional(option.schema) instanceof z.ZodBoolean) return value === true ? "on" : "off";
  if (typeof value === "number") return String(value);
  return typeof value === "string" ? formatWord(value) : defaultValue;
}

export const formatSiteOption = (site: HostedSite, option: SiteOption): string =>
  formatOptionValue(option, readEffectiveOption(site, option));

/** Options of a site as editable text, including the defaults of its application. */
export function formatSiteOptions(site: HostedSite): Readonly<Record<SiteOptionName, string>> {
  const texts = siteOptions.map((option) => [option.name, formatSiteOption(site, option)]);
  return Object.fromEntries(texts) as Record<SiteOptionName, string>;
}

/** The options that are typed. */
export const listTypedOptions = (typed: TypedSiteOptions): SiteOption[] =>
  siteOptions.filter(({ name }) => typed[name] !== undefined);

/**
 * Copy of the site with the given options applied.
 * @throws OpsError `bad_site`
 */
export function withSiteOptions(site: HostedSite, typed: TypedSiteOptions): HostedSite {
  // The application and the repository come first, because the defaults of other options follow them.
  const options = listTypedOptions(typed).toSorted((a, b) => Number(setsDefaults(b)) - Number(setsDefaults(a)));
  const changed = options.reduce(
    (current, option) => nameOptionInError(option.name, () => applyOption(current, option, String(typed[option.name]))),
    site,
  );

  const [contradiction] = listContradictions(changed);
  if (contradiction !== undefined) throw badOption(String(contradiction.path[0]), contradiction.message);
  return changed;
}

const setsDefaults = ({ key }: SiteOption): boolean => key === "app" || key === "source";

const badOption = (name: string, problem: string, hint?: string): OpsError =>
  new OpsError({
    code: "bad_site",
    message: endSentence(`${name}: ${problem}`),
    state: "Nothing was changed.",
    fields: [{ name }],
    ...(hint !== undefined && { hint }),
  });

function nameOptionInError<T>(name: string, work: () => T): T {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof OpsError)) throw error;
    const { message, hint } = toFailure(error);
    throw badOption(name, message, hint);
  }
}

function applyOption(site: HostedSite, option: SiteOption, text: string): HostedSite {
  const syntax = findEntrySyntax(option);
  const value = syntax === undefined ? parseSingleValue(option, text) : parseList(site, option, syntax, text);
  // What the site has by default stays a default, and goes on following its application.
  if (value !== undefined && formatOptionValue(option, value) === formatSiteOption(site, option)) return site;

  const changed = writeOption(site, option, value);
  if (value === undefined || deepEqual(readEffectiveOption(changed, option), value)) return changed;
  const siblings = siteOptions.filter((other) => other.key === option.key && other !== option);
  const missing = siblings.filter((other) => readOption(changed, other) === undefined).map(({ name }) => name);
  throw badEntry(`${site.name} has no ${joinWithOr(missing)}`, `Give ${joinWithOr(missing)}=… too.`);
}

/** The value of an option that is no list; `undefined` for its default. @throws OpsError `bad_site` */
export function parseSingleValue(option: SiteOption, typed: string): unknown {
  const schema = unwrapOptional(option.schema);
  const text = toPlainText(typed).trim();
  if (isKeyword(text, defaultValue)) return undefined;
  if (schema instanceof z.ZodBoolean) return validate(option, z.stringbool().safeParse(text).data ?? text);
  if (schema instanceof z.ZodNumber) return validate(option, parseNumber(option, text));
  return isKeyword(text, noEntries) ? undefined : validate(option, removeQuotes(text));
}

export const isInMegabytes = ({ name }: SiteOption): boolean => name.endsWith("Mb");

/** A size may have its unit: `256M`, `10GB`. */
function parseNumber(option: SiteOption, text: string): number | string {
  const [, digits, unit] = /^(\d+) ?(?:([mg])i?b?)?$/i.exec(text) ?? [];
  if (digits === undefined || (unit !== undefined && !isInMegabytes(option))) return text;
  return Number(digits) * (unit?.toLowerCase() === "g" ? 1024 : 1);
}

function parseList(site: HostedSite, option: SiteOption, syntax: EntrySyntax, text: string): unknown {
  if (isKeyword(text, defaultValue)) {
    if (option.schema.safeParse(undefined).success) return undefined;
    throw badEntry("this list has no default");
  }
  const { entries, isRetyped } = editList(syntax, toEntries(readEffectiveOption(site, option)), text);
  const isRecord = unwrapOptional(option.schema) instanceof z.ZodRecord;
  const value = validate(option, isRecord ? toRecord(entries) : entries);
  return option.name === "cron" && isRetyped ? [...listKeptJobs(site, value as Jobs), ...(value as Jobs)] : value;
}

/** In the order of the store, so that a plan and its run write the same files. */
const toRecord = (entries: readonly unknown[]): unknown =>
  JSON.parse(canonicalJson(Object.fromEntries(entries as [string, unknown][])));

type Jobs = NonNullable<HostedSite["cron"]>;

/** The application's own job stays in a list that is retyped, unless the list has it with another schedule. */
function listKeptJobs(site: HostedSite, typed: Jobs): Jobs {
  const isAmong = (jobs: Jobs, { run }: Jobs[number]) => jobs.some((job) => deepEqual(job.run, run));
  return completeSite(site).cron.filter((job) => isAmong(listApplicationJobs(site), job) && !isAmong(typed, job));
}

/** The jobs that a site keeps although the typed list lacks them. */
export function findKeptJobs(site: HostedSite, { cron }: TypedSiteOptions): Jobs {
  const option = siteOptions.find(({ name }) => name === "cron");
  const syntax = option && findEntrySyntax(option);
  if (cron === undefined || syntax === undefined || isKeyword(String(cron), defaultValue)) return [];
  const { entries, isRetyped } = editList(syntax, completeSite(site).cron, String(cron));
  return isRetyped ? listKeptJobs(site, entries as Jobs) : [];
}

/** The messages of the schema stay. Those of zod itself are for programmers. */
function validate({ schema }: SiteOption, value: unknown): unknown {
  const parsed = schema.safeParse(value, { error: describeIssue });
  if (parsed.success) return parsed.data;
  const messages = parsed.error.issues.map(({ message }) => message);
  const own = unwrapOptional(schema);
  throw badEntry(own instanceof z.ZodNumber ? describeRange(own) : [...new Set(messages)].join("; "));
}

const describeRange = ({ minValue, maxValue }: z.ZodNumber): string =>
  `give a whole number from ${minValue?.toLocaleString("en-US")} to ${maxValue?.toLocaleString("en-US")}, or ${defaultValue}`;

function describeIssue(issue: z.core.$ZodRawIssue): string {
  if (issue.code === "invalid_value") return `give ${joinWithOr([...issue.values.map(String), defaultValue])}`;
  if (issue.code === "invalid_type" && issue.expected === "boolean") return `give on, off or ${defaultValue}`;
  return describeSchemaIssue(issue);
}

/** Rewrites the times in the entries of a list so that they mean the same anywhere and at any time. */
export function pinEntries(syntax: EntrySyntax | undefined, text: string, clock: EntryClock): string {
  const entries = splitEntries(text);
  const pinned = entries.map((entry) => syntax?.pin?.(entry, clock) ?? entry);
  return deepEqual(entries, pinned) ? text : pinned.join("; ");
}

/** `pinEntries` for all typed options. */
export function pinSiteOptions<Typed extends TypedSiteOptions>(typed: Typed, clock: EntryClock): Typed {
  const pinned = listTypedOptions(typed).flatMap((option) => {
    const text = typed[option.name];
    return typeof text === "string" ? [[option.name, pinEntries(findEntrySyntax(option), text, clock)] as const] : [];
  });
  return { ...typed, ...Object.fromEntries(pinned) };
}
