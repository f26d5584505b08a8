import { waitCodes, type WaitCode } from "#core/monitoring/alerts/definition.ts";
import { isInService, type Node, type Role } from "#core/cluster/cluster.ts";
import { isConfirmedDown } from "./witnesses.ts";
import { fillPlaceholders, findDefinition, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { databaseStates, observationsOfRole, type ClusterObservation } from "#cluster/observation/observation.ts";
import { describeBacklog } from "#cluster/database/checks/databases.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { findLastRecord, isAhead } from "#cluster/pair/checks/sync/record.ts";

/** The event that a failing role is waiting for before it recovers. */
export interface RoleWait {
  readonly code: WaitCode;
  /** Follows “waiting for”. */
  readonly text: string;
}

/** A drained node that would end the outage of its role if it were back in service: it answers, and lacks no writes. */
export function findDrainedStandIn(observation: ClusterObservation, role: Role): Node | undefined {
  if (isRoleServed(observation, role) !== false) return undefined;
  const all = observationsOfRole(observation, role);
  const record = findLastRecord(all.map(({ sync }) => sync));
  if (all.some(({ node }) => isInService(node) && isAhead(record, node.name))) return undefined;
  return all.find(({ node, failure }) => !isInService(node) && failure === null)?.node;
}

/** While no database is active, describes the replication backlog that one must apply before it can take over. */
export const findBacklog = (observation: ClusterObservation, role: Role): string | undefined =>
  isRoleServed(observation, role) === false
    ? databaseStates(observationsOfRole(observation, role)).flatMap(describeBacklog)[0]
    : undefined;

function listWaits(alert: AlertSubject): RoleWait[] {
  const { waitsFor } = findDefinition(alert);
  return waitsFor === undefined ? [] : [{ ...waitsFor, text: fillPlaceholders(waitsFor.text, { node: alert.node }) }];
}

/**
 * Finds what a failing role is waiting for; `undefined` if no recovery is in progress.
 * @param alerts the open alerts of the role
 */
export function findWait(
  observation: ClusterObservation,
  role: Role,
  alerts: readonly AlertSubject[],
): RoleWait | undefined {
  const standIn = findDrainedStandIn(observation, role);
  if (standIn !== undefined) return { code: "drain", text: `somebody to return ${standIn.name} to service` };
  const backlog = findBacklog(observation, role);
  if (backlog !== undefined) return { code: "backlog", text: `the takeover: ${backlog}` };

  const [wait] = alerts.flatMap(listWaits).toSorted((a, b) => waitCodes.indexOf(a.code) - waitCodes.indexOf(b.code));
  const survivor = observationsOfRole(observation, role).find(
    ({ node, failure }) => failure === null && isInService(node),
  );
  const isLost = observationsOfRole(observation, role).some(
    (one) => one.failure !== null && isConfirmedDown(observation, one),
  );
  if (wait?.code === "return" && survivor && isLost && role !== "web" && isRoleServed(observation, role) === false)
    return { code: "takeover", text: `${survivor.node.name} to take over` };
  return wait;
}
