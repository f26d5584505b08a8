import { closeFailedRuns, refreshFailedRuns } from "./notices/failed-runs.ts";
import { sha256 } from "#core/util/hash.ts";
import { addPastAlert } from "#store/availability.ts";
import type { Json } from "#core/util/json.ts";
import { readScope } from "./runs/queue-order.ts";
import { commandLineOf } from "#core/cards/run-queue-position.ts";
import type { ChangingRun, MonitorStore } from "#core/monitoring/monitoring.ts";
import type { ClockFollowingJournal } from "./journal/follow-clock.ts";
import { writeStateSamples } from "#store/metric-history.ts";
import type { Store } from "#store/sql/store.ts";
import { qualifyName } from "#core/command/built-in-names.ts";
import { ofAgentAlone } from "./runs/agent-limits.ts";

/** `self` returns the current id of this instance. */
export function openMonitorStore(store: Store, journal: ClockFollowingJournal, self: () => string): MonitorStore {
  const isOwn = async (cluster: string): Promise<boolean> => {
    const instances = (await store.all("select id from instances")).map((row) => String(row["id"]));
    return assignInstance(cluster, instances) === self();
  };
  return {
    isOwn,
    claim: async (cluster) => {
      // The round compares the ends of mutes with the date.
      await journal.followClock();
      if (!(await isOwn(cluster))) {
        await store.run("update watches set holder = '' where cluster = ? and holder = ?", [cluster, self()]);
        return undefined;
      }
      const row = await store.get(
        `insert into watches (cluster, holder) values (?, ?) on conflict (cluster) do update set holder = excluded.holder
           where watches.holder in ('', excluded.holder) or watches.holder not in (select id from instances)
         returning memory`,
        [cluster, self()],
      );
      return row && (JSON.parse(String(row["memory"] ?? "null")) as Json);
    },
    keep: (cluster, { state: memory, round, states: words, raised, updated = [], past = [], resolved, ...rest }) =>
      journal.transaction(async (transaction) => {
        const held = await transaction.get(
          "update watches set memory = ?, round = ? where cluster = ? and holder = ? returning cluster",
          [JSON.stringify(memory), JSON.stringify(round), cluster, self()],
        );
        if (held === undefined) return false;
        await writeStateSamples(transaction, cluster, words, round.at);
        // In this order, because a card may take the key that another one gives up.
        for (const { key, ...resolution } of resolved) await transaction.resolveNotice(key, resolution);
        for (const update of updated) await transaction.updateNotice(update);
        for (const notice of raised) await transaction.raiseNotice(notice);
        for (const alert of past) await addPastAlert(transaction, cluster, alert);
        if (rest.recoveredAt !== undefined) await closeFailedRuns(transaction, cluster, rest.recoveredAt, round.at);
        if (rest.hasNewStanding === true) await refreshFailedRuns(transaction, cluster, round.at);
        return true;
      }),
    changes: (cluster) => listChanges(store, cluster),
    isBuilt: async (cluster) => {
      const finished = "select max(created_at) from runs where cluster = ? and outcome = 'done' and playbook in";
      const row = await store.get(
        `select coalesce((${finished} ('build', ?, ?)), '') > coalesce((${finished} ('destroy')), '') as built`,
        [cluster, "cluster restore", qualifyName("cluster restore"), cluster],
      );
      // SQLite returns 1, PostgreSQL true.
      return ["1", "true"].includes(String(row?.["built"]));
    },
    forget: (cluster) =>
      journal.transaction(async (transaction) => {
        const open = await transaction.all(
          "select key from notices where topic = 'watch' and cluster = ? and resolved_at is null",
          [cluster],
        );
        for (const row of open) await transaction.resolveNotice(String(row["key"]));
        for (const table of ["watches", "mutes"])
          await transaction.run(`delete from ${table} where cluster = ?`, [cluster]);
      }),
    release: () => store.run("update watches set holder = '' where holder = ?", [self()]),
  };
}

/**
 * Twenty runs are more than fit between two check rounds. A failed run may have changed what it did not count. Such runs hold alerts
 * back, so a proposal counts only once it is approved.
 */
async function listChanges(store: Store, cluster: string): Promise<readonly ChangingRun[]> {
  const select = (condition: string) =>
    store.all(
      `select id, playbook, cluster, input, outcome, begun_at, scope, holds_configuration,
         (select at from events where run_id = runs.id order by seq desc limit 1) as last_at from runs
       where line = ? and begun_at is not null and parked = 0 and not ${ofAgentAlone} and ${condition}
       order by place desc limit 20`,
      [cluster],
    );
  // Many short runs may have passed a long one. A run that ends between the two queries is in both.
  const active = await select("outcome is null");
  const ended = await select("outcome is not null and (outcome in ('failed', 'cancelled') or changed > 0)");
  const rows = [...active, ...ended];
  return rows.map((row) => ({
    id: String(row["id"]),
    command: commandLineOf({
      playbook: String(row["playbook"]),
      cluster: String(row["cluster"]),
      input: JSON.parse(String(row["input"])) as Json,
    }),
    beganAt: Date.parse(String(row["begun_at"])),
    endedAt: row["outcome"] === null ? null : Date.parse(String(row["last_at"])),
    ...(row["scope"] !== null && row["holds_configuration"] === 0 && { sites: readScope(row)?.sites ?? [] }),
  }));
}

/** Rendezvous hashing: when an instance leaves, only its own clusters move. */
function assignInstance(cluster: string, instances: readonly string[]): string | undefined {
  const weight = (id: string) => sha256(`${id} ${cluster}`);
  return instances.toSorted((a, b) => (weight(a) < weight(b) ? 1 : -1))[0];
}
