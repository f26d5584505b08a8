import postgres from "postgres";
import type { Secret } from "../../core/secret.ts";

/** Connections for single statements, and as many for transactions; `?max=` in the address says otherwise. */
const poolSize = 5;

type Options = postgres.Options<Record<string, postgres.PostgresType>>;

const defaults: Options = {
  onnotice: () => undefined,
  // Seconds between attempts to connect. The library's own grow to twenty, and this instance would count as dead.
  backoff: () => 0.5 + Math.random() / 2,
  // A process that froze in a transaction must not block the one that takes over.
  connection: { application_name: "nonet", idle_in_transaction_session_timeout: 3000 },
};

/**
 * Creates a client that connects at its first statement. A connection from `reserve` is for one transaction: once it is
 * lost, every further statement on it fails.
 */
export function connect(url: Secret<string>, options: Options): postgres.Sql {
  const open = (more: Options) => postgres(url.reveal(), { ...defaults, ...options, ...more });
  const asked = new URL(url.reveal()).searchParams.get("max") ?? "";
  const size = /^[1-9]\d?$/.test(asked) ? Number(asked) : poolSize;
  const [listener, shared, reserved] = [
    open({ max: 1, fetch_types: false }),
    createSharedPool(open, size),
    createTransactionPool(open, size),
  ];
  const own = {
    listen: listener.listen.bind(listener),
    reserve: reserved.reserve,
    end: async () => void (await Promise.all([listener.end({ timeout: 1 }), shared.end(), reserved.end()])),
  };
  return new Proxy(listener, {
    apply: (_target, _this, given): unknown => Reflect.apply(shared.getClient(), undefined, given),
    get: (_target, key): unknown => Reflect.get(Object.hasOwn(own, key) ? own : shared.getClient(), key),
  });
}

/**
 * A client for single statements, which is replaced when one of its connections ends. The library would hand the error of a lost
 * connection to the next statement on it, however much later (https://github.com/porsager/postgres/issues/1223).
 */
function createSharedPool(open: (more: Options) => postgres.Sql, size: number) {
  let hasEnded = false;
  const create = (): postgres.Sql => {
    const client = open({
      max: size,
      max_lifetime: null,
      // No such statement has an array, and a connection that is lost while the library asks for their types ends the process.
      fetch_types: false,
      onclose: () => {
        if (current !== client || hasEnded) return;
        current = create();
        void client.end({ timeout: 1 });
      },
    });
    return client;
  };
  let current = create();
  return {
    getClient: (): postgres.Sql => current,
    end: (): Promise<void> => {
      hasEnded = true;
      // Without a timeout (in seconds) the library waits forever for a connection that was lost in mid-statement.
      return current.end({ timeout: 1 });
    },
  };
}

/**
 * Lends clients of one connection each to one transaction at a time. The library's own `reserve` may wait forever after a
 * connection was lost (https://github.com/porsager/postgres/issues/1195), and its `begin` may let other statements into
 * the transaction (https://github.com/porsager/postgres/issues/823).
 */
function createTransactionPool(open: (more: Options) => postgres.Sql, size: number) {
  const clients = new Set<postgres.Sql>();
  const free: postgres.ReservedSql[] = [];
  const waiting: ((client: postgres.ReservedSql) => void)[] = [];
  let hasEnded = false;

  const offer = (client: postgres.ReservedSql) => {
    const next = waiting.shift();
    if (next === undefined) free.push(client);
    else next(client);
  };
  const add = () => {
    const client = open({
      max: 1,
      max_lifetime: null,
      onclose: () => {
        // Otherwise it would connect again and continue outside of the transaction.
        void client.end({ timeout: 0 });
        if (!clients.delete(client) || hasEnded) return;
        if (free.includes(reserved)) free.splice(free.indexOf(reserved), 1);
        add();
      },
    });
    const reserved = Object.assign(client, { release: () => clients.has(client) && offer(reserved) });
    clients.add(client);
    offer(reserved);
  };
  for (let count = 0; count < size; count += 1) add();

  return {
    reserve: async () => free.pop() ?? new Promise<postgres.ReservedSql>((resolve) => waiting.push(resolve)),
    end: async () => {
      hasEnded = true;
      await Promise.all([...clients].map((client) => client.end({ timeout: 1 })));
    },
  };
}
