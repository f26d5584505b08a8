import type { SuggestedCommand } from "#core/command/action.ts";
import { isInService, peerOf, type Node } from "#core/cluster/cluster.ts";
import { adviseOnObstacle, describeObstacle } from "../takeover/advice.ts";
import { findDrainedStandIn, findTakeover } from "../takeover/takeover.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { describeDrain } from "../drained-nodes.ts";
import { endSentence } from "#core/util/format.ts";
import { joinText, type Text } from "#core/util/text.ts";
import { queryWitnesses } from "./witnesses.ts";
import {
  type NodeObservation,
  type ClusterObservation,
  observationsOfRole,
  providerMachine,
} from "#cluster/observation/observation.ts";
import { describeHostOutage, describeHostRepair, findWayOut, troubleOf } from "#cluster/observation/ways-out.ts";
import { createAlert, type Alert, type CheckResult } from "#cluster/observation/alert.ts";
import { docsPath } from "#core/command/command-line.ts";

/**
 * Finds unreachable nodes. Reports them at once when Linode or the peer confirms it, otherwise after more rounds, because the
 * bot's own connection may be broken. When no node answers, raises one alert instead of nine.
 */
export function checkUnreachable(observation: ClusterObservation): CheckResult {
  const unreachable = observation.observations.filter(({ failure }) => failure !== null);
  if (unreachable.length === observation.observations.length) {
    return { alerts: [allUnreachableAlert(observation)], unknown: unreachable.map(({ node }) => `node ${node.name}`) };
  }
  return { alerts: unreachable.map((node) => unreachableAlert(observation, node)), unknown: [] };
}

function allUnreachableAlert({ cluster, observations, provider }: ClusterObservation): Alert {
  const { name, operators } = cluster.blueprint;
  const running = cluster.nodes.filter((node) => providerMachine({ provider }, node) === "running").length;
  const lockout = `nodes accept SSH only from operators in nonet.yaml. Check the site from another network, then follow “No node answers” in ${docsPath("troubleshooting/cluster-unreachable.md")}.`;
  const text = !provider.known
    ? `Linode does not answer either, so Nonet's own network has probably failed. Its address may also have changed: ${lockout}`
    : running === 0
      ? "Linode says that none of the cluster's machines is running, so visitors are not served."
      : `Linode says that ${running} of ${cluster.nodes.length} machines are running, so Nonet's own address has probably changed: ${lockout}`;
  return createAlert(
    "reach",
    {},
    {
      title: `no node of ${name} answers`,
      text,
      facts: [
        ["operators", operators.join(", ")],
        ["error", observations[0]?.failure ?? ""],
        ["Linode", provider.known ? "answers" : provider.why],
      ],
      next: { command: `/cluster status ${name}`, label: "Check again" },
    },
  );
}

/** A sentence that says which node, if any, does the work of an unreachable node. */
function describeStandIn(observation: ClusterObservation, node: Node): string {
  if (node.role === "admin") return `Without ${node.name}, no pair can take over if one of its nodes fails.`;
  const others = observationsOfRole(observation, node.role).filter((one) => one.node.name !== node.name);
  const able = others.find((one) => one.failure === null && isInService(one.node))?.node;
  if (able === undefined) {
    const out = others.find((one) => !isInService(one.node))?.node;
    return out === undefined
      ? "No other node can replace it."
      : `${endSentence(describeDrain(out))} It does not take over.`;
  }
  if (node.role === "web") return `The load balancers send no requests to ${node.name}.`;
  const isServed = isRoleServed(observation, node.role);
  if (isServed === undefined) return `It is unknown whether ${able.name} is active.`;
  return isServed
    ? `${able.name} is the only working node of the pair. Another failure would cause an outage.`
    : `${able.name} has not taken over yet.`;
}

/** Says what the loss of a node means, and what helps. @param machine its status at Linode */
function explainLoss(
  observation: ClusterObservation,
  node: Node,
  machine: string,
  isInPair: boolean,
): { readonly text: Text; readonly next: SuggestedCommand; readonly more?: readonly SuggestedCommand[] } {
  const { cluster } = observation;
  const { name } = cluster.blueprint;
  const trouble = troubleOf(machine);
  const takeover = findTakeover(observation, node.role);
  if (takeover?.obstacle !== undefined) {
    const { help, next, more = [] } = adviseOnObstacle(observation, takeover, takeover.obstacle);
    const host = trouble === "host" ? describeHostOutage(node) : "";
    return {
      text: joinText([describeObstacle(takeover.standby, takeover.obstacle), host, help]),
      next,
      ...(more.length > 0 && { more }),
    };
  }
  const text = isInPair
    ? `${peerOf(cluster, node)?.name} still sees its peer, so the pair works, but Nonet cannot check or change ${node.name}.`
    : describeStandIn(observation, node);
  const standIn = findDrainedStandIn(observation, node.role);
  return {
    text: trouble === "host" ? `${text} ${describeHostRepair(name, node)}` : text,
    next: standIn ? findWayOut("unused", name, standIn.name) : findWayOut(trouble, name, node.name),
  };
}

function unreachableAlert(observation: ClusterObservation, unreachable: NodeObservation): Alert {
  const { node, failure } = unreachable;
  const { peer, isSeen, machine, isOff, isIsolated } = queryWitnesses(observation, unreachable);
  const title = isOff
    ? `${node.name} is ${machine} at Linode`
    : isIsolated
      ? `${node.name} is isolated: neither Nonet nor ${peer?.name} can reach it`
      : `${node.name} is unreachable`;
  const isInPair = isSeen === true && !isOff;
  const { text, ...commands } = explainLoss(observation, node, machine, isInPair);
  return createAlert(
    "node gone",
    { node: node.name },
    {
      severity: peer !== undefined && isSeen !== true ? "critical" : "warning",
      title,
      ...(isOff && { headline: title }),
      text,
      facts: [
        ["error", failure ?? ""],
        ["Linode", machine],
        ...(peer === undefined
          ? []
          : [[peer.name, isSeen === undefined ? "unknown" : isSeen ? "sees it" : "does not see it"] as const]),
      ],
      ...commands,
      // When the peer still sees the node, it is probably only slow.
      confirmations: isOff || isIsolated ? 1 : isSeen === true ? 4 : 2,
    },
  );
}
