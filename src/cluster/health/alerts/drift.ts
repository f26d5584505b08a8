import { type ObservedAll } from "#core/cluster/batch-facts.ts";
import { type ItemStates } from "#cluster/machine/ops/facts/item-states.ts";
import { compareStates, disruptionOf } from "#core/cluster/converge.ts";
import { formatPlanDiff } from "#core/cards/plan-lines.ts";
import { isInService, listInService, peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { nameSome, pluralize } from "#core/util/format.ts";
import { requiredUnits } from "#cluster/machine/desired/debian.ts";
import { drbdOptions } from "#cluster/storage/ops/drbd-options.ts";
import { pacemaker } from "#cluster/pair/ops/pacemaker.ts";
import { unit } from "#cluster/machine/ops/systemd.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { createAlert, type Alert, type CheckResult } from "#cluster/observation/alert.ts";

const maxDiffLines = 40;

/**
 * The changes that a build would make on a node, from the states that it reported. Items of unknown state are left out.
 */
export function listDrift({ node, facts: [{ query: items }], observed: [states] }: DriftReading): PlannedChange[] {
  if (!states.known) return [];
  const haves = states.value.filter((state) => state !== "unknown").map((state) => state ?? undefined);
  const read = items.filter((_, at) => states.value[at] !== "unknown");
  return compareStates(read, haves).map((difference) => {
    const { item, changes } = difference;
    const disruption = disruptionOf(difference);
    return {
      node: node.name,
      operation: item.operation.name,
      key: item.key,
      changes,
      ...(disruption && { disruption }),
    };
  });
}

/** What differs, for a title: `/etc/nginx/nginx.conf and chrony`. */
export function nameDrift(found: readonly PlannedChange[]): string {
  const names = found.flatMap(({ operation, key, changes }) => {
    if (operation === "apt packages") return changes.map(({ field }) => field);
    if (operation === drbdOptions.name) return changes.map(({ field }) => `DRBD's ${field}`);
    return operation === pacemaker.name ? "the configuration of Pacemaker" : key;
  });
  return nameSome([...new Set(names)]);
}

interface DriftReading {
  readonly node: Node;
  readonly facts: readonly [ItemStates];
  readonly observed: ObservedAll<readonly [ItemStates]>;
}

/**
 * Raises one alert for all nodes that differ from the last build, because one build repairs them all. The alert ends
 * once each of these nodes has been read completely without a difference, or is out of service.
 * @param before `differing` from the previous check; `null` if any node may have differed
 */
export function checkDrift(
  cluster: Cluster,
  readings: readonly DriftReading[],
  before: readonly string[] | null,
): CheckResult & { readonly differing: readonly string[] } {
  const changes = readings.flatMap((reading) =>
    listDrift(reading).filter((change) => !isStoppedService(reading.node, change)),
  );
  const isRead = (name: string) =>
    readings.some(
      ({ node, observed: [states] }) => node.name === name && states.known && !states.value.includes("unknown"),
    );
  const unread = listInService(cluster)
    .map(({ name }) => name)
    .filter((name) => !isRead(name) && (before?.includes(name) ?? true));
  const differing = [...new Set([...changes.map(({ node }) => node), ...unread])];
  if (changes.length === 0) return { alerts: [], unknown: unread.length === 0 ? [] : ["drift"], differing };
  return { alerts: [describeDrift(cluster, changes)], unknown: [], differing };
}

function describeDrift(cluster: Cluster, changes: readonly PlannedChange[]): Alert {
  const names = [...new Set(changes.map(({ node }) => node))];
  const [node] = names;
  const lines = formatPlanDiff({ changes });
  const rest = lines.length - maxDiffLines;
  return createAlert("drift", node !== undefined && names.length === 1 ? { node } : {}, {
    nodes: names,
    title: `${nameSome(names)} ${names.length === 1 ? "differs" : "differ"} from the last build in ${nameDrift(changes)}`,
    ...(names.length === 1 && { headline: `${node} differs from its last build` }),
    diff: rest > 0 ? [...lines.slice(0, maxDiffLines), `  … ${pluralize(rest, "more line")}`] : lines,
    ...findRemedy(cluster, changes),
  });
}

/**
 * The advice and command for a drift alert: a build, unless every change has to wait for a peer that is out of service.
 */
function findRemedy(cluster: Cluster, changes: readonly PlannedChange[]): Pick<Alert, "text" | "next"> {
  const { name } = cluster.blueprint;
  const [absent, ...others] = changes.map((change) => findAwaitedPeer(cluster, change));
  if (absent !== undefined && !others.includes(undefined)) {
    return {
      text: `A build can correct these differences only after ${absent} is back in service.`,
      next: findWayOut("unused", name, absent),
    };
  }
  return {
    text: "Somebody made a manual change, or Nonet was updated. A changed file may keep its service from starting again. A build overwrites the changes, as the diff shows.",
    next: findWayOut("different", name, ""),
  };
}

/**
 * The out-of-service peer that a change has to wait for, if any. A change that interrupts a node, or that alters
 * Pacemaker's configuration, needs both nodes of the pair in service.
 */
function findAwaitedPeer(cluster: Cluster, change: PlannedChange): string | undefined {
  if (change.disruption !== "outage" && change.operation !== pacemaker.name) return undefined;
  return cluster.nodes.find((node) => !isInService(node) && peerOf(cluster, node)?.name === change.node)?.name;
}

/**
 * Whether a change only starts a required service. That is no drift, because each check round already reports stopped
 * services.
 */
const isStoppedService = (node: Node, { operation, key, changes }: PlannedChange): boolean =>
  operation === unit.name &&
  changes.every(({ field }) => field === "state") &&
  requiredUnits(node).some((name) => key === name || key === `${name}.service`);
