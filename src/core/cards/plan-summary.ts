import { pluralize } from "../util/format.ts";
import type { Plan, PlannedChange } from "../run/plan.ts";
import { describeAction, type PlannedAction } from "./plan-actions.ts";
import { formatPrice } from "./plan-lines.ts";

/** The lines of a summary in a card. */
const maxLines = 15;
/** The characters of a summary in a card. Of the 3,600 that a Discord card has, other sections leave at least these. */
const maxCharacters = 1200;
/** Chats cut longer lines. */
const maxLineLength = 380;
/** More things of one kind on a node are counted, not named. */
const maxNamed = 2;

/** What a card says that a plan does. If lines are `left`, the full plan must be opened before approval in chat. */
export interface PlanSummary {
  readonly lines: readonly string[];
  readonly left: number;
}

/**
 * The changes of a plan by meaning, nodes with the same change together: `db1, db2: MariaDB (TCP 3306) opens to web3`.
 * Deletions come first. Where that is too long for a card, the changes that the diff shows are only counted.
 */
export function summarizePlan(plan: Plan): PlanSummary {
  const actions = [...plan.changes.flatMap(describeDecisive), ...describeRestarts(plan.changes)];
  const decisive = [...describeMachines(plan), ...groupNodes(actions)];
  const routine = plan.changes.filter(
    (planned) => describeDecisive(planned).length === 0 && findRestart(planned) === undefined,
  );
  const byNode = [...Map.groupBy(routine, ({ node }) => node)];
  const named = groupNodes(
    byNode.flatMap(([node, changes]) => describeRoutine(changes).map((text) => ({ node, text }))),
  );
  const whole = fitSummary([...decisive, ...named]);
  if (whole.left === 0 || routine.length === 0) return whole;
  const nodes = byNode.map(([node]) => node).join(", ");
  return fitSummary([...decisive, `${nodes}: ${pluralize(routine.length, "other change")}; see the diff`]);
}

function fitSummary(lines: readonly string[]): PlanSummary {
  let characters = 0;
  const whole = lines.slice(0, maxLines).filter((line) => line.length <= maxLineLength);
  const shown = whole.filter((line) => (characters += line.length + 1) <= maxCharacters);
  return { lines: shown, left: lines.length - shown.length };
}

function describeMachines({ creates, deletes }: Plan): string[] {
  const nameAll = (machines: readonly { readonly node: string }[]) => machines.map(({ node }) => node).join(", ");
  const offers = Map.groupBy(creates, ({ type, region, monthlyUsd }) => {
    return `${type} in ${region}${monthlyUsd === null ? "" : `, ${formatPrice(monthlyUsd)} each`}`;
  });
  return [
    ...(deletes.length === 0 ? [] : [`Delete ${nameAll(deletes)}, with all disks`]),
    ...[...offers].map(
      ([offer, group]) => `Create ${nameAll(group)}: ${group.length > 1 ? offer : offer.replace(/ each$/, "")}`,
    ),
  ];
}

/** What is never only counted: actions, and what a firewall opens and closes. */
function describeDecisive(planned: PlannedChange): PlannedAction[] {
  const { node, effects = [] } = planned;
  return describeAction(planned) ?? effects.map((text) => ({ node, text }));
}

/** `restart`, `reload` or `stop`, if a change does that to a service that runs. */
function findRestart({ changes }: PlannedChange): string | undefined {
  if (changes.some(({ field, have, want }) => field === "state" && have === "running" && want === "stopped"))
    return "stop";
  return changes.find(({ field, want }) => field === "configuration" && ["restart", "reload"].includes(want))?.want;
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
