import { nodesWith, type Cluster, type Node, type PairRole } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { fenceDevice, isFencingEnabled } from "../desired/fencing.ts";
import {
  formatFailure,
  formatFencing,
  type FailedAction,
  type FencingEvent,
  type PairStatus,
} from "../ops/facts/pacemaker-status.ts";
import type { QuorumState } from "../ops/facts/quorum.ts";
import { findObstacles } from "../ops/pacemaker-obstacles.ts";
import { missingObservations, type NodeObservation } from "#cluster/observation/observation.ts";
import { isOfKind, problem, type Finding } from "#cluster/observation/finding.ts";

/** The status of Pacemaker and of Corosync's quorum, as one node of a pair reports them. */
export type PairObservation = Pick<NodeObservation, "node" | "failure" | "pair" | "quorum">;

/** Lists the membership problems of a pair: nodes that are offline, lack quorum, or that Pacemaker may not use. */
export function findMemberProblems(
  cluster: Cluster,
  role: PairRole,
  observations: readonly PairObservation[],
): Finding[] {
  const names = nodesWith(cluster, role).map(({ name }) => name);
  const views = observations.flatMap(({ node, pair }) => {
    const status = valueIfKnown(pair);
    return status === undefined ? [] : [{ by: node.name, status }];
  });
  return [
    ...missingObservations(observations, ({ quorum }) => quorum),
    ...missingObservations(observations, ({ pair }) => pair),
    ...observations.flatMap(({ node, quorum }) => {
      const state = valueIfKnown(quorum);
      return state === undefined ? [] : checkQuorum(role, node.name, state);
    }),
    ...views.flatMap(({ by, status }) => checkView(role, by, status, names)),
    ...views.slice(0, 1).flatMap(({ status }) => [...checkPromotion(role, status, names), ...checkBans(role, status)]),
  ];
}

/**
 * Lists all problems of a pair that these nodes report: membership, fencing and failed actions. Failovers and
 * maintenance are refused on the basis of this list.
 */
export function findPairProblems(
  cluster: Cluster,
  role: PairRole,
  observations: readonly PairObservation[],
): Finding[] {
  const views = observations.flatMap(({ pair }) => valueIfKnown(pair) ?? []);
  return [
    ...findMemberProblems(cluster, role, observations),
    ...views.flatMap((status) => [...findFencingProblems(cluster, role, status), ...findFailedActions(role, status)]),
  ];
}

/**
 * Says why a pair is not ready, from the Pacemaker status of one of its nodes; `undefined` when both are online and
 * have quorum.
 */
export function pairNotReady(cluster: Cluster, node: Node, role: PairRole, status: PairStatus): string | undefined {
  const observation = { node, failure: null, pair: { known: true, value: status } } as const;
  const unseen = findMemberProblems(cluster, role, [observation]).find((one) => isOfKind(one, "pair unseen"));
  if (unseen !== undefined) return unseen.message;
  return status.quorate ? undefined : "the pair has no quorum; check that it reaches the quorum server on admin";
}

function checkQuorum(role: PairRole, node: string, quorum: QuorumState | null): Finding[] {
  if (quorum === null) return [problem("pair corosync", { role, node }, `Corosync does not run on ${node}`)];
  if (!quorum.quorate) return [problem("pair quorum", { role, node }, `${node} has no quorum`)];
  if (quorum.votes >= quorum.expected) return [];
  return [problem("pair votes", { role, node }, `${node} sees ${quorum.votes} of ${quorum.expected} votes`)];
}

function checkView(role: PairRole, by: string, status: PairStatus, names: readonly string[]): Finding[] {
  const findings: Finding[] = [];
  for (const node of names) {
    const unseen = node === by ? `${node} is not online in its pair yet` : `${by} does not see ${node} in its pair`;
    if (status.online[node] !== true)
      findings.push(problem("pair unseen", { role, node, detail: by }, unseen, { nodes: [by] }));
    if (status.aside.includes(node))
      findings.push(problem("pair aside", { role, node }, `${node} is in standby or maintenance`));
  }
  return findings;
}

/** Nodes that are online, but that Pacemaker would not promote. */
const checkPromotion = (role: PairRole, status: PairStatus, names: readonly string[]): Finding[] =>
  names
    .filter((node) => findObstacles(status, node).includes("no promotion score"))
    .map((node) =>
      problem("pair unscored", { role, node }, `Pacemaker would not promote ${node}: it has no promotion score`),
    );

/**
 * Reports nodes that cannot take over because of a location constraint or their fail count. Failures of a fence device
 * are ignored, because a node can take over without running its peer's device.
 */
function checkBans(role: PairRole, { bans = [], exhausted = [], online }: PairStatus): Finding[] {
  const devices = Object.keys(online).map((name) => fenceDevice({ name }));
  const reasons = [
    ...bans.map(({ id, resource, node }) => ({ node, reason: `the constraint ${id} keeps ${resource} off it` })),
    ...exhausted
      .filter(({ resource }) => !devices.includes(resource))
      .map(({ resource, node }) => ({ node, reason: `${resource} has failed there too often` })),
  ];
  return [...Map.groupBy(reasons, ({ node }) => node)].map(([node, own]) =>
    problem("pair banned", { role, node }, `${node} cannot take over`, {
      reason: own.map(({ reason }) => reason).join("; "),
    }),
  );
}

/**
 * Lists what is wrong with a pair's fencing: a setting unlike the blueprint's, stopped fence devices, and pending or
 * failed fencing. Also reports Pacemaker's maintenance mode.
 */
export function findFencingProblems(cluster: Cluster, role: PairRole, status: PairStatus): Finding[] {
  const findings: Finding[] = [];
  if (status.fencing !== isFencingEnabled(cluster.blueprint, role)) {
    const state = status.fencing ? "enabled" : "disabled";
    findings.push(
      problem("fencing off", { role }, `fencing of the ${role} pair is ${state}, which differs from the blueprint`),
    );
  } else if (status.fencing) findings.push(...findMissingDevices(nodesWith(cluster, role), status));
  if (status.maintenance) {
    const message = `the ${role} pair is in maintenance mode, so Pacemaker takes no action`;
    findings.push(problem("fencing maintenance", { role }, message));
  }
  for (const event of status.fenced.filter((one) => !isFencingOver(one, status))) {
    const kind = event.status === "pending" ? "fencing pending" : "fencing failed";
    findings.push(problem(kind, { node: event.target }, formatFencing(event)));
  }
  return findings;
}

/**
 * Whether a fencing event needs no more attention: it succeeded, or a later attempt on the same node did. Pacemaker
 * keeps listing the failed attempt in that case.
 */
function isFencingOver({ status, target, at }: FencingEvent, { fenced }: PairStatus): boolean {
  if (status !== "failed") return status === "success";
  return fenced.some((later) => later.status === "success" && later.target === target && later.at > at);
}

/** Reports nodes that cannot be fenced because their fence device does not run, although their peer is online. */
const findMissingDevices = (nodes: readonly Node[], { running, online }: PairStatus): Finding[] =>
  nodes
    .filter((node) => (running[fenceDevice(node)] ?? []).length === 0)
    .filter((node) => nodes.some(({ name }) => name !== node.name && online[name] === true))
    .map((node) =>
      problem(
        "fencing no device",
        { node: node.name },
        `${node.name} cannot be fenced: ${fenceDevice(node)} does not run`,
      ),
    );

/** Lists Pacemaker's failed resources and actions. A failure from which the resource has recovered is only a note. */
export function findFailedActions(role: PairRole, status: PairStatus): Finding[] {
  return [
    ...status.broken.map((id) =>
      problem("resource broken", { role, detail: id }, `${id} of the ${role} pair is failed or blocked`),
    ),
    ...status.failures.map((failure) =>
      problem(
        "action failed",
        { node: failure.node, detail: `${failure.resource} ${failure.task}` },
        formatFailure(failure),
        { level: isRecovered(failure, status) ? "note" : "degraded" },
      ),
    ),
  ];
}

/** Whether the resource runs again and is not marked as failed. */
const isRecovered = ({ resource }: FailedAction, status: PairStatus): boolean => {
  const id = resource.replace(/:\d+$/, "");
  return !status.broken.includes(id) && (status.running[id] ?? []).length > 0;
};
