import { peerOf } from "../../../core/cluster/cluster.ts";
import { identifyAlert } from "../../../core/monitoring/alert-kinds.ts";
import { valueIfKnown } from "../../../core/cluster/fact.ts";
import { providerMachine, type NodeObservation, type ClusterObservation } from "../consistency/observation.ts";
import { findWayOut, troubleOf } from "../ways-out.ts";
import type { Alert, CheckResult } from "./alert.ts";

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
  const { name } = cluster.blueprint;
  return {
    ...identifyAlert("reach", {}),
    severity: "critical",
    title: `no node of ${name} answers`,
    text: "Either the cluster is down, or Nonet has no connection to it. Check from another network before you change anything.",
    facts: [
      ["queried", `${observations.length} nodes`],
      ["error", observations[0]?.failure ?? ""],
      ["Linode", provider.known ? "answers" : provider.why],
    ],
    next: { command: `/cluster status ${name}`, label: "Check again" },
    confirmations: 2,
  };
}

/** What Linode and the peer report about an unreachable node. */
function queryWitnesses({ cluster, provider, observations }: ClusterObservation, { node }: NodeObservation) {
  const peer = peerOf(cluster, node);
  const view = observations.find((observation) => observation.node.name === peer?.name);
  const isMember = valueIfKnown(view?.pair)?.online[node.name];
  // Pacemaker counts it as online for some seconds after its last message.
  const isHeard = valueIfKnown(view?.heard)?.includes(node.index);
  const isSeen = isMember === false || isHeard === false ? false : (isMember ?? isHeard);
  const machine = providerMachine({ provider }, node);
  const isOff = provider.known && machine !== "running";
  return { peer, isSeen, machine, isOff, isIsolated: !isOff && isSeen === false };
}

/** Whether Linode or the peer confirms that the node is down or isolated. */
export function isConfirmedDown(observation: ClusterObservation, unreachable: NodeObservation): boolean {
  const { isOff, isIsolated } = queryWitnesses(observation, unreachable);
  return isOff || isIsolated;
}

function unreachableAlert(observation: ClusterObservation, unreachable: NodeObservation): Alert {
  const { node, failure } = unreachable;
  const { peer, isSeen, machine, isOff, isIsolated } = queryWitnesses(observation, unreachable);
  const title = isOff
    ? `${node.name} is ${machine} at Linode`
    : isIsolated
      ? `${node.name} is isolated: neither Nonet nor ${peer?.name} can reach it`
      : `${node.name} is unreachable`;
  const text =
    peer === undefined
      ? node.role === "web"
        ? `The load balancers leave ${node.name} out.`
        : `Without ${node.name}, no pair can take over if one of its nodes fails.`
      : isSeen === true
        ? `${peer.name} still sees it, so the pair works, but Nonet cannot check or change it.`
        : `${peer.name} runs the pair alone. Another failure would cause an outage.`;
  return {
    ...identifyAlert("node gone", { node: node.name }),
    severity: peer !== undefined && isSeen !== true ? "critical" : "warning",
    title,
    text,
    facts: [
      ["error", failure ?? ""],
      ["Linode", machine],
      ...(peer === undefined
        ? []
        : [[peer.name, isSeen === undefined ? "unknown" : isSeen ? "sees it" : "does not see it"] as const]),
    ],
    next: findWayOut(troubleOf(machine), observation.cluster.blueprint.name, node.name),
    // When the peer still sees the node, it is probably only slow.
    confirmations: isOff || isIsolated ? 1 : isSeen === true ? 4 : 2,
  };
}
