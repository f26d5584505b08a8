import { waitCodes, type WaitCode } from "#core/monitoring/alerts/definition.ts";
import type { Role } from "#core/cluster/cluster.ts";
import { isConfirmedDown } from "./witnesses.ts";
import { fillPlaceholders, findDefinition, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { databaseStates, observationsOfRole, type ClusterObservation } from "#cluster/observation/observation.ts";
import { describeBacklog } from "#cluster/database/checks/databases.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { adviseOnObstacle, describeReturn } from "../takeover/advice.ts";
import { findBrokenReplication, type TakeoverObstacle } from "../takeover/obstacles.ts";
import { findDrainedStandIn, findTakeover } from "../takeover/takeover.ts";

/** The event that a failing role is waiting for before it recovers. */
export interface RoleWait {
  readonly code: WaitCode;
  /** Follows “waiting for”. */
  readonly text: string;
}

/** While no database is active, describes the replication backlog that one must apply before it can take over. */
export const findBacklog = (observation: ClusterObservation, role: Role): string | undefined =>
  isRoleServed(observation, role) === false
    ? databaseStates(observationsOfRole(observation, role)).flatMap(describeBacklog)[0]
    : undefined;

const codesByObstacle: Readonly<Record<TakeoverObstacle["code"], WaitCode>> = {
  unreachable: "return",
  "no floating address": "return",
  "missing writes": "good-copy",
  "no admin": "quorum",
  "out of service": "drain",
  "service stopped": "return",
  pacemaker: "return",
  "no quorum": "quorum",
  "fencing failed": "fencing",
};

/** What an alert usually waits for, unless the state of its node shows that this cannot come by itself. */
function listWaits(observation: ClusterObservation, alert: AlertSubject): RoleWait[] {
  const { waitsFor } = findDefinition(alert);
  const observed = observation.observations.find(({ node }) => node.name === alert.node);
  if (waitsFor === undefined) return [];
  const { code } = waitsFor;
  const usual = fillPlaceholders(waitsFor.text, { node: alert.node });
  if (observed === undefined) return [{ code, text: usual }];
  if (code === "return") return [{ code, text: describeReturn(observation, observed.node) }];
  if (code === "catch-up" && findBrokenReplication(observed) !== undefined)
    return [{ code, text: `somebody to repair ${observed.node.name}, which cannot catch up by itself` }];
  return [{ code, text: usual }];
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
  const takeover = findTakeover(observation, role);
  if (takeover?.obstacle !== undefined) {
    const { awaited } = adviseOnObstacle(observation, takeover, takeover.obstacle);
    return { code: codesByObstacle[takeover.obstacle.code], text: awaited };
  }
  const standIn = findDrainedStandIn(observation, role);
  if (standIn !== undefined) return { code: "drain", text: `somebody to return ${standIn.name} to service` };
  const backlog = findBacklog(observation, role);
  if (backlog !== undefined) return { code: "backlog", text: `the takeover: ${backlog}` };

  const [wait] = alerts
    .flatMap((alert) => listWaits(observation, alert))
    .toSorted((a, b) => waitCodes.indexOf(a.code) - waitCodes.indexOf(b.code));
  const isLost = observationsOfRole(observation, role).some(
    (one) => one.failure !== null && isConfirmedDown(observation, one),
  );
  if (wait?.code === "return" && takeover !== undefined && isLost)
    return { code: "takeover", text: `${takeover.standby.name} to take over` };
  return wait;
}
