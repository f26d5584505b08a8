import { tryCopy } from "#playbooks/steps/database/reseed.ts";
import { z } from "zod";
import {
  nodesWith,
  operatingSystems,
  peerOf,
  isDrained,
  type Cluster,
  type Node,
  type OperatingSystem,
  type Role,
} from "#core/cluster/cluster.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import type { PlanContext, HelpfulResult, Run } from "#core/run/playbook.ts";
import { observePatiently } from "#cluster/health/observe-cluster.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { activeNodes } from "#playbooks/steps/pair/active-nodes.ts";
import { changeNodes } from "#playbooks/steps/maintenance/change-nodes.ts";
import { planLeave } from "#playbooks/steps/maintenance/check-leave.ts";
import { checkRebuild } from "#playbooks/steps/machines/check-rebuild.ts";
import { changeCluster } from "#playbooks/steps/inspection/change-cluster.ts";
import { checkCopyRoom, keepCopy } from "#playbooks/steps/database/keep-copy.ts";
import { adminOf, findNode, loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { requireHealthyPair, sortForUpgrade } from "#playbooks/steps/maintenance/plan-upgrade.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { planPreparation, prepareServers } from "#playbooks/steps/machines/prepare-servers.ts";
import { addOutage } from "#playbooks/steps/rollout/assess-rollout.ts";
import { declareCachesOfNewBalancer } from "#playbooks/steps/balancer/lost-caches.ts";
import { describePendingEdits } from "#playbooks/steps/rollout/pending-edits.ts";
import { listDiskLosses } from "#playbooks/steps/machines/disk-losses.ts";
import { replaceMachine } from "#playbooks/steps/machines/replace-machine.ts";
import { firstUpdatesNote } from "#playbooks/steps/machines/update-new-machine.ts";
import { describeMoves } from "#playbooks/steps/maintenance/switch-over.ts";

/** Whether an operating system comes before another one. */
export const isOlder = (one: OperatingSystem, other: OperatingSystem): boolean =>
  operatingSystems.indexOf(one) < operatingSystems.indexOf(other);

/**
 * A node as it will be rebuilt. Pacemaker lets no node into a pair whose version is older than that of the active one
 * (`feature_set_compatible` in its join code), so it gets at least the system of its peer.
 */
export function withPeerSystem(cluster: Cluster, node: Node): Node {
  const peer = peerOf(cluster, node);
  return peer !== undefined && isOlder(node.os, peer.os) ? { ...node, os: peer.os } : node;
}

/**
 * The nodes that get another system, as they will be. For the same reason, a pair goes back to an older one only while one of
 * its nodes still has it. Admin never does: it may keep the copy that somebody goes back for.
 */
const findDue = (cluster: Cluster, os: OperatingSystem): Node[] =>
  cluster.nodes
    .filter((node) => isOlder(node.os, os) || (isOlder(os, node.os) && canGoBack(cluster, node, os)))
    .map((node) => ({ ...node, os }));

const canGoBack = (cluster: Cluster, node: Node, os: OperatingSystem): boolean =>
  node.role === "web" || peerOf(cluster, node)?.os === os;

/** Whether the data are about to move to another version of MariaDB: not where one database has it already. */
const movesData = (cluster: Cluster, due: readonly Node[]): boolean =>
  nodesWith(cluster, "db").every(({ name }) => due.some((node) => node.name === name));

/**
 * The plan of `/cluster upgrade` with an operating system.
 * @throws OpsError why a node cannot be replaced
 */
export async function planSystem(context: PlanContext, name: string, os: OperatingSystem): Promise<PlanDetails> {
  const cluster = await loadAppliedCluster(context.services, name);
  const due = findDue(cluster, os);
  if (due.length === 0) return { summary: describeNothing(cluster, os) };
  const observation = await observePatiently(context, cluster);
  for (const node of due) {
    await checkRebuild(context, cluster, node);
    // Once its peer was replaced, the older node may not get back into the pair after a restart.
    if (peerOf(cluster, node)?.os === os) await planLeave(context, cluster, node);
    else await requireHealthyPair(context, observation, node);
  }
  if (movesData(cluster, due)) await checkCopyRoom(context, cluster);
  const order = sortForUpgrade(observation, due);
  const planned = order.map(async (node) => {
    const change = { field: "system", have: systems[findNode(cluster, node.name).os].name, want: systems[os].name };
    const rebuild = { node: node.name, operation: "machine", key: node.name, changes: [change] };
    return node.role === "lb" ? await declareCachesOfNewBalancer(context, cluster, rebuild) : rebuild;
  });
  const changes = await Promise.all(planned);
  const active = activeNodes(observation);
  const moves = order.filter((node) => active.has(node.name)).map(({ role }) => role);
  const preparation = await planPreparation(context, cluster, due);
  return {
    summary: joinSentences(
      describe(cluster, order, moves, os),
      await describeMoves(context, cluster, moves),
      await describePendingEdits(context.services, cluster),
    ),
    warnings: due.filter(isDrained).map((node) => `This also erases the drained ${node.name}.`),
    explanation: [firstUpdatesNote],
    impact: addOutage(preparation, "One node at a time is erased and reinstalled; each pair fails over.").impact,
    losses: await listDiskLosses(context, cluster, due),
    changes: [...changes, ...preparation.changes],
  };
}

function describeNothing({ blueprint, nodes }: Cluster, os: OperatingSystem): string {
  const newer = nodes.filter((node) => isOlder(os, node.os)).map((node) => node.name);
  const rest = newer.length === 0 ? "" : `, except ${joinWithAnd(newer)}, which cannot be downgraded`;
  return `No changes: the nodes of ${blueprint.name} run ${systems[os].name}${rest}.`;
}

/** @param moves pairs whose active node is among the nodes */
function describe(cluster: Cluster, order: readonly Node[], moves: readonly Role[], os: OperatingSystem): string {
  const { name } = cluster.blueprint;
  const roles = moves.length === 0 ? "" : ` Each of these pairs fails over once: ${joinWithAnd(moves)}.`;
  const copy = movesData(cluster, order)
    ? ` Before the databases change, a full copy of them is stored on ${adminOf(cluster).name} and tested; it is kept until you run /cluster delete-copies ${name}.`
    : "";
  return `Installs ${systems[os].name} on ${pluralize(order.length, "node")}, one at a time: ${order.map((node) => node.name).join(", ")}. Each is rebuilt with new disks while the others serve; it keeps its name, addresses and keys, but loses its logs.${roles}${copy} To stop, cancel the run: it ends after the current node.${describeWayBack(cluster, order, os)}`;
}

/** Until which step one can go back, and how. */
function describeWayBack(cluster: Cluster, order: readonly Node[], os: OperatingSystem): string {
  const old = cluster.nodes.map((node) => node.os).find((one) => isOlder(one, os));
  if (old === undefined) return "";
  const last = order.filter((node, at) => {
    const peer = peerOf(cluster, node);
    return peer !== undefined && !order.slice(at + 1).some((later) => later.name === peer.name);
  });
  const until =
    last.length === 0
      ? ""
      : `; a pair can be downgraded only until its second node is rebuilt (${joinWithAnd(last.map((node) => node.name))})`;
  return ` To downgrade: /cluster upgrade ${cluster.blueprint.name} ${old}${until}.`;
}

/** Gives nodes another operating system, one after the other. */
export async function upgradeSystem(run: Run, name: string, os: OperatingSystem): Promise<HelpfulResult> {
  const cluster = await loadAppliedCluster(run.services, name);
  return changeCluster(run, cluster, async (measure) => {
    const step = { name: "systems", title: "Compare the nodes' operating systems", value: z.array(z.string()) };
    const due = await run.step(step, () => {
      const value = findDue(cluster, os).map((node) => node.name);
      return Promise.resolve({ sentence: `To reinstall: ${value.join(", ") || "no node"}.`, value });
    });
    // A replay finds those that it has changed in the inventory with their new system.
    const nodes = cluster.nodes.filter((node) => due.includes(node.name)).map((node) => ({ ...node, os }));
    if (nodes.length === 0) return { unchanged: describeNothing(cluster, os) };
    await prepareServers(run, cluster, measure);
    let isCopyDue = movesData(cluster, nodes);
    const changed = await changeNodes(run, cluster, nodes, {
      measure,
      async prepare({ run: steps, cluster: then, node }) {
        await tryCopy(steps, then, node);
        if (node.role !== "db" || !isCopyDue) return;
        isCopyDue = false;
        // It is the standby, which does not keep anybody waiting.
        await keepCopy(run, cluster, node);
      },
      change: (turn) => replaceMachine(turn.run, turn.cluster, turn.node),
      again: "/node replace",
    });
    const done = `${joinWithAnd(changed)} of ${name} now run ${systems[os].name}`;
    return { done, after: await loadAppliedCluster(run.services, name), data: { os, nodes: changed } };
  });
}
