import type { Caller } from "../core/caller.ts";
import { plannedNodes } from "../core/cluster.ts";
import { findOptionProblems, formatCommand, type OptionValues } from "../core/command-options.ts";
import { findNearest } from "../core/command-words.ts";
import { clusterOptions, type Command } from "../core/command.ts";
import { OpsError } from "../core/errors.ts";
import { joinWithOr, toSingleLine } from "../core/format.ts";
import { optionsOf } from "../core/option.ts";
import type { Result } from "../core/playbook.ts";
import type { Services } from "../core/services.ts";
import type { BotApiContext } from "./context.ts";
import { formatCommandLine } from "../core/command-line.ts";

/** Options whose clusters and nodes exist, or the question what was meant. */
type Choice =
  | { readonly options: OptionValues; readonly question?: undefined }
  | { readonly options?: undefined; readonly question: Result };

/** With more, a list to read is faster than buttons. */
const maxChoices = 5;

/**
 * Completes the cluster of a command: the only one that the caller can use it on needs no name. Names are checked before
 * anything starts, so that a mistyped one concerns nobody else.
 */
export async function chooseNames(
  context: BotApiContext,
  command: Command,
  caller: Caller,
  read: (clusters: readonly string[]) => OptionValues,
): Promise<Choice> {
  const [option] = clusterOptions(command);
  if (option === undefined) return { options: read([]) };
  const clusters = await context.services.clusters.list();
  const choice = chooseCluster(context, command, caller, { option, clusters, options: read(clusters) });
  const node = optionsOf(command).find(({ about }) => about === "node")?.name ?? "";
  const { [option]: cluster, [node]: typed } = choice.options ?? {};
  if (choice.options === undefined || cluster === undefined || typed === undefined) return choice;
  const names = await listNodes(context.services, cluster);
  if (names.includes(typed)) return choice;
  return { question: askWhich("node", command, { option: node, options: choice.options, names }) };
}

function chooseCluster(
  { may }: BotApiContext,
  command: Command,
  caller: Caller,
  typed: { readonly option: string; readonly clusters: readonly string[]; readonly options: OptionValues },
): Choice {
  const { option, clusters, options } = typed;
  const name = options[option];
  const isOptional = command.input.shape[option]?.safeParse(undefined).success === true;
  const isRequired = optionsOf(command).some((each) => each.name === option && each.required);
  if (name === undefined ? isOptional || isRequired : clusters.includes(name)) return { options };
  const names = clusters.filter((each) =>
    may(caller, { kind: "use", command, input: { [option]: each }, partial: true }),
  );
  const [first, ...others] = names;
  if (first === undefined) throw noClusterError(clusters.length);
  const withFirst = { ...options, [option]: first };
  // What else is missing is said first.
  const isIncomplete = Object.keys(findOptionProblems(command, withFirst)).length > 0;
  if (name === undefined && (others.length === 0 || isIncomplete)) return { options: withFirst };
  return { question: askWhich("cluster", command, { option, options, names }) };
}

/** Asks which name was meant. Buttons give the command with it, unless more is missing or it deletes data. */
function askWhich(
  kind: "cluster" | "node",
  command: Command,
  typed: { readonly option: string; readonly options: OptionValues; readonly names: readonly string[] },
): Result {
  const { option, options, names } = typed;
  const name = options[option];
  const near = name === undefined ? [] : findNearest(name, names);
  const meant = near.length === 0 && name !== undefined && names.length === 1 ? names : near;
  // In `/lock new disk`, the first word belongs to the text.
  const text = optionsOf(command).find(({ about }) => about === "prose")?.name;
  const isText = text !== undefined && meant.length > near.length;
  const complete = (label: string): OptionValues => ({
    ...options,
    [option]: label,
    ...(isText && { [text]: `${name} ${options[text] ?? ""}`.trim() }),
  });
  const choices = meant.length === 0 ? names : meant;
  const canRun = (label: string) =>
    command.playbook?.risk !== "dataloss" && Object.keys(findOptionProblems(command, complete(label))).length === 0;
  const next = choices
    .filter((label) => choices.length <= maxChoices && canRun(label))
    .map((label) => ({ command: formatCommand(command, complete(label)), label }));
  const problem = name === undefined ? "" : `There is no ${kind} ${toSingleLine(name, 40)}. `;
  const guess = isText && next[0] !== undefined ? next[0].command : joinWithOr(meant);
  const question = meant.length === 0 ? `Which ${kind}: ${joinWithOr(names)}?` : `Did you mean ${guess}?`;
  return { ok: false, verdict: problem + question, next };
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
