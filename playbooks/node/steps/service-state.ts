import { convergeNode } from "../../../src/cluster/checks/collect/query-node.ts";
import { movableResources } from "../../../src/cluster/checks/movable-resources.ts";
import { drainBan, drainMarkItem } from "../../../src/cluster/ops/drain.ts";
import { peerOf, type Cluster, type Node } from "../../../src/core/cluster/cluster.ts";
import { desiredItem } from "../../../src/core/cluster/operation.ts";
import type { Drain } from "../../../src/core/cluster/temporary-rules.ts";
import type { PlannedChange } from "../../../src/core/run/plan.ts";
import { nodeStep, type PlanContext, type Run } from "../../../src/core/run/playbook.ts";
import {
  applyRules,
  describeLength,
  planRules,
  type OrderInput,
  type RuleChange,
} from "../../firewall/steps/change-rules.ts";
import { isPairRole } from "../../steps/load-cluster.ts";
import { updateInventory } from "../../steps/machines/create.ts";
import { findSilence } from "./return-to-service.ts";

// Whether a node is drained is kept twice: in the inventory for Nonet, and in the cluster, which ends it in time without the bot.

const toRuleChange = ({ name: node }: Node, drain: Drain | undefined): RuleChange => ({
  role: "lb",
  removes: (rule) => rule.kind === "drain" && rule.node === node,
  ...(drain && { adds: { kind: "drain", node, ...drain } }),
});

/** The changes that drain a node or, without `drain`, return it to service. */
export async function planServiceState(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  drain?: Drain,
  input?: OrderInput,
) {
  const change = {
    field: "state",
    have: node.drain === undefined ? "in service" : "drained",
    want: input === undefined ? "back in service" : `drained ${describeLength(input)}`,
  };
  const own: PlannedChange = { node: node.name, operation: "service state", key: node.name, changes: [change] };
  if (node.role !== "web") return { changes: [own], note: "" };
  const { changes, note } = await planRules(context, cluster, toRuleChange(node, drain));
  return { changes: [own, ...changes], note };
}

/** Drains a node that is not active or, without `drain`, ends that. Returns the load balancers that did not answer. */
export async function setServiceState(
  run: Run,
  cluster: Cluster,
  node: Node,
  drain: Drain | undefined,
): Promise<string[]> {
  // Nonet knows of a drain for as long as any part of it may be in place.
  if (drain !== undefined) await saveDrain(run, cluster, node, drain);
  const lacking = node.role === "web" ? await applyRules(run, cluster, toRuleChange(node, drain)) : [];
  await setBan(run, cluster, node, drain);
  if (drain === undefined) await saveDrain(run, cluster, node, drain);
  return lacking;
}

function saveDrain(run: Run, { blueprint }: Cluster, { name }: Node, drain: Drain | undefined): Promise<void> {
  return run.step({ name: "save drain", title: `Save the state of ${name}`, node: name }, async ({ services }) => {
    await updateInventory(services, blueprint.name, (inventory) => {
      const known = inventory.nodes[name];
      if (known === undefined) return inventory;
      const { drain: _before, ...machine } = known;
      return { ...inventory, nodes: { ...inventory.nodes, [name]: { ...machine, ...(drain && { drain }) } } };
    });
    return { sentence: drain === undefined ? "In service." : "Drained.", changed: 1 };
  });
}

async function setBan(run: Run, cluster: Cluster, node: Node, drain: Drain | undefined): Promise<void> {
  const peer = peerOf(cluster, node);
  if (peer === undefined || !isPairRole(node.role)) return;
  const { resource, promoted } = movableResources[node.role];
  const ban = desiredItem(drainBan, {
    resource,
    promoted,
    node: drain ? node.name : null,
    until: drain?.until ?? null,
  });
  const title = drain ? "Forbid the active role" : "Allow the active role";
  await run.step(nodeStep(node, "drain ban", title), async (context) => {
    const [isOwnSilent, isPeerSilent] = await Promise.all(
      [node, peer].map(async (one) => (await findSilence(context, cluster, one)) !== null),
    );
    const { changed } = await convergeNode(context, cluster, isPeerSilent ? node : peer, ban, 120_000);
    if (!isOwnSilent) await convergeNode(context, cluster, node, drainMarkItem(drain), 60_000);
    return {
      sentence: `Pacemaker ${drain ? "does not make" : "may make"} ${node.name} active.`,
      changed: changed.length,
    };
  });
}
