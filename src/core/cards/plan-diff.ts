import { canonicalJson } from "../util/json.ts";
import { lineDiff } from "../util/line-diff.ts";
import { plainText } from "../util/text.ts";
import type { Change } from "../cluster/operation.ts";
import { coversLosses, type Loss } from "../run/loss.ts";
import type { Plan } from "../run/plan.ts";
import { removeEffects } from "../run/plan-effects.ts";
import { describeLosses } from "./impact.ts";
import { formatPrice } from "./plan-lines.ts";

/** Differences between two lists, by the names of their entries. */
interface ListDiff {
  readonly added: readonly string[];
  readonly removed: readonly string[];
  readonly different: readonly { readonly name: string; readonly before: string; readonly after: string }[];
}

/** Differences between two plans. */
export interface PlanDiff {
  readonly creates: ListDiff;
  readonly changes: ListDiff;
  readonly deletes: ListDiff;
  /** Monthly price before and after; `null` when it is unchanged. */
  readonly monthlyUsd: readonly [before: number | null, after: number | null] | null;
  /** Losses before and after, where they differ. */
  readonly losses?: readonly [before: readonly Loss[], after: readonly Loss[]];
}

/** Compares the changes of two plans. */
export function planDiff(before: Plan, after: Plan): PlanDiff {
  const machine = ({ node, label }: { readonly node: string; readonly label: string }) => `${node} (${label})`;
  const deleted = (one: Plan["deletes"][number]) =>
    one.region === undefined ? machine(one) : `${one.label} in ${one.region}`;
  const losses = [before.losses ?? [], after.losses ?? []] as const;
  return {
    ...(!coversLosses(...losses) && { losses }),
    creates: compare(before.creates, after.creates, machine, ({ type, region, monthlyUsd }) =>
      [type, region, ...(monthlyUsd === null ? [] : [formatPrice(monthlyUsd)])].join(", "),
    ),
    changes: compare(
      removeEffects(before.changes),
      removeEffects(after.changes),
      ({ node, operation, key }) => `${operation} ${key} on ${node}`,
      ({ changes }) => changes.map(describeChange).join(", "),
    ),
    deletes: compare(before.deletes, after.deletes, deleted, ({ id }) => `machine ${id}`),
    monthlyUsd: before.monthlyUsd === after.monthlyUsd ? null : [before.monthlyUsd, after.monthlyUsd],
  };
}

/** Of a file or a firewall, only the lines that change. */
function describeChange({ field, have, want }: Change): string {
  if (!want.includes("\n")) return have === null ? `${field} ${want}` : `${field} ${have} → ${want}`;
  const lines = lineDiff((have ?? "").split("\n"), want.split("\n"));
  return `${field} ${lines.map(({ sign, line }) => `${sign} ${line}`).join(", ")}`;
}

/** Formats the differences, one line each. Without any, the plans differ only in the observations behind them. */
export function planDiffLines(diff: PlanDiff): string[] {
  const lines = [
    ...(diff.losses === undefined ? [] : listLossLines(...diff.losses)),
    ...listLines("create", diff.creates),
    ...listLines("change", diff.changes),
    ...listLines("delete", diff.deletes),
    ...(diff.monthlyUsd === null ? [] : [`~ price: was ${diff.monthlyUsd.map(formatPrice).join("; is now ")}`]),
  ];
  return lines.length === 0 ? ["The changes are the same, but the state of the cluster is different."] : lines;
}

const listLossLines = (before: readonly Loss[], after: readonly Loss[]): string[] => [
  ...(before.length === 0 ? [] : [`- ${plainText(describeLosses(before))}`]),
  ...(after.length === 0 ? [] : [`+ ${plainText(describeLosses(after))}`]),
];

function listLines(verb: string, { added, removed, different }: ListDiff): string[] {
  return [
    ...added.map((name) => `+ ${verb} ${name}`),
    ...removed.map((name) => `- ${verb} ${name}`),
    ...different.map(
      ({ name, before, after }) =>
        `~ ${verb} ${name}: ${before === after ? "the same change, under different conditions" : `was ${before}; is now ${after}`}`,
    ),
  ];
}

function compare<T>(
  before: readonly T[],
  after: readonly T[],
  nameOf: (entry: T) => string,
  describe: (entry: T) => string,
): ListDiff {
  const old = new Map(before.map((entry) => [nameOf(entry), entry]));
  const current = new Map(after.map((entry) => [nameOf(entry), entry]));
  return {
    added: [...current.keys()].filter((name) => !old.has(name)),
    removed: [...old.keys()].filter((name) => !current.has(name)),
    different: [...current].flatMap(([name, entry]) => {
      const previous = old.get(name);
      if (previous === undefined || canonicalJson(previous) === canonicalJson(entry)) return [];
      return [{ name, before: describe(previous), after: describe(entry) }];
    }),
  };
}
