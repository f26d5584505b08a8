import type { Approval } from "#core/run/approval.ts";
import { splitSentence } from "#core/cards/run-question.ts";
import { commandLineOf } from "#core/cards/run-queue-position.ts";
import { formatDuration, formatUtcTime } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { plainText } from "#core/util/text.ts";
import { textOrNull, type Row, type Store } from "#store/sql/store.ts";
import { describeRequester } from "#core/run/run-events.ts";

/** Milliseconds before an approval expires in which people are called once more. */
const reminderMs = 5 * minuteMs;

/** Read on the lock screen of a phone, so the command comes first, then what it does and how much time is left. */
export function describeRequest(
  { plan, question, need, requester, expiresAt }: Approval,
  run: Row,
  now: number,
): string {
  const input = plan === null ? {} : { input: plan.input };
  const command = commandLineOf({ playbook: String(run["playbook"]), cluster: textOrNull(run["cluster"]), ...input });
  const agent = textOrNull(run["agent"]);
  const approval = need.people === 1 ? "approval" : `approval by ${need.people} people`;
  const effect = question?.question ?? plainText(splitSentence(plan?.summary ?? "")[0]);
  const minutes = Math.ceil((Date.parse(expiresAt) - now) / minuteMs);
  const limit = `Expires in ${formatDuration(minutes * minuteMs)}, at ${formatUtcTime(Date.parse(expiresAt))}.`;
  return [
    `${command} needs ${approval}, requested by ${describeRequester({ actor: requester, ...(agent !== null && { agent: { name: agent } }) })}:`,
    effect,
    limit,
  ].join(" ");
}

/** Calls everybody once more whose answer is missing shortly before it is too late. `now` in milliseconds since 1970. */
export async function remindApprovers(store: Store, now: number): Promise<void> {
  const rows = await store.all(
    `select approvals.id, approvals.json, expires_at, run_id, last_seq, playbook, cluster, agent
       from approvals join runs on runs.id = run_id
       where heard = 0 and verdict is null and expires_at > ? and expires_at <= ?`,
    [now, now + reminderMs],
  );
  for (const row of rows) {
    // Only the column follows a jump of the clock.
    const expiresAt = new Date(Number(row["expires_at"])).toISOString();
    const approval: Approval = { ...JSON.parse(String(row["json"])), expiresAt };
    const votes = await store.all("select actor from votes where approval_id = ?", [approval.id]);
    const missing = approval.need.who.filter((name) => votes.every(({ actor }) => actor !== name));
    const text = `Still open: ${describeRequest(approval, row, now)}`;
    await store.run(
      `insert into outbox (id, place, run_id, seq, kind, text, tone, mentions, at)
         select 'line:reminder:' || ? || ':' || place, place, run_id, ?, 'line', ?, 'news', ?, ?
         from run_places where run_id = ? on conflict (id) do nothing`,
      [approval.id, Number(row["last_seq"]), text, JSON.stringify(missing), now, String(row["run_id"])],
    );
  }
}
