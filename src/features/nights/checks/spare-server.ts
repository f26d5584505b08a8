import { addSubject } from "#core/monitoring/alert-kinds.ts";
import { describeDrain, listDrained } from "#cluster/health/drained-nodes.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import { formatDuration } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { isConcern } from "#features/hosting/traffic/checks/load.ts";
import type { ReturnDelay } from "../records.ts";

/** A server whose time is over leaves when it was not needed for this long. */
export const spareMs = 10 * minuteMs;

/** Why, by what monitoring knows, a cluster cannot do without this web server now; `null` if it can. */
export function findReasonToKeep(
  cluster: Cluster,
  node: string,
  round: CheckRound | undefined,
  now: number,
): ReturnDelay | null {
  const { name, nodes } = cluster.blueprint;
  const last = `web${nodes.web.count}`;
  if (!cluster.nodes.some((one) => one.name === node))
    return { code: "in_doubt", why: "an earlier scaling operation has not finished" };
  if (node !== last) return { code: "not_last", why: `${last} was added later, and must be removed first` };

  const concern = round?.open.map(addSubject).find(isConcern);
  if (concern !== undefined) return { code: "unwell", why: `${name} is not healthy (${concern.title})` };
  const drained = listDrained(cluster).find(({ role }) => role === "web");
  if (drained !== undefined) return { code: "unwell", why: describeDrain(drained) };

  const load = round?.load;
  if (load == null || now - load.at >= 5 * minuteMs)
    return { code: "unknown_load", why: "monitoring has not measured the load lately" };
  if (now - (load.quietSince ?? now) >= spareMs) return null;
  return {
    code: "needed",
    why: `${node} may still be needed: there have not yet been ${formatDuration(spareMs)} of low load without slow or failing pages`,
  };
}
