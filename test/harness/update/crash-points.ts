import type { StoreKind } from "../store/stores.ts";
import type { Moment } from "./crash-moments.ts";

/**
 * Where to die, from the moments an undisturbed bot passed: before each step, inside it (after its first effect, or its
 * first answer when it has none), and right after it was journaled.
 */
export function crashPoints(moments: readonly Moment[]): Moment[] {
  const steps = Map.groupBy(moments, (moment) => moment.slice(0, moment.lastIndexOf(",")));
  return [...steps.values()].flatMap((passed) => {
    const inside = passed.find((moment) => moment.endsWith("change 1")) ?? passed.find((one) => one.endsWith("read"));
    const around = passed.filter((moment) => moment.endsWith("before") || moment.endsWith("after"));
    return [...around, ...(inside === undefined ? [] : [inside])];
  });
}

/** Two thirds of the items for each store, evenly: each is tried on at least one. */
export function shareOf<T>(all: readonly T[], kind: StoreKind["kind"]): T[] {
  return all.filter((_, at) => at % 3 !== (kind === "sqlite" ? 0 : 1));
}

/** Pairs each item of the first half with one of the second: the moments at which one build is killed. */
export function pairUp<T>(all: readonly T[]): T[][] {
  const half = Math.ceil(all.length / 2);
  return all.slice(0, half).map((first, at) => [first, ...all.slice(half + at, half + at + 1)]);
}

/** Takes `count` items, evenly distributed. */
export function sample<T>(all: readonly T[], count: number): T[] {
  return Array.from(
    { length: Math.min(count, all.length) },
    (_, at) => all[Math.floor(((at + 0.5) * all.length) / count)],
  ).flatMap((one) => one ?? []);
}

/** Does `work` for all items, some at a time. */
export async function inLanes<T>(items: readonly T[], lanes: number, work: (item: T) => Promise<void>): Promise<void> {
  const left = [...items];
  const lane = async () => {
    for (let item = left.shift(); item !== undefined; item = left.shift()) await work(item);
  };
  await Promise.all(Array.from({ length: lanes }, lane));
}
