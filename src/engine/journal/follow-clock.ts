import type { Clock } from "#core/run/services.ts";
import { watchClockJumps } from "#core/util/clock-jumps.ts";
import { isUnresolved } from "../notices/notice-cards.ts";
import type { Journal, JournalTransaction } from "./journal.ts";

/**
 * The stored moments from which a duration is still being measured, or at which one ends. What is over keeps the time that the clock
 * showed then, and a booked run keeps its time of day.
 */
const runningMoments: readonly {
  readonly table: string;
  readonly columns: readonly string[];
  readonly where?: string;
}[] = [
  { table: "approvals", columns: ["expires_at"], where: "verdict is null" },
  { table: "notices", columns: ["first_at", "last_at", "said_at"], where: isUnresolved },
  { table: "outbox", columns: ["at"], where: "delivered_at is null and failed is null" },
  // The calls of people who are next if nobody acknowledges an alarm.
  { table: "outbox", columns: ["next_at"], where: "delivered_at is null and kind = 'line' and next_at > 0" },
  { table: "mutes", columns: ["until", "at"], where: "until > :before" },
  { table: "code_uses", columns: ["blocked_until"], where: "blocked_until > :before" },
  { table: "web_links", columns: ["expires_at"], where: "expires_at > :before" },
  { table: "web_sessions", columns: ["began_at", "seen_at"] },
];

/** A journal that keeps stored durations as they are when the date of this machine jumps. */
export interface ClockFollowingJournal extends Journal {
  /**
   * Moves the stored moments along with the date, if that has jumped. Each transaction does so first; call it before you compare a stored
   * moment with the date outside of a transaction.
   */
  readonly followClock: () => Promise<void>;
}

export function followClockJumps(journal: Journal, clock: Pick<Clock, "now" | "monotonic">): ClockFollowingJournal {
  const readJumps = watchClockJumps(clock);
  let followedMs = 0;
  let following: Promise<void> | undefined;
  /** Returns `undefined` while there is nothing to do, so that transactions begin at once and keep their order. */
  const follow = (): Promise<void> | undefined => {
    const byMs = readJumps() - followedMs;
    if (byMs === 0) return undefined;
    const before = Math.floor(clock.now() - byMs);
    return (following ??= journal
      .transaction((transaction) => moveMoments(transaction, byMs, before))
      .then(() => void (followedMs += byMs))
      .finally(() => (following = undefined)));
  };
  const transaction: Journal["transaction"] = (work) =>
    follow()?.then(() => journal.transaction(work)) ?? journal.transaction(work);
  return {
    ...journal,
    transaction,
    append: (...event) => transaction((journaling) => journaling.append(...event)),
    followClock: async () => follow(),
  };
}

/** `before` is what the date would be without the jump. */
async function moveMoments(transaction: JournalTransaction, byMs: number, before: number): Promise<void> {
  transaction.audit({ kind: "clock.jumped", actor: null, cluster: null, data: { seconds: Math.round(byMs / 1000) } });
  // Other instances go by their own clocks. If those have jumped as well, each instance would move the moments once more.
  const isShared = (await transaction.all("select id from instances")).length > 1;
  if (isShared) return;
  for (const { table, columns, where = "1 = 1" } of runningMoments) {
    const moved = columns.map((column) => `${column} = ${column} + ${byMs}`).join(", ");
    await transaction.run(`update ${table} set ${moved} where ${where.replace(":before", String(before))}`);
  }
  for (const { id } of await transaction.all("select id from runs where outcome is null and last_seq > 0"))
    await transaction.append(String(id), { kind: "clock.jumped", byMs });
}
