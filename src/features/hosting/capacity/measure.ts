import type { NodeLoad } from "../../../cluster/ops/facts/load.ts";
import type { Blueprint, Role } from "../../../core/cluster/blueprint.ts";
import type { Resource, ResourceUse } from "../../../core/monitoring/capacity.ts";
import { listServedSites } from "../../../core/settings/served-site.ts";
import { minuteMs } from "../../../core/util/time-units.ts";
import { sumOf } from "../traffic/aggregate.ts";
import { findNodeLimit, servingRoles } from "./resources.ts";

/** What a node in service has answered. */
export type MeasuredNode = NodeLoad & { readonly name: string; readonly role: Role };

export interface NodeReadings<N = MeasuredNode> {
  readonly at: number;
  readonly nodes: readonly N[];
}

/** What the next check needs of this one; stored. */
export type LoadCounters = NodeReadings<Pick<MeasuredNode, "name" | "ticks" | "slowQueries">>;

export const keepCounters = ({ at, nodes }: NodeReadings): LoadCounters => ({
  at,
  nodes: nodes.map(({ name, ticks, slowQueries }) => ({ name, ticks, slowQueries })),
});

/** The use of each resource since the last check. Both the overload alert and `/cluster capacity` go by it. */
export function measureUses(blueprint: Blueprint, now: NodeReadings, last: LoadCounters | undefined): ResourceUse[] {
  return [
    ...servingRoles.flatMap((role) => measureProcessors(blueprint, role, now, last)),
    ...measureSlowQueries(blueprint, now, last),
    ...measureWorkers(blueprint, now),
  ];
}

const findCounters = (last: LoadCounters | undefined, name: string) => last?.nodes.find((one) => one.name === name);

function measureBusyShare({ name, ticks, pressure }: MeasuredNode, last: LoadCounters | undefined): number {
  const before = findCounters(last, name)?.ticks;
  if (ticks && before && ticks.total > before.total && ticks.busy >= before.busy)
    return Math.min(1, (ticks.busy - before.busy) / (ticks.total - before.total));
  // After a boot, only the pressure is known. Where work waits for half of the time, little is left.
  const waiting = (pressure ?? 0) / 100;
  return waiting > 0.5 ? 1 : waiting;
}

function measureProcessors(
  blueprint: Blueprint,
  role: Role,
  { nodes }: NodeReadings,
  last: LoadCounters | undefined,
): ResourceUse[] {
  const shares = nodes.filter((node) => node.role === role).map((node) => measureBusyShare(node, last));
  if (shares.length === 0) return [];
  const counted = role === "web" ? shares : [Math.max(...shares)];
  const resource: Resource = { role, kind: "processors", site: null };
  const processors = findNodeLimit(blueprint, resource);
  return [{ ...resource, used: sumOf(counted, (share) => share * processors), limit: counted.length * processors }];
}

/** They do not grow in step with the traffic, so they count only once they are too many. */
function measureSlowQueries(
  blueprint: Blueprint,
  { at, nodes }: NodeReadings,
  last: LoadCounters | undefined,
): ResourceUse[] {
  const added = sumOf(nodes, ({ name, slowQueries }) =>
    Math.max(0, (slowQueries ?? 0) - (findCounters(last, name)?.slowQueries ?? Infinity)),
  );
  const resource: Resource = { role: "db", kind: "slow queries", site: null };
  const used = added / Math.max(1, (at - (last?.at ?? at)) / minuteMs);
  const limit = findNodeLimit(blueprint, resource);
  return used < limit ? [] : [{ ...resource, used, limit }];
}

function measureWorkers(blueprint: Blueprint, { nodes }: NodeReadings): ResourceUse[] {
  const webs = nodes.filter(({ role }) => role === "web");
  if (webs.length === 0) return [];
  return listServedSites(blueprint).map(({ key, name }) => {
    const resource: Resource = { role: "web", kind: "workers", site: name };
    const used = sumOf(webs, ({ busy }) => busy[key.replace("-", "_")] ?? 0);
    return { ...resource, used, limit: webs.length * findNodeLimit(blueprint, resource) };
  });
}
