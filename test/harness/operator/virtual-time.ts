import { createHook } from "node:async_hooks";
import { syncBuiltinESMExports } from "node:module";
import { DatabaseSync } from "node:sqlite";
import timers from "node:timers/promises";

const real = { Date, setTimeout, setInterval, clearTimeout, delay: timers.setTimeout };

/** Milliseconds since the start, which never go back, and what makes a date of them. */
let [elapsed, epoch] = [0, 0];
let isHeld = false;
const readDate = () => epoch + elapsed;

/** In the order in which they were set. */
const pending = new Set<Timer>();

/** What callers use of Node's `Timeout`. */
class Timer {
  due = 0;
  readonly #act: () => void;
  readonly #ms: number;
  readonly #repeats: boolean;

  constructor(act: () => void, ms: number, repeats: boolean) {
    [this.#act, this.#ms, this.#repeats] = [act, Math.max(1, Math.ceil(ms) || 1), repeats];
    this.refresh();
  }

  refresh(): this {
    this.due = elapsed + this.#ms;
    pending.add(this);
    return this;
  }

  fire(): void {
    if (!pending.delete(this)) return;
    if (this.#repeats) this.refresh();
    this.#act();
  }

  ref = () => this;
  unref = () => this;
  hasRef = () => false;
  [Symbol.dispose] = () => void pending.delete(this);
}

const createSetter =
  (repeats: boolean) =>
  (act: (...values: unknown[]) => void, ms = 0, ...values: unknown[]) =>
    isHeld
      ? (repeats ? real.setInterval : real.setTimeout)(act, ms, ...values)
      : new Timer(() => act(...values), ms, repeats);

const clearTimer = (timer?: Timer | NodeJS.Timeout) =>
  timer instanceof Timer ? void pending.delete(timer) : real.clearTimeout(timer);

const delay = (ms = 0, value?: unknown, { signal }: { readonly signal?: AbortSignal } = {}) =>
  new Promise((resolve, reject) => {
    signal?.throwIfAborted();
    const abort = () => {
      clearTimeout(timer);
      reject(new DOMException("The operation was aborted", "AbortError"));
    };
    const timer = setTimeout(() => {
      signal?.removeEventListener("abort", abort);
      resolve(value);
    }, ms);
    signal?.addEventListener("abort", abort, { once: true });
  });

const timedOut = new DOMException("The operation was aborted due to timeout", "TimeoutError");

function createTimeoutSignal(ms: number): AbortSignal {
  const controller = new AbortController();
  setTimeout(() => controller.abort(timedOut), ms).unref();
  return controller.signal;
}

/** The store asks SQLite for the time of leases and retries. */
function replaceSqliteClock(): void {
  const known = new WeakSet<DatabaseSync>();
  const prepare = Reflect.get(DatabaseSync.prototype, "prepare");
  DatabaseSync.prototype.prepare = function (this: DatabaseSync, ...statement) {
    if (!known.has(this)) this.function("unixepoch", (_modifier) => readDate() / 1000);
    known.add(this);
    return prepare.apply(this, statement);
  };
}

function replaceClocks(): void {
  Object.assign(globalThis, {
    setTimeout: createSetter(false),
    setInterval: createSetter(true),
    clearTimeout: clearTimer,
    clearInterval: clearTimer,
    Date: new Proxy(real.Date, {
      construct: (target, values, kind) => Reflect.construct(target, values.length > 0 ? values : [readDate()], kind),
    }),
  });
  real.Date.now = readDate;
  const begun = Math.ceil(performance.now());
  performance.now = () => begun + elapsed;
  AbortSignal.timeout = createTimeoutSignal;
  Object.assign(timers, { setTimeout: delay });
  syncBuiltinESMExports();
  replaceSqliteClock();
}

/** Requests to the system, such as `FSReqPromise` and `ConnectWrap`, and work for the next turn of the event loop. */
const isWork = (resource: string): boolean => /Req|Connect|Write|Shutdown|Immediate/.test(resource);

/** Work of other threads that `process.getActiveResourcesInfo` does not list: pictures, keys, signatures and whole files. */
const otherThreads = new Set<unknown>();
let onThreadsIdle: (() => void) | undefined;

function endThreadWork(work: unknown): void {
  if (otherThreads.delete(work) && otherThreads.size === 0) onThreadsIdle?.();
}

/** The async resources of drawing a picture, and of `readFile` and `writeFile`. */
const threadResources = new Set(["napi_rs_async_work", "FSREQCALLBACK"]);

function followPicturesAndFiles(): void {
  const hooks = {
    init: (id: number, type: string) => void (threadResources.has(type) && otherThreads.add(id)),
    after: endThreadWork,
    trackPromises: false,
  };
  createHook(hooks).enable();
}

function followKeys(): void {
  for (const name of ["generateKey", "importKey", "exportKey", "sign", "verify", "digest"] as const) {
    const begin = crypto.subtle[name].bind(crypto.subtle) as (...values: unknown[]) => Promise<unknown>;
    Reflect.set(crypto.subtle, name, (...values: unknown[]) => {
      const work = begin(...values);
      otherThreads.add(work);
      return work.finally(() => endThreadWork(work));
    });
  }
}

/** What is written to a loopback socket can be read in the next turn, so two turns without an event leave nothing on its way. */
async function waitUntilIdle(): Promise<void> {
  for (let [idleTurns, seen] = [0, -1]; idleTurns < 2;) {
    while (otherThreads.size > 0) await new Promise<void>((resolve) => (onThreadsIdle = resolve));
    await timers.setImmediate();
    const { events } = performance.nodeTiming.uvMetricsInfo;
    idleTurns = events === seen ? idleTurns + 1 : 0;
    if (idleTurns === 2 && (otherThreads.size > 0 || process.getActiveResourcesInfo().some(isWork))) idleTurns = 0;
    seen = events;
  }
}

function fireNextTimers(): void {
  let next = Infinity;
  for (const { due } of pending) next = Math.min(next, due);
  if (next === Infinity) return;
  elapsed = next;
  for (const timer of [...pending].filter(({ due }) => due === next)) timer.fire();
}

/**
 * Does something in a time that stands still while the process works, and jumps to the next timer when it has nothing to do. All
 * clocks and timers are replaced for good, so it takes a process of its own, which must also hold all servers that it talks to.
 */
export async function runInVirtualTime<T>(work: () => Promise<T>): Promise<T> {
  epoch = Date.now();
  replaceClocks();
  followPicturesAndFiles();
  followKeys();
  let isOver = false;
  const result = work().finally(() => (isOver = true));
  const advance = async () => {
    while (!isOver) {
      await (isHeld ? real.delay(20) : waitUntilIdle());
      if (!isHeld) fireNextTimers();
    }
  };
  return (await Promise.all([result, advance()]))[0];
}

/** Sets the date, in milliseconds since 1970. Timers keep the time that they have left. */
export const setVirtualDate = (at: number): void => void (epoch = at - elapsed);

/** Stops virtual time for work with another process, whose timers are real ones. */
export async function holdVirtualTime<T>(work: () => Promise<T>): Promise<T> {
  isHeld = true;
  return work().finally(() => (isHeld = false));
}
