import { z } from "zod";
import type { Cluster, Node } from "../src/core/cluster.ts";
import { converge, findDifferences } from "../src/core/converge.ts";
import { toFailure } from "../src/core/errors.ts";
import type { PlannedChange } from "../src/core/plan.ts";
import { runInSequence, playbook, nodeStep, type PlanContext } from "../src/core/playbook.ts";
import { joinWithAnd } from "../src/core/format.ts";
import { firewallStage } from "../src/desired/base.ts";
import { loadCluster } from "./steps/load-cluster.ts";
import { inspectAfter, inspectBefore } from "./steps/compare-inspections.ts";
import { splitIntoLines } from "./steps/build/plan-changes.ts";
import { clusterInput } from "./steps/inspection.ts";

/** Restores the declared firewall rules, running and saved for boot, on one node after the other. */
export const repairFirewall = playbook({
  name: "repair firewall",
  summary: "Restore the declared firewall rules on all nodes that differ",
  access: "operator",
  input: clusterInput,
  risk: "reversible",

  async plan(context, { cluster: name }) {
    const cluster = await loadCluster(context.services, name);
    const found = await Promise.all(cluster.nodes.map((node) => findChanges(context, cluster, node)));
    const changes = found.flatMap((one) => one.changes);
    const failures = found.flatMap(({ failure }) => failure ?? []);
    const nodes = new Set(changes.map(({ node }) => node));
    const skipped =
      failures.length === 0 ? "" : ` Skipped, because their rules could not be read: ${failures.join(" ")}`;
    return {
      summary:
        changes.length === 0
          ? `No changes: the firewall rules are as declared.${skipped}`
          : `Restores the declared firewall rules on ${joinWithAnd([...nodes])}.${skipped}`,
      changes,
    };
  },

  async run(run, { cluster: name }) {
    const { services } = run;
    const cluster = await loadCluster(services, name);
    const before = await inspectBefore(run, cluster.blueprint);
    const due = await run.step(
      { name: "find", title: "Find changed firewalls", value: z.array(z.string()) },
      async (context) => {
        const found = await Promise.all(cluster.nodes.map((node) => findChanges(context, cluster, node)));
        const value = [...new Set(found.flatMap(({ changes }) => changes.map(({ node }) => node)))];
        return { sentence: value.length === 0 ? "None." : `${joinWithAnd(value)}.`, value };
      },
    );
    await runInSequence(
      cluster.nodes.filter((node) => due.includes(node.name)),
      (node) =>
        run.step(nodeStep(node, "repair", "Restore the declared rules"), async ({ signal, shutdownSignal }) => {
          const target = services.connect(name, node);
          const { changed } = await converge(target, [firewallStage(cluster, node)], {
            signal,
            shutdownSignal,
            deadlineMs: 180_000,
          });
          const sentence = changed.length === 0 ? "No changes." : "Restored; a new SSH connection works.";
          return { sentence, changed: changed.length };
        }),
    );
    const after = await inspectAfter(run, cluster, before);
    return {
      ok: true,
      verdict:
        due.length === 0
          ? "No changes: the firewall rules are as declared."
          : `The declared firewall rules are restored on ${joinWithAnd(due)}.`,
      ...after,
    };
  },
});

/** The differing rules of a node; `failure` says why they could not be read. */
async function findChanges(
  { services, signal }: PlanContext,
  cluster: Cluster,
  node: Node,
): Promise<{ readonly changes: readonly PlannedChange[]; readonly failure?: string }> {
  try {
    const target = services.connect(cluster.blueprint.name, node);
    const found = await findDifferences(target, firewallStage(cluster, node).items, { signal, deadlineMs: 30_000 });
    const changes = found.map(({ item: { operation, key }, changes: fields }) => {
      return { node: node.name, operation: operation.name, key, changes: fields.flatMap(splitIntoLines) };
    });
    return { changes };
  } catch (error) {
    signal.throwIfAborted();
    return { changes: [], failure: `${node.name}: ${toFailure(error).message}` };
  }
}
