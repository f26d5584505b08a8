import { drainMarkItem } from "../../../src/cluster/ops/drain.ts";
import { isInService, type Cluster, type Node, nodesWith, peerOf } from "../../../src/core/cluster/cluster.ts";
import { OpsError, toFailure } from "../../../src/core/util/errors.ts";
import { type PlanContext, type Run, nodeStep, runInSequence } from "../../../src/core/run/playbook.ts";
import { observeCluster } from "../../../src/cluster/checks/collect/observe-cluster.ts";
import { databaseState } from "../../../src/cluster/ops/facts/database.ts";
import { summarizeFindings, isFine } from "../../../src/cluster/checks/finding.ts";
import { nodeConsistency } from "../../../src/cluster/checks/consistency/rows.ts";
import { isPairRole } from "../../steps/load-cluster.ts";
import { checkLeave } from "./check-leave.ts";
import { withNagiosDowntime } from "./with-nagios-downtime.ts";
import { waitForCheck, waitUntilTrue } from "../../steps/wait-until-true.ts";
import { verifyBalancer } from "../../steps/verify-balancer.ts";
import { markInBalancer } from "./mark-in-balancers.ts";
import { drain } from "./drain.ts";
import { waitUntilServing } from "../../steps/wait-until-serving.ts";
import { queryFact, readFact } from "../../../src/cluster/checks/collect/query-node.ts";
import { pairStatus } from "../../../src/cluster/ops/facts/pacemaker-status.ts";
import { standbyItem } from "../../../src/cluster/ops/standby.ts";
import { replicationStage } from "../../../src/roles/db.ts";
import type { LeaveAssessment } from "../../../src/cluster/checks/leave-preconditions.ts";
import { convergeStep } from "../../steps/converge-step.ts";
import { switchRole } from "../../failover/steps/switch-over.ts";
import { unitStates } from "../../../src/cluster/ops/facts/units.ts";
import { requiredUnits } from "../../../src/cluster/desired/debian.ts";

/**
 * Milliseconds for a disk or database to catch up: seconds after a restart, minutes after an hour of upgrading. A storage disk
 * that has grown synchronizes all of the new space; 40 ms for each MB are half of the highest speed. admin1 has nothing to
 * catch up on, and its run must not hold the cluster while a pair waits for a command of its own.
 */
const catchUpMs = ({ blueprint }: Cluster, { role }: Node): number =>
  role === "admin" ? 300_000 : 900_000 + (role === "nfs" ? blueprint.storageMb * 40 : 0);

/**
 * Takes a node out of service during `work`: checks that the cluster runs without it, fails over to its peer and stops its
 * resources, or drains it from the load balancers. Afterwards returns it to service and verifies it. Returns the cluster without web
 * servers that never served.
 * @param again the command that returns the node to service after a failure: `/node reboot`
 * @throws OpsError the failure, with the state of the node
 */
export async function withNodeInMaintenance(
  run: Run,
  cluster: Cluster,
  node: Node,
  work: () => Promise<void>,
  again = "/node reboot",
): Promise<Cluster> {
  const leave = await checkLeave(run, cluster, node);
  const unfinished = leave.unfinished ?? [];
  const serving = { ...cluster, nodes: cluster.nodes.filter(({ name }) => !unfinished.includes(name)) };
  await withNagiosDowntime(run, cluster, node, async () => {
    const web = node.role === "web";
    if (web) await removeFromBalancers(run, serving, node);
    else await putInStandby(run, cluster, node, leave);
    try {
      await work();
      await (web ? addToBalancers(run, serving, node) : endStandby(run, cluster, node));
      await verifyInService(run, serving, node);
    } catch (error) {
      throw withNodeState(cluster, node, error, again);
    }
  });
  return serving;
}

/** Waits until the node and its pair are consistent, and a database has caught up. */
async function verifyInService(run: Run, cluster: Cluster, node: Node): Promise<void> {
  await waitForCheck(
    run,
    { name: `whole ${node.name}`, title: `Verify that ${node.name} is back`, node: node.name },
    async (context) => {
      const rows = nodeConsistency(await observeCluster(context, cluster), node);
      const findings = rows.flatMap((row) => row.findings);
      const behind =
        isFine(findings) && node.role === "db" && isInService(node) ? await describeLag(context, cluster, node) : null;
      const ok = isFine(findings) && behind === null;
      return { ok, sentence: ok ? "All checks passed." : (behind ?? `Not yet: ${summarizeFindings(findings)}.`) };
    },
    (sentence) => ({
      code: "not_whole",
      node: node.name,
      message: `It is not back in service. ${sentence}`,
      hint: `See /cluster status ${cluster.blueprint.name}, which offers the next step.`,
    }),
    catchUpMs(cluster, node),
  );
}

/** Replication lag of a database in words; `null` when it has caught up. */
async function describeLag(context: PlanContext, cluster: Cluster, node: Node): Promise<string | null> {
  const state = await readFact(context, cluster, node, databaseState);
  const lag = state?.source?.lag ?? null;
  if (lag === 0) return null;
  return `${node.name} has ${lag === null ? "an unknown replication lag" : `${lag} s of replication lag`}.`;
}

function withNodeState({ blueprint }: Cluster, node: Node, error: unknown, again: string): OpsError {
  const failure = toFailure(error);
  const state =
    node.role === "web"
      ? `The load balancers do not use ${node.name}. Once it is healthy, run /cluster build ${blueprint.name}.`
      : node.role === "admin"
        ? `Nagios and the third quorum vote on ${node.name} may be missing.`
        : `${node.name} is in standby, and its peer is active alone. Once the cause is fixed, run ${again} ${blueprint.name} ${node.name}.`;
  return new OpsError({ ...failure, state: failure.state === undefined ? state : `${failure.state} ${state}` });
}

/**
 * Removes a web server from the load balancers and drains its connections.
 * @throws OpsError `not_drained` when connections stay open and closing them was not approved; it is in use again then
 */
async function removeFromBalancers(run: Run, cluster: Cluster, web: Node): Promise<void> {
  const rest = { ...cluster, nodes: cluster.nodes.filter(({ name }) => name !== web.name) };
  await updateBalancers(run, rest, web, ` without ${web.name}`);
  const question = { name: `cut ${web.name}`, verb: "Take down", otherwise: `${web.name} stays in use` };
  const [undrained] = await drain(run, rest, [web], question);
  if (undrained === undefined) return;
  await updateBalancers(run, cluster, web, ` with ${web.name} after all`);
  throw new OpsError({
    code: "not_drained",
    node: web.name,
    message: `It still has connections. ${undrained.why}`,
    state: `${web.name} was not changed, and the load balancers use it again.`,
    hint: "Run the command again when these connections have ended.",
  });
}

/** Makes both load balancers use a web server if this cluster has it, and otherwise not; each is verified before the next. */
async function updateBalancers(run: Run, cluster: Cluster, web: Node, suffix: string): Promise<void> {
  const isUsed = cluster.nodes.some(({ name }) => name === web.name);
  await runInSequence(nodesWith(cluster, "lb"), async (lb) => {
    const step = nodeStep(lb, `use${suffix}`, `${isUsed ? "Use" : "Stop using"} ${web.name}`);
    await run.step(step, (context) => markInBalancer(context, cluster, { lb, web, isUsed }));
    await verifyBalancer(run, cluster, lb, suffix);
  });
}

async function addToBalancers(run: Run, cluster: Cluster, web: Node): Promise<void> {
  await waitUntilRunning(run, cluster, web);
  await waitUntilServing(run, cluster, web);
  await updateBalancers(run, cluster, web, ` with ${web.name}`);
}

/** Milliseconds for Pacemaker to stop all resources of a node. */
const stopMs = 420_000;

/**
 * Puts a node of a pair in standby, after a failover if it is active. A service that does not stop is thus found here, not in
 * the middle of a shutdown. Does nothing for admin, which is not in a pair.
 */
async function putInStandby(run: Run, cluster: Cluster, node: Node, leave: LeaveAssessment): Promise<void> {
  const peer = peerOf(cluster, node);
  if (peer === undefined || !isPairRole(peer.role) || leave.member !== true) return;
  if (leave.active === true) await switchRole(run, cluster, peer.role, peer);
  await convergeStep(run, cluster, node, nodeStep(node, "standby", "Enter standby"), standbyItem(node.name, true));
  await waitUntilStopped(run, cluster, node, peer);
}

/** Waits until the peer reports that no resource runs on a node. */
async function waitUntilStopped(run: Run, cluster: Cluster, node: Node, peer: Node): Promise<void> {
  await run.step(nodeStep(node, "empty", "Wait for resources to stop"), async (context) => {
    let fenced = false;
    const check = async () => {
      const status = await queryFact(context, cluster, peer, pairStatus);
      if (!status.known)
        return { ok: false, sentence: `${peer.name} does not report the state of the pair: ${status.why}` };
      fenced = status.value.online[node.name] !== true;
      const left = Object.entries(status.value.running).flatMap(([id, places]) =>
        places.some((place) => place.node === node.name) ? [id] : [],
      );
      if (left.length > 0) return { ok: fenced, sentence: `Still running: ${left.join(", ")}.` };
      return { ok: true, sentence: "All resources have stopped." };
    };
    const { ok, sentence } = await waitUntilTrue(run.services, context, check, stopMs);
    if (ok && !fenced) return { sentence };
    throw new OpsError({
      code: "not_stopped",
      node: node.name,
      message: fenced
        ? `It left its pair while its resources were stopping; ${peer.name} may have fenced it.`
        : `Not all resources stopped. ${sentence}`,
      state: `${peer.name} is active. ${node.name} stays in standby until it is restarted.`,
      hint: `See failures and fencing with /inspect pacemaker ${cluster.blueprint.name}.`,
    });
  });
}

/** Ends the standby of a node, and starts the replication of a database. */
async function endStandby(run: Run, cluster: Cluster, node: Node): Promise<void> {
  if (peerOf(cluster, node) !== undefined) {
    await convergeStep(run, cluster, node, nodeStep(node, "take back", "Leave standby"), standbyItem(node.name, false));
  }
  await waitUntilRunning(run, cluster, node);
  // A new disk has no mark, and replication on a drained node is left to people.
  if (!isInService(node))
    await convergeStep(run, cluster, node, nodeStep(node, "mark", "Keep the drain"), drainMarkItem(node.drain));
  else if (node.role === "db") await startReplication(run, cluster, node);
}

/** MariaDB starts without replication; it is started only when the transactions of both databases fit together. */
async function startReplication(run: Run, cluster: Cluster, node: Node): Promise<void> {
  const secrets = await run.services.vault.secrets(cluster.blueprint.name);
  const stages = [replicationStage(cluster, node, secrets)];
  await convergeStep(run, cluster, node, nodeStep(node, "replicate again", "Start replication"), stages);
}

/** Waits until all required services of a node run. @throws OpsError `does_not_run` after three minutes */
async function waitUntilRunning(run: Run, cluster: Cluster, node: Node): Promise<void> {
  await waitForCheck(
    run,
    nodeStep(node, "runs", "Wait for the services"),
    async (context) => {
      const units = await queryFact(context, cluster, node, unitStates(requiredUnits(node)));
      if (!units.known) return { ok: false, sentence: `The services of ${node.name} are unknown: ${units.why}` };
      const down = Object.entries(units.value).filter(([, state]) => state !== "active");
      if (down.length === 0) return { ok: true, sentence: "All services are running." };
      return { ok: false, sentence: `${down.map(([unit, state]) => `${unit} is ${state}`).join(", ")}.` };
    },
    (sentence) => ({
      code: "does_not_run",
      node: node.name,
      message: `Not all services are running: ${sentence}`,
      hint: `Check “systemctl status” and the journal on ${node.name}.`,
    }),
  );
}
