import type { TimelineStep } from "../../core/cards/drawing.ts";

/**
 * The chain of steps that determined the duration of a run, earliest first: from its end back, each step is preceded by
 * the one that ended last before it began. A step that contains others counts itself, not those.
 */
export function longestPath(steps: readonly TimelineStep[]): TimelineStep[] {
  const byEnd = steps.toSorted((a, b) => a.to - b.to || a.from - b.from);
  const path: TimelineStep[] = [];
  let next = byEnd.pop();
  while (next !== undefined) {
    path.unshift(next);
    const { from } = next;
    // A step that ended exactly when this one began may have been rounded to slightly later.
    next = undefined;
    while (next === undefined && byEnd.length > 0) {
      const step = byEnd.pop();
      if (step !== undefined && step.to <= from + roundingMs) next = step;
    }
  }
  return path;
}

/** Start and duration of a step come from two clocks, which differ by this much at most. */
const roundingMs = 10;
