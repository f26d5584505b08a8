export const roundTo = (digits: number, value: number): number => Number(value.toFixed(digits));

/** By nearest rank; 0 without values. */
export const findPercentile = (percent: number, values: readonly number[]): number =>
  values.toSorted((one, other) => one - other)[Math.ceil((values.length * percent) / 100) - 1] ?? 0;
