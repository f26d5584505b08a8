import { currentHolder } from "#cluster/pair/checks/readiness.ts";
import { queryFact } from "#cluster/observation/query-node.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { isOnlyEntrance, type Cluster, type Node, peerOf } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { nodeStep, type PlanContext, type HelpfulResult, type Run } from "#core/run/playbook.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { joinSentences } from "../join-text.ts";
import { bootNode, returnToService } from "../maintenance/return-to-service.ts";
import { findProviderMachine } from "../load-cluster.ts";
import { withOutageMeasurement } from "../measure-outage.ts";
import type { Condition } from "../wait-until-true.ts";
import { waitForCondition } from "../wait-until-true.ts";
import { withNagiosDowntime } from "../admin/with-nagios-downtime.ts";
import { hasOnlyGoodCopy } from "../pair/sync-record.ts";
import { entranceOutage } from "../balancer/no-floating-address.ts";

/** What is lost with the memory of a machine, and what is not. */
const losses: Record<Node["role"], string> = {
  db: "Writes that were acknowledged are kept.",
  nfs: "Writes that were acknowledged are kept.",
  lb: "Open connections through it close.",
  web: "Requests in progress on it fail; the other web servers keep serving.",
  admin: "Nagios and the third quorum vote of all pairs are unavailable meanwhile.",
};

/**
 * The plan for a machine that runs, but does not answer: its power is cut and it boots again, as its peer would do it.
 * @throws OpsError `is_off` when Linode does not say that it runs
 */
export async function planPowerRestart(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  silence: string,
): Promise<PlanDetails> {
  const { name } = cluster.blueprint;
  const { status } = await findProviderMachine(context, cluster, node);
  if (status !== "running") {
    throw new OpsError({
      code: "is_off",
      node: node.name,
      message: `It does not answer, and Linode reports its machine as ${status}.`,
      hint: `Boot it and return it to service: ${findWayOut("off", name, node.name).command}.`,
    });
  }
  const change = { field: "power", have: "on, but not answering", want: "off, then on" };
  return {
    summary: joinSentences(
      `${node.name} does not answer (${silence}). Cuts its power through Linode, boots it again and returns it to service.`,
      await describeEffects(context, cluster, node),
    ),
    changes: [{ node: node.name, operation: "machine", key: node.name, changes: [change] }],
  };
}

async function describeEffects(context: PlanContext, cluster: Cluster, node: Node): Promise<string> {
  if (isOnlyEntrance(cluster, node)) return entranceOutage;
  if (await hasOnlyGoodCopy(context, cluster, node)) {
    return "It has the only good copy of the data, so its peer does not take over: the pair's service is down until the node is back.";
  }
  return joinSentences(await describePeer(context, cluster, node), losses[node.role]);
}

async function describePeer(context: PlanContext, cluster: Cluster, node: Node): Promise<string> {
  const peer = peerOf(cluster, node);
  if (peer === undefined) return "";
  const status = await queryFact(context, cluster, peer, pairStatus);
  if (!status.known)
    return `${peer.name} does not answer either, so the pair's service is down until ${node.name} is back.`;
  const holder = currentHolder(status.value);
  if (holder === undefined) return `Neither it nor ${peer.name} is active now.`;
  return holder === node.name ? `${peer.name} takes over meanwhile.` : `${peer.name} stays active.`;
}

/** Longest time for a machine to be off, and for its peer to take over, in milliseconds. */
export const takeoverMs = 300_000;

/** Restarts a machine that does not answer by its power, lets its peer take over meanwhile, and returns it to service. */
export function restartByPower(run: Run, cluster: Cluster, node: Node): Promise<HelpfulResult> {
  const { services } = run;
  const peer = peerOf(cluster, node);
  const work = async (): Promise<HelpfulResult> => {
    await run.step(nodeStep(node, "cut", "Cut the power"), async (context) => {
      await services.cloud.shutdown(node.linodeId, context);
      return { sentence: `${node.name} is off.`, changed: 1 };
    });
    if (peer === undefined || isOnlyEntrance(cluster, node)) return returnToService(run, cluster, node);
    const step = { name: "take over", title: `Wait until ${peer.name} is active`, node: peer.name };
    const takeover = await waitForCondition(
      run,
      step,
      (context) => checkTakeover(context, cluster, node, peer),
      takeoverMs,
    );
    if (takeover.ok) return returnToService(run, cluster, node);
    await bootNode(run, cluster, node);
    const next = findWayOut("silent", cluster.blueprint.name, peer.name);
    return { ok: false, verdict: `${node.name} runs again, but ${takeover.sentence}`, next: [next] };
  };
  return withNagiosDowntime(run, cluster, node, () => withOutageMeasurement(run, cluster, work, node));
}

async function checkTakeover(context: PlanContext, cluster: Cluster, node: Node, peer: Node): Promise<Condition> {
  const active = await checkActive(context, cluster, peer);
  if (active.ok || !(await hasOnlyGoodCopy(context, cluster, node))) return active;
  return { ok: true, sentence: `${peer.name} waits for ${node.name}, which has the only good copy of the data.` };
}

/** Whether a node reports that it is the active one of its pair. */
export async function checkActive(context: PlanContext, cluster: Cluster, node: Node): Promise<Condition> {
  const status = await queryFact(context, cluster, node, pairStatus);
  if (!status.known) return { ok: false, sentence: `${node.name} does not answer.` };
  const ok = currentHolder(status.value) === node.name;
  return { ok, sentence: `${node.name} is ${ok ? "active" : "not active yet"}.` };
}
