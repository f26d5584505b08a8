import type { ChangingRun } from "#core/monitoring/monitoring.ts";
import type { Clock } from "#core/run/services.ts";
import { minJumpMs, watchClockJumps } from "#core/util/clock-jumps.ts";
import type { MonitorState } from "./monitor-state.ts";

/**
 * The names of fields that hold moments, or lists or tables of moments. Checks store states of their own, so this goes by name: call a new
 * one `at`, `since`, `…At` or `…Since`.
 */
const momentName = /^(at|since|seen|asked|onsets|lastRunEnd)$|[a-z](At|Since)$/;
/** Smaller numbers are no dates; 0 stands for "never". */
const earliestMoment = Date.UTC(2001, 0);

/** Returns a copy of plain JSON in which all moments are later by so many milliseconds. */
function moveMoments<T>(value: T, byMs: number, isMoment = false): T {
  if (typeof value === "number") return (isMoment && value >= earliestMoment ? value + byMs : value) as T;
  if (typeof value !== "object" || value === null) return value;
  if (Array.isArray(value)) return value.map((item: unknown) => moveMoments(item, byMs, isMoment)) as T;
  const entries = Object.entries(value).map(([name, item]) => [
    name,
    moveMoments(item, byMs, isMoment || momentName.test(name)),
  ]);
  return Object.fromEntries(entries) as T;
}

/**
 * Moves what monitoring remembers of one cluster along with the date when that jumps. All durations then stay as they are, and the checks
 * need not know about jumps.
 */
export class JumpFollower {
  readonly #clock: Pick<Clock, "now" | "monotonic">;
  readonly #readJumps: () => number;
  /** The sum of all jumps when the state was last stored, and when the current round began. */
  #jumpedMs = { stored: 0, round: 0 };
  /** When runs began and ended, by the time in their journal. The jumps are left out. */
  #runMoments = new Map<number, number>();

  constructor(clock: Pick<Clock, "now" | "monotonic">) {
    this.#clock = clock;
    this.#readJumps = watchClockJumps(clock);
  }

  /** Returns the stored state by today's clock. */
  beginRound(state: MonitorState): MonitorState {
    this.#jumpedMs.round = this.#readJumps();
    const seenMs = this.#jumpedMs.round - this.#jumpedMs.stored;
    // A state from the future was stored before a restart, or by another instance.
    const aheadMs = Math.max(0, ...Object.values(state.asked)) + seenMs - this.#clock.now();
    const byMs = aheadMs >= minJumpMs ? seenMs - aheadMs : seenMs;
    return byMs === 0 ? state : moveMoments(state, byMs);
  }

  /** Whether the date has jumped during the round, whose times then do not fit together. */
  hasJumped(): boolean {
    return this.#readJumps() !== this.#jumpedMs.round;
  }

  /** Call it when the state of the round has been stored. */
  endRound(): void {
    this.#jumpedMs.stored = this.#jumpedMs.round;
  }

  /** Returns the runs with their times by today's clock. The journal keeps the times that the clock showed then. */
  moveRuns(runs: readonly ChangingRun[]): ChangingRun[] {
    const [known, jumpedMs, now] = [this.#runMoments, this.#readJumps(), this.#clock.now()];
    this.#runMoments = new Map();
    const move = (at: number): number =>
      this.#runMoments.getOrInsert(at, known.get(at) ?? Math.min(at, now) - jumpedMs) + jumpedMs;
    return runs.map((run) => ({
      ...run,
      beganAt: move(run.beganAt),
      endedAt: run.endedAt === null ? null : move(run.endedAt),
    }));
  }
}
