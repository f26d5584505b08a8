import { randomUUID } from "node:crypto";
import { watchStoreClock } from "#store/sql/store-clock.ts";
import { isUnavailable, type Sql, type Store } from "#store/sql/store.ts";

/** Milliseconds between two heartbeats of an instance. */
const heartbeatMs = 2000;
/** Milliseconds without a heartbeat after which an instance counts as dead. */
const expiryMs = 8000;
/** A process that executes runs. It gets a new id after it was counted as dead. */
export interface Instance {
  readonly id: string;
  /** Aborted once other instances may count this one as dead and take its runs over. */
  readonly lost: AbortSignal;
}

interface Options {
  /** The id of the state folder, which one process at a time can use. */
  readonly home: string;
  /** Called with each new id of this process before anything is done under it. */
  readonly onNewId: (instance: Instance) => void;
  /** Called when runs of another instance were released. */
  readonly onRelease: () => Promise<void>;
  readonly onError: (error: unknown) => void;
}

/** Registers this process; runs that earlier processes of this state folder left are released. */
export async function joinInstances(store: Store, options: Options): Promise<Member> {
  for (const row of await store.all("select id from instances")) {
    const id = String(row["id"]);
    if (store.kind === "sqlite" || id.startsWith(`${options.home}:`)) await removeInstance(store, id);
  }
  const member = new Member(store, options);
  await member.join();
  if (store.kind === "postgres") member.startHeartbeat();
  return member;
}

/** This process among those that share the store. */
class Member {
  readonly #store: Store;
  readonly #options: Options;
  #id = "";
  #lost = new AbortController();
  #expiryTimer: NodeJS.Timeout | undefined;
  #heartbeatTimer: NodeJS.Timeout | undefined;
  #heartbeat: Promise<void> | undefined;
  readonly #hasClockJumped: () => Promise<boolean>;
  /** When the store's clock last jumped, by `performance.now()`. */
  #jumpedAt = -Infinity;

  constructor(store: Store, options: Options) {
    this.#store = store;
    this.#options = options;
    this.#hasClockJumped = watchStoreClock(store);
  }

  self(): Instance {
    return { id: this.#id, lost: this.#lost.signal };
  }

  async join(): Promise<void> {
    const id = `${this.#options.home}:${randomUUID()}`;
    const { now } = this.#store;
    await this.#store.run(`insert into instances values (?, ?, ${now})`, [id, new Date().toISOString()]);
    this.#id = id;
    this.#lost = new AbortController();
    this.#options.onNewId(this.self());
  }

  startHeartbeat(): void {
    this.#expireIn(expiryMs);
    this.#heartbeatTimer = setInterval(() => {
      this.#heartbeat ??= this.#beat()
        .catch(this.#options.onError)
        .finally(() => (this.#heartbeat = undefined));
    }, heartbeatMs);
  }

  /** Releases all runs to other instances; while the store is unreachable they notice it by the missing heartbeat. */
  async leave(): Promise<void> {
    clearInterval(this.#heartbeatTimer);
    await this.#heartbeat;
    // The last heartbeat has set it once more, and it would keep the process alive.
    clearTimeout(this.#expiryTimer);
    await removeInstance(this.#store, this.#id).catch((error: unknown) => {
      if (!isUnavailable(error)) throw error;
    });
  }

  /** Records a heartbeat and removes instances without one. */
  async #beat(): Promise<void> {
    const sentAt = performance.now();
    if (this.#lost.signal.aborted || !(await recordHeartbeat(this.#store, this.#id, this.#store.now)))
      await this.#rejoin();
    this.#expireIn(expiryMs - (performance.now() - sentAt));
    const silent = await this.#store.all(`select id from instances where ${isSilent(this.#store, expiryMs)}`);
    if (await this.#hasClockJumped()) this.#jumpedAt = performance.now();
    // After a jump, each instance seems silent until its next heartbeat.
    if (performance.now() - this.#jumpedAt < expiryMs) return;
    for (const row of silent) {
      if (await removeInstance(this.#store, String(row["id"]), expiryMs)) await this.#options.onRelease();
    }
  }

  async #rejoin(): Promise<void> {
    this.#markLost();
    await removeInstance(this.#store, this.#id);
    await this.join();
    await this.#options.onRelease();
  }

  /** Without an answer from the store for this long, others may have counted this instance as dead. */
  #expireIn(milliseconds: number): void {
    clearTimeout(this.#expiryTimer);
    this.#expiryTimer = setTimeout(() => this.#markLost(), Math.max(0, milliseconds));
  }

  #markLost(): void {
    this.#lost.abort(new Error("this instance counts as dead"));
  }
}

/** An SQL condition. The last heartbeat of a dead instance lies in the future after the store's clock was set back. */
const isSilent = ({ now }: Store, milliseconds: number): string => `abs(${now} - seen_at) > ${milliseconds}`;

/** By the store's own clock. Returns `false` for an instance that was removed. */
export async function recordHeartbeat(sql: Sql, id: string, now: string): Promise<boolean> {
  return (await sql.get(`update instances set seen_at = ${now} where id = ? returning id`, [id])) !== undefined;
}

/**
 * Removes an instance, if it has had no heartbeat for `silentMs`: it can write nothing more, and its runs are released.
 * Returns whether it was removed.
 */
function removeInstance(store: Store, id: string, silentMs?: number): Promise<boolean> {
  return store.transaction(async (sql) => {
    const ifSilent = silentMs === undefined ? "" : `and ${isSilent(store, silentMs)}`;
    const removed = await sql.get(`delete from instances where id = ? ${ifSilent} returning id`, [id]);
    if (removed === undefined) return false;
    await sql.run("update runs set instance = null where instance = ? and outcome is null", [id]);
    await sql.announce("nonet_freed", id);
    return true;
  });
}
