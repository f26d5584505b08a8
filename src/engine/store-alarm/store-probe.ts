import { randomBytes } from "node:crypto";
import type { Clock } from "#core/run/services.ts";
import { OpsError } from "#core/util/errors.ts";
import { withTimeout } from "#core/util/with-timeout.ts";
import { isUnavailable, type Store } from "#store/sql/store.ts";

/** Milliseconds after which a store that does not answer counts as unreachable. */
const timeoutMs = 10_000;
/** Milliseconds for which a refusal counts, unless a transaction succeeds. Monitoring writes more often than that. */
const refusalMs = 30_000;
/** A full disk often has room left for a few small writes, so the trial write is larger than that of a round of monitoring. */
const trialBytes = 256 * 1024;

/** What all instances read from one store. */
export interface StoreMarks {
  /** The hash of the newest record in the audit log. */
  readonly auditHead: string;
  /** The ids of the instances, sorted. */
  readonly instances: readonly string[];
}

/** Finds out whether a store can be written. */
export class StoreProbe {
  /** The same store. Failures of the work that is done with it make `check` look closer. */
  readonly store: Store;
  /** As they were when the store could last be read. */
  marks: StoreMarks = { auditHead: "", instances: [] };
  readonly #store: Store;
  readonly #clock: Pick<Clock, "now" | "monotonic">;
  #isSuspect = false;
  #refusal: { readonly error: unknown; readonly at: number } | null = null;

  constructor(store: Store, clock: Pick<Clock, "now" | "monotonic">) {
    this.#store = store;
    this.#clock = clock;
    this.store = {
      ...store,
      all: (...query) => store.all(...query).catch(this.#noteFailure),
      get: (...query) => store.get(...query).catch(this.#noteFailure),
      run: (...query) => store.run(...query).catch(this.#noteFailure),
      transaction: (work) =>
        store.transaction(work).then((value) => {
          this.#refusal = null;
          return value;
        }, this.#noteFailure),
    };
  }

  /** Only reads while nothing has failed. @throws why the store cannot be written, or the reason of `signal` */
  async check(signal: AbortSignal): Promise<void> {
    const isSuspect = this.#isSuspect;
    this.#isSuspect = false;
    const work = this.#readMarks().then(() => (isSuspect ? this.#tryWriting() : undefined));
    try {
      await withTimeout(
        signal,
        withTimeout(timeoutMs, work, () => this.#createTimeoutError()),
      );
    } catch (error) {
      this.#isSuspect = true;
      throw error;
    }
    // PostgreSQL has a file for each table, so the trial may find room where other writes do not.
    if (this.#refusal !== null && this.#clock.monotonic() - this.#refusal.at < refusalMs) throw this.#refusal.error;
  }

  readonly #noteFailure = (error: unknown): never => {
    // Other errors of this class are the engine's own refusals, which end a transaction as well.
    if (isUnavailable(error) || !(error instanceof OpsError)) this.#isSuspect = true;
    if (isUnavailable(error)) this.#refusal = { error, at: this.#clock.monotonic() };
    throw error;
  };

  async #readMarks(): Promise<void> {
    const rows = await this.#store.all("select hash, id from audit_head left join instances on 1 = 1 order by id");
    this.marks = { auditHead: String(rows[0]?.["hash"]), instances: rows.map(({ id }) => String(id)) };
  }

  async #tryWriting(): Promise<void> {
    // PostgreSQL would compress anything but random text.
    const filling = JSON.stringify(randomBytes(trialBytes / 2).toString("hex"));
    await this.#store.run(
      `insert into snapshots (cluster, kind, at, json) values ('', 'trial write', ?, ?)
       on conflict (cluster, kind) do update set json = excluded.json`,
      [new Date(this.#clock.now()).toISOString(), filling],
    );
    await this.#store.run("delete from snapshots where cluster = '' and kind = 'trial write'");
  }

  #createTimeoutError(): OpsError {
    const message = `The store ${this.#store.name} has not answered for ${timeoutMs / 1000} s.`;
    return new OpsError({ code: "store_away", message });
  }
}
