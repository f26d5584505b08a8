import { countSiteStates, maxListedSites } from "#core/cards/site-list.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { plainText } from "#core/util/text.ts";
import type { ConsistencyRow } from "#cluster/observation/observation.ts";
import { isFine, remainingFindings, summarizeFindings } from "#cluster/observation/finding.ts";
import type { Table } from "#core/cards/table.ts";
import { summarizeHealth } from "#core/monitoring/health.ts";
import { findWorstState, nameSites, siteStates } from "#core/monitoring/site-health.ts";
import { playbook } from "#core/run/playbook.ts";
import { backedUpSites } from "#features/backups/checks/backups.ts";
import { offerOpening } from "../sites/steps/private-link.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { bookingsToJson, describeBookings } from "./steps/read-bookings.ts";
import { ClusterStatus, readHealth } from "./steps/read-health.ts";
import { summarizeMissingSafeguards } from "./steps/safeguard-advice.ts";

/** Buttons for closed sites; `/site status` has one for each. */
const maxOpenings = 2;

/** Cluster health: a line per node, and in the details what Linode, Pacemaker, the nodes and the network report. */
export const status = playbook({
  name: "status",
  command: "cluster status",
  summary: "Show the health of a cluster and all its nodes, and which load balancer is active",
  access: "viewer",
  version: 4,
  input: clusterInput,
  risk: "read",

  async run(run, { cluster: name }) {
    const cluster = await loadCluster(run.services, name);
    const step = { name: "look", title: `Query all nodes of ${name}`, value: ClusterStatus };
    const found = await run.step(step, (context) => readHealth(context, cluster));
    const findings = found.rows.flatMap((row) => row.findings);
    const { health } = found;
    const isConsistent = isFine(findings);
    // A warning may stay open for days, so it does not fail a script.
    const ok = isConsistent && health.level !== "critical";
    const { verdict, lines, next } = isConsistent ? describeWell(name, found) : describeProblems(found);
    const closed = found.sites.filter(({ state }) => state === "closed");
    const text = [
      ...lines,
      ...countSites(name, found),
      ...(closed.length === 0 ? [] : [`Closed to visitors until installed: ${nameSites(closed)}.`]),
      // What is wrong with each node only repeats that its region does not answer.
      ...(found.region.length > 0 ? found.region : remainingFindings(findings)),
      ...found.locks,
      ...describeBookings(found.booked),
      ...found.generations,
      ...(found.region.length > 0 ? [] : found.backups),
      ...summarizeMissingSafeguards(found.missing).map((line) => `${line} Run nonet doctor to see what to do.`),
    ];
    text.push(found.failovers.sentence);
    const isUnprotected = backedUpSites(cluster.blueprint).length > 0 && found.missing.includes("backups");
    const isAtRisk = health.level !== "healthy" || isUnprotected;
    return {
      ok,
      verdict: isConsistent && !ok ? summarizeHealth(health) : found.verdict,
      table: toTable(found.rows),
      brief: {
        verdict,
        table: found.glance,
        ...(isAtRisk && ({ level: "warning" } as const)),
      },
      ...(text.length === 0 ? {} : { text: text.join("\n") }),
      drawing: found.drawing,
      next: [...next, ...(ok ? closed.slice(0, maxOpenings).map(({ site }) => offerOpening(name, site)) : [])],
      data: {
        health,
        visitors: findWorstState(found.sites),
        sites: found.sites,
        booked: bookingsToJson(found.booked),
        missing: found.missing,
        truth: found.rows.map(({ findings: own, ...row }) => ({
          ...row,
          verdict: summarizeFindings(own),
          findings: own.map(({ level, message }) => ({ level, message })),
        })),
        failoverProofs: found.failovers.proofs,
      },
    };
  },
});

function countSites(cluster: string, { sites }: ClusterStatus): string[] {
  if (sites.length <= maxListedSites) return [];
  const totals = countSiteStates({ states: sites.map(({ state }) => state), order: siteStates });
  return [`${totals}. /site status ${cluster} lists them.`];
}

const describeAlerts = (alerts: ClusterStatus["alerts"]): string[] => alerts.map(({ title }) => `also open: ${title}`);

/** For a cluster in which the status itself has found nothing wrong. */
function describeWell(name: string, { drawing, drained, health, alerts: [worst, ...others] }: ClusterStatus) {
  const up =
    drained.length === 0
      ? `all ${drawing.nodes.length} nodes are up`
      : `${joinWithAnd(drained)} ${drained.length === 1 ? "is" : "are"} drained`;
  const rejoins = drained.map((node) => ({ ...findWayOut("unused", name, node), isOptional: true }));
  if (worst === undefined) {
    return {
      verdict: drained.length === 0 ? `${name} is healthy: ${up}.` : `${name} is serving visitors, but ${up}.`,
      lines: [],
      next: rejoins,
    };
  }
  const isCritical = health.level === "critical";
  const repairs = isCritical && worst.next !== undefined ? [worst.next] : [];
  return {
    verdict: `${name} is serving visitors and ${up}, but ${isCritical ? "a critical" : "an"} alert is open: ${worst.title}.`,
    lines: describeAlerts(others),
    next: [...repairs, { command: `/watch status ${name}`, label: "Show the alerts" }, ...rejoins],
  };
}

/** The cause comes first, and its consequences below. */
function describeProblems({ rows, verdict, incident, region, alerts, next = [] }: ClusterStatus) {
  const problems = rows.flatMap(({ findings }) => findings).filter(({ level }) => level !== "note");
  const lines = incident !== undefined && region.length === 0 && problems.length > 1 ? [plainText(verdict)] : [];
  return { verdict: incident ?? verdict, lines: [...lines, ...describeAlerts(alerts)], next };
}

/** What each source reports, a line for each subject. */
const toTable = (rows: readonly ConsistencyRow[]): Table => ({
  columns: ["subject", "Linode", "Pacemaker", "nodes", "network", "verdict"],
  rows: rows.map((row) => [row.what, row.provider, row.pacemaker, row.node, row.wire, summarizeFindings(row.findings)]),
});
