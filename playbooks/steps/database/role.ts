import { databaseState } from "#cluster/database/ops/facts/database.ts";
import { type Node, type Cluster, peerOf } from "#core/cluster/cluster.ts";
import { nodeStep, type Run, type PlanContext } from "#core/run/playbook.ts";
import { convergeStep } from "../converge-step.ts";
import type { PairSteps } from "../role-steps.ts";
import { checkMemberLeave, applyPairDrain, toDrainBan, toDrainMaintenance, checkQuorum } from "../pair/member.ts";
import { catchUp } from "./catch-up.ts";
import { dbMove } from "./move.ts";
import { rejoinDatabase, seedDatabase } from "./rejoin.ts";
import { allowDatabase } from "./reseed.ts";
import type { ReturningNode } from "../pair/returning-node.ts";
import type { DataLoss } from "#cluster/observation/data-loss.ts";
import { queryFact, slowQueryTimeouts, queryNode, aptTimeouts } from "#cluster/observation/query-node.ts";
import { updates } from "#cluster/machine/ops/facts/updates.ts";
import { type HealthCheck, declareCheck } from "../health-checks.ts";
import { assessDatabaseLoss } from "#cluster/database/checks/data-loss.ts";
import { replicationStage } from "#cluster/database/desired/replication.ts";

/** The databases: two MariaDB servers that replicate from each other, of which one accepts writes. */
export const databaseSteps: PairSteps = {
  checkLeave: (context, cluster, node) => checkMemberLeave(context, cluster, node, ["sync"]),
  applyServiceState: (context, cluster, node, wasInRun) =>
    applyPairDrain(context, cluster, node, wasInRun, [toDrainBan(cluster, "db"), toDrainMaintenance(cluster, "db")]),
  resume: startReplication,
  catchUp,
  computeAdmissionMs: () => 900_000,
  listHealthChecks: (cluster, node) => [
    checkQuorum(node),
    ...[node, peerOf(cluster, node) ?? node].map(checkReplication),
  ],
  healthMs: 60_000,
  move: dbMove,
  data: {
    rejoin: rejoinDatabase,
    assessLoss,
    ban: (run, pair) => allowDatabase(run, pair, false, "while it has no data"),
    fill: seedDatabase,
  },
};

async function assessLoss(
  context: PlanContext,
  { cluster, node, from: peer }: ReturningNode,
  isActive: boolean,
): Promise<DataLoss> {
  const own = await queryFact(context, cluster, node, databaseState, slowQueryTimeouts);
  const [writer, pending] = (await queryNode(context, cluster, peer, [databaseState, updates], aptTimeouts)).observed;
  // An active node first hands over to its peer, and loses nothing: the role moves only once the standby has every
  // write, and the old active node writes nothing afterwards. So the peer's state stands for both.
  return assessDatabaseLoss(cluster, node, peer, { own: isActive ? writer : own, writer, updates: pending });
}

const checkReplication = (node: Node): HealthCheck =>
  declareCheck(`replication to ${node.name}`, node, databaseState, (state) =>
    state?.source?.receives === "Yes" && state.source.applies === "Yes" ? null : `${node.name} is not replicating.`,
  );

/**
 * MariaDB starts with replication stopped. This step starts replication, but only if the GTIDs of both databases show
 * that they have not diverged.
 */
async function startReplication(run: Run, cluster: Cluster, node: Node): Promise<void> {
  const secrets = await run.services.vault.secrets(cluster.blueprint.name);
  const stages = [replicationStage(cluster, node, secrets)];
  await convergeStep(run, cluster, node, nodeStep(node, "replicate again", "Start replication"), stages);
}
