import { setTimeout as delay } from "node:timers/promises";
import { shortId } from "#core/cards/run-summary.ts";
import type { StepContext } from "#core/run/step-context.ts";
import type { Room, SiteScope, SiteTurns } from "#core/run/site-scope.ts";
import type { Row, Sql, Store } from "#store/sql/store.ts";
import { LeaseLostError, type RunLease } from "../journal/journal.ts";
import type { InFlightSteps } from "./in-flight-steps.ts";
import type { DurableRun } from "./run.ts";

/** Milliseconds between two tries; the run that holds the configuration may be in another process. */
const retryMs = 100;

interface Options {
  readonly store: Store;
  readonly id: string;
  readonly lease: RunLease;
  readonly inFlight: InFlightSteps;
  /** A proposal that nobody has approved only plans, and holds nothing. */
  readonly isAgentsAlone: () => Promise<boolean>;
  readonly getRun: () => DurableRun;
}

const othersUnderWay = "line = (select line from runs where id = ?) and outcome is null and id <> ?";

/** The turns of one execution of a run. They are columns of the run, so they end with it. */
export function createSiteTurns(
  { sites }: SiteScope,
  { store, id, lease, inFlight, isAgentsAlone, getRun }: Options,
): SiteTurns {
  const set = async (sql: Sql, column: "holds_configuration" | "room", value: number | string) => {
    const own = await sql.get(`update runs set ${column} = ? where id = ? and instance = ? and turn = ? returning id`, [
      value,
      id,
      lease.instance,
      lease.epoch,
    ]);
    if (own !== undefined) return;
    lease.revoke();
    throw new LeaseLostError(id);
  };
  const withQueueLocked = <T>(work: (sql: Sql) => Promise<T>) =>
    store.transaction(async (sql) => {
      await sql.run("update lines set line = line where line = (select line from runs where id = ?)", [id]);
      return work(sql);
    });
  /** Returns the other run that holds it, if one does. */
  const tryToHold = () =>
    withQueueLocked(async (sql) => {
      const holder = await sql.get(`select id from runs where ${othersUnderWay} and holds_configuration = 1`, [id, id]);
      if (holder === undefined) await set(sql, "holds_configuration", 1);
      return holder;
    });
  const holdInStep = async ({ signal, report }: StepContext) => {
    if (await isAgentsAlone()) return;
    for (let holder = await tryToHold(); holder !== undefined; holder = await tryToHold()) {
      // The people of this site may have no right to know the other one.
      report(`Waiting until run ${shortId(String(holder["id"]))} has changed the configuration of the nodes.`);
      // A shutdown does not wait for this.
      await inFlight.pause(delay(retryMs));
      signal.throwIfAborted();
    }
  };
  let holds = 0;
  // A replay passes what it has held and released before. The store has what counts for the step at which it goes on.
  const isReplaying = () => !getRun().replay.isComplete;
  return {
    sites,
    holdInStep,
    async hold(options) {
      const run = getRun();
      const name = `hold configuration ${(holds += 1)}`;
      if (!run.replay.knows(name) && (isReplaying() || (await run.guard(tryToHold)) === undefined)) return;
      await run.step({ name, title: "Wait for another site's change", ...options }, async (context) => {
        await holdInStep(context);
        return { sentence: "No other run is changing the configuration." };
      });
    },
    release: async () => {
      if (!isReplaying()) await getRun().guard(() => set(store, "holds_configuration", 0));
    },
    reserve: (room) =>
      withQueueLocked(async (sql) => {
        const readRoom = (row: Row | undefined) => JSON.parse(String(row?.["room"] ?? "{}")) as Room;
        const own = readRoom(await sql.get("select room from runs where id = ?", [id]));
        const larger = Object.entries(room).map(([name, amount]) => [name, Math.max(amount, own[name] ?? 0)]);
        await set(sql, "room", JSON.stringify({ ...own, ...Object.fromEntries(larger) }));
        const others = (await sql.all(`select room from runs where ${othersUnderWay}`, [id, id])).map(readRoom);
        const sum = (name: string) => others.reduce((total, other) => total + (other[name] ?? 0), 0);
        return Object.fromEntries(Object.keys(room).map((name) => [name, sum(name)]));
      }),
  };
}
