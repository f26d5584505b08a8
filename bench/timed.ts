/** Milliseconds that something takes. */
export async function timed(work: () => Promise<unknown>): Promise<number> {
  const started = performance.now();
  await work();
  return performance.now() - started;
}

/** The middle one; of an even number the higher of two. */
export const median = (all: readonly number[]): number =>
  all.toSorted((a, b) => a - b)[Math.floor(all.length / 2)] ?? Number.NaN;

/** The median milliseconds of two pieces of work. They take turns, so that both meet the same load. */
export async function timeInTurns(
  times: number,
  first: () => Promise<unknown>,
  second: () => Promise<unknown>,
): Promise<[number, number]> {
  const firstMs: number[] = [];
  const secondMs: number[] = [];
  for (let time = 0; time < times; time += 1) {
    firstMs.push(await timed(first));
    secondMs.push(await timed(second));
  }
  return [median(firstMs), median(secondMs)];
}
