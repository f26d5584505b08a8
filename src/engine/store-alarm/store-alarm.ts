import type { Notifier } from "#core/run/notifier.ts";
import type { Clock } from "#core/run/services.ts";
import type { Journal } from "../journal/journal.ts";
import type { RoutesFor } from "../notices/raise-notice.ts";
import { createOutageNotice, resolveOutageNotice } from "./outage-notice.ts";
import type { StoreProbe } from "./store-probe.ts";
import { UnstoredAlarm } from "./unstored-alarm.ts";

/** Milliseconds between two checks of the store. */
const checkIntervalMs = 2000;
/** Milliseconds for which the store must fail before people are called. A restart of PostgreSQL takes less. */
export const graceMs = 20_000;
/** Milliseconds that each instance waits longer than the one before it, so that it finds that one's message in the chat. */
const staggerMs = 10_000;

interface StoreAlarmOptions {
  readonly probe: StoreProbe;
  readonly journal: Pick<Journal, "transaction">;
  /** The id of the state folder, with which the id of this instance begins. */
  readonly home: string;
  readonly notifiers: readonly Notifier[];
  readonly routesFor: RoutesFor;
  readonly clock: Pick<Clock, "now" | "monotonic">;
  readonly onError: (error: unknown) => void;
}

/** Tells the channels once that the store cannot be written, and once that it can again. All other messages go through the store. */
export class StoreAlarm {
  readonly #options: StoreAlarmOptions;
  readonly #closing = new AbortController();
  readonly #timer: NodeJS.Timeout;
  /** Alarms that some channel has not seen the end of. */
  readonly #unfinished = new Set<UnstoredAlarm>();
  /** `since` is by the monotonic clock. */
  #outage: { readonly since: number; alarm?: UnstoredAlarm } | null = null;
  #checking: Promise<void> | undefined;

  constructor(options: StoreAlarmOptions) {
    this.#options = options;
    this.#timer = setInterval(() => void this.check(), checkIntervalMs);
    void this.check();
  }

  /** Checks the store, and sends what is due. Never rejects. */
  check(): Promise<void> {
    return (this.#checking ??= this.#checkAndTell()
      .catch(this.#options.onError)
      .finally(() => (this.#checking = undefined)));
  }

  /** The outbox calls this before it delivers, so that the all-clear comes before the faults that Nonet has missed. */
  async clearFirst(): Promise<void> {
    if (this.#outage?.alarm === undefined) return;
    // A check that is under way may have tried the store before it was repaired.
    await this.#checking;
    await this.check();
  }

  async close(): Promise<void> {
    clearInterval(this.#timer);
    this.#closing.abort();
    await this.#checking;
  }

  async #checkAndTell(): Promise<void> {
    const { signal } = this.#closing;
    try {
      await this.#options.probe.check(signal);
      await this.#endOutage();
    } catch (error) {
      if (signal.aborted) return;
      this.#noteFailure(error);
    }
    for (const alarm of this.#unfinished) {
      await alarm.deliver();
      if (alarm.isFinished) this.#unfinished.delete(alarm);
    }
  }

  #noteFailure(error: unknown): void {
    const { probe, home, clock, routesFor } = this.#options;
    const outage = (this.#outage ??= { since: clock.monotonic() });
    const { auditHead, instances } = probe.marks;
    const position = instances.findIndex((id) => id.startsWith(`${home}:`));
    const lastedMs = clock.monotonic() - outage.since;
    if (outage.alarm !== undefined || lastedMs < graceMs + Math.max(0, position) * staggerMs) return;
    // The end of each outage adds a record to the audit log, so no two outages begin with the same head.
    const id = `store-outage-${auditHead.slice(0, 16)}`;
    const notice = createOutageNotice(
      probe.store,
      { id, error, isShared: instances.length > 1, lastedMs },
      clock.now(),
    );
    const options = { ...this.#options, closing: this.#closing.signal };
    outage.alarm = new UnstoredAlarm(notice, routesFor(notice, clock.now()), options);
    this.#unfinished.add(outage.alarm);
  }

  async #endOutage(): Promise<void> {
    const { clock } = this.#options;
    if (this.#outage?.alarm !== undefined) {
      const { alarm, since } = this.#outage;
      const lastedMs = clock.monotonic() - since;
      const { notice, line } = resolveOutageNotice(alarm.notice, lastedMs, clock.now());
      if (await this.#recordEnd(notice.id, lastedMs)) alarm.resolve(notice, line);
      else this.#unfinished.delete(alarm);
    }
    this.#outage = null;
  }

  /** Returns `false` if another instance has recorded it, and so sends the all-clear. */
  #recordEnd(id: string, lastedMs: number): Promise<boolean> {
    const { journal, clock } = this.#options;
    return journal.transaction(async (transaction) => {
      const recorded = await transaction.get(
        `insert into snapshots (cluster, kind, at, json) values ('', 'store outage', ?, ?)
         on conflict (cluster, kind) do update set at = excluded.at, json = excluded.json
           where snapshots.json <> excluded.json returning kind`,
        [new Date(clock.now()).toISOString(), JSON.stringify(id)],
      );
      if (recorded === undefined) return false;
      const data = { seconds: Math.round(lastedMs / 1000) };
      transaction.audit({ kind: "store.recovered", actor: null, cluster: null, data });
      return true;
    });
  }
}
