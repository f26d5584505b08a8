import { chmodSync, closeSync, mkdirSync, openSync } from "node:fs";
import { stat, statfs } from "node:fs/promises";
import { join } from "node:path";
import { DatabaseSync, type StatementSync } from "node:sqlite";
import { BackendSqlite } from "openworkflow/sqlite";
import { storeFullError, storeUnusableError, type Row, type Sql, type Store } from "./store.ts";
import { isDiskFull, upgradeSqlite } from "./upgrade-sqlite.ts";
import { wrapBackend, type Backend } from "./backend.ts";

export const localDiskHint = "Set NONET_STATE_DIR to a folder on a local disk that this user can write to.";

/**
 * Opens the store file in `stateDir`, creates it (0600) if there is none, and migrates it, which `report` tells people.
 * @throws OpsError `store_too_new` when a newer version wrote it, `store_unusable` when it cannot be opened.
 */
export function openSqlite(stateDir: string, report: (line: string) => void): Store {
  const path = join(stateDir, "nonet.db");
  const connection = connect(path);
  try {
    upgradeSqlite(connection, path, report);
  } catch (error) {
    connection.close();
    throw error;
  }
  const sql = createStatements(connection);
  const enqueue = createQueue(path);
  return {
    kind: "sqlite",
    name: path,
    now: "cast(unixepoch('subsec') * 1000 as integer)",
    all: (text, params) => enqueue(() => sql.all(text, params)),
    get: (text, params) => enqueue(() => sql.get(text, params)),
    run: (text, params) => enqueue(() => sql.run(text, params)),
    transaction: (work) =>
      enqueue(async () => {
        connection.exec("begin immediate");
        try {
          // No other process uses this store, so nobody listens.
          const value = await work({ ...sql, announce: () => Promise.resolve() });
          connection.exec("commit");
          return value;
        } catch (error) {
          // Some failures, such as a full disk, have ended the transaction already.
          if (connection.isTransaction) connection.exec("rollback");
          throw error;
        }
      }),
    size: async () => {
      const { bavail, bsize } = await statfs(stateDir);
      return { used: (await stat(path)).size, free: bavail * bsize };
    },
    listen: () => Promise.resolve(),
    openBackend: () => enqueue(async () => queueBackend(BackendSqlite.connect(path), connection, enqueue)),
    close: () => enqueue(() => Promise.resolve(connection.close())),
  };
}

/** Creates the folder of the store, private to this user. */
export function ensureStateDir(stateDir: string): void {
  try {
    mkdirSync(stateDir, { recursive: true, mode: 0o700 });
  } catch (cause) {
    throw storeUnusableError(stateDir, cause, localDiskHint);
  }
}

function connect(path: string): DatabaseSync {
  try {
    // SQLite gives its journal files the mode of the database, so it must be right before the first write.
    closeSync(openSync(path, "a", 0o600));
    chmodSync(path, 0o600);
    const connection = new DatabaseSync(path);
    connection.exec("pragma busy_timeout = 5000; pragma journal_mode = wal; pragma synchronous = full");
    return connection;
  } catch (cause) {
    throw storeUnusableError(path, cause, localDiskHint);
  }
}

/** More than Nonet has; only statements with lists of varying length can fill the cache. */
const maxCachedStatements = 500;

export function createStatements(connection: DatabaseSync): Sql {
  // Compiling a statement takes longer than running it.
  const cache = new Map<string, StatementSync>();
  const prepare = (text: string): StatementSync => {
    const known = cache.get(text);
    if (known !== undefined) return known;
    const mayChangeSchema = !/^\s*(select|insert|update|delete|with)\b/i.test(text);
    if (mayChangeSchema || cache.size >= maxCachedStatements) cache.clear();
    const statement = connection.prepare(text);
    if (!mayChangeSchema) cache.set(text, statement);
    return statement;
  };
  return {
    all: async (text, params = []) => prepare(text).all(...params) as unknown as Row[],
    get: async (text, params = []) => prepare(text).get(...params) as Row | undefined,
    run: async (text, params = []) => void prepare(text).run(...params),
  };
}

type Enqueue = <T>(work: () => Promise<T>) => Promise<T>;

/**
 * Milliseconds after which the event loop gets a turn: hundreds of statements may be queued at once, or follow each other
 * without a pause.
 */
const maxBlockingMs = 5;

/** Runs statements and transactions one after the other, so that no statement gets into another's transaction. */
function createQueue(path: string): Enqueue {
  let last: Promise<unknown> = Promise.resolve();
  let yieldedAt = 0;
  const yieldIfNeeded = async () => {
    if (performance.now() - yieldedAt < maxBlockingMs) return;
    await new Promise((resolve) => void setImmediate(resolve));
    yieldedAt = performance.now();
  };
  return (work) => {
    const result = last
      .then(yieldIfNeeded)
      .then(work)
      .catch((error: unknown) => {
        throw isDiskFull(error) ? storeFullError(path, error) : error;
      });
    last = result.catch(() => undefined);
    return result;
  };
}

/** Puts the calls of the backend into the same queue: its connection would block the process during an open transaction. */
const queueBackend = (backend: Backend, connection: DatabaseSync, enqueue: Enqueue): Backend =>
  wrapBackend(backend, (_name, params, call) =>
    enqueue(() =>
      call(params).catch((error: unknown) => {
        if (!isBusy(error)) throw error;
        // Its connection does not wait for another process, such as one that copies the file. Ours does.
        connection.exec("begin immediate; commit");
        return call(params);
      }),
    ),
  );

/** SQLite's `SQLITE_BUSY`, with all that it stands for. */
const isBusy = (error: unknown): boolean =>
  error instanceof Error && "errcode" in error && Number(error.errcode) % 256 === 5;
