import { isAhead, findLastRecord } from "#cluster/pair/checks/sync/record.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { syncState } from "#cluster/pair/ops/facts/sync-state.ts";
import { z } from "zod";
import { activeRoleLabels } from "#cluster/pair/checks/movable-resources.ts";
import { SuggestedCommand } from "#core/command/action.ts";
import { isOnlyEntrance, peerOf, isDrained, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { toFailure, OpsError } from "#core/util/errors.ts";
import { endSentence } from "#core/util/format.ts";
import { nodeStep, type HelpfulResult, type Run } from "#core/run/playbook.ts";
import { queryByName, convergeNode, readFact } from "#cluster/observation/query-node.ts";
import { currentHolder } from "#cluster/pair/checks/readiness.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { formatFailure, pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { findObstacles, usableNode } from "#cluster/pair/ops/pacemaker-obstacles.ts";
import { findSilence, findWayBack, readPowerState } from "../load-cluster.ts";
import { joinPair, waitForPairService } from "../pair/wait-for-pair.ts";
import { waitForNode } from "../machines/wait-for-ssh.ts";
import { waitUntilTrue } from "../wait-until-true.ts";
import { waitForFencing } from "../pair/wait-for-fencing.ts";
import { waitForTakeover } from "../pair/wait-for-takeover.ts";
import { admitNode } from "./admit-node.ts";
import { backInService, listPlannedAs } from "./service-state.ts";
import { withStepSuffix } from "../steps-of-node.ts";
import type { RejoinOutcome, ReturningNode } from "../pair/returning-node.ts";
import { roleSteps } from "../roles.ts";
import { isPairRole } from "#core/cluster/roles.ts";

export interface ReturnOptions {
  /** Whether a drain that a person ordered ends, too. */
  readonly endsDrain?: boolean;
  /**
   * Synchronizes a standby in place of the usual rejoin. It is called even if Pacemaker could not start the node's
   * service; `hasStarted` is then `false`.
   */
  readonly repair?: (run: Run, pair: ReturningNode, hasStarted: boolean) => Promise<RejoinOutcome>;
}

/**
 * Returns a node to service: boots it if it is off, lets Pacemaker use it, synchronizes its data with its peer's, and
 * only then admits it.
 */
export async function returnToService(
  run: Run,
  cluster: Cluster,
  node: Node,
  { endsDrain = false, repair }: ReturnOptions = {},
): Promise<HelpfulResult> {
  await bootNode(run, cluster, node);
  if (isDrained(node) && !endsDrain) {
    const next = [{ ...findWayOut("unused", cluster.blueprint.name, node.name), isOptional: true }];
    return { ok: true, verdict: `${node.name} is running, and stays drained.`, next };
  }
  const peer = peerOf(cluster, node);
  const forPeer = peer === undefined ? null : await findSilentPeer(run, cluster, node, peer);
  if (peer !== undefined && forPeer !== null) {
    const alone = await returnWithoutPeer(run, cluster, node, peer, endsDrain && repair === undefined);
    // The alert about the peer has its button. The card of a run that has succeeded would keep one for ever.
    return alone.ok ? { ...alone, ok: true } : { ...alone, next: forPeer };
  }
  const { ok, said, next, ...followUp } = await rejoin(run, cluster, node, repair);
  const again = findWayOut(repair === undefined ? "unused" : "unequal", cluster.blueprint.name, node.name);
  if (!ok) return { ...followUp, ok, verdict: endSentence(said), next: next ?? [{ ...again, label: "Retry" }] };
  const health = await admitNode(run, cluster, node, { isRejoin: true });
  if (health.ok) return { ...followUp, ok, verdict: endSentence(`${node.name} is back in service: ${said}`) };
  const verdict = endSentence(
    `${said.startsWith(node.name) ? said : `${node.name} is running`}, but problems remain: ${health.sentence}`,
  );
  const others = health.next.filter(({ command }) => command !== again.command);
  return { ...followUp, ok: false, verdict, next: others.length > 0 ? others : [{ ...again, label: "Retry" }] };
}

/** Boots the machine of a node, and waits until it answers. */
export async function bootNode(run: Run, cluster: Cluster, node: Node): Promise<void> {
  const { services } = run;
  await run.step(nodeStep(node, "boot", "Boot"), async (context) => {
    await waitForFencing(context, cluster, node);
    const status = await readPowerState(context, cluster, node);
    const isOn = status === "running";
    // For a running machine, `boot` only waits for Linode's pending jobs, so a failure of the API can be ignored.
    await services.cloud.boot(node.linodeId, context).catch((error: unknown) => {
      if (!isOn || context.signal.aborted) throw error;
    });
    return {
      sentence: isOn ? `${node.name} was already running.` : `Booted ${node.name}, which was ${status}.`,
      changed: isOn ? 0 : 1,
    };
  });
  await waitForNode(run, cluster, node);
}

/** A pair cannot become complete while a node does not answer. But the end of a drain lets the other node take over. */
async function returnWithoutPeer(
  run: Run,
  cluster: Cluster,
  node: Node,
  peer: Node,
  endsDrain: boolean,
): Promise<Pick<HelpfulResult, "ok" | "verdict">> {
  const { role } = node;
  // A node without data has nothing to compare with its peer, and may be the only one that can serve.
  if (roleSteps[role].data === undefined) await removeObstacles(run, cluster, node, peer);
  const incomplete = `${node.name} is running, but ${peer.name} does not answer.`;
  if (!endsDrain || !isPairRole(role)) return { ok: false, verdict: incomplete };
  const { ok, sentence } = await waitForTakeover(run, cluster, role, node);
  return { ok, verdict: ok ? `${sentence} ${peer.name} still does not answer.` : `${incomplete} ${sentence}` };
}

async function rejoin(run: Run, cluster: Cluster, node: Node, repair: ReturnOptions["repair"]): Promise<RejoinOutcome> {
  const { role } = node;
  const peer = peerOf(cluster, node);
  if (role === "web") return { ok: true, said: "it serves the page" };
  if (peer === undefined || !isPairRole(role)) return { ok: true, said: "it is online" };
  const { data } = roleSteps[role];
  await joinPair(run, cluster, role, node);
  const repeated = await removeObstacles(run, cluster, node, peer);
  if (repeated !== null && repair === undefined) return { ok: false, ...repeated };
  await waitForPairService(run, cluster, role);
  const active = await findActiveNode(run, cluster, node);
  if (active === node.name && repair !== undefined)
    return { ok: false, said: `${node.name} has become the active ${activeRoleLabels[role]}, so nothing was compared` };
  if (active === node.name) return { ok: true, said: `it is the active ${activeRoleLabels[role]}` };
  if (data === undefined) return { ok: true, said: "it is online" };
  const pair = { cluster, node, from: peer };
  if (repair !== undefined) return repair(run, pair, repeated === null);
  return data.rejoin(run, pair);
}

/** @throws OpsError `not_settled` when neither node of the pair becomes active */
function findActiveNode(run: Run, cluster: Cluster, node: Node): Promise<string> {
  return run.step({ name: "see", title: "Find the active node", value: z.string() }, async (context) => {
    let value: string | undefined;
    const { sentence } = await waitUntilTrue(run.services, context, async () => {
      value = currentHolder(await readFact(context, cluster, node, pairStatus, 20_000));
      return { ok: value !== undefined, sentence: `${value ?? "Neither node"} is active.` };
    });
    if (value !== undefined) return { sentence, value };
    throw new OpsError({
      code: "not_settled",
      message: `The ${node.role} pair did not become ready: ${sentence}`,
      state: "No data was changed.",
      hint: `Check /inspect pacemaker ${cluster.blueprint.name}, then run the same command again.`,
    });
  });
}

/**
 * Checks, as a step, that a node's peer answers, because the pair cannot become complete without it. Returns `null` if
 * it does, and otherwise the commands to suggest.
 */
function findSilentPeer(run: Run, cluster: Cluster, node: Node, peer: Node): Promise<SuggestedCommand[] | null> {
  const title = `Check that ${peer.name} answers`;
  return run.step({ name: "peer", title, value: z.array(SuggestedCommand).nullable() }, async (context) => {
    if ((await findSilence(context, cluster, peer)) === null) return { sentence: `${peer.name} answers.`, value: null };
    const back = await findWayBack(context, cluster, peer);
    const { pair, sync } = await queryByName(context, cluster, node, { pair: pairStatus, sync: syncState });
    const hasTakenOver =
      isAhead(findLastRecord([sync]), node.name) || (pair.known && currentHolder(pair.value) === node.name);
    const value =
      hasTakenOver || isOnlyEntrance(cluster, peer)
        ? [back]
        : [back, findWayOut("lost", cluster.blueprint.name, peer.name)];
    return { sentence: `${peer.name} does not answer.`, value };
  });
}

/** Describes a resource that failed to start again after Pacemaker's cleanup, with the commands to suggest. */
const RepeatedFailure = z.object({ said: z.string(), next: z.array(SuggestedCommand) });

/**
 * Ends Pacemaker's standby and maintenance modes of a node, and clears its failed actions. Returns `null` if Pacemaker
 * can use the node now, and otherwise the failure that came back.
 */
function removeObstacles(
  run: Run,
  cluster: Cluster,
  node: Node,
  peer: Node,
): Promise<z.infer<typeof RepeatedFailure> | null> {
  const { name } = cluster.blueprint;
  const step = {
    name: "usable",
    title: `Enable ${node.name} in Pacemaker`,
    node: node.name,
    value: RepeatedFailure.nullable(),
  };
  return run.step(step, async (context) => {
    const obstacles = findObstacles(await readFact(context, cluster, node, pairStatus, 20_000), node.name);
    if (obstacles.length === 0) return { sentence: `Nothing keeps Pacemaker from using ${node.name}.`, value: null };
    try {
      await convergeNode(context, cluster, node, usableNode(node.name));
      return { sentence: `Removed: ${obstacles.join(", ")}.`, changed: obstacles.length, value: null };
    } catch (error) {
      const { pair, sync } = await queryByName(context, cluster, peer, { pair: pairStatus, sync: syncState });
      const status = valueIfKnown(pair);
      if (toFailure(error).code !== "not_converged" || status === undefined) throw error;
      if (node.role === "nfs" && findObstacles(status, node.name).join() === "no promotion score") {
        return { sentence: `${node.name} gets its promotion score once its disk is in sync.`, value: null };
      }
      const failure = status.failures.find((one) => one.node === node.name && one.task === "start");
      if (failure === undefined) throw error;
      const isOnlyCopy = isAhead(findLastRecord([sync]), node.name);
      const logs = { command: `/inspect logs ${name} ${node.name}`, label: "Show the log" };
      const said = `Pacemaker tried again, but ${formatFailure(failure)}`;
      const rebuild = findWayOut(isOnlyCopy ? "lost" : "unwritable", name, node.name);
      const isStandbyDatabase = node.role === "db" && !isOnlyCopy && currentHolder(status) === peer.name;
      const repairs = isStandbyDatabase ? [findWayOut("unequal", name, node.name)] : [];
      return { sentence: `${said}.`, value: { said, next: [...repairs, logs, rebuild] } };
    }
  });
}

/**
 * Returns to service the nodes that an earlier run left out, if the plan lists them. A node that fails its checks stays
 * out. The result is the number of nodes that were tried.
 */
export async function returnLeftOut(run: Run, cluster: Cluster): Promise<number> {
  const nodes = listPlannedAs(run, cluster, backInService);
  for (const node of nodes) await returnToService(withStepSuffix(run, ` to return ${node.name}`), cluster, node);
  return nodes.length;
}
