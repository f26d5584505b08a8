import { diskSpaceRows, leftOutRows } from "#cluster/health/alerts/consistency.ts";
import { listObservedProblems } from "#cluster/health/consistency/problems.ts";
import { clusterConsistency } from "#cluster/health/consistency/rows.ts";
import { listSiteRows, listUpstreamRows } from "#cluster/health/consistency/visitors.ts";
import type { Alert } from "#cluster/observation/alert.ts";
import { isFine, problem } from "#cluster/observation/finding.ts";
import { createRow, type ClusterObservation, type ConsistencyRow } from "#cluster/observation/observation.ts";
import { roles } from "#core/cluster/cluster.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import { listSiteProblems, type Observation } from "#core/monitoring/observation.ts";

/** The alerts about a whole role or region. They are over when nothing at all is wrong. */
const overallKeys = [
  identifyAlert("reach", {}).key,
  identifyAlert("region", {}).key,
  ...roles.map((role) => identifyAlert("outage", { role }).key),
];

/**
 * The rows of `/cluster status`, and the same findings for `assessHealth`.
 * @param region the trouble of the whole region, if there is any
 */
export function judgeStatus(
  observation: Required<ClusterObservation>,
  region: Alert | undefined,
  at: number,
): { readonly rows: ConsistencyRow[]; readonly seen: Observation } {
  const ofRegion =
    region && createRow({ key: region.key, what: "region", findings: [problem("region", {}, region.title)] });
  const consistency = clusterConsistency(observation);
  const ofNodes = [
    ...(ofRegion ? [ofRegion] : []),
    ...consistency,
    ...diskSpaceRows(observation),
    ...leftOutRows(observation),
  ];
  const upstreams = listUpstreamRows(observation);
  const rows = [...ofNodes, ...listSiteRows(observation), ...upstreams];

  const { sites } = observation;
  const checked = [
    ...consistency.filter(({ findings }) => findings.every(({ level }) => level !== "unknown")).map(({ key }) => key),
    ...sites.filter(({ state }) => state !== "unknown").map(({ site }) => `site ${site}`),
    ...(rows.every(({ findings }) => isFine(findings)) ? overallKeys : []),
  ];
  const problems = [...listObservedProblems(observation, [...ofNodes, ...upstreams]), ...listSiteProblems(sites)];
  return { rows, seen: { at, problems, sites: sites.map(({ site }) => site), checked } };
}
