import type { SuggestedCommand } from "#core/command/action.ts";
import type { Node } from "#core/cluster/cluster.ts";
import { endSentence } from "#core/util/format.ts";
import { asCommand } from "#core/util/spans.ts";
import { compose, type Text } from "#core/util/text.ts";
import { providerMachine, type ClusterObservation } from "#cluster/observation/observation.ts";
import { findWayOut, troubleOf, wayOutCommand } from "#cluster/observation/ways-out.ts";
import { describeDrain } from "../drained-nodes.ts";
import type { MissingWrites, PacemakerRefusal, TakeoverObstacle } from "./obstacles.ts";
import type { Takeover } from "./takeover.ts";

/** What ends the outage of a pair whose standby cannot take over. */
export interface TakeoverAdvice {
  /** What to do, in whole sentences. */
  readonly help: Text;
  /** Follows “waiting for”. */
  readonly awaited: string;
  readonly next: SuggestedCommand;
  /** Other commands that end the outage. */
  readonly more?: readonly SuggestedCommand[];
}

const missingWrites: Readonly<Record<MissingWrites, string>> = {
  "replication stopped": "its replication has stopped and it may lack writes",
  filtered: "a replication filter or an unfinished repair has skipped rows",
  "disks apart": "its disk was disconnected and it may lack writes",
  "MariaDB stopped": "MariaDB does not run there and it may lack writes",
  "DRBD stopped": "DRBD does not run there and it may lack writes",
  behind: "it may lack writes",
};

const refusals: Readonly<Record<PacemakerRefusal, string>> = {
  standby: "it is in Pacemaker's standby or maintenance mode",
  "maintenance mode": "the pair is in maintenance mode",
  constraints: "a constraint in Pacemaker bans it",
  failures: "a resource has failed there too often",
  "no promotion score": "it has no promotion score in Pacemaker",
};

/** Says that a standby cannot take over, and why, in whole sentences. */
export function describeObstacle(standby: Node, obstacle: TakeoverObstacle): string {
  const because = (reason: string) => `${standby.name} cannot take over, because ${reason}.`;
  switch (obstacle.code) {
    case "unreachable":
      return because("it does not answer");
    case "no floating address":
      return because("the cluster has no floating address");
    case "missing writes":
      return because(missingWrites[obstacle.cause]);
    case "no admin":
      return because(
        obstacle.lacks === "quorum" ? "it has no quorum without admin1" : "it cannot reach the sync record on admin1",
      );
    case "out of service":
      return `${endSentence(describeDrain(standby))} It cannot take over until somebody returns it to service.`;
    case "service stopped":
      return because(`${obstacle.unit} does not run there`);
    case "pacemaker":
      return because(refusals[obstacle.cause]);
    case "no quorum":
      return because("it has no quorum");
    case "fencing failed":
      return because("it could not fence its peer");
  }
}

/**
 * Says what helps against an obstacle. The return of the lost node ends every such outage, so it is the usual advice.
 * Only the end of a drain is quicker. If the lost machine cannot be booted, the obstacle itself has to go.
 */
export function adviseOnObstacle(
  observation: ClusterObservation,
  { lost, standby }: Takeover,
  obstacle: TakeoverObstacle,
): TakeoverAdvice {
  const { cluster } = observation;
  const { name } = cluster.blueprint;
  const trouble = troubleOf(providerMachine(observation, lost));
  const canReturn = trouble !== "deleted" && trouble !== "host";
  const bringBack: TakeoverAdvice = {
    help: `Bring ${lost.name} back.`,
    awaited: describeReturn(observation, lost),
    next: findWayOut(trouble, name, lost.name),
  };
  switch (obstacle.code) {
    case "unreachable":
    case "no floating address":
      return bringBack;
    case "out of service":
      return {
        help: canReturn ? `Return ${standby.name} to service, or bring ${lost.name} back.` : "",
        awaited: `somebody to return ${standby.name} to service`,
        next: findWayOut("unused", name, standby.name),
        more: canReturn ? [bringBack.next] : [],
      };
    case "missing writes":
    case "fencing failed": {
      const isLoss = obstacle.code === "missing writes";
      const effect = compose`${asCommand(wayOutCommand(cluster, "lost", lost.name))} lets ${standby.name} take over${isLoss ? " and accepts the loss of any missing writes" : ""}.`;
      const awaited = isLoss
        ? `${lost.name} to become active, because it is the only node known to have all writes`
        : `${lost.name} to be fenced`;
      // Nobody should give up the writes of a machine that may still run.
      if (isLoss && trouble === "silent") return { ...bringBack, awaited };
      if (canReturn) return { ...bringBack, help: compose`${bringBack.help} If it is dead, ${effect}`, awaited };
      const decision = `somebody to confirm that ${lost.name} is dead`;
      return {
        help: effect,
        awaited: trouble === "host" ? `${bringBack.awaited}, or ${decision}` : decision,
        next: findWayOut("lost", name, lost.name),
      };
    }
    case "no admin":
    case "no quorum": {
      const awaited = `${standby.name} to reach ${canReturn ? `${lost.name} or ` : ""}admin1`;
      if (canReturn)
        return { ...bringBack, help: `Bring ${lost.name} back, or restore the connection to admin1.`, awaited };
      return { help: "Restore the connection to admin1.", awaited, next: findWayToAdmin(observation) };
    }
    case "service stopped":
    case "pacemaker":
      if (canReturn) return bringBack;
      return {
        help: `Fix this problem on ${standby.name}.`,
        awaited: `somebody to fix the problem on ${standby.name}`,
        next: { command: `/inspect pacemaker ${name}`, label: "Inspect pacemaker" },
      };
  }
}

/** What has to happen before an unreachable node answers again. Follows “waiting for”. */
export function describeReturn(observation: ClusterObservation, node: Node): string {
  const trouble = troubleOf(providerMachine(observation, node));
  if (trouble === "deleted") return `somebody to recreate ${node.name}`;
  return trouble === "host" ? `Linode to repair the host of ${node.name}` : `${node.name} to answer again`;
}

function findWayToAdmin(observation: ClusterObservation): SuggestedCommand {
  const { name } = observation.cluster.blueprint;
  const admin = observation.observations.find(({ node, failure }) => node.role === "admin" && failure !== null)?.node;
  if (admin === undefined) return findWayOut("different", name, "");
  return findWayOut(troubleOf(providerMachine(observation, admin)), name, admin.name);
}
