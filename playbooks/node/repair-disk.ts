import { z } from "zod";
import { checkDisks, findMoreRoom, percent } from "#cluster/health/alerts/disks.ts";
import { queryRole, readFact } from "#cluster/observation/query-node.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { Disposable, disposableFiles, freedSpace, type Usage } from "#cluster/machine/ops/freed-space.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { SuggestedCommand } from "#core/command/action.ts";
import { NodeName } from "#core/command/option.ts";
import { nodeStep, playbook, type PlanContext } from "#core/run/playbook.ts";
import { formatSize, joinWithAnd, toSingleLine } from "#core/util/format.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { convergeStep } from "../steps/converge-step.ts";
import { loadNode } from "../steps/load-cluster.ts";

const descriptions: Readonly<Record<Disposable, string>> = {
  "old logs": "rotated logs in /var/log",
  "large logs": "the content of current logs over 100 MB",
  journal: "the journal, except its last 50 MB",
  "package cache": "downloaded packages",
  "binary logs": "binary logs that the other database and the backups already have",
};

/** Less is not worth the loss of a log. */
const leastBytes = 1_000_000;

/** Frees space on the system disk of a node, without touching what sites or databases need. */
export const repairDisk = playbook({
  name: "repair disk",
  summary: "Free space on a node: logs, downloaded packages, and binary logs that nothing needs",
  access: "operator",
  input: clusterInput.extend({ node: NodeName }),
  risk: "reversible",
  impact: "No outage expected.",

  async plan(context, input) {
    const { cluster, node } = await loadNode(context.services, input);
    const sizes = await readFact(context, cluster, node, disposableFiles, 180_000);
    const kinds = Disposable.options.filter((kind) => sizes[kind].bytes >= leastBytes);
    if (kinds.length === 0) return { summary: `${node.name} has nothing that is safe to delete.` };
    const total = formatSize(kinds.reduce((sum, kind) => sum + sizes[kind].bytes, 0));
    return {
      summary: `Frees about ${total} on ${node.name}: ${joinWithAnd(kinds.map((kind) => `${kind} ${describeUsage(sizes[kind])}`))}.`,
      // Packages can be downloaded again.
      losses: kinds
        .filter((kind) => kind !== "package cache")
        .map((kind) => ({ kind: "log", name: `${descriptions[kind]} on ${node.name}` })),
      // Without the sizes, which grow while the plan waits for its approval.
      changes: kinds.map((kind) => ({
        node: node.name,
        operation: freedSpace.name,
        key: kind,
        changes: [{ field: descriptions[kind], have: "kept", want: "deleted" }],
      })),
    };
  },

  async run(run, input) {
    const { cluster, node } = await loadNode(run.services, input);
    const kinds = Disposable.options.filter((kind) => run.coverage?.plan?.changes.some(({ key }) => key === kind));
    for (const kind of kinds) {
      const step = nodeStep(node, `free ${kind}`, `Delete ${kind}`);
      await convergeStep(run, cluster, node, step, desiredItem(freedSpace, { kind, by: run.id }));
    }
    const step = { ...nodeStep(node, "room", "Read the free space"), value: Room };
    const { state, next } = await run.step(step, async (context) => {
      const value = await readRoom(context, cluster, node);
      return { sentence: `${value.state}.`, value };
    });
    const done =
      kinds.length === 0
        ? `${node.name} has nothing that is safe to delete`
        : `Deleted ${joinWithAnd(kinds)} on ${node.name}`;
    return {
      ok: next.length === 0,
      verdict: `${done}; ${next.length === 0 ? "" : "the disk is still too full: "}${state}.`,
      next,
    };
  },
});

function describeUsage({ bytes, largest }: Usage): string {
  const paths = largest.map((path) => toSingleLine(path)).join(", ");
  return paths === "" ? formatSize(bytes) : `${formatSize(bytes)} (largest: ${paths})`;
}

/** How full the system disk is, and what helps if that is still too much. */
const Room = z.object({ state: z.string(), next: z.array(SuggestedCommand) });

async function readRoom(context: PlanContext, cluster: Cluster, node: Node): Promise<z.infer<typeof Room>> {
  const replies = await queryRole(context, cluster, node.role, { observed: fileSystems });
  const own = valueIfKnown(replies.find((reply) => reply.node.name === node.name)?.observed)?.find(
    ({ path }) => path === "/",
  );
  const inspect = { command: `/inspect disk ${cluster.blueprint.name} ${node.name}`, label: "Show what is large" };
  if (own === undefined) return { state: "its disk cannot be read", next: [inspect] };
  const state = `${percent(own.bytes)} % of the disk is used, and ${formatSize(own.bytes.free)} is free`;
  const isFull = checkDisks(node.name, { known: true, value: [own] }).alerts.length > 0;
  return { state, next: isFull ? [inspect, findMoreRoom(cluster, node, replies)] : [] };
}
