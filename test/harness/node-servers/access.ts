import type { Blueprint, Inventory } from "#core/cluster/cluster.ts";
import type { Services } from "#core/run/services.ts";
import { OpsError, type Failure } from "#core/util/errors.ts";
import { Secret } from "#core/util/secret.ts";
import type { CallOptions, FencingToken } from "#core/cluster/target.ts";
import type { NodeAccess } from "#bot/bot.ts";
import { PersistentConnection } from "#ssh/connection.ts";
import { scriptError } from "#ssh/script-errors.ts";

/** A call of a simulated node, sent as JSON over SSH. */
export interface NodeCall {
  /** A method of `Target`, or a port scan. */
  readonly method: "read" | "check" | "apply" | "scan";
  /** Its first argument. */
  readonly input: unknown;
  readonly fencingToken?: FencingToken | undefined;
  /** The cluster of the node, where the answer depends on other nodes. */
  readonly cluster?: { readonly blueprint: Blueprint | undefined; readonly inventory: Inventory | undefined };
  /** The address that a port scan comes from. */
  readonly scanFrom?: string;
}

/** Calls take milliseconds, unless a test has stopped the server. */
const timeoutMs = 30_000;

/** Connects a bot to simulated nodes in another process, by the port of each, over the bot's own SSH client. */
export function nodeServerAccess(ports: Readonly<Record<string, number>>): NodeAccess {
  return async (state, current, _onRoundTrip, cloud) => {
    const { privateKey: key } = await state.vault.botKey();
    const connections = new Map<string, PersistentConnection>();
    const connectionTo = (node: string, hostKey: string): PersistentConnection => {
      const endpoint = { node, host: "127.0.0.1", port: ports[node] ?? 0, user: "root", key, hostKey };
      const connection = connections.get(node) ?? new PersistentConnection(endpoint, [], () => {});
      connections.set(node, connection);
      return connection;
    };
    const clusterOf = async (name: string) => ({
      blueprint: await state.clusters.blueprint(name),
      inventory: await state.clusters.inventory(name),
    });
    const connect: Services["connect"] = (cluster, { name: node, hostKey }) => {
      const connection = connectionTo(node, hostKey);
      const noStreams = () => {
        throw new TypeError("Simulated nodes in another process have no streams.");
      };
      return {
        node,
        ping: ({ signal, deadlineMs = timeoutMs }) => connection.pulse({ signal, deadlineMs, silenceMs: deadlineMs }),
        async read(facts, options) {
          // A function cannot be sent, so facts that bring their answer along get it here.
          const input = facts.filter(({ simulate }) => simulate === undefined);
          const request = { method: "read", input, cluster: await clusterOf(cluster) } as const;
          const values = (await call(connection, request, options)) as unknown[];
          return facts.map((fact) => (fact.simulate ? fact.parse(fact.simulate(node)) : values.shift())) as never;
        },
        async check(input, options) {
          const request = { method: "check", input, cluster: await clusterOf(cluster) } as const;
          const states = (await call(connection, request, options)) as (object | null)[];
          return states.map((found) => found ?? undefined);
        },
        async apply(input, { fencingToken, ...options }) {
          await call(connection, { method: "apply", input, fencingToken }, options);
        },
        stream: noStreams,
        pipe: noStreams,
      };
    };
    const scan: Services["portScanner"]["scan"] = async (input, signal) => {
      const { clusters, scanFrom } = current();
      const [cluster] = clusters;
      const [connection] = connections.values();
      if (cluster === undefined || connection === undefined || scanFrom === null) return null;
      const request = { method: "scan", input, scanFrom, cluster: await clusterOf(cluster.name) } as const;
      return (await call(connection, request, { signal })) as never;
    };
    const close = () => connections.forEach((connection) => connection.close());
    return { connect, portScanner: { scan }, cloud, close };
  };
}

async function call(connection: PersistentConnection, request: NodeCall, options: CallOptions): Promise<unknown> {
  const { node } = connection;
  const { signal, deadlineMs = timeoutMs } = options;
  const job = { script: "", stdin: toPlainJson(request), keep: 16 * 1024 * 1024 };
  const { exit, stdout } = await connection.run(job, { signal, deadlineMs, silenceMs: deadlineMs });
  if (exit.kind !== "exit") {
    const state = request.method === "apply" ? "The operation may be partly done." : "Nothing was changed.";
    throw scriptError(exit, { node, doing: request.method, state, output: "", secrets: [] });
  }
  const { value, failure } = JSON.parse(stdout) as { readonly value?: unknown; readonly failure?: Failure };
  if (failure !== undefined) throw new OpsError({ node, ...failure });
  return value;
}

/** JSON with the values of secrets, as real nodes receive them. Of an operation, simulated nodes need only the name. */
export function toPlainJson(value: unknown): string {
  // `Secret.toJSON` has already hidden the value that the replacer receives.
  return JSON.stringify(value, function (this: Record<string, unknown>, key, plain: unknown) {
    const original = this[key];
    if (original instanceof Secret) return original.reveal();
    return key === "operation" && typeof original === "object" ? { name: (original as { name: string }).name } : plain;
  });
}
