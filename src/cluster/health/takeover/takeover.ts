import { isPairRole, type Role } from "#core/cluster/roles.ts";
import type { Node } from "#core/cluster/cluster.ts";
import { observationsOfRole, type ClusterObservation, type NodeObservation } from "#cluster/observation/observation.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { queryWitnesses } from "../alerts/witnesses.ts";
import { findTakeoverObstacle, type TakeoverObstacle } from "./obstacles.ts";

/** A takeover that a pair needs: no node is active, one is lost, and the other one answers. */
export interface Takeover {
  readonly lost: Node;
  readonly standby: Node;
  /** `undefined` if the standby can take over, as far as Nonet knows. */
  readonly obstacle: TakeoverObstacle | undefined;
}

/** The takeover that a role needs now; `undefined` if it needs none, or if that is unknown. */
export function findTakeover(observation: ClusterObservation, role: Role): Takeover | undefined {
  if (!isPairRole(role) || isRoleServed(observation, role) !== false) return undefined;
  const pair = observationsOfRole(observation, role);
  const lost = pair.find(({ failure }) => failure !== null);
  const standby = pair.find(({ failure }) => failure === null);
  if (lost === undefined || standby === undefined || mayBeActive(observation, lost)) return undefined;
  return { lost: lost.node, standby: standby.node, obstacle: findTakeoverObstacle(observation, standby) };
}

/** A node that is out of service, and would end the outage of its role if somebody returned it. */
export function findDrainedStandIn(observation: ClusterObservation, role: Role): Node | undefined {
  if (isRoleServed(observation, role) !== false) return undefined;
  const all = observationsOfRole(observation, role);
  if (all.some((one) => mayBeActive(observation, one))) return undefined;
  return all.find((one) => findTakeoverObstacle(observation, one)?.code === "out of service")?.node;
}

/** Whether only Nonet cannot reach a node: its peer still sees it. */
function mayBeActive(observation: ClusterObservation, observed: NodeObservation): boolean {
  const { isSeen, isOff } = queryWitnesses(observation, observed);
  return observed.failure !== null && isSeen === true && !isOff;
}
