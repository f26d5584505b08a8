export const sumOf = <T>(items: readonly T[], pick: (item: T) => number): number =>
  items.reduce((sum, item) => sum + pick(item), 0);

/** Merges items that have the same key: the first of each group, overwritten by what `merge` makes of the group. */
export function mergeBy<T>(
  items: readonly T[],
  keyOf: (item: T) => string | number,
  merge: (group: T[]) => Partial<T>,
): T[] {
  const groups = [...Map.groupBy(items, keyOf).values()];
  return groups.map((group) => ({ ...(group[0] as T), ...merge(group) }));
}

/** A `merge` for `mergeBy` that adds up `count`. */
export const sumCounts = (group: readonly { readonly count: number }[]) => ({
  count: sumOf(group, ({ count }) => count),
});

/** The lower one of two in the middle; 0 without values. */
export const findMedian = (values: readonly number[]): number =>
  values.toSorted((a, b) => a - b)[Math.floor((values.length - 1) / 2)] ?? 0;
