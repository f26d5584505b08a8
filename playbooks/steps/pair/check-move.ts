import { requireInService } from "#cluster/health/drained-nodes.ts";
import { z } from "zod";
import { pluralize } from "#core/util/format.ts";
import {
  lacksFloatingAddress,
  clusterTag,
  nodesWith,
  peerOf,
  type Cluster,
  type PairRole,
  type Node,
  isInService,
} from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { queryByName, queryFact, queryRole, slowQueryTimeouts, observeValue } from "#cluster/observation/query-node.ts";
import { clockState } from "#cluster/machine/ops/facts/clock.ts";
import { isPacemakerIdle } from "#cluster/pair/ops/facts/pacemaker-idle.ts";
import { fenceTrial } from "#cluster/pair/ops/facts/fence-trial.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { quorumState } from "#cluster/pair/ops/facts/quorum.ts";
import { fenceAgentPath } from "#cluster/pair/desired/fencing.ts";
import { fenceDevice, isFencingEnabled } from "#cluster/pair/desired/fencing.ts";
import {
  checkMovePreconditions,
  type PlannedRoleMove,
  type PairObservation,
} from "#cluster/pair/checks/move-preconditions.ts";
import { Precondition } from "#cluster/observation/precondition.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { findWayBack, firstOf, loadCurrentState } from "../load-cluster.ts";
import { waitUntilTrue } from "../wait-until-true.ts";
import { activeNodeOf } from "./active-nodes.ts";
import { syncState } from "#cluster/pair/ops/facts/sync-state.ts";
import { findCurrentRecord, isAhead, isDataRole } from "#cluster/pair/checks/sync/record.ts";
import { noFloatingAddressError } from "../balancer/no-floating-address.ts";

/** Checks the preconditions of a failover that are specific to one role, such as DRBD's state for the storage. */
export type RoleChecks = (
  context: PlanContext,
  cluster: Cluster,
  move: PlannedRoleMove,
) => Promise<readonly Precondition[]>;

/**
 * Milliseconds that the checks of a failover wait for Pacemaker to become idle. A plan only has to outlast one of
 * Pacemaker's brief periodic checks of its resources; a run may follow a change, after which Pacemaker has more to do.
 */
const patienceMs = { plan: 5000, run: 90_000 } as const;

/**
 * Evaluates all preconditions of a failover. While Pacemaker is busy, or another passing state would fail a check, it
 * waits for up to `timeoutMs` and reads everything again, because the state may have changed meanwhile.
 */
async function checkAll(
  context: PlanContext,
  cluster: Cluster,
  move: PlannedRoleMove,
  roleChecks: RoleChecks,
  timeoutMs: number,
): Promise<readonly Precondition[]> {
  requireInService(cluster, [await loadCurrentState(context, cluster, move.to)], "A failover");
  const { clock } = context.services;
  let end: number | undefined;
  for (;;) {
    const [snapshot, ofRole] = await Promise.all([
      observePair(context, cluster, move.role),
      roleChecks(context, cluster, move),
    ]);
    // The timeout starts after the first reading, which on a slow node may alone take longer than `timeoutMs`.
    end ??= clock.monotonic() + timeoutMs;
    const isBusy = snapshot.views.some(({ idle }) => idle.known && !idle.value);
    // The sync record still lists the active node as ahead for some seconds after its peer has caught up.
    const record = findCurrentRecord(snapshot.views.map(({ sync }) => sync));
    const isClearing = isAhead(record, move.from.name) && ofRole.every(({ refusal }) => refusal === undefined);
    // A load balancer avoids a web server for some seconds after that server was slow.
    const isLeftOut = ofRole.some(({ refusal }) => refusal?.code === "does_not_balance");
    const isSettled = !isBusy && !isClearing && !isLeftOut;
    if (isSettled || clock.monotonic() >= end) return [...checkMovePreconditions(cluster, move, snapshot), ...ofRole];
    if (isBusy) await waitUntilIdle(context, cluster, move, end - clock.monotonic());
    else await clock.sleep(1000, context.signal);
  }
}

async function waitUntilIdle(context: PlanContext, cluster: Cluster, move: PlannedRoleMove, timeoutMs: number) {
  const fact = isPacemakerIdle([move.from.name, move.to.name]);
  const look = async () => {
    const idle = await queryFact(context, cluster, move.to, fact);
    return { ok: idle.known && idle.value, sentence: "Waiting until Pacemaker has finished other actions." };
  };
  await waitUntilTrue(context.services, context, look, timeoutMs);
}

/**
 * Checks the preconditions of a failover while a plan is made.
 * @throws OpsError the first check that fails
 */
export async function planMove(
  context: PlanContext,
  cluster: Cluster,
  move: PlannedRoleMove,
  roleChecks: RoleChecks,
): Promise<void> {
  for (const one of await checkAll(context, cluster, move, roleChecks, patienceMs.plan)) requirePassed(one);
}

/**
 * Checks the preconditions of a failover during a run: one step reads the state, then one step reports each check.
 * @throws OpsError the first check that fails
 */
export async function checkMove(
  run: Run,
  cluster: Cluster,
  move: PlannedRoleMove,
  roleChecks: RoleChecks,
): Promise<void> {
  const suffix = `${move.role} to ${move.to.name}`;
  const step = { name: `look ${suffix}`, title: `Check if ${move.to.name} can take over` };
  const checks = await run.step({ ...step, value: z.array(Precondition).readonly() }, async (context) => {
    const value = await checkAll(context, cluster, move, roleChecks, patienceMs.run);
    return { sentence: `${pluralize(value.length, "check")} done.`, value };
  });
  for (const check of checks) {
    await run.step({ name: `check ${check.name} ${suffix}`, title: check.title }, async () => requirePassed(check));
  }
}

/**
 * Checks the preconditions of a failover again, inside a step that is already running.
 * @param state describes what that step has changed so far, for the error
 */
export async function recheckMove(
  context: PlanContext,
  cluster: Cluster,
  move: PlannedRoleMove,
  roleChecks: RoleChecks,
  state: string,
): Promise<void> {
  for (const one of await checkAll(context, cluster, move, roleChecks, patienceMs.run)) requirePassed(one, state);
}

/** @throws OpsError when the check failed */
function requirePassed(
  { finding, refusal }: Precondition,
  state = "Nothing was changed.",
): { readonly sentence: string } {
  if (refusal === undefined) return { sentence: finding };
  throw new OpsError({ ...refusal, message: finding, state });
}

async function observePair(context: PlanContext, cluster: Cluster, role: PairRole): Promise<PairObservation> {
  const nodes = nodesWith(cluster, role);
  const idle = isPacemakerIdle(nodes.map(({ name }) => name));
  const observeNode = async (node: Node) => {
    const peer = isFencingEnabled(cluster.blueprint, role) ? peerOf(cluster, node) : undefined;
    const trial = peer && { fencing: fenceTrial(fenceAgentPath, fenceDevice(peer)) };
    const guard = isDataRole(role) && { sync: syncState };
    const facts = { status: pairStatus, quorum: quorumState, idle, clock: clockState, ...trial, ...guard };
    return { fencing: undefined, ...(await queryByName(context, cluster, node, facts, slowQueryTimeouts)) };
  };
  const readMachines = async () => {
    const list = await context.services.cloud.listNodes(clusterTag(cluster.blueprint.name), context);
    return Object.fromEntries(list.map(({ id, status }) => [id, status]));
  };
  const [machines, ...views] = await Promise.all([observeValue(context, readMachines), ...nodes.map(observeNode)]);
  return { views, machines };
}

/**
 * Finds the source and target of a failover. The target is the node named `to` or, without a name, the current standby.
 * @throws OpsError `unknown_node`, `no_floating_address`, or `no_holder` when it is unknown which node is the standby
 */
export async function findMove(
  context: PlanContext,
  cluster: Cluster,
  role: PairRole,
  to: string | undefined,
): Promise<PlannedRoleMove> {
  if (role === "lb" && lacksFloatingAddress(cluster)) throw noFloatingAddressError(cluster);
  if (to !== undefined) return moveToNode(cluster, role, to);
  const observed = await queryRole(context, cluster, role, { status: pairStatus }, slowQueryTimeouts);
  const holders = new Set(observed.map(({ status }) => activeNodeOf(status)));
  const [target, ...others] = nodesWith(cluster, role).filter(({ name }) => !holders.has(name));
  if (target !== undefined && others.length === 0) return moveToNode(cluster, role, target.name);
  const silent = observed.find(({ failure }) => failure !== null);
  const { name } = cluster.blueprint;
  const drained = observed.find(({ node, failure }) => failure === null && !isInService(node))?.node;
  const way =
    silent === undefined || drained !== undefined
      ? findWayOut("unused", name, (drained ?? firstOf(cluster, role)).name)
      : await findWayBack(context, cluster, silent.node);
  const why = drained === undefined ? "" : `${drained.name} is drained, and does not take over. `;
  throw new OpsError({
    code: "no_holder",
    message:
      silent === undefined
        ? `No node of the ${role} pair is active, or the nodes disagree about which one is active.`
        : `It is unknown which node of the ${role} pair is active: ${silent.node.name} does not answer.`,
    state: "Nothing was changed.",
    hint: `${why}${way.label}: ${way.command}. To see where its resources run: /inspect pacemaker ${name}.`,
  });
}

/** Describes the failover to the named node from its peer. @throws OpsError `unknown_node` */
export function moveToNode(cluster: Cluster, role: PairRole, name: string): PlannedRoleMove {
  const nodes = nodesWith(cluster, role);
  const to = nodes.find((node) => node.name === name);
  const from = nodes.find((node) => node.name !== name);
  if (to !== undefined && from !== undefined) return { role, from, to };
  throw new OpsError({
    code: "unknown_node",
    message: cluster.nodes.some((node) => node.name === name)
      ? `${name} is not in the ${role} pair.`
      : `There is no node ${name} in ${cluster.blueprint.name}.`,
    state: "Nothing was changed.",
    hint: `The ${role} pair is ${nodes.map((node) => node.name).join(" and ")}.`,
  });
}
