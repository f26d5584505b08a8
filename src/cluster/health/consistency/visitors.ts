import { nodesWith } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { nameSites, type SiteHealth } from "#core/monitoring/site-health.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { problem, type Finding, createFinding, degraded } from "#cluster/observation/finding.ts";
import {
  createRow,
  unknownCell,
  type ClusterObservation,
  type ConsistencyRow,
} from "#cluster/observation/observation.ts";

export const describeOverloadShare = ({ overload }: SiteHealth): string =>
  overload === undefined
    ? "its health check found no free worker"
    : `${Math.floor(overload.share * 100)} % of its visitors are turned away`;

/** `/pay.php: status 500, 12 % of all requests fail`; `web2: no answer`. */
export function describeSymptoms(health: SiteHealth): string {
  const { state, probe, errors, servers } = health;
  if (state === "down") return `${probe?.path}: ${probe?.failure}`;
  return [
    ...(state === "overloaded" ? [describeOverloadShare(health)] : []),
    ...servers.map(
      ({ node, failure, ejectedAt }) => `${node}${ejectedAt === undefined ? "" : " is ejected"}: ${failure}`,
    ),
    ...(errors === null
      ? []
      : [`${errors.path}: status ${errors.status}`, `${Math.ceil(errors.share * 100)} % of all requests fail`]),
  ].join(", ");
}

/** `shop is down`, for sites that fail in the same way. */
export function describeFailingSites(sites: readonly SiteHealth[]): string {
  const [be, fail] = sites.length === 1 ? ["is", "fails"] : ["are", "fail"];
  const state = sites[0]?.state;
  if (state === "down" || state === "overloaded") return `${nameSites(sites)} ${be} ${state}`;
  return `${nameSites(sites)} ${fail} ${state === "errors" ? "for some visitors" : "on a web server"}`;
}

function toFinding(health: SiteHealth | undefined, message: string): Finding {
  const { state, site = "" } = health ?? {};
  const hasAlert = state === "down" || state === "overloaded" || state === "errors";
  return hasAlert ? problem(`site ${state}`, { site }, message) : degraded(message);
}

/** Rows about the sites that fail, or of which nothing is known. Those with the same symptoms share one. */
export function listSiteRows({ sites = [] }: Pick<ClusterObservation, "sites">): ConsistencyRow[] {
  const failing = Map.groupBy(sites, describeSymptoms);
  failing.delete("");
  const rows = [...failing].map(([symptoms, group]) => {
    const finding = toFinding(group[0], `${describeFailingSites(group)} (${symptoms})`);
    return createRow({
      key: `site ${group[0]?.site}`,
      what: `visitors of ${nameSites(group)}`,
      wire: symptoms,
      findings: [finding],
    });
  });
  const unknown = sites.filter(({ state }) => state === "unknown");
  if (unknown.length === 0) return rows;
  const finding = createFinding("unknown", `no recent request for ${nameSites(unknown)} has a result`);
  return [...rows, createRow({ key: "sites", what: "visitors", wire: unknownCell, findings: [finding] })];
}

/** Rows about the balancers whose configuration leaves out a web server that is in service. */
export function listUpstreamRows({ cluster, observations }: ClusterObservation): ConsistencyRow[] {
  const webs = nodesWith(cluster, "web").filter(({ drain }) => drain === undefined);
  return observations.flatMap(({ node, upstreams }) => {
    const unused = webs.filter(({ privateIp }) => valueIfKnown(upstreams)?.includes(privateIp ?? "") === false);
    if (unused.length === 0 || node.drain !== undefined) return [];
    const names = joinWithAnd(unused.map(({ name }) => name));
    const findings = [{ ...degraded(`${node.name} sends no visitors to ${names}`), nodes: [node.name] }];
    return [
      createRow({
        key: `upstreams ${node.name}`,
        what: `web servers of ${node.name}`,
        node: `without ${names}`,
        findings,
      }),
    ];
  });
}
