import { observeValue } from "#cluster/observation/query-node.ts";
import type { Blueprint, NodePlan } from "#core/cluster/cluster.ts";
import type { CloudNode } from "#core/cluster/cloud.ts";
import { joinWithAnd } from "#core/util/format.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";

/**
 * Removes Linode's Cloud Firewalls from a machine that is set up from the beginning: an account's default one lets in SSH on
 * port 22 only, and nodes have their own rules. Returns a sentence about it for the step, empty if there were none.
 */
export async function removeFirewalls({ cloud }: Services, id: number, context: PlanContext): Promise<string> {
  const removed = await cloud.removeFirewalls(id, context);
  if (removed.length === 0) return "";
  return ` Linode's firewall in front of it (${joinWithAnd(removed)}) was removed, because each node has its own firewall.`;
}

/** How long a node that is set up may take to answer, in milliseconds. */
const answerMs = 15_000;

/** Whether a machine was set up before and can be reached. A Cloud Firewall in front of such a node is meant to be there. */
export async function isInService(
  context: PlanContext,
  blueprint: Blueprint,
  plan: NodePlan,
  machine: CloudNode & { readonly booted: boolean },
): Promise<boolean> {
  const { services, signal } = context;
  const known = (await services.clusters.inventory(blueprint.name))?.nodes[plan.name];
  if (known?.linodeId !== machine.id || known.sshPort === 22) return false;
  // It was off, so that it cannot answer yet.
  if (machine.booted) return true;
  const ping = () =>
    services.connect(blueprint.name, { name: plan.name, ...known }).ping({ signal, deadlineMs: answerMs });
  return (await observeValue(context, ping)).known;
}
