import { expect, it } from "vitest";
import { longestPause, overlaps, samplesIn, type Sample } from "../../../harness/lab/sampler.ts";

/** Every 10 ms: `w` takes writes, `r` does not, a blank is no answer. */
const samples = (letters: string): Sample[] =>
  [...letters].flatMap((letter, at): Sample[] => (letter === " " ? [] : [[at * 10, letter === "w"]]));

it.each([
  ["one after the other", "wwwwwrrrrrrr", "rrrrrrrwwwww", 0],
  ["both for a moment", "wwwwwwwrrrrr", "rrrrrrwwwwww", 1],
  ["one within the other", "wwwwwwwwwwww", "rrrrrrwrrrrr", 1],
  ["both, twice", "wwwwwwwwwwww", "rrwrrrrrrwrr", 2],
  ["an old writer that comes back", "wwww        wwww", "rrrrrrwwwwwwwwww", 1],
  ["silence that is no proof", `ww${" ".repeat(20)}r`, `rrrrrwww${"r".repeat(15)}`, 0],
])("%s", (_name, a, b, count) => {
  expect(overlaps(samples(a), samples(b))).toBe(count);
  expect(overlaps(samples(b), samples(a))).toBe(count);
});

it("reads what a client printed, but for a line that was cut off", () => {
  expect(samplesIn("1795640339611\t1\n1795640339621\t0\n17956403396")).toEqual([
    [1_795_640_339_611, false],
    [1_795_640_339_621, true],
  ]);
});

it("finds the longest time between two moments, in whatever order they are told", () => {
  expect(longestPause([1010, 1260, 1000, 1270])).toBe(250);
  expect(longestPause([])).toBe(0);
});
