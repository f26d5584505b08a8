import { queryFact } from "#cluster/observation/query-node.ts";
import { describeHostRepair, findWayOut, troubleOf } from "#cluster/observation/ways-out.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { findObstacles } from "#cluster/pair/ops/pacemaker-obstacles.ts";
import { isInService, peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { PlanDetails, PlannedChange } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { findPendingFencing } from "../pair/wait-for-fencing.ts";
import { findSilence, readPowerState } from "../load-cluster.ts";
import { planDrainEnd } from "./end-drain.ts";

export const plannedRejoin = ({ name }: Node, have: string): PlannedChange => ({
  node: name,
  operation: "node",
  key: name,
  changes: [{ field: "state", have, want: "running and in sync" }],
});

/**
 * Plans what has to happen before the data of a returning node can be compared with its peer's. Returns `null` if the
 * node runs, is in service, and Pacemaker may use it.
 * @throws OpsError `host_down`, `does_not_answer` or `other_way` if something else must happen first
 */
export async function planReturn(context: PlanContext, cluster: Cluster, node: Node): Promise<PlanDetails | null> {
  const { name } = cluster.blueprint;
  const status = await readPowerState(context, cluster, node);
  if (!isInService(node)) requireSetUp(name, node);
  if (troubleOf(status) === "host") {
    const message = "Its host is down.";
    throw new OpsError({ code: "host_down", node: node.name, message, hint: describeHostRepair(name, node) });
  }
  if (status !== "running") {
    if (!isInService(node)) return planDrainEnd(context, name, node.name, true);
    return { summary: `Boots ${node.name}.`, changes: [plannedRejoin(node, `${status} at Linode`)] };
  }
  const pending = await findPendingFencing(context, cluster, node);
  if (pending !== null) return { summary: `Waits until ${pending}.`, changes: [plannedRejoin(node, "fenced")] };
  const silence = await findSilence(context, cluster, node);
  if (silence !== null) {
    const restart = findWayOut("silent", name, node.name);
    throw new OpsError({
      code: "does_not_answer",
      node: node.name,
      message: `Its machine is running, but does not answer: ${silence}`,
      hint: `If it was just fenced or booted, try again in two minutes. Otherwise power-cycle it, which also returns it to service: ${restart.command}.`,
      next: [restart],
    });
  }
  if (!isInService(node)) return planDrainEnd(context, name, node.name, false);
  const obstacles = await readObstacles(context, cluster, node);
  if (obstacles.length === 0) return null;
  const change = { field: "obstacles", have: obstacles.join(", "), want: "none" };
  return {
    summary: `Clears what prevents Pacemaker from using ${node.name}: ${joinWithAnd(obstacles)}.`,
    changes: [
      { node: node.name, operation: "pacemaker obstacles", key: node.name, changes: [change] },
      plannedRejoin(node, "running, with problems"),
    ],
  };
}

/** @throws OpsError `other_way` for a machine whose rebuild was not finished */
function requireSetUp(cluster: string, { name, sshPort }: Node): void {
  if (sshPort === 322) return;
  const way = findWayOut("altered", cluster, name);
  const message = "Its machine was erased, and is not set up yet.";
  throw new OpsError({ code: "other_way", node: name, message, hint: `${way.label}: ${way.command}.`, next: [way] });
}

/** What keeps Pacemaker from using a node, by its own report. */
async function readObstacles(context: PlanContext, cluster: Cluster, node: Node): Promise<readonly string[]> {
  if (peerOf(cluster, node) === undefined) return [];
  const status = await queryFact(context, cluster, node, pairStatus);
  return status.known ? findObstacles(status.value, node.name) : [];
}
