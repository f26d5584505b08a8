import { hasExpired } from "#core/monitoring/health.ts";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import { findSiteStanding, findStanding, type Standing } from "#core/monitoring/standing.ts";
import { RateLimitedError, type TextMessage } from "#core/run/notifier.ts";
import { findSiteOf } from "#core/run/run-site.ts";
import type { Json } from "#core/util/json.ts";
import type { Row, Sql } from "#store/sql/store.ts";
import { followsStanding } from "./writes.ts";

/** Milliseconds for which a result waits for monitoring, and between two looks. */
const waitMs = { longest: 15_000, step: 200 };

/** The last round of the cluster that an outbox row is about. */
async function readRound(sql: Sql, row: Row): Promise<CheckRound | undefined> {
  const found = await sql.get(
    `select round from watches where cluster in
       (select cluster from runs where id = ? union all select cluster from notices where id = ?)`,
    [row["run_id"] ?? null, row["notice_id"] ?? null],
  );
  const round = JSON.parse(String(found?.["round"] ?? "null")) as CheckRound | null;
  return round === null || hasExpired(round, Number(row["at"])) ? undefined : round;
}

/** What is wrong besides. A message about a run of one site names no other site. */
export async function readStanding(sql: Sql, row: Row): Promise<Standing | null> {
  const round = await readRound(sql, row);
  const standing = findStanding(round);
  if (round === undefined || standing === null) return null;
  const run = await sql.get("select input from runs where id = ? or id in (select run_id from notices where id = ?)", [
    row["run_id"] ?? null,
    row["notice_id"] ?? null,
  ]);
  const site = run && findSiteOf({ input: JSON.parse(String(run["input"])) as Json });
  return site === undefined ? standing : findSiteStanding(round, site);
}

async function isEndOfRun(sql: Sql, { run_id: runId = null, seq = null }: Row): Promise<boolean> {
  return (
    (await sql.get("select id from runs where id = ? and last_seq = ? and outcome is not null", [runId, seq])) !==
    undefined
  );
}

/**
 * The last message of a channel must be true, so a line gets the sign and the words of what is wrong when it is sent. The result of a
 * small change, for which the thread is enough otherwise, then goes to the channel as well.
 */
export async function addStanding(sql: Sql, card: Row, line: Row, message: TextMessage): Promise<TextMessage> {
  const isResult = message.tone === "result";
  const isQuietResult = message.tone === "news" && card["tone"] !== followsStanding && (await isEndOfRun(sql, line));
  if (!isResult && !isQuietResult) return message;
  const standing = await readStanding(sql, line);
  if (standing === null || (!isResult && !standing.isUrgent)) return message;
  const [repair] = standing.repairs;
  const sign = standing.isOutage ? "🚨" : "⚠️";
  const rest = [standing.text, ...(repair === undefined ? [] : [`Next step: ${repair.command}`])].join(" ");
  return { ...message, tone: "result", text: `${sign} ${message.text.replace(/^✓ /, "")}\n${rest}` };
}

/** Holds back the result of a change until monitoring has looked whether what was wrong before it still is. */
export class ResultGate {
  readonly #sql: Sql;
  /** Since when each row waits, by `performance.now()`. */
  readonly #waiting = new Map<string, number>();

  constructor(sql: Sql) {
    this.#sql = sql;
  }

  /** @throws RateLimitedError while the card of this row has to wait */
  async pass(row: Row, seq: number): Promise<void> {
    const id = String(row["id"]);
    const since = this.#waiting.get(id) ?? performance.now();
    this.#waiting.delete(id);
    if (performance.now() - since >= waitMs.longest || !(await this.#isUnchecked(row, seq))) return;
    this.#waiting.set(id, since);
    throw new RateLimitedError(waitMs.step);
  }

  async #isUnchecked(row: Row, seq: number): Promise<boolean> {
    const end = await this.#sql.get(
      `select events.at from runs join events on run_id = runs.id and seq = last_seq
         where runs.id = ? and last_seq = ? and risk <> 'read' and outcome in ('done', 'failed', 'cancelled') and changed > 0`,
      [row["run_id"] ?? null, seq],
    );
    const round = end && (await readRound(this.#sql, row));
    return findStanding(round) !== null && (round?.checkedSince ?? 0) < Date.parse(String(end?.["at"]));
  }
}
