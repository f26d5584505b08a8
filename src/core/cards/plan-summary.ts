import { pluralize, joinWithAnd } from "../util/format.ts";
import type { Plan, PlannedChange } from "../run/plan.ts";
import { describeAction, type PlannedAction } from "./plan-actions.ts";

/** The lines of a summary in a card. */
const maxLines = 15;
/** The characters of a summary in a card. Of the 3,600 that a Discord card has, other sections leave at least these. */
const maxCharacters = 1200;
/** Chats cut longer lines. */
const maxLineLength = 380;
/** More things of one kind on a node are counted, not named. */
const maxNamed = 2;
/** A plan that only changes settings names them on its card, up to so many lines. */
const maxRoutineLines = 6;

/** What a card says that a plan does. If lines are `left`, the full plan must be opened before approval in chat. */
export interface PlanSummary {
  readonly lines: readonly string[];
  readonly left: number;
  /** The changes that `lines` only count, or leave to the summary. */
  readonly minor: readonly string[];
}

/**
 * The changes of a plan by meaning, nodes with the same change together: `db1, db2: opens MariaDB (TCP 3306) to web3`.
 * Deletions come first. Files and reloads are only counted beside what a plan is about, and where they are many.
 */
export function summarizePlan(plan: Plan): PlanSummary {
  const { decisive = [], implied = [], restart = [], routine = [] } = Object.groupBy(plan.changes, rankChange);
  const main = [...describeMachines(plan), ...describeChanges(decisive)];
  const hasSubject = plan.creates.length + plan.deletes.length > 0 || plan.changes.some(isSubject);
  const others = describeChanges([...restart, ...routine]);
  if (others.length <= (hasSubject ? 1 : maxRoutineLines))
    return { ...fitSummary([...main, ...others]), minor: describeChanges(implied) };

  const [named, rest] = hasSubject ? [[], [...restart, ...routine]] : [restart, routine];
  return {
    ...fitSummary([...main, ...describeChanges(named), ...countChanges(rest)]),
    minor: describeChanges([...implied, ...rest]),
  };
}

/** What the card of a plan leaves to its thread, a line each. */
export const explainPlan = (plan: Plan): string[] => [...(plan.explanation ?? []), ...summarizePlan(plan).minor];

/** Operations that never merely come with something else. */
const askedFor: ReadonlySet<string> = new Set(["restart", "update", "security update"]);

/** Operations of which summary and impact of their plans say enough. */
const impliedBySummary: ReadonlySet<string> = new Set([
  "blueprint",
  "drain",
  "exchange",
  "temporary rule",
  "temporary servers",
]);

/** Decisive are actions, what a firewall opens and closes, and what takes a service away. */
function rankChange(planned: PlannedChange): "decisive" | "implied" | "restart" | "routine" {
  if (impliedBySummary.has(planned.operation)) return "implied";
  const restart = findRestart(planned);
  if (listActions(planned).length > 0 || restart === "stop" || planned.disruption === "outage") return "decisive";
  if (askedFor.has(planned.operation)) return "decisive";
  return restart === undefined ? "routine" : "restart";
}

/** Drains, failovers and restarts may only serve a change of settings. */
const isSubject = (planned: PlannedChange): boolean =>
  listActions(planned).length > 0 && planned.operation !== "drain" && planned.operation !== "placement";

function describeChanges(changes: readonly PlannedChange[]): string[] {
  const routine = changes.filter((planned) => listActions(planned).length === 0 && findRestart(planned) === undefined);
  const named = [...Map.groupBy(routine, ({ node }) => node)].flatMap(([node, own]) =>
    describeRoutine(own).map((text) => ({ node, text })),
  );
  return groupNodes([...changes.flatMap(listActions), ...describeRestarts(changes), ...named]);
}

function countChanges(changes: readonly PlannedChange[]): string[] {
  const nodes = [...new Set(changes.map(({ node }) => node))];
  const where = nodes.length > maxNamed ? pluralize(nodes.length, "node") : joinWithAnd(nodes);
  return changes.length === 0 ? [] : [`${pluralize(changes.length, "configuration change")} on ${where}; see the diff`];
}

function fitSummary(lines: readonly string[]): Omit<PlanSummary, "minor"> {
  let characters = 0;
  const whole = lines.slice(0, maxLines).filter((line) => line.length <= maxLineLength);
  const shown = whole.filter((line) => (characters += line.length + 1) <= maxCharacters);
  return { lines: shown, left: lines.length - shown.length };
}

function describeMachines({ creates, deletes }: Plan): string[] {
  const nameAll = (machines: readonly { readonly node: string }[]) => machines.map(({ node }) => node).join(", ");
  const nameDeleted = (region: string | undefined, group: Plan["deletes"]) =>
    region === undefined ? nameAll(group) : `${group.map(({ label }) => label).join(", ")} in ${region}`;
  const byRegion = Map.groupBy(deletes, ({ region }) => region);
  const offers = Map.groupBy(creates, ({ type, region }) => `${type} in ${region}`);
  return [
    ...[...byRegion].map(([region, group]) => `Delete ${nameDeleted(region, group)}, with all disks`),
    ...[...offers].map(([offer, group]) => `Create ${nameAll(group)}: ${offer}`),
  ];
}

function listActions(planned: PlannedChange): PlannedAction[] {
  const { node, effects = [] } = planned;
  return describeAction(planned) ?? effects.map((text) => ({ node, text }));
}

/** What a change does to a service that runs, by the states of the operation for units. */
function findRestart({ changes }: PlannedChange): "stop" | "restart" | "reload" | undefined {
  const byField = new Map(changes.map((change) => [change.field, change]));
  const state = byField.get("state");
  const reading = byField.get("configuration")?.want;
  if (state?.have === "running" && state.want === "stopped") return "stop";
  return reading === "restart" || reading === "reload" ? reading : undefined;
}

/** All of them by name, a line for each node and verb. */
function describeRestarts(changes: readonly PlannedChange[]): PlannedAction[] {
  const restarts = changes.flatMap((planned) => {
    const verb = findRestart(planned);
    return verb === undefined ? [] : [{ ...planned, verb }];
  });
  return [...Map.groupBy(restarts, ({ node, verb }) => `${node} ${verb}`).values()].flatMap((group) =>
    group
      .slice(0, 1)
      .map(({ node, verb }) => ({ node, text: `${verb} ${[...new Set(group.map(({ key }) => key))].join(", ")}` })),
  );
}

const routineKinds: Readonly<Record<string, readonly [verb: string, noun: string]>> = {
  file: ["update", "file"],
  directory: ["set up", "folder"],
  "systemd unit": ["start", "service"],
  restart: ["restart", "service"],
  update: ["upgrade", "package"],
  "security update": ["patch", "package"],
};

/** The changes of one node: a phrase for each, or one that counts those of an operation. */
function describeRoutine(changes: readonly PlannedChange[]): string[] {
  return [...Map.groupBy(changes, ({ operation }) => operation)].flatMap(([operation, group]) => {
    if (operation === "firewall") return ["change firewall rules"];
    if (operation === "apt packages")
      return [describePackages(group.flatMap((planned) => planned.changes.map(({ field }) => field)))];
    const [verb, noun] = routineKinds[operation] ?? [`change ${operation}`, "item"];
    return group.length > maxNamed
      ? [`${verb} ${pluralize(group.length, noun)}`]
      : group.map(({ key }) => `${verb} ${key}`);
  });
}

const describePackages = (names: readonly string[]): string =>
  `install ${names.length > 2 * maxNamed ? pluralize(names.length, "package") : names.join(", ")}`;

/** A line for each text, after the nodes that it is about. */
function groupNodes(actions: readonly PlannedAction[]): string[] {
  return [...Map.groupBy(actions, ({ text }) => text)].map(([text, group]) => {
    const nodes = [...new Set(group.flatMap(({ node }) => node ?? []))];
    return nodes.length === 0 ? text : `${nodes.join(", ")}: ${text}`;
  });
}
