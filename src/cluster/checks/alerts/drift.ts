import { type ObservedAll } from "../../ops/facts/batch.ts";
import { identifyAlert } from "../../../core/monitoring/alert-kinds.ts";
import { type ItemStates } from "../../ops/facts/item-states.ts";
import { compareStates } from "../../../core/cluster/converge.ts";
import { formatPlanDiff } from "../../../core/cards/plan-lines.ts";
import type { Cluster, Node } from "../../../core/cluster/cluster.ts";
import type { PlannedChange } from "../../../core/run/plan.ts";
import { nameSome, pluralize } from "../../../core/util/format.ts";
import { requiredUnits } from "../../desired/debian.ts";
import { drbdOptions } from "../../ops/drbd-options.ts";
import { pacemaker } from "../../ops/pacemaker.ts";
import { unit } from "../../ops/systemd.ts";
import { findWayOut } from "../ways-out.ts";
import type { Alert, CheckResult } from "./alert.ts";

const maxDiffLines = 40;

/** What a node has reported, as the changes that a build would make; none if that is unknown. */
export function listDrift({ node, facts: [{ query: items }], observed: [states] }: DriftReading): PlannedChange[] {
  if (!states.known) return [];
  const haves = states.value.map((state) => state ?? undefined);
  return compareStates(items, haves).map(({ item: { operation, key }, changes }) => ({
    node: node.name,
    operation: operation.name,
    key,
    changes,
  }));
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

/** One alert for all nodes that differ from the last build, because one build mends them. Its key is `drift`. */
export function checkDrift({ blueprint, nodes }: Cluster, readings: readonly DriftReading[]): CheckResult {
  const changes = readings.flatMap((reading) =>
    listDrift(reading).filter((change) => !isStoppedService(reading.node, change)),
  );
  if (changes.length === 0) {
    const isComplete = readings.filter(({ observed: [found] }) => found.known).length === nodes.length;
    return { alerts: [], unknown: isComplete ? [] : ["drift"] };
  }
  const names = [...new Set(changes.map(({ node }) => node))];
  const [node] = names;
  const lines = formatPlanDiff({ changes });
  const rest = lines.length - maxDiffLines;
  const alert: Alert = {
    ...identifyAlert("drift", node !== undefined && names.length === 1 ? { node } : {}),
    nodes: names,
    severity: "warning",
    title: `${nameSome(names)} ${names.length === 1 ? "differs" : "differ"} from the last build in ${nameDrift(changes)}`,
    text: "Somebody changed that by hand, or Nonet was updated. A changed file may keep its service from starting again. A build overwrites it, as the diff shows.",
    diff: rest > 0 ? [...lines.slice(0, maxDiffLines), `  … ${pluralize(rest, "line")} more`] : lines,
    next: findWayOut("different", blueprint.name, ""),
  };
  return { alerts: [alert], unknown: [] };
}

/** Every round reports those. */
const isStoppedService = (node: Node, { operation, key, changes }: PlannedChange): boolean =>
  operation === unit.name &&
  changes.every(({ field }) => field === "state") &&
  requiredUnits(node).some((name) => key === name || key === `${name}.service`);
