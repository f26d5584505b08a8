import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import { identifyAlert, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { activeRoleLabels } from "#cluster/pair/checks/movable-resources.ts";
import { pairRoles, peerOf, type PairRole, type Node, isDrained } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import type { ChangingRun } from "#core/monitoring/monitoring.ts";
import { formatDuration } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import { formatFencing } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import {
  observationsOfRole,
  providerMachine,
  addressHolders,
  writableDatabases,
  primaryDisks,
  databaseStates,
  type ClusterObservation,
} from "#cluster/observation/observation.ts";
import { findWayOut, troubleOf } from "#cluster/observation/ways-out.ts";
import { canMoveRole, canSwitchOff } from "./moving-runs.ts";
import { completeAlert, type Alert, type CheckResult } from "#cluster/observation/alert.ts";
import { inspectCommand } from "./next-command.ts";

/** Milliseconds after which the new active node counts as the normal one. */
export const settledMs = 60_000;

/** The normal active node of a pair, and an unplanned failover from it. Plain JSON; times are milliseconds since 1970. */
interface RoleLocation {
  readonly node: string;
  /** When that node was last seen active. */
  readonly seen?: number;
  readonly moved: { readonly to: string; readonly at: number } | null;
}
export type RoleLocations = Readonly<Partial<Record<PairRole, RoleLocation>>>;

/** A failover during a run of Nonet. */
export interface PlannedMove {
  readonly role: PairRole;
  readonly from: string;
  readonly to: string;
  /** Runs since the old node was last seen active, the newest first: `/failover db prod`. */
  readonly by: readonly string[];
  /** The id of the newest of these runs. */
  readonly runId?: string | undefined;
}

/** The active node of a pair; `undefined` unless exactly one is known. */
export function roleHolder(observation: ClusterObservation, role: PairRole): string | undefined {
  const pair = observationsOfRole(observation, role);
  const balancers = addressHolders(pair, observation.cluster.floating.lb.address);
  const holders = { lb: balancers, db: writableDatabases(pair), nfs: primaryDisks(pair) }[role];
  return holders.length === 1 ? holders[0] : undefined;
}

/** A sentence that names the node that is now active in the alert's role; `undefined` if that is not known. */
export function describeHolder(observation: ClusterObservation, subject: AlertSubject): string | undefined {
  const role = pairRoles.find((one) => one === subject.role);
  const holder = role && roleHolder(observation, role);
  return role && holder && `${holder} is now the active ${activeRoleLabels[role]}, and can remain active.`;
}

/**
 * Finds unplanned failovers. A failover counts as planned if a run that can move this role was in progress, even if the
 * move is only noticed after the run, unless the old node failed. Once the old node answers again or is drained, the
 * new active node counts as the normal one after a minute, or after a run that can move the role has begun.
 */
export function checkRoleMoves(
  observation: ClusterObservation,
  homes: RoleLocations,
  { now, changes }: { readonly now: number; readonly changes: readonly ChangingRun[] },
): { readonly result: CheckResult; readonly homes: RoleLocations; readonly planned: readonly PlannedMove[] } {
  const alerts: Alert[] = [];
  const unknown: string[] = [];
  const planned: PlannedMove[] = [];
  const next: Partial<Record<PairRole, RoleLocation>> = { ...homes };
  for (const role of pairRoles) {
    const holder = roleHolder(observation, role);
    const home = homes[role];
    if (holder === undefined) {
      unknown.push(`moved ${role}`);
      continue;
    }
    const settled: RoleLocation = { node: holder, seen: now, moved: null };
    if (home === undefined || home.node === holder) {
      next[role] = settled;
      continue;
    }
    const { node: from, seen: last } = home;
    const runs = changes.filter((run) => canMoveRole(run, observation.cluster, role));
    if (home.moved?.to !== holder) {
      const hasFailed = isLost(observation, role, from, last ?? now);
      const by = runs
        .filter(({ endedAt }) => endedAt === null || endedAt > (last ?? now))
        .filter((run) => !hasFailed || canSwitchOff(run, from));
      if (by.length > 0) {
        planned.push({ role, from, to: holder, by: by.map(({ command }) => command), runId: by[0]?.id });
        next[role] = settled;
        continue;
      }
    }
    const at = home.moved?.to === holder ? home.moved.at : now;
    // A command alone proves nothing: it may have been rejected, or have failed.
    const isBack = observation.observations.some(
      ({ node, failure }) => node.name === from && (failure === null || isDrained(node)),
    );
    const isSettled = isBack && (now - at >= settledMs || runs.some(({ beganAt }) => beganAt > at));
    next[role] = isSettled ? settled : { ...home, moved: { to: holder, at } };
    if (!isSettled) alerts.push(failoverAlert(observation, role, { from, to: holder, at, last }));
  }
  return { result: { alerts, unknown }, homes: next, planned };
}

/**
 * The tolerance for the time of a fencing: the clocks of nodes differ from the bot's, and a slow node's answer is some
 * seconds old.
 */
const clockToleranceMs = 60_000;

/**
 * Whether a node was fenced since it was last seen active, or its machine is off. A drained node never counts, because
 * operators may power it off at once.
 */
function isLost(observation: ClusterObservation, role: PairRole, name: string, last: number): boolean {
  const node = observation.cluster.nodes.find((one) => one.name === name);
  if (node !== undefined && isDrained(node)) return false;
  return (node !== undefined && isOff(observation, node)) || findFencing(observation, role, name, last) !== undefined;
}

/** Pacemaker's record of a successful or pending fencing of a node after `after`, in milliseconds since 1970. */
const findFencing = (observation: ClusterObservation, role: PairRole, name: string, after: number) =>
  observationsOfRole(observation, role)
    .flatMap(({ pair }) => valueIfKnown(pair)?.fenced ?? [])
    .find(
      ({ target, status, at }) =>
        target === name && status !== "failed" && !(Date.parse(at) < after - clockToleranceMs),
    );

/** An unplanned failover; times are milliseconds since 1970. */
interface UnplannedFailover {
  readonly from: string;
  readonly to: string;
  /** When the new node was first seen active. */
  readonly at: number;
  /** When the old node was last seen active; `undefined` when unknown. */
  readonly last: number | undefined;
}

function failoverAlert(
  observation: ClusterObservation,
  role: PairRole,
  { from, to, at, last }: UnplannedFailover,
): Alert {
  const subject = identifyAlert("moved", { role, node: from });
  const { address } = observation.cluster.floating[role];
  const node = observation.cluster.nodes.find(({ name }) => name === from);
  const off = node !== undefined && isOff(observation, node);
  const fenced = findFencing(observation, role, from, last ?? at);
  const canRejoin =
    (off && troubleOf(providerMachine(observation, node)) === "off") ||
    (role === "db" && stoppedReplica(observation) === from);
  return completeAlert(subject, {
    title: movedTitle({ role, from, to }),
    headline: `${to} has taken over from ${from}`,
    text: describeFailover(from, to, { off, fenced: fenced !== undefined }),
    facts: [
      ["before", from],
      ["now", compose`${to}, since ${asTime(at)}`],
      ["address", `${address}, ${describeLocation(observation, role, address)}`],
      ...(last === undefined
        ? []
        : [["interruption", `at most ${formatDuration(Math.max(1, Math.ceil((at - last) / 1000)) * 1000)}`] as const]),
      ...(fenced === undefined ? [] : [["fencing", formatFencing(fenced)] as const]),
      ...(node === undefined ? [] : [["Linode", `${from} is ${providerMachine(observation, node)}`] as const]),
    ],
    next: canRejoin
      ? findWayOut("off", observation.cluster.blueprint.name, from)
      : inspectCommand(observation, subject),
  });
}

function describeFailover(from: string, to: string, { off, fenced }: { off: boolean; fenced: boolean }): string {
  const why = fenced
    ? `Pacemaker lost contact with ${from}, fenced it, and made ${to} active.`
    : "Nonet did not cause this failover.";
  const next = off ? `${from} is still powered off.` : `Find out why ${from} failed.`;
  return `${why} ${next}`;
}

/** `the active database changed from db1 to db2` */
export const movedTitle = ({ role, from, to }: Omit<PlannedMove, "by">): string =>
  `the active ${activeRoleLabels[role]} changed from ${from} to ${to}`;

function describeLocation(observation: ClusterObservation, role: PairRole, address: string): string {
  const names = addressHolders(observationsOfRole(observation, role), address);
  return names.length === 0 ? "on no node that answers" : `on ${names.join(" and ")}`;
}

/** Whether the machine exists and is off, so that it can be booted. */
const isOff = (observation: ClusterObservation, node: Node): boolean =>
  !["running", "gone", "unknown"].includes(providerMachine(observation, node));

/** Whether replication is stopped without an error, as after a failover or restart. */
const isStopped = ({ source }: DatabaseState): boolean =>
  source !== null && source.receives === "No" && source.applies === "No" && !source.receiveError && !source.applyError;

/** The standby database, when replication is stopped without an error. */
function stoppedReplica(observation: ClusterObservation): string | undefined {
  const databases = databaseStates(observation.observations);
  const writable = databases.filter(({ state }) => !state.readOnly);
  const [active] = writable;
  if (active === undefined || writable.length > 1 || !databases.some(({ state }) => isStopped(state))) return undefined;
  return peerOf(observation.cluster, active.node)?.name;
}
