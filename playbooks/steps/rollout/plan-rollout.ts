import { connectNode } from "#cluster/observation/query-node.ts";
import { explainFirewallChanges } from "#cluster/firewall/checks/firewall-diff.ts";
import { firewall } from "#cluster/firewall/ops/iptables.ts";
import { roles, isDrained, isInService, peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { compareStates, disruptionOf, predictChanges, type Stage } from "#core/cluster/converge.ts";
import { deepEqual, type DesiredItem } from "#core/cluster/operation.ts";
import type { ClusterSecrets } from "#core/cluster/secrets.ts";
import { unresponsiveMs, type Difference } from "#core/cluster/target.ts";
import { digestItem } from "#core/run/plan-coverage.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { isUnreachable, OpsError, toFailure } from "#core/util/errors.ts";
import { nameSome, pluralize, joinWithAnd } from "#core/util/format.ts";
import { assessRollout, type Rollout } from "./assess-rollout.ts";
import { declareLostCaches } from "../balancer/lost-caches.ts";
import { joinSentences } from "../join-text.ts";
import { describeMiss, plannedMisses } from "./missed-changes.ts";
import { describePendingEdits } from "./pending-edits.ts";
import { waitsForPeer } from "./prepare-turn.ts";
import { findServingNodes } from "./serving-nodes.ts";
import { describeMoves } from "../maintenance/switch-over.ts";

/** The part of each node's configuration that a command looks after. */
export type StagesOf = (cluster: Cluster, node: Node, secrets: ClusterSecrets) => readonly Stage[];

/** What a command wants of nodes that exist. */
export interface RolloutRequest {
  /** As it is to be. */
  readonly cluster: Cluster;
  readonly nodes: readonly Node[];
  readonly stagesOf: StagesOf;
  /**
   * The cluster without the command's change, or with a part of it. Only items that are wanted otherwise there are changed then,
   * and all other differences are left alone.
   */
  readonly bases?: readonly Cluster[];
  /** Whether what the run brings about may differ from `cluster`, such as by the addresses of new machines. */
  readonly isTentative?: boolean;
  /** What the run does with a node that cannot be read; without it, the plan fails. */
  readonly unread?: "converge" | "skip";
  /** Goes on without a node that is out of service, if it is off or the change would undo work on it. The run calls `recordMisses`. */
  readonly sparesNodesOut?: boolean;
  /** Whether the rest of the plan says all in which `cluster` differs from its bases. The changes are derived then, unless entangled. */
  readonly isDerived?: boolean;
}

/** A node of which the plan knows nothing. The run may bring all of it to its wanted state, as long as that interrupts nothing. */
export const unknownNodeChange = ({ name }: Pick<Node, "name">, have: string): PlannedChange => ({
  node: name,
  operation: "node",
  key: name,
  changes: [{ field: "state", have, want: "as in the blueprint" }],
});

/** Its changes with all that follows from them, and their risk and impact. */
export interface PlannedRollout extends Rollout {
  /** Names the differences that stay; empty without any. */
  readonly note: string;
  /** Items that differ for other reasons, too. A file is written whole, so those differences cannot be left alone. */
  readonly entangled: readonly string[];
}

interface Reading extends RolloutRequest {
  /** Loads them once for all nodes, and not at all without any. */
  readonly loadSecrets: () => Promise<ClusterSecrets>;
}

interface NodeStates {
  readonly node: Node;
  readonly items: readonly DesiredItem[];
  readonly haves: readonly (object | undefined)[];
  /** For each item, what the bases want of it; `undefined` where one has no such item. */
  readonly formerWants: ReadonlyMap<DesiredItem, readonly (object | undefined)[]>;
  /** As in `PlannedRollout`. */
  readonly entangled: readonly string[];
}

const listItems = (stages: readonly Stage[]): DesiredItem[] => stages.flatMap((stage) => stage.items);
const nameItem = ({ operation, key }: DesiredItem): string => `${operation.name} ${key}`;

/** The one planner of all commands that converge nodes. It reads each node in one round trip, and again what seems entangled. */
export async function planRollout(context: PlanContext, request: RolloutRequest): Promise<PlannedRollout> {
  const { cluster, nodes, bases } = request;
  let secrets: Promise<ClusterSecrets> | undefined;
  const loadSecrets = () => (secrets ??= context.services.vault.secrets(cluster.blueprint.name));
  const all = await Promise.all(nodes.map((node) => readUnlessSpared(context, { ...request, loadSecrets }, node)));
  const read = all.filter((one) => one !== null);
  const known = read.flatMap((one) => ("items" in one ? [one] : []));
  const mixed = known.filter((states) => states.entangled.length > 0).map(({ node }) => node);
  // The other changes in such a file may need the rest of its node, as after an update of Nonet, and balancers need their web servers.
  const isWhole = (node: Node) =>
    bases === undefined || mixed.includes(node) || (node.role === "web" && mixed.some(({ role }) => role === "lb"));
  const found = known.map((states) => {
    const { node, items, haves } = states;
    const wanted = predictChanges(items, haves, ({ item }) => isWhole(node) || isOwn(states, item));
    const waiting = wanted.filter((difference) => waitsForPeer(cluster, node, difference));
    const applied = wanted.filter((difference) => !waiting.includes(difference));
    const touched = new Set(wanted.map(({ item }) => item));
    const left = compareStates(items, haves).filter(({ item }) => !touched.has(item));
    return { node, applied, waiting, left };
  });
  const marks = { ...request, isDerived: request.isDerived === true && mixed.length === 0 };
  const changes = await declareLostCaches(context, cluster, [
    ...found.flatMap(({ node, applied }) => applied.map((one) => toPlannedChange(cluster, node, one, marks))),
    ...read.flatMap((one) => ("items" in one ? [] : one)),
  ]);
  const entangled = known.flatMap((states) => states.entangled);
  const spared = changes.length === 0 ? [] : nodes.filter((_, at) => all[at] === null);
  const drained = found.flatMap(({ node, applied }) => (isDrained(node) && applied.length > 0 ? node.name : []));
  const note = joinSentences(
    ...spared.map(describeMiss),
    drained.length > 0 && `Also changes the drained ${joinWithAnd(drained)}.`,
    ...found.map(({ node, waiting }) => describeWaiting(cluster, node, waiting)),
    entangled.length > 0 && describeEntangled(entangled),
    describeLeft(cluster, found),
    bases !== undefined && (await describePendingEdits(context.services, cluster)),
  );
  return { ...(await completeRollout(context, cluster, [...plannedMisses(spared), ...changes])), note, entangled };
}

/** Adds the drains and failovers that these changes need on the nodes that serve now. */
async function completeRollout(
  context: PlanContext,
  cluster: Cluster,
  changes: readonly PlannedChange[],
): Promise<Rollout> {
  const isDisrupted = ({ name }: Node) =>
    changes.some(({ node, disruption }) => node === name && disruption !== undefined);
  const disrupted = roles.filter((role) => cluster.nodes.some((node) => node.role === role && isDisrupted(node)));
  const serving = disrupted.map(async (role) => [role, await findServingNodes(context, cluster, role)] as const);
  const rollout = assessRollout(cluster, changes, new Map(await Promise.all(serving)));
  const moved = roles.filter((role) =>
    rollout.changes.some(({ operation, key }) => operation === "placement" && key === role),
  );
  const waits = await describeMoves(context, cluster, moved);
  return waits === ""
    ? rollout
    : { ...rollout, impact: `${rollout.impact} ${waits}`, effects: [...rollout.effects, waits] };
}

/** `null` for a node that the command goes on without. */
async function readUnlessSpared(
  context: PlanContext,
  request: Reading,
  node: Node,
): Promise<NodeStates | PlannedChange[] | null> {
  if (request.sparesNodesOut !== true || isInService(node)) return readStates(context, request, node);
  const states = await readStates(context, { ...request, unread: "skip" }, node);
  if (!("items" in states)) return null;
  if (states.entangled.length > 0) return null;
  const hasOtherDifferences = compareStates(states.items, states.haves).some(({ item }) => !isOwn(states, item));
  // A database may still replicate, and needs the schemas for that.
  return hasOtherDifferences && node.role !== "db" ? null : states;
}

function describeWaiting(cluster: Cluster, node: Node, waiting: readonly Difference[]): string {
  if (waiting.length === 0) return "";
  const units = joinWithAnd(waiting.map(({ item }) => item.key));
  return `The restart of ${units} on ${node.name} waits until ${peerOf(cluster, node)?.name} is rejoined; build again then.`;
}

async function readStates(
  context: PlanContext,
  { cluster, stagesOf, bases = [], unread, loadSecrets }: Reading,
  node: Node,
): Promise<NodeStates | PlannedChange[]> {
  const secrets = await loadSecrets();
  const items = listItems(stagesOf(cluster, node, secrets));
  if (items.length === 0) return { node, items, haves: [], formerWants: new Map(), entangled: [] };
  const former = bases.map(
    (base) => new Map(listItems(stagesOf(base, node, secrets)).map((item) => [nameItem(item), item.want])),
  );
  const formerWants = new Map(items.map((item) => [item, former.map((wants) => wants.get(nameItem(item)))]));
  try {
    // Gives up soon on a node that is off, and waits for one that is slow.
    const options = { signal: context.signal, deadlineMs: 90_000, silenceMs: unresponsiveMs };
    const check = (asked: readonly DesiredItem[]) => connectNode(context, cluster, node).check(asked, options);
    const states = { node, items, haves: await check(items), formerWants };
    return { ...states, entangled: await findEntangled(states, check) };
  } catch (error) {
    context.signal.throwIfAborted();
    const failure = toFailure(error);
    if (unread === undefined) throw new OpsError({ ...failure, state: "Nothing was changed.", cause: error });
    context.report(`${node.name}: ${failure.message}`, "finding");
    // An approved plan is compared with a second one, and a node that is off must not make them differ.
    const why = isUnreachable(failure) ? "it does not answer over SSH" : failure.message;
    return unread === "skip" ? [] : [unknownNodeChange(node, `unknown: ${why}`)];
  }
}

/** Whether the command itself changes what is wanted of an item. Steps of a procedure are always done. */
const isOwn = ({ formerWants }: Pick<NodeStates, "formerWants">, item: DesiredItem): boolean =>
  item.operation.isConfiguration !== true || (formerWants.get(item) ?? []).some((want) => !deepEqual(want, item.want));

/** The command's own items that are neither as it wants them nor as they were wanted before. */
async function findEntangled(
  states: Omit<NodeStates, "entangled">,
  check: (items: readonly DesiredItem[]) => Promise<NodeStates["haves"]>,
): Promise<string[]> {
  const { node, items, haves, formerWants } = states;
  const entangled: string[] = [];
  for (const { item, have } of compareStates(items, haves)) {
    if (item.operation.isConfiguration !== true || !isOwn(states, item)) continue;
    const wants = formerWants.get(item) ?? [];
    if (wants.some((want) => want === undefined || item.operation.diff(have, want).length === 0)) continue;
    // A state may be relative to what was asked for, such as whether those rules of a firewall are the saved ones.
    const former = wants.flatMap((want) => (want === undefined ? [] : { ...item, want }));
    if (compareStates(former, await check(former)).length < former.length) continue;
    entangled.push(`${item.operation === firewall ? "the firewall" : item.key} on ${node.name}`);
  }
  return entangled;
}

function toPlannedChange(
  cluster: Cluster,
  node: Node,
  difference: Difference,
  { isTentative = false, isDerived = false }: Pick<RolloutRequest, "isTentative" | "isDerived">,
): PlannedChange {
  const { item, changes } = difference;
  const disruption = disruptionOf(difference);
  return {
    node: node.name,
    operation: item.operation.name,
    key: item.key,
    changes,
    ...(item.operation === firewall && { effects: explainFirewallChanges(cluster, node, changes) }),
    ...(disruption !== undefined && { disruption }),
    ...(!isTentative && { digest: digestItem(item) }),
    ...(isDerived && item.operation.isConfiguration === true && { isDerived }),
  };
}

function describeLeft({ blueprint }: Cluster, found: readonly { node: Node; left: readonly Difference[] }[]): string {
  const names = found.flatMap(({ node, left }) => left.map(({ item }) => `${item.key} on ${node.name}`));
  if (names.length === 0) return "";
  return `Leaves ${pluralize(names.length, "other difference")} alone (${nameSome(names)}); /cluster build ${blueprint.name} applies them.`;
}

const describeEntangled = (names: readonly string[]): string =>
  `Also applies the other pending changes in the diff, because they are mixed with this change in ${nameSome(names)}.`;
