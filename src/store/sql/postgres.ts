import { BackendPostgres } from "openworkflow/postgres";
import postgres from "postgres";
import { OpsError } from "#core/util/errors.ts";
import type { Secret } from "#core/util/secret.ts";
import { connect } from "./connections.ts";
import { toPostgres, pendingMigrations } from "./migrations.ts";
import { storeFullError, storeUnusableError, type Row, type Sql, type Store, type Transaction } from "./store.ts";
import type { Backend } from "./backend.ts";

/** An arbitrary advisory lock: one process at a time migrates the store. */
const migrationLock = 7_061_995;

/** `PostgreSQL 15.3 at postgres://host/nonet, TLSv1.3, certificate checked`. @throws OpsError `store_unusable` when it cannot be reached. */
export async function describePostgres(url: Secret<string>): Promise<string> {
  const pool = connect(url, { types });
  try {
    const row = await requireReachable(url, createStatements(pool).get("show server_version"));
    const tls = await createStatements(pool).get(
      "select version from pg_stat_ssl where pid = pg_backend_pid() and ssl",
    );
    return `PostgreSQL ${String(row?.["server_version"])} at ${nameOf(url)}, ${describeTls(tls, pool.options.ssl)}`;
  } finally {
    await pool.end();
  }
}

/**
 * Opens the store in the database at `url` and migrates it, which `report` tells people.
 * @throws OpsError `store_too_new` when a newer version wrote it, `store_unusable` when it cannot be reached.
 */
export async function openPostgres(
  url: Secret<string>,
  report: (line: string) => void = () => undefined,
): Promise<Store> {
  const name = nameOf(url);
  const pool = connect(url, { types });
  const sql = createStatements(pool);
  const transaction = <T>(work: (transaction: Transaction) => Promise<T>) => transact(pool, work);
  try {
    const migrated = transaction((sql) => migrate(sql, name, report));
    await requireReachable(url, migrated);
  } catch (error) {
    await pool.end();
    throw error;
  }
  return {
    kind: "postgres",
    name,
    now: "cast(extract(epoch from clock_timestamp()) * 1000 as bigint)",
    all: (...query) => explainOutage(name, () => sql.all(...query)),
    get: (...query) => explainOutage(name, () => sql.get(...query)),
    run: (...query) => explainOutage(name, () => sql.run(...query)),
    transaction: (work) => explainOutage(name, () => transaction(work)),
    size: async () => {
      const row = await explainOutage(name, () => sql.get("select pg_database_size(current_database()) as used"));
      return { used: Number(row?.["used"]), free: null };
    },
    listen: async (channel, onMessage, onGap) => {
      await pool.listen(channel, onMessage, onGap);
    },
    openBackend: () => openBackend(transaction, url),
    close: () => pool.end(),
  };
}

/** The client checks a certificate unless it is told not to (https://github.com/porsager/postgres, "SSL"). */
function describeTls(tls: Row | undefined, mode: unknown): string {
  if (tls === undefined) return "not encrypted";
  const isChecked = !["require", "allow", "prefer"].includes(String(mode));
  return `${String(tls["version"])}, certificate ${isChecked ? "checked" : "not checked: use sslmode=verify-full"}`;
}

/** Numbers as numbers: no column of the store exceeds a double. */
const types = { number: { to: 20, from: [20, 1700], serialize: String, parse: Number } };

/** `postgres://host/nonet`: neither user nor password. */
function nameOf(url: Secret<string>): string {
  const { protocol, host, pathname } = new URL(url.reveal());
  return `${protocol}//${host}${pathname}`;
}

async function requireReachable<T>(url: Secret<string>, firstQuery: Promise<T>): Promise<T> {
  try {
    return await firstQuery;
  } catch (cause) {
    // Errors of the server, the network and certificates have a code, as our own do.
    if (cause instanceof OpsError || !(cause instanceof Error && "code" in cause)) throw cause;
    const hint = cause.message.includes("unsupported startup parameter")
      ? "DATABASE_URL must point directly to PostgreSQL. PgBouncer and other pools share connections, and Nonet needs its own."
      : "Check DATABASE_URL, and that the server runs and accepts connections from this machine.";
    throw storeUnusableError(nameOf(url), cause, hint);
  }
}

async function migrate(sql: Transaction, name: string, report: (line: string) => void): Promise<void> {
  // A bot that starts has much else to do, and on a busy computer it takes seconds from one statement to the next.
  await sql.run("set local idle_in_transaction_session_timeout = '30s'");
  await sql.run("select pg_advisory_xact_lock(?)", [migrationLock]);
  await sql.run("create table if not exists nonet_store (version bigint not null)");
  // In SQLite the body of a trigger is part of it; here it is a function.
  await sql.run(`create or replace function append_only() returns trigger language plpgsql
    as $$ begin raise exception 'append-only'; end $$`);
  const row = await sql.get("select version from nonet_store");
  if (row === undefined) await sql.run("insert into nonet_store values (0)");
  const format = Number(row?.["version"] ?? 0);
  const migrations = pendingMigrations(name, format);
  if (format > 0 && migrations.length > 0)
    report(`Upgrading the store ${name} from format ${format} to ${format + migrations.length} …`);
  for (const [migration, version] of migrations) {
    await sql.run(toPostgres(migration));
    await sql.run("update nonet_store set version = ?", [version]);
  }
}

function createStatements(pool: postgres.ISql): Sql {
  const all: Sql["all"] = async (text, params = []) => {
    let count = 0;
    const numbered = text.replaceAll("?", () => `$${(count += 1)}`);
    // Several statements at once, as in a migration, must be sent unprepared and without parameters.
    return pool.unsafe<Row[]>(numbered, [...params], { prepare: params.length > 0 });
  };
  return {
    all,
    get: async (text, params) => (await all(text, params))[0],
    run: async (text, params) => void (await all(text, params)),
  };
}

async function transact<T>(pool: postgres.Sql, work: (transaction: Transaction) => Promise<T>): Promise<T> {
  const connection = await pool.reserve();
  const sql = createStatements(connection);
  try {
    await sql.run("begin");
    const value = await work({ ...sql, announce: (...message) => sql.run("select pg_notify(?, ?)", message) });
    await sql.run("commit");
    return value;
  } catch (error) {
    // A lost connection has ended its transaction already.
    await sql.run("rollback").catch(() => undefined);
    throw error;
  } finally {
    connection.release();
  }
}

/** Turns errors of an unreachable or read-only server, or of one with a full disk, into an `OpsError`. */
async function explainOutage<T>(name: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    if (cause instanceof postgres.PostgresError && cause.code === diskFull) throw storeFullError(name, cause);
    const isReadOnly = cause instanceof postgres.PostgresError && cause.code === readOnly;
    if (!isReadOnly && !isConnectionLoss(cause)) throw cause;
    throw new OpsError({
      code: "store_away",
      message: `The store ${name} is ${isReadOnly ? "read-only" : "unreachable"}.`,
      state: "Unfinished runs are kept.",
      hint: "Check the database server. Unfinished runs resume automatically once it is back.",
      cause,
    });
  }
}

/** PostgreSQL's `disk_full`. */
const diskFull = "53100";
/** `read_only_sql_transaction`: the server is a standby, or its provider has closed it for writes because its disk is nearly full. */
const readOnly = "25006";

function isConnectionLoss(error: unknown): boolean {
  if (error instanceof postgres.PostgresError) return ["FATAL", "PANIC"].includes(error.severity);
  // One for each address of a host that has several, such as `localhost`.
  if (error instanceof AggregateError) return error.errors.every(isConnectionLoss);
  return error instanceof Error && "errno" in error;
}

/** OpenWorkflow has a schema of its own; two processes must not migrate it at the same time. */
async function openBackend(transaction: Store["transaction"], url: Secret<string>): Promise<Backend> {
  await transaction(async (sql) => {
    await sql.run("select pg_advisory_xact_lock(?)", [migrationLock]);
    await sql.run("set local idle_in_transaction_session_timeout = 0");
    await (await BackendPostgres.connect(url.reveal())).stop();
  });
  return BackendPostgres.fromPool(connect(url, { transform: { column: { from: postgres.toCamel } } }));
}

/** Queries a store without migrating it. */
export async function peekAtPostgres<T>(url: Secret<string>, read: (sql: Sql) => Promise<T>): Promise<T | null> {
  const pool = connect(url, { types });
  try {
    const sql = createStatements(pool);
    const table = await requireReachable(url, sql.get("select to_regclass('nonet_store') as name"));
    return table?.["name"] === null ? null : await read(sql);
  } finally {
    await pool.end();
  }
}
