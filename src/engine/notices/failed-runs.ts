import { commandLineOf } from "#core/cards/run-queue-position.ts";
import { dayMs } from "#core/util/time-units.ts";
import { compose, type Text } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import type { Row, Sql } from "#store/sql/store.ts";
import { toTextColumns } from "#store/sql/text-columns.ts";
import { readView } from "../journal/events.ts";
import { sendAgain } from "../outbox/card-renewal.ts";
import { followsStanding } from "../outbox/writes.ts";
import { isUnresolved, updateCards } from "./notice-cards.ts";
import { selectNotices } from "./notice-row.ts";
import { resolveNotice } from "./raise-notice.ts";

/** Older cards are out of sight, and each edit counts against the rate limit of the chat. */
const maxRuns = 20;

/** Commands that leave nothing to finish once the cluster is healthy. */
const healingCommands = /^\/(failover|repair) |^\/node (rejoin|reboot|confirm-dead) /;

const listFailedNotices = (sql: Sql, runId: string) =>
  selectNotices(sql, `run_id = ? and topic = 'failed' and ${isUnresolved}`, [runId]);

/** The latest runs of a cluster that have not succeeded, and whose cards or notices still have their buttons. */
async function listFailedRuns(sql: Sql, cluster: string, at: number): Promise<string[]> {
  const rows = await sql.all(
    `select id from runs where cluster = ? and outcome is not null and created_at >= ?
       and (exists (select 1 from outbox where run_id = runs.id and kind = 'card' and tone = '${followsStanding}')
         or id in (select run_id from notices where open = 1 and topic = 'failed'))
     order by created_at desc limit ${maxRuns}`,
    [cluster, new Date(at - dayMs).toISOString()],
  );
  return rows.map(({ id }) => String(id));
}

/** Has the cards of failed runs worded anew, because what is wrong with their cluster has changed. */
export async function refreshFailedRuns(sql: Sql, cluster: string, at: number): Promise<void> {
  for (const id of await listFailedRuns(sql, cluster, at)) {
    await sql.run(
      `update outbox set ${sendAgain} where run_id = ? and tone = ? and failed is null and message_id is not null`,
      [at, id, followsStanding],
    );
    await sql.run(`update notices set seq = seq + 1 where run_id = ? and topic = 'failed' and ${isUnresolved}`, [id]);
    for (const notice of await listFailedNotices(sql, id)) await updateCards(sql, notice, at);
  }
}

/** Replaces the buttons on the cards of these runs by a sentence. @param runs an SQL list or query */
const closeCards = (
  sql: Sql,
  allClear: Text,
  at: number,
  runs: string,
  values: readonly Row[string][],
): Promise<void> =>
  sql.run(
    `update outbox set text = ?, rich_text = ?, tone = null, ${sendAgain}
     where tone = ? and failed is null and run_id in (${runs})`,
    [...toTextColumns(allClear), at, followsStanding, ...values],
  );

/** Takes the buttons from earlier attempts at a command that has now succeeded. */
export function closeEarlierAttempts(
  sql: Sql,
  { cluster = null, playbook = null, input = null }: Row,
  at: number,
): Promise<void> {
  const attempts =
    "select id from runs where cluster = ? and outcome is not null and created_at >= ? and playbook = ? and input = ?";
  const values = [cluster, new Date(at - dayMs).toISOString(), playbook, input];
  return closeCards(sql, compose`Resolved: the same command succeeded at ${asTime(at)}.`, at, attempts, values);
}

/** Takes the buttons from failed runs that a healthy cluster has made pointless, and resolves their notices. */
export async function closeFailedRuns(sql: Sql, cluster: string, recoveredAt: number, at: number): Promise<void> {
  for (const id of await listFailedRuns(sql, cluster, at)) {
    const view = await readView(sql, id);
    if (view === undefined || Date.parse(view.finishedAt ?? "") > recoveredAt) continue;
    // With that code, all steps were completed, and only the last look at the sites has failed.
    const isFinished = view.risk === "read" || view.failure?.code === "visitors_fail";
    if (!isFinished && !healingCommands.test(commandLineOf(view))) continue;
    await closeCards(sql, compose`Resolved: at ${asTime(at)}, all roles of ${cluster} were working again.`, at, "?", [
      id,
    ]);
    for (const { key } of await listFailedNotices(sql, id)) await resolveNotice(sql, key, at);
  }
}
