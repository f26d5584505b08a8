import { qualifyName } from "#core/command/built-in-names.ts";
import { commandLineOf, formatFullCommand } from "#core/cards/run-queue-position.ts";
import type { RunOrigin } from "#core/run/run-events.ts";
import type { Result } from "#core/run/playbook.ts";
import type { RunResults, StoredResult } from "#core/run/run-results.ts";
import type { Store } from "./sql/store.ts";
import { toPlain } from "#core/util/text.ts";

/** Most readers stop at the first result. */
const pageSize = 5;

/** `|| ''` keeps SQLite from using the index of clusters, by which it would read every run that a cluster ever had. */
const selectPage = `select id, created_at, at, json
  from (select id, created_at from runs
    where playbook in (?, ?) and outcome = 'done' and cluster || '' = ? and changed > 0 and created_at < ?
      and created_at > coalesce(
        (select max(created_at) from runs where playbook = 'destroy' and outcome = 'done' and cluster = ?), '')
    order by created_at desc limit ${pageSize}) as page
  join events on run_id = id and json like '{"kind":"run.finished"%'
  order by created_at desc`;

const selectBooked = `select id, (select json from events where run_id = runs.id order by seq limit 1) as origin,
    (select count(*) from approvals where run_id = runs.id and verdict = 'approved') as approvals
  from runs where outcome is null and starts_at > ?`;

/** Viewers see what is booked. Words and numbers say what it does; a cron line or an address may hold a key. */
const hasOnlyPlainOptions = ({ input }: RunOrigin): boolean =>
  Object.values(Object(input)).every((value) => /^[\w.-]*$/.test(String(value)));

/** Reads the results of runs from the journal, which keeps those of changes for good. */
export function createRunResults(store: Store): RunResults {
  return {
    async listBooked(cluster, now) {
      const [ofCluster, params] = cluster === null ? ["", []] : ["and cluster = ?", [cluster]];
      const rows = await store.all(`${selectBooked} ${ofCluster} order by starts_at, place`, [
        Math.floor(now),
        ...params,
      ]);
      return rows.map((row) => {
        const origin = JSON.parse(String(row["origin"])) as Required<RunOrigin>;
        const { actor, startTime } = origin;
        return {
          id: String(row["id"]),
          command: hasOnlyPlainOptions(origin) ? formatFullCommand(origin) : commandLineOf(origin),
          actor,
          startTime,
          isApproved: Number(row["approvals"]) > 0,
        };
      });
    },
    async *list(cluster, playbook): AsyncGenerator<StoredResult> {
      let before = "9999";
      for (;;) {
        const rows = await store.all(selectPage, [playbook, qualifyName(playbook), cluster, before, cluster]);
        for (const row of rows) {
          const { result } = JSON.parse(String(row["json"])) as { readonly result: Result };
          yield { runId: String(row["id"]), endedAt: Date.parse(String(row["at"])), result: toPlain(result) };
          before = String(row["created_at"]);
        }
        if (rows.length < pageSize) return;
      }
    },
  };
}
