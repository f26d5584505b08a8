import { formatDuration, nameSome, pluralize } from "#core/util/format.ts";
import type { OpenTransaction } from "../ops/facts/open-transactions.ts";
import { isClusterUser } from "./sessions.ts";

/**
 * A transaction older than this many seconds counts as long. Younger ones are ordinary requests, which the resource
 * agent `db_writer` lets finish, or kills, during a failover.
 */
export const longSeconds = 5;

/** Seconds for which a writing transaction may make no progress before a planned failover kills it. */
export const restSeconds = 10;

const listLong = (work: readonly OpenTransaction[]): OpenTransaction[] =>
  work
    .filter(({ isApplier, seconds }) => !isApplier && seconds > longSeconds)
    .toSorted((a, b) => b.seconds - a.seconds);

const isWriting = ({ changedRows, table }: OpenTransaction): boolean => changedRows > 0 || table !== "";

/** The long transactions that write, the oldest first. */
export const listLongWrites = (work: readonly OpenTransaction[]): OpenTransaction[] => listLong(work).filter(isWriting);

/**
 * Lists the long client transactions on a standby if replication is stuck on a lock; otherwise empty. All of them are
 * suspects, because MariaDB does not say whose lock replication waits for.
 */
export function listBlockers(work: readonly OpenTransaction[]): OpenTransaction[] {
  const appliers = work.filter(({ isApplier }) => isApplier);
  // While one replication worker uses the CPU, the blocked workers may be waiting for it and not for a client.
  const isStuck = appliers.some(({ isBlocked }) => isBlocked) && appliers.every(({ ticks }) => ticks === 0);
  return isStuck ? listLong(work) : [];
}

/**
 * A fingerprint of the progress of these transactions: the text changes as long as any of them advances or rolls back.
 */
export const markProgress = (work: readonly OpenTransaction[]): string =>
  work.map(({ session, changedRows, ticks }) => `${session} ${changedRows} ${ticks}`).join();

/**
 * Names the sessions of these transactions for a message: `session 12 of site_shop (8 s, site_shop.orders, 300 changed
 * rows)`.
 */
export const nameSessions = (work: readonly OpenTransaction[]): string =>
  nameSome(
    work.map(({ session, user, seconds, table, changedRows }) => {
      const details = [formatDuration(seconds * 1000), table, changedRows > 0 && pluralize(changedRows, "changed row")];
      return `session ${session} of ${user} (${details.filter(Boolean).join(", ")})`;
    }),
  );

/**
 * Tells the operator how a planned failover treats the long transactions of the active database: one sentence each for
 * Nonet's own writes, other writes, and reads.
 */
export function describeLongWork(work: readonly OpenTransaction[]): string[] {
  const { own, writes, reads } = Object.groupBy(listLong(work), (one) => {
    if (isWriting(one)) return isClusterUser(one.user) ? "own" : "writes";
    // A failover does not disconnect a local session that only reads, such as a backup.
    return one.host === "localhost" ? "stays" : "reads";
  });
  return [
    own && `The failover waits for Nonet's own ${nameSessions(own)}.`,
    writes &&
      `The failover waits for ${nameSessions(writes)}, and rolls back any transaction that makes no progress for ${restSeconds} s.`,
    reads && `The failover terminates sessions that are only reading: ${nameSessions(reads)}.`,
  ].filter((sentence) => sentence !== undefined);
}

/**
 * Says which lock or table holds up a standby's replication, as a clause without a full stop; `undefined` if nothing
 * stands out.
 */
export function describeApplier(work: readonly OpenTransaction[]): string | undefined {
  const blockers = listBlockers(work);
  if (blockers.length > 0) return `it is waiting for a lock held by ${nameSessions(blockers)}`;
  const slow = work.find(
    ({ isApplier, ticks, table, seconds }) => isApplier && ticks > 0 && table !== "" && seconds > 0,
  );
  return (
    slow &&
    `it has worked on ${slow.table} for ${formatDuration(slow.seconds * 1000)}, and changed ${pluralize(slow.changedRows, "row")}`
  );
}
