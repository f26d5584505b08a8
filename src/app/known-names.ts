import { attempt } from "#core/util/attempt.ts";
import type { Caller } from "#core/command/caller.ts";
import { plannedNodes } from "#core/cluster/cluster.ts";
import { asksAbout, guessCommands, isReadOnly, maxChoices } from "#core/command/guess.ts";
import { formatCommandLine } from "#core/command/command-line.ts";
import { describeGuesses, suggestGuesses, suggestHelp } from "#core/command/mistake.ts";
import { findOptionProblems, formatCommand, nameOption, usage, type OptionValues } from "#core/command/options.ts";
import { findNearest } from "#core/command/words.ts";
import { clusterOptions, type Command } from "#core/command/command.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd, joinWithOr, toSingleLine } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import { asCommand } from "#core/util/spans.ts";
import { SiteName } from "#core/settings/hosted-site.ts";
import { optionsOf } from "#core/command/option.ts";
import type { Result } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import type { BotApiContext } from "./context.ts";
import { listChangesUnderway } from "./input-check.ts";
import { getMistakeContext } from "./mistakes.ts";
import { listUsableSites } from "./visible-sites.ts";

/** A command as somebody typed it or filled it in. */
export interface TypedCommand {
  readonly command: Command;
  readonly caller: Caller;
  readonly line: string;
  /** Its options, if these are the clusters. @throws OpsError `bad_input` */
  readonly read: (clusters: readonly string[]) => OptionValues;
}

/** Options whose clusters, sites and nodes exist, or the question what was meant. */
type Choice =
  | { readonly options: OptionValues; readonly question?: undefined }
  | { readonly options?: undefined; readonly question: Result };

/** An option whose value is missing, or none of `names`. */
interface UnknownName {
  readonly kind: "cluster" | "site" | "node";
  readonly option: string;
  readonly options: OptionValues;
  readonly names: readonly string[];
}

/**
 * Completes the cluster of a command: the only one that the caller can use it on needs no name. Names are checked before
 * anything starts, so that a mistyped one concerns nobody else.
 */
export async function chooseNames(context: BotApiContext, typed: TypedCommand): Promise<Choice> {
  const { command, caller } = typed;
  const [option] = clusterOptions(command);
  if (option === undefined) return { options: typed.read([]) };
  const clusters = await context.services.clusters.list();
  const usable = clusters.filter((each) =>
    context.may(caller, { kind: "use", command, input: { [option]: each }, partial: true }),
  );
  const given = await readClusterOrSite(context, typed, { option, clusters, usable });
  const options = completeCluster(command, given, { option, clusters, usable });
  const cluster = options?.[option];
  // Who may not use the cluster learns nothing about its names.
  const unknown =
    options === undefined
      ? ({ kind: "cluster", option, options: given, names: usable } as const)
      : cluster !== undefined && usable.includes(cluster)
        ? await findUnknownName(context, typed, cluster, options)
        : undefined;
  return unknown === undefined ? { options: options ?? given } : { question: await ask(context, typed, unknown) };
}

interface ClusterNames {
  readonly option: string;
  readonly clusters: readonly string[];
  /** Those that the caller can use the command on. */
  readonly usable: readonly string[];
}

/**
 * The options. Where the cluster may be left out, a first word that names no cluster is read as the site. In
 * `/site deploy prod shop` it is a cluster all the same, unless it is near a site, or what follows cannot be one.
 */
async function readClusterOrSite(context: BotApiContext, { command, caller, read }: TypedCommand, known: ClusterNames) {
  const options = read(known.clusters);
  const all = known.option in options ? [] : optionsOf(command);
  const site = all.find(({ about }) => about === "site")?.name ?? "";
  const word = options[site];
  if (word === undefined) return options;
  const sites = (
    await Promise.all(known.usable.map((cluster) => listUsableSites(context, [command], cluster, caller)))
  ).flat();
  const shifted = sites.includes(word) ? undefined : attempt(() => read([...known.clusters, word]));
  if (shifted?.[known.option] !== word) return options;
  const next = shifted[site];
  if (next === undefined) return findNearest(word, known.usable).length > 0 ? shifted : options;
  if (findNearest(next, sites).length > 0) return shifted;
  const isNoSite = !SiteName.safeParse(next).success || all.some(({ choices }) => choices?.includes(next) === true);
  return isNoSite || findNearest(word, sites).length > 0 ? options : shifted;
}

/** The options with a cluster that exists, or that needs no name; `undefined` if people have to be asked. */
function completeCluster(command: Command, options: OptionValues, known: ClusterNames): OptionValues | undefined {
  const { option, clusters, usable } = known;
  const name = options[option];
  const isOptional = command.input.shape[option]?.safeParse(undefined).success === true;
  const isRequired = optionsOf(command).some((each) => each.name === option && each.required);
  if (name === undefined ? isOptional || isRequired : clusters.includes(name)) return options;
  const [first, ...others] = usable;
  if (first === undefined) throw noClusterError(clusters.length);
  const withFirst = { ...options, [option]: first };
  // What else is missing is said first.
  const isIncomplete = Object.keys(findOptionProblems(command, withFirst)).length > 0;
  if (name !== undefined) return undefined;
  return others.length === 0 || isIncomplete ? withFirst : undefined;
}

/** The site or node that the cluster does not have. A site that a run is about to add counts as there. */
async function findUnknownName(
  context: BotApiContext,
  { command, caller }: TypedCommand,
  cluster: string,
  options: OptionValues,
) {
  for (const { name: option, about: kind } of optionsOf(command)) {
    const name = options[option];
    if (name === undefined || (kind !== "site" && kind !== "node")) continue;
    // A site beyond the caller's role gets a denial, whether or not it exists.
    if (
      kind === "site" &&
      !context.may(caller, {
        kind: "use",
        command,
        input: { ...pickCluster(command, cluster), [option]: name },
        partial: true,
      })
    )
      continue;
    const names = await (kind === "site"
      ? listUsableSites(context, [command], cluster, caller)
      : listNodes(context.services, cluster));
    if (names.includes(name)) continue;
    const underway = kind === "site" ? await listChangesUnderway(context, cluster) : [];
    if (underway.some(({ input }) => Reflect.get(Object(input), "site") === name)) continue;
    return { kind, option, options, names } satisfies UnknownName;
  }
  return undefined;
}

const pickCluster = (command: Command, cluster: string): OptionValues =>
  Object.fromEntries(clusterOptions(command).map((option) => [option, cluster]));

/** Asks what was meant: another name or, as in `/status db1`, another command. `/cluster upgrade status` gets help. */
async function ask(context: BotApiContext, typed: TypedCommand, unknown: UnknownName) {
  const { command, caller, line } = typed;
  const name = unknown.options[unknown.option];
  const known = await getMistakeContext(context, caller);
  const isQuestion = name !== undefined && !isReadOnly(command) && asksAbout(line, known, command);
  const isNear = name === undefined || findNearest(name, unknown.names).length > 0;
  const guesses = isQuestion || !isNear ? guessCommands(line, known, command) : [];
  const explainsName = guesses.some((guess) => guess.command !== command);
  if (!isQuestion && !explainsName) {
    const withUsage = isNear || guesses.length > 0 ? undefined : describeStrayWord(command, unknown);
    if (withUsage !== undefined) return { ok: false, verdict: withUsage, next: suggestHelp(command, known) };
    const answer = await askWhichNames(context, typed, unknown);
    // In `/cluster scale database 4`, no other cluster makes a command of the rest.
    const needsMore = unknown.kind === "cluster" && answer.next?.length === 0 && command.playbook?.risk !== "dataloss";
    if (!needsMore || guesses.length === 0) return answer;
  }
  const problem = describeUnknown(command, unknown);
  if (guesses.length > 0)
    return { ok: false, verdict: compose`${problem}${describeGuesses(guesses)}`, next: suggestGuesses(guesses, known) };
  const verdict = `${problem}${known.helpCommand} ${command.name} explains this command.`;
  return { ok: false, verdict, next: suggestHelp(command, known) };
}

/** In `/cluster scale down`, the word was taken for the cluster only because the option that is missing does not accept it. */
function describeStrayWord(command: Command, { kind, option, options, names }: UnknownName): string | undefined {
  if (kind !== "cluster") return undefined;
  const problems = findOptionProblems(command, { ...options, [option]: names[0] ?? "" });
  const following = optionsOf(command).find(({ name }) => name !== option);
  if (following === undefined || following.about === "prose" || !(following.name in problems)) return undefined;
  return `“${toSingleLine(options[option] ?? "", 40)}” is neither a cluster nor ${nameOption(following)}. Usage: ${usage(command)}`;
}

/** Where only one cluster can be meant, a site or node that it lacks is corrected in the same answer. */
async function askWhichNames(context: BotApiContext, typed: TypedCommand, unknown: UnknownName): Promise<Result> {
  const { command } = typed;
  const { kind, option, options } = unknown;
  const [cluster, ...others] = kind === "cluster" ? findMeant(unknown) : [];
  const second =
    cluster === undefined || others.length > 0 || namesOtherCluster(command, unknown)
      ? undefined
      : await findUnknownName(context, typed, cluster, { ...options, [option]: cluster });
  if (second === undefined) return askWhich(command, unknown);
  const { verdict, ...result } = askWhich(command, second);
  return { ...result, verdict: compose`${describeUnknown(command, unknown)}${verdict}` };
}

/** Whoever types `staging` does not want to change `prod`. */
function namesOtherCluster(command: Command, { kind, option, options, names }: UnknownName): boolean {
  const name = options[option];
  return kind === "cluster" && name !== undefined && !isReadOnly(command) && findNearest(name, names).length === 0;
}

/** The names near the typed one, or the only one there is. */
function findMeant({ option, options, names }: UnknownName): readonly string[] {
  const name = options[option];
  const near = name === undefined ? [] : findNearest(name, names);
  return near.length === 0 && name !== undefined && names.length === 1 ? names : near;
}

function describeUnknown(command: Command, { kind, option, options }: UnknownName): string {
  const name = options[option];
  if (name === undefined) return "";
  const cluster = options[clusterOptions(command)[0] ?? ""];
  return `${kind === "site" ? `${cluster} has` : "There is"} no ${kind} ${toSingleLine(name, 40)}. `;
}

/** Asks which name was meant. Buttons give the command with it, unless more is missing or it deletes data. */
function askWhich(command: Command, unknown: UnknownName): Result {
  const { kind, option, options, names } = unknown;
  const name = options[option];
  const problem = describeUnknown(command, unknown);
  if (names.length === 0) return { ok: false, verdict: `${problem}It has no sites yet; /site add adds one.`, next: [] };
  const meant = findMeant(unknown);
  // In `/lock new disk`, the first word belongs to the text.
  const [, following] = optionsOf(command);
  const text = kind === "cluster" && following?.about === "prose" ? following.name : undefined;
  const isText = text !== undefined && meant.length > findNearest(name ?? "", names).length;
  const complete = (label: string): OptionValues => ({
    ...options,
    [option]: label,
    ...(isText && { [text]: `${name} ${options[text] ?? ""}`.trim() }),
  });
  if (!isText && namesOtherCluster(command, unknown))
    return { ok: false, verdict: `${problem}Nonet knows ${joinWithAnd(names)}.`, next: [] };
  const choices = meant.length === 0 ? names : meant;
  const canRun = (label: string) =>
    command.playbook?.risk !== "dataloss" && Object.keys(findOptionProblems(command, complete(label))).length === 0;
  const next = choices
    .filter((label) => choices.length <= maxChoices && canRun(label))
    .map((label) => ({ command: formatCommand(command, complete(label)), label }));
  const guess = isText && next[0] !== undefined ? asCommand(next[0].command) : joinWithOr(meant);
  const question = meant.length === 0 ? `Which ${kind}: ${joinWithOr(names)}?` : compose`Did you mean ${guess}?`;
  return { ok: false, verdict: compose`${problem}${question}`, next };
}

/** The nodes of a cluster, also those that exist only in its blueprint or only at the provider. */
export async function listNodes({ clusters }: Services, cluster: string): Promise<readonly string[]> {
  const [blueprint, inventory] = await Promise.all([clusters.blueprint(cluster), clusters.inventory(cluster)]);
  const planned = blueprint === undefined ? [] : plannedNodes(blueprint).map(({ name }) => name);
  return [...new Set([...planned, ...Object.keys(inventory?.nodes ?? {})])];
}

const noClusterError = (configured: number): OpsError =>
  new OpsError({
    code: "unknown_cluster",
    message: configured === 0 ? "There is no cluster yet." : "There is no cluster that you can use this command on.",
    hint:
      configured === 0
        ? `Define one with ${formatCommandLine("init")}, or under “clusters” in nonet.yaml.`
        : "Roles are assigned in nonet.yaml.",
  });
