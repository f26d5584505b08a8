import { beginOn } from "./on-nodes.ts";

/** When (milliseconds since 1970) a server said whether it takes writes. */
export type Sample = readonly [at: number, writable: boolean];

/** Milliseconds between two samples up to which nothing else is assumed to have been between them. */
const together = 100;

// One client for all of it, and no process for each sample: what it is given waits in the pipe while the server sleeps. It is
// started again when its server was.
const program = `#!/bin/sh
while :; do
  yes 'SELECT ROUND(UNIX_TIMESTAMP(NOW(6)) * 1000), @@read_only; DO SLEEP(0.01);' |
    mariadb --batch --skip-column-names --unbuffered >>"$1" 2>/dev/null
  sleep 0.01
done
`;

/** Samples who may be written to, on both databases, until it is ended; their clocks are that of this machine. */
export async function sampler(stateDir: string, nodes: readonly string[]) {
  const begun = await Promise.all(
    nodes.map((node) => beginOn(stateDir, node, "sampler", { text: program, persists: true })),
  );
  return async () => {
    const [a, b] = await Promise.all(begun.map((one) => one.end().then(samplesIn, () => undefined)));
    // What a node that is off has seen is not known.
    if (a === undefined || b === undefined) return { samples: null, twoWriters: null, noWriterMs: null };
    return {
      samples: a.length + b.length,
      twoWriters: overlaps(a, b),
      noWriterMs: longestPause([...a, ...b].flatMap(([at, isWritable]) => (isWritable ? [at] : []))),
    };
  };
}

/** Lines of a time and `0` for writable; the last one may have been cut off by the loss of power. */
export function samplesIn(output: string): Sample[] {
  return [...output.matchAll(/^(\d{13})\t([01])\n/gm)].map(([, at, readOnly]) => [Number(at), readOnly === "0"]);
}

/** How often one server was writable while the other one was: stretches of both that have a moment in common. */
export function overlaps(a: readonly Sample[], b: readonly Sample[]): number {
  const others = segments(b);
  return segments(a).reduce(
    (count, one) => count + others.filter((other) => one.from <= other.to && other.from <= one.to).length,
    0,
  );
}

/** The longest time between two moments that follow one another. */
export function longestPause(moments: readonly number[]): number {
  const ordered = moments.toSorted((a, b) => a - b);
  return ordered.reduce((longest, at, index) => Math.max(longest, at - (ordered[index - 1] ?? at)), 0);
}

/** The times in which a server was writable, from the first to the last sample that says so. */
function segments(samples: readonly Sample[]): { from: number; to: number }[] {
  const found: { from: number; to: number }[] = [];
  let last: { from: number; to: number } | undefined;
  for (const [at, writable] of samples) {
    if (!writable) last = undefined;
    else if (last !== undefined && at - last.to <= together) last.to = at;
    else found.push((last = { from: at, to: at }));
  }
  return found;
}
