import { formatDuration, nameSome, pluralize } from "../../../core/util/format.ts";
import type { OpenTransaction } from "../ops/facts/open-transactions.ts";
import { isClusterUser } from "./sessions.ts";

/** Younger transactions are ordinary requests, which the agent `db_writer` lets finish or ends. */
export const longSeconds = 5;

/** For so long a transaction may rest before a move ends it. */
export const restSeconds = 10;

const listLong = (work: readonly OpenTransaction[]): OpenTransaction[] =>
  work
    .filter(({ isApplier, seconds }) => !isApplier && seconds > longSeconds)
    .toSorted((a, b) => b.seconds - a.seconds);

const isWriting = ({ changedRows, table }: OpenTransaction): boolean => changedRows > 0 || table !== "";

/** The long transactions that write, the oldest first. */
export const listLongWrites = (work: readonly OpenTransaction[]): OpenTransaction[] => listLong(work).filter(isWriting);

/** The clients of a standby that have long held locks, if replication waits for one. MariaDB does not say for which. */
export function listBlockers(work: readonly OpenTransaction[]): OpenTransaction[] {
  const appliers = work.filter(({ isApplier }) => isApplier);
  // While one of them works, the others may be waiting for that one.
  const isStuck = appliers.some(({ isBlocked }) => isBlocked) && appliers.every(({ ticks }) => ticks === 0);
  return isStuck ? listLong(work) : [];
}

/** A text that changes for as long as any of these advances or rolls back. */
export const markProgress = (work: readonly OpenTransaction[]): string =>
  work.map(({ session, changedRows, ticks }) => `${session} ${changedRows} ${ticks}`).join();

/** `session 12 of site_shop (8 s, site_shop.orders, 300 changed rows)`. */
export const nameSessions = (work: readonly OpenTransaction[]): string =>
  nameSome(
    work.map(({ session, user, seconds, table, changedRows }) => {
      const details = [formatDuration(seconds * 1000), table, changedRows > 0 && pluralize(changedRows, "changed row")];
      return `session ${session} of ${user} (${details.filter(Boolean).join(", ")})`;
    }),
  );

/** What a move does about the long transactions of the active database, a sentence for each kind. */
export function describeLongWork(work: readonly OpenTransaction[]): string[] {
  const { own, writes, reads } = Object.groupBy(listLong(work), (one) => {
    if (isWriting(one)) return isClusterUser(one.user) ? "own" : "writes";
    // A local session, such as a backup, stays connected.
    return one.host === "localhost" ? "stays" : "reads";
  });
  return [
    own && `The move waits for Nonet's own ${nameSessions(own)}.`,
    writes && `The move waits for ${nameSessions(writes)}, and rolls back what makes no progress for ${restSeconds} s.`,
    reads && `The move ends what only reads: ${nameSessions(reads)}.`,
  ].filter((sentence) => sentence !== undefined);
}

/** What keeps the replication of a standby busy, without a full stop; `undefined` if nothing stands out. */
export function describeApplier(work: readonly OpenTransaction[]): string | undefined {
  const blockers = listBlockers(work);
  if (blockers.length > 0) return `it waits for a lock of ${nameSessions(blockers)}`;
  const slow = work.find(
    ({ isApplier, ticks, table, seconds }) => isApplier && ticks > 0 && table !== "" && seconds > 0,
  );
  return (
    slow &&
    `it has worked on ${slow.table} for ${formatDuration(slow.seconds * 1000)}, and changed ${pluralize(slow.changedRows, "row")}`
  );
}
