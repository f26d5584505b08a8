import { listDrained } from "#cluster/health/drained-nodes.ts";
import { findCause, describeSite } from "#cluster/health/consistency/incident.ts";
import { SiteHealth } from "#core/monitoring/site-health.ts";
import { z } from "zod";
import { describeLock } from "#core/cards/run-queue-position.ts";
import type { TopologyDrawing } from "#core/cards/drawing.ts";
import { SuggestedCommand } from "#core/command/action.ts";
import { Table } from "#core/cards/table.ts";
import { findWorstLevel, isFine, summarizeFindings, type Finding } from "#cluster/observation/finding.ts";
import { describeTopology } from "#cluster/health/consistency/drawing.ts";
import { drawHealth } from "#core/cards/draw-health.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import { listUpstreamRows } from "#cluster/health/consistency/visitors.ts";
import { activeUpstreams } from "#cluster/balancer/ops/facts/nginx-upstreams.ts";
import { describeBackups } from "#features/backups/checks/observe-backups.ts";
import { observeValue } from "#cluster/observation/query-node.ts";
import { findSiteHelp } from "#features/hosting/availability/checks/site-alerts.ts";
import { observeWithSites } from "#features/hosting/availability/checks/survey-sites.ts";
import {
  assessHealth,
  listOpenAlerts,
  toClusterHealth,
  type ClusterHealth,
  type Health,
  type OpenAlert,
} from "#core/monitoring/health.ts";
import type { ActiveAlert, CheckRound } from "#core/monitoring/monitoring.ts";
import type { Observation } from "#core/monitoring/observation.ts";
import { formatDuration } from "#core/util/format.ts";
import { compose, plainText, toPlain, Text } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import { nodeRowKey, ConsistencyRow, type ClusterObservation } from "#cluster/observation/observation.ts";
import { helpfulCommands, leftOutRows } from "#cluster/health/alerts/consistency.ts";
import { checkRegion } from "#cluster/health/region/check-region.ts";
import type { Alert } from "#cluster/observation/alert.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { leftOut } from "#cluster/web/ops/facts/left-out.ts";
import { nodeTable } from "#cluster/health/consistency/node-table.ts";
import { hostState } from "#cluster/machine/ops/facts/host.ts";
import { describeFailoverProofs, FailoverProofs, findFailoverProofs } from "#cluster/health/drills/failover-proofs.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { describeGenerations } from "#playbooks/region/steps/describe-generations.ts";
import { judgeStatus } from "./judge-status.ts";
import { Bookings, readBookings } from "./read-bookings.ts";
import { Safeguard } from "#core/settings/safeguards.ts";
import { readMissingSafeguards } from "./missing-safeguards.ts";

export const ClusterStatus = z.object({
  rows: z.array(ConsistencyRow),
  verdict: Text,
  health: z.custom<ClusterHealth>(),
  locks: z.array(z.string()),
  booked: Bookings.default({ runs: [], returns: [] }),
  drawing: z.custom<TopologyDrawing>(),
  glance: Table,
  next: z.array(SuggestedCommand).readonly().exactOptional(),
  /** A line about backups; none where there is nothing to say. */
  backups: z.array(z.string()).default([]),
  /** A line for each generation of machines beside the cluster. */
  generations: z.array(z.string()).default([]),
  missing: z.array(Safeguard).default([]),
  /** For people: whether the site is up, the cause, and what it risks. */
  incident: Text.exactOptional(),
  /** A line for what each source sees of a region that does not answer. */
  region: z.array(z.string()).default([]),
  sites: z.array(SiteHealth).readonly().default([]),
  /** The open alerts that say more than the rows, the worst first. */
  alerts: z.array(z.object({ title: z.string(), next: SuggestedCommand.exactOptional() })),
  /** Names of the nodes that are drained; a note in their rows says more. */
  drained: z.array(z.string()).default([]),
  /** When each pair last proved that it can fail over. */
  failovers: z.object({ proofs: FailoverProofs, sentence: z.string() }),
});
export type ClusterStatus = z.infer<typeof ClusterStatus>;

/** Asks all nodes and Linode, and adds what monitoring knows. */
export async function readHealth(
  context: PlanContext,
  cluster: Cluster,
): Promise<{ sentence: string; value: ClusterStatus }> {
  const { services } = context;
  const { name } = cluster.blueprint;
  const [observation, backups, proofs, booked, missing, generations] = await Promise.all([
    observeWithSites(context, cluster, ({ role }) => ({
      disks: fileSystems,
      leftOut,
      host: hostState,
      ...(role === "lb" && { upstreams: activeUpstreams }),
    })),
    observeValue(context, () => describeBackups(context, cluster)),
    findFailoverProofs(services.runResults, name),
    readBookings(services, name),
    readMissingSafeguards(services, name),
    describeGenerations(context, name),
  ]);
  const round = await services.monitor.round(name);
  const region = (await checkRegion(context, observation, round?.explainedBy ?? null))?.alert;
  const now = services.clock.now();
  const { rows, seen } = judgeStatus(observation, region, now);
  const assessment = assessHealth({ round, observation: seen, now });
  const answered = observation.observations.filter(({ failure }) => failure === null).length;
  const locks = (await services.clusters.locks()).filter(({ cluster: of }) => of === null || of === name);
  const drawing = drawHealth(describeTopology(observation, rows, now), assessment);
  const all = rows.flatMap((row) => row.findings);
  const since = describeSince(rows, round, now);
  const cause = region ?? findCause(observation);
  const site = describeSite(observation);
  const level = findWorstLevel(all) === "split" ? "split" : "degraded";
  const value = {
    rows,
    verdict: addSince(summarizeFindings(all), since),
    health: toClusterHealth(assessment, cluster.nodes),
    locks: toPlain(locks.map(describeLock)),
    booked,
    drawing,
    glance: nodeTable(drawing, observation.observations),
    next: isFine(all) ? [] : chooseHelp(observation, region),
    region: (region?.facts ?? []).map(([source, view]) => `${source}: ${plainText(view)}.`),
    sites: observation.sites,
    ...(cause && { incident: compose`${site}. ${name} is ${level}${since}: ${cause.title}. ${cause.text}` }),
    alerts: listFurtherAlerts(assessment.cluster, seen, round),
    drained: listDrained(cluster).map((node) => node.name),
    backups: backups.known ? backups.value : [],
    generations,
    missing: missing.map((safeguard) => safeguard.name),
    failovers: { proofs, sentence: describeFailoverProofs(proofs, now) },
  };
  return { sentence: `${answered} of ${observation.observations.length} nodes answered.`, value };
}

/** Monitoring reads more than a status does: firewalls, keys, drift, backups. */
function listFurtherAlerts(health: Health, { problems }: Observation, round: CheckRound | undefined) {
  const isSeen = ({ key, title }: OpenAlert) =>
    problems.some(({ alertKey, text }) => alertKey === key || text === title);
  return listOpenAlerts(health)
    .filter((alert) => !isSeen(alert))
    .map(({ key, title }) => {
      const next = round?.open.find((alert) => alert.key === key)?.next;
      return { title, ...(next && { next }) };
    });
}

/** A repair of the nodes comes before a look at the sites, whose failure may follow from it. */
function chooseHelp(observation: ClusterObservation, region: Alert | undefined): SuggestedCommand[] {
  if (region !== undefined) return region.next == null ? [] : [region.next];
  const { name } = observation.cluster.blueprint;
  const help = helpfulCommands(observation);
  if (help.some(({ command }) => !command.startsWith("/inspect "))) return help;
  // A disk can refuse to be written to without saying so.
  const [broken] = leftOutRows(observation);
  if (broken !== undefined) return [findWayOut("unwritable", name, broken.web)];
  if (listUpstreamRows(observation).length > 0) return [findWayOut("different", name, "")];
  const ofSites = findCause(observation) === undefined ? findSiteHelp(name, observation.sites ?? []) : [];
  return ofSites.length > 0 ? ofSites : help;
}

/** Milliseconds after which the last monitoring round is too old to date a problem. */
const staleMs = 5 * 60_000;

/** Puts `since` after the first word of a summary, which is its level: `degraded since 14:05 UTC (5 min): …`. */
function addSince(summary: string, since: Text): Text {
  const [level = ""] = /^\w*/.exec(summary) ?? [];
  return compose`${level}${since}${summary.slice(level.length)}`;
}

/** Since when the worst problem lasts, with a space before it; empty unless monitoring saw it begin. */
function describeSince(
  rows: readonly Pick<ConsistencyRow, "key" | "findings">[],
  round: CheckRound | undefined,
  now: number,
): Text {
  if (round === undefined || now - round.at > staleMs) return "";
  const worst = findWorstLevel(rows.flatMap(({ findings }) => findings));
  const keys = new Set(
    rows.flatMap((row) => row.findings.flatMap((one) => (one.level === worst ? listAlertKeys(row, one) : []))),
  );
  const since = round.open.filter(({ key }) => keys.has(key)).map((one: ActiveAlert) => one.since);
  if (since.length === 0) return "";
  const first = Math.min(...since);
  return compose` since ${asTime(first)} (${formatDuration(now - first)})`;
}

/** The alert of an unreachable node stands for all that is unknown about it. */
function listAlertKeys(row: Pick<ConsistencyRow, "key">, { level, subject, nodes = [] }: Finding): string[] {
  if (level !== "unknown") return subject === undefined ? [] : [subject.key];
  return nodes.filter((node) => nodeRowKey(node) === row.key).map((node) => identifyAlert("node gone", { node }).key);
}
