import type { RunEvent } from "#core/run/run-events.ts";
import type { Store } from "#store/sql/store.ts";
import { compose } from "#core/util/text.ts";

/** Runs that are summarized in one transaction, so that nobody waits long. */
const batchSize = 50;

/** The last event of a run, `run.finished`. */
type End = Extract<RunEvent, { kind: "run.finished" }>;

/**
 * Replaces the details of runs that only read and began before this time (ISO 8601) with one line each, because nobody asks
 * for them and they are most of the journal. The audit log keeps who asked, and how it ended.
 */
export async function summarizeOldChecks(store: Store, before: string): Promise<void> {
  let count = batchSize;
  while (count === batchSize) {
    count = await store.transaction(async (sql) => {
      const rows = await sql.all(
        `select id, seq, at, json from runs join events on run_id = id and seq = last_seq
           where risk = 'read' and outcome is not null and summary is null and created_at < ? limit ${batchSize}`,
        [before],
      );
      for (const row of rows) {
        const end: End = { ...JSON.parse(String(row["json"])), seq: Number(row["seq"]), at: String(row["at"]) };
        await sql.run("update runs set summary = ? where id = ?", [JSON.stringify(summarize(end)), String(row["id"])]);
        await sql.run("delete from events where run_id = ? and seq > 1", [String(row["id"])]);
      }
      return rows.length;
    });
  }
}

/** What is left of the end of a run. */
function summarize({ result, ...end }: End): End {
  const note = "Its details were deleted after 90 days; the audit log still shows who started it and how it ended.";
  return { ...end, result: result && { ok: result.ok, verdict: compose`${result.verdict} ${note}` } };
}

/** The end of a run whose details were deleted; otherwise nothing. */
export async function readSummary(store: Store, runId: string): Promise<readonly RunEvent[]> {
  const row = await store.get("select summary from runs where id = ? and summary is not null", [runId]);
  return row === undefined ? [] : [{ ...JSON.parse(String(row["summary"])), runId }];
}
