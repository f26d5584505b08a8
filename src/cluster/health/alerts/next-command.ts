import type { SuggestedCommand } from "#core/command/action.ts";
import { findDrainedStandIn } from "../takeover/takeover.ts";
import { findBacklog } from "./waits.ts";
import { fillPlaceholders, findDefinition, hasTrait, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { type Role } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import {
  observationsOfRole,
  providerMachine,
  writableDatabases,
  primaryDisks,
  type ClusterObservation,
} from "#cluster/observation/observation.ts";
import { currentHolder } from "#cluster/pair/checks/readiness.ts";
import { findWayOut, troubleOf, type Trouble } from "#cluster/observation/ways-out.ts";

const inspections: Partial<Record<Role, string>> = { db: "replication", nfs: "drbd" };

/** The command in the definition of an alert; `null` where the remedy lies outside of Nonet. */
export function findUsualCommand(cluster: string, subject: AlertSubject): SuggestedCommand | null {
  const { repair } = findDefinition(subject);
  const { node = "", role } = subject;
  if (repair === undefined) return null;
  if ("trouble" in repair) return findWayOut(repair.trouble, cluster, node);
  // An alert without a role is about no machine of the cluster: a certificate may be in the bot's store.
  if (role === undefined && repair.command.includes("{node}")) return null;
  const parts = { cluster, node };
  return { command: fillPlaceholders(repair.command, parts), label: fillPlaceholders(repair.label, parts) };
}

/** The command that fixes the problem of an alert, or else the inspection that shows its details. */
export function findNextCommand(observation: ClusterObservation, subject: AlertSubject): SuggestedCommand {
  const { cluster } = observation;
  const { kind, role } = subject;
  const { repair } = findDefinition(subject);
  if (repair === undefined || "command" in repair || role === undefined)
    return findUsualCommand(cluster.blueprint.name, subject) ?? inspectCommand(observation, subject);
  const { trouble, of } = repair;
  const forOutage =
    trouble === "unused" || trouble === "unequal" ? findWayOutOfOutage(observation, subject, role) : undefined;
  if (forOutage !== undefined) return forOutage;
  const named = cluster.nodes.find(({ name }) => name === subject.node);
  const pair = cluster.nodes.filter((node) => node.role === role);
  const active = pair.find(({ name }) => name === findActive(observation, role, trouble));
  const standby = of === undefined || active === undefined ? undefined : pair.find((node) => node !== active);
  const node = standby ?? named ?? active ?? pair[0];
  if (hasTrait(subject, "needsBothNodes")) {
    const way = findWayForAbsent(observation, role, kind === "sync waits");
    if (way !== undefined) return way;
  }
  if (role === "db" && (trouble === "unequal" || kind === "sync copy")) {
    // A repair copies from a database that accepts writes. Without one, Pacemaker has to start one first.
    const isStandby = node !== active && writableDatabases(observationsOfRole(observation, role)).length === 1;
    return findWayOut(isStandby ? "unequal" : "unused", cluster.blueprint.name, node?.name ?? "");
  }
  const isSilent = trouble === "silent" && node !== undefined;
  return findWayOut(
    isSilent ? troubleOf(providerMachine(observation, node)) : trouble,
    cluster.blueprint.name,
    node?.name ?? "",
  );
}

/**
 * The command to suggest while no node serves a role. Rejoining a drained node ends the outage soonest; a database that
 * is applying its backlog should only be inspected.
 */
function findWayOutOfOutage(
  observation: ClusterObservation,
  subject: AlertSubject,
  role: Role,
): SuggestedCommand | undefined {
  const standIn = findDrainedStandIn(observation, role);
  if (standIn !== undefined) return findWayOut("unused", observation.cluster.blueprint.name, standIn.name);
  const areAllThere = observationsOfRole(observation, role).every(({ failure }) => failure === null);
  return areAllThere && findBacklog(observation, role) !== undefined ? inspectCommand(observation, subject) : undefined;
}

/**
 * The command that brings back an unreachable node of a pair. It has priority, because a pair can only resynchronize
 * with both nodes.
 */
function findWayForAbsent(
  observation: ClusterObservation,
  role: Role,
  isAwaited: boolean,
): SuggestedCommand | undefined {
  const absent = observationsOfRole(observation, role).find(({ failure }) => failure !== null);
  if (absent === undefined) return undefined;
  const trouble = troubleOf(providerMachine(observation, absent.node));
  // A new machine would not bring the writes back, and the repair of a host can take hours.
  const isLost = isAwaited && (trouble === "deleted" || trouble === "host");
  return findWayOut(isLost ? "lost" : trouble, observation.cluster.blueprint.name, absent.node.name);
}

/**
 * The active node of a pair: the only writable database or DRBD primary. Pacemaker's choice counts instead if there is
 * not exactly one, or if the trouble is that the wrong node is active.
 */
function findActive(observation: ClusterObservation, role: Role, trouble: Trouble): string | undefined {
  const observations = observationsOfRole(observation, role);
  const [own, ...others] = [...writableDatabases(observations), ...primaryDisks(observations)];
  if (own !== undefined && others.length === 0 && trouble !== "stray") return own;
  return observations.flatMap(({ pair }) => {
    const status = valueIfKnown(pair);
    return status === undefined ? [] : (currentHolder(status) ?? []);
  })[0];
}

/** The inspection that shows details of an alert. */
export function inspectCommand(observation: ClusterObservation, subject: AlertSubject): SuggestedCommand {
  const { name } = observation.cluster.blueprint;
  const what = subject.role && inspections[subject.role];
  if (what === undefined) return { command: `/cluster status ${name}`, label: "Show status" };
  return { command: `/inspect ${what} ${name}`, label: `Inspect ${what}` };
}
