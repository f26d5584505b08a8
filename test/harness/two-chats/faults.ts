import { OpsError, type OpsErrorOptions } from "#core/util/errors.ts";
import type { Services } from "#core/run/services.ts";
import type { NodeAccess } from "#bot/bot.ts";
import type { BatchQuery } from "#core/cluster/batch-facts.ts";
import type { Observed } from "#core/cluster/fact.ts";

/** What is wrong with the demo nodes, by the name of the node. */
export interface NodeFaults {
  /** Nodes that do not answer. */
  readonly unreachable: Set<string>;
  /** The error with which each change of a node fails. */
  readonly changes: Map<string, Omit<OpsErrorOptions, "node">>;
  /** By node and fact, `db2 database state`: what the node reports instead. */
  readonly facts: Map<string, (value: never) => unknown>;
}

export const noFaults = (): NodeFaults => ({ unreachable: new Set(), changes: new Map(), facts: new Map() });

/** Nodes that behave as `faults` says at any time. */
export const faultyAccess =
  (access: NodeAccess, faults: NodeFaults): NodeAccess =>
  async (...given) => {
    const nodes = await access(...given);
    return { ...nodes, connect: (cluster, node) => faultyTarget(nodes.connect(cluster, node), faults) };
  };

function faultyTarget(target: ReturnType<Services["connect"]>, faults: NodeFaults): ReturnType<Services["connect"]> {
  const { node } = target;
  const reach = (): void => {
    if (!faults.unreachable.has(node)) return;
    const message = "192.0.2.7 port 22 cannot be reached over SSH: connect ETIMEDOUT.";
    const hint = "Check that the machine is running and that its firewall lets Nonet in.";
    throw new OpsError({ code: "unreachable", node, message, hint });
  };
  return {
    ...target,
    async ping(options) {
      reach();
      await target.ping(options);
    },
    async check(items, options) {
      reach();
      return target.check(items, options);
    },
    async apply(differences, options) {
      reach();
      const error = faults.changes.get(node);
      if (error !== undefined) throw new OpsError({ ...error, node });
      await target.apply(differences, options);
    },
    async read(facts, options) {
      reach();
      const answers = (await target.read(facts, options)) as readonly unknown[];
      return facts.map(({ name, query }, index) => {
        if (name !== "together")
          return faults.facts.get(`${node} ${name}`)?.(answers[index] as never) ?? answers[index];
        return (answers[index] as readonly Observed<unknown>[]).map((observed, at) => {
          const change = faults.facts.get(`${node} ${(query as readonly BatchQuery[])[at]?.name}`);
          return observed.known && change !== undefined
            ? { known: true, value: change(observed.value as never) }
            : observed;
        });
      }) as never;
    },
  };
}
