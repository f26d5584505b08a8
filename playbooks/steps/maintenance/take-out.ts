import { z } from "zod";
import { convergeNode } from "#cluster/observation/query-node.ts";
import { describeDrain } from "#cluster/health/drained-nodes.ts";
import { standbyItem } from "#cluster/pair/ops/standby.ts";
import { peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { Drain } from "#core/cluster/temporary-rules.ts";
import type { Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { endSentence, joinWithAnd } from "#core/util/format.ts";
import { watchVisitors } from "#features/hosting/availability/served-sites.ts";
import { switchRole } from "./switch-over.ts";
import { joinSentences } from "../join-text.ts";
import { loadCurrentState } from "../load-cluster.ts";
import { resumeServices, setServiceState } from "./service-state.ts";
import type { Patience } from "../role-steps.ts";
import { roleSteps } from "../roles.ts";
import type { LeaveAssessment } from "#cluster/observation/leave-assessment.ts";
import { isPairRole } from "#core/cluster/roles.ts";

/** Why a node is taken out of service, and how long to wait for its last requests. */
export interface Departure extends Patience {
  /** The drain that a person ordered or, as a string, the reason why the run itself takes the node out. */
  readonly order: Drain | string;
}

interface Departed {
  /** Load balancers in service that did not answer, and so may still send requests to the node. */
  readonly silent: readonly string[];
  /** Describes the connections that a web server still has; `null` if the node is idle. */
  readonly busy: string | null;
}

/**
 * Takes a node out of service; every drain by a person or a run goes through here. An active node first fails over,
 * then the node's state is stored, and the cluster stops using it. If that fails, or sites begin to fail for visitors,
 * the node is put back into service.
 * @throws OpsError `visitors_fail`, `not_drained`, or what a step throws
 */
export async function takeOut(
  run: Run,
  cluster: Cluster,
  node: Node,
  leave: LeaveAssessment,
  departure: Departure,
): Promise<Departed> {
  const peer = peerOf(cluster, node);
  if (leave.active === true && peer && isPairRole(peer.role)) await switchRole(run, cluster, peer.role, peer);
  try {
    const silent = await leaveService(run, cluster, node, leave, departure);
    const busy = await roleSteps[node.role].finishRequests?.(run, cluster, node, departure);
    return { silent, busy: busy ?? null };
  } catch (error) {
    if (leave.isOut === true || !(error instanceof OpsError)) throw error;
    const failure = toFailure(error);
    await putBack(run, cluster, node, leave).catch(() => {
      throw toLeftOutError(cluster, node, error);
    });
    throw new OpsError({ ...failure, state: joinSentences(failure.state, `${node.name} is in service again.`) });
  }
}

/**
 * Milliseconds for which sites may fail after a node has left: PHP needs a moment to reach a service that has just
 * moved.
 */
const failoverMs = 15_000;

function leaveService(run: Run, cluster: Cluster, node: Node, leave: LeaveAssessment, { order }: Departure) {
  const isOwn = typeof order === "string";
  const step = { name: `standby ${node.name}`, title: `Take ${node.name} out of service`, node: node.name };
  return run.step({ ...step, value: z.array(z.string()).default([]) }, async (context) => {
    const { drain: former } = await loadCurrentState(context, cluster, node);
    const drain = isOwn
      ? (former ?? { by: run.actor, run: run.id, reason: order, since: run.services.clock.now(), until: null })
      : { ...order, ...((former?.isOutdated ?? former?.isLeftOut) && { isOutdated: true as const }) };
    const silent = await setServiceState(context, cluster, node, drain);
    if (isOwn && leave.member === true) await convergeNode(context, cluster, node, standbyItem(node.name, true));
    if (isOwn) await resumeServices(context, cluster, node);
    const shouldServe = leave.isOut !== true && leave.stopsSites !== true;
    if (node.role !== "web" && shouldServe) await watchVisitors(context, cluster, failoverMs);
    const skipped = silent.length > 0 && `Skipped ${joinWithAnd(silent)}, which did not answer.`;
    return {
      sentence: joinSentences(endSentence(describeDrain({ ...node, drain })), skipped),
      value: silent,
      changed: 1,
    };
  });
}

/**
 * Returns a node to service after taking it out has failed. No work was done on the node yet, so it needs no health
 * check.
 */
function putBack(run: Run, cluster: Cluster, node: Node, { member }: LeaveAssessment): Promise<void> {
  const step = {
    name: `put back ${node.name}`,
    title: `Return ${node.name} to service`,
    node: node.name,
    isCleanup: true,
  };
  return run.step(step, async (context) => {
    if (member === true) await convergeNode(context, cluster, node, standbyItem(node.name, false));
    await setServiceState(context, cluster, node, undefined);
    return { sentence: `${node.name} is in service again.`, changed: 1 };
  });
}

/**
 * Extends an error with the note that the node stays out of service, and with a button that returns the node.
 * @param again the command that returns the node
 */
export function toLeftOutError({ blueprint }: Cluster, node: Node, error: unknown, again = "/node rejoin"): OpsError {
  const failure = toFailure(error);
  const command = `${again} ${blueprint.name} ${node.name}`;
  const state =
    node.role === "admin"
      ? `Nagios and the third quorum vote on ${node.name} may be missing.`
      : `${node.name} stays out of service. Once the cause is fixed, run ${command}.`;
  const next = [...(failure.next ?? []), { command, label: `Return ${node.name}` }];
  return new OpsError({ ...failure, state: joinSentences(failure.state, state), next });
}
