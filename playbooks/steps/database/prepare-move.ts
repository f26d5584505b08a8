import { convergeNode, queryRole, readFact, slowQueryTimeouts } from "#cluster/observation/query-node.ts";
import { describeCatchUp } from "#cluster/database/checks/db-move-preconditions.ts";
import type { PlannedRoleMove } from "#cluster/pair/checks/move-preconditions.ts";
import {
  describeLongWork,
  listBlockers,
  listLongWrites,
  markProgress,
  nameSessions,
  restSeconds,
} from "#cluster/database/checks/open-work.ts";
import { isClusterUser } from "#cluster/database/checks/sessions.ts";
import { endedSession } from "#cluster/database/ops/ended-session.ts";
import { databaseState } from "#cluster/database/ops/facts/database.ts";
import { openTransactions, type OpenTransaction } from "#cluster/database/ops/facts/open-transactions.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinSentences } from "../join-text.ts";
import { waitUntilTrue } from "../wait-until-true.ts";
import { catchUp, requireCaughtUp, stallMs } from "./catch-up.ts";

/**
 * Says, for a plan, which transactions and replication lag a database failover would wait for right now, and which
 * sessions it would kill. Empty if there are none.
 */
export async function describeMoveWaits(context: PlanContext, cluster: Cluster): Promise<string> {
  const facts = { database: databaseState, work: openTransactions };
  const replies = await queryRole(context, cluster, "db", facts, slowQueryTimeouts);
  const sentences = replies.flatMap(({ node, database, work }) => {
    const state = valueIfKnown(database);
    const open = valueIfKnown(work) ?? [];
    if (!state) return [];
    if (!state.readOnly) return describeLongWork(open);
    const blockers = listBlockers(open).filter(mayEnd);
    const ending = blockers.length > 0 && `Nonet will terminate ${nameSessions(blockers)} on ${node.name}.`;
    return [describeCatchUp(node, state), ending];
  });
  return joinSentences(...sentences);
}

/**
 * Does the slow part of a database failover while sites still write: long write transactions finish or are rolled back,
 * and the standby catches up. Returns sentences about what was done; empty if there was nothing to wait for.
 * @throws OpsError `busy` if a write neither advances nor can be killed, or `not_caught_up` if the standby makes no
 *   progress
 */
export async function prepareDatabaseMove(
  context: PlanContext,
  cluster: Cluster,
  { from, to }: PlannedRoleMove,
): Promise<string> {
  const done = new Set<string>();
  const describeState = () => joinSentences(...done, "The active role was not moved.");
  const end = async (node: Node, work: readonly OpenTransaction[]) => {
    for (const one of work.filter(mayEnd))
      if (await endSession(context, cluster, node, one)) done.add(`Terminated ${nameSessions([one])} on ${node.name}.`);
  };
  const waitForStandby = async () => {
    const outcome = await catchUp(context, cluster, to, (work) => end(to, listBlockers(work)));
    requireCaughtUp(cluster, to, outcome, describeState());
    if (outcome.hasWaited) done.add(outcome.sentence);
  };

  // The standby catches up before any write is killed, so that no client loses work for a failover that cannot happen.
  await waitForStandby();
  const writes = listLongWrites(await readFact(context, cluster, from, openTransactions));
  if (writes.length === 0) return joinSentences(...done);

  done.add(`Waited for ${nameSessions(writes)}.`);
  const resting = await waitForWrites(context, cluster, from, writes, restSeconds * 1000);
  const stuck = await endWrites(resting);
  if (stuck.length > 0) {
    throw new OpsError({
      code: "busy",
      node: from.name,
      message: `A write is stuck and cannot be terminated: ${nameSessions(stuck)}.`,
      state: describeState(),
      hint: `See /db sessions ${cluster.blueprint.name}, and run the command again when that write has ended.`,
    });
  }
  await waitForStandby();
  return joinSentences(...done);

  /**
   * Kills write transactions, beginning with those that do not wait for a lock. The blocked transactions may then go
   * on, so they get another chance to finish before they are killed too. Returns the transactions that are still open.
   */
  async function endWrites(work: readonly OpenTransaction[]): Promise<readonly OpenTransaction[]> {
    const holders = work.filter(({ isBlocked }) => !isBlocked);
    await end(from, holders);
    const rest = await waitForWrites(context, cluster, from, work, restSeconds * 1000);
    await end(from, rest);
    return waitForWrites(context, cluster, from, rest, stallMs);
  }
}

const mayEnd = ({ user }: OpenTransaction): boolean => !isClusterUser(user);

/**
 * Kills the session of a transaction, unless that transaction has ended meanwhile. Returns whether it killed the
 * session.
 */
async function endSession(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  { session: id, host, since }: OpenTransaction,
) {
  const item = desiredItem(endedSession, { id, host, transactionSince: since, queryId: null, ended: true });
  return (await convergeNode(context, cluster, node, item, 60_000)).changed.length > 0;
}

/**
 * Waits until the given write transactions have ended, or none of them has made progress for `patienceMs`. Returns
 * those that are still open. Transactions that began later are ignored, or the wait might never end.
 */
async function waitForWrites(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  writes: readonly OpenTransaction[],
  patienceMs: number,
): Promise<readonly OpenTransaction[]> {
  let open = writes;
  const look = async () => {
    const now = await readFact(context, cluster, node, openTransactions);
    open = now.filter((one) => open.some(({ session, seconds }) => one.session === session && one.seconds >= seconds));
    return { ok: open.length === 0, sentence: `Waiting for ${nameSessions(open)}.`, progress: markProgress(open) };
  };
  if (open.length > 0) await waitUntilTrue(context.services, context, look, patienceMs);
  return open;
}
