import { severities } from "../../src/core/monitoring/notice.ts";
import { z } from "zod";
import { describeLock } from "../../src/core/cards/run-queue-position.ts";
import type { TopologyDrawing } from "../../src/core/cards/drawing.ts";
import { SuggestedCommand } from "../../src/core/command/action.ts";
import { Table } from "../../src/core/cards/table.ts";
import { playbook } from "../../src/core/run/playbook.ts";
import { clusterInput } from "../inspect/steps/inspection.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import {
  findWorstLevel,
  isFine,
  summarizeFindings,
  remainingFindings,
  type Finding,
} from "../../src/cluster/checks/finding.ts";
import { topologyDrawing } from "../../src/cluster/checks/consistency/drawing.ts";
import { clusterConsistency } from "../../src/cluster/checks/consistency/rows.ts";
import { observeCluster } from "../../src/cluster/checks/collect/observe-cluster.ts";
import { describeBackups } from "../../src/features/backups/checks/observe-backups.ts";
import { observeValue } from "../../src/cluster/checks/collect/query-node.ts";
import { findFailingSites } from "../../src/features/hosting/sites/checks/failing-sites.ts";
import type { ActiveAlert, CheckRound } from "../../src/core/monitoring/monitoring.ts";
import { formatDuration, formatUtcTime } from "../../src/core/util/format.ts";
import { ConsistencyRow } from "../../src/cluster/checks/consistency/observation.ts";
import {
  alertKeyOf,
  diskSpaceRows,
  helpfulCommands,
  leftOutRows,
} from "../../src/cluster/checks/alerts/consistency.ts";
import { findWayOut } from "../../src/cluster/checks/ways-out.ts";
import { fileSystems } from "../../src/cluster/ops/facts/file-systems.ts";
import { leftOut } from "../../src/cluster/ops/facts/left-out.ts";
import { nodeTable } from "../../src/cluster/checks/consistency/node-table.ts";
import { hostState } from "../../src/cluster/ops/facts/host.ts";
import {
  describeFailoverProofs,
  FailoverProofs,
  findFailoverProofs,
} from "../../src/cluster/checks/failover-proofs.ts";

const Health = z.object({
  rows: z.array(ConsistencyRow),
  verdict: z.string(),
  locks: z.array(z.string()),
  drawing: z.custom<TopologyDrawing>(),
  /** A run of an earlier version has none. */
  glance: Table.exactOptional(),
  next: z.array(SuggestedCommand).readonly().exactOptional(),
  /** A line about backups; none where there is nothing to say. */
  backups: z.array(z.string()).default([]),
  /** Titles of the alerts that are open, the worst first. */
  alerts: z.array(z.string()).default([]),
  /** When each pair last proved that it can fail over. A run of an earlier version has none. */
  failovers: z.object({ proofs: FailoverProofs, sentence: z.string() }).exactOptional(),
});

/** Cluster health: a line per node, and in the details what Linode, Pacemaker, the nodes and the network report. */
export const status = playbook({
  name: "status",
  command: "cluster status",
  summary: "Show cluster health: a summary and a table of all nodes",
  access: "viewer",
  version: 3,
  input: clusterInput,
  risk: "read",

  async run(run, { cluster: name }) {
    const cluster = await loadCluster(run.services, name);
    const step = { name: "look", title: `Query all nodes of ${name}`, value: Health };
    const health = await run.step(step, async (context) => {
      const [observation, sites, backups, proofs] = await Promise.all([
        observeCluster(context, cluster, { disks: fileSystems, leftOut, host: hostState }),
        findFailingSites(context, cluster),
        observeValue(context, () => describeBackups(context, cluster)),
        findFailoverProofs(run.services.runResults, name),
      ]);
      const unused = leftOutRows(observation);
      const rows = [...clusterConsistency(observation), ...diskSpaceRows(observation), ...unused, ...sites];
      const answered = observation.observations.filter(({ failure }) => failure === null).length;
      const locks = (await run.services.clusters.locks()).filter(({ cluster: of }) => of === null || of === name);
      const now = run.services.clock.now();
      const drawing = topologyDrawing(observation, rows, now);
      const all = rows.flatMap((row) => row.findings);
      const round = await run.services.monitor.round(name);
      const verdict = verdictSince(summarizeFindings(all), rows, round, now);
      const help = helpfulCommands(observation);
      // A disk can refuse to be written to without saying so.
      const [broken] = help.every(({ command }) => command.startsWith("/inspect ")) ? unused : [];
      const next = broken === undefined ? help : [findWayOut("unwritable", name, broken.web)];
      const value = {
        rows,
        verdict,
        locks: locks.map(describeLock),
        drawing,
        glance: nodeTable(drawing, observation.observations),
        next: isFine(all) ? [] : next,
        alerts: listOpenAlerts(round),
        backups: backups.known ? backups.value : [],
        failovers: { proofs, sentence: describeFailoverProofs(proofs, now) },
      };
      return { sentence: `${answered} of ${observation.observations.length} nodes answered.`, value };
    });
    const findings = health.rows.flatMap((row) => row.findings);
    const ok = isFine(findings);
    // Monitoring reads more than a status does: firewalls, keys, drift, backups.
    const alerts = ok ? health.alerts : [];
    const text = [
      ...alerts.map((title) => `open alert: ${title}`).slice(1),
      ...remainingFindings(findings),
      ...health.locks,
      ...health.backups,
    ];
    if (health.failovers !== undefined) text.push(health.failovers.sentence);
    const up = `all ${health.drawing.nodes.length} nodes are up`;
    const summary =
      alerts.length === 0
        ? `${name} is healthy: ${up}.`
        : `${name} serves and ${up}, but an alert is open: ${alerts[0]}.`;
    return {
      ok,
      verdict: health.verdict,
      table: toTable(health.rows),
      brief: { verdict: ok ? summary : health.verdict, table: health.glance ?? nodeTable(health.drawing, []) },
      ...(text.length === 0 ? {} : { text: text.join("\n") }),
      drawing: health.drawing,
      next: alerts.length > 0 ? [{ command: `/watch status ${name}`, label: "Show the alerts" }] : (health.next ?? []),
      data: {
        truth: health.rows.map(({ findings: own, ...row }) => ({
          ...row,
          verdict: summarizeFindings(own),
          findings: own.map(({ level, message }) => ({ level, message })),
        })),
        ...(health.failovers !== undefined && { failoverProofs: health.failovers.proofs }),
      },
    };
  },
});

const listOpenAlerts = (round: CheckRound | undefined): string[] =>
  (round?.open ?? [])
    .filter(({ severity }) => severity !== "info")
    .toSorted((a, b) => severities.indexOf(b.severity) - severities.indexOf(a.severity))
    .map(({ title }) => title);

/** What each source reports, a line for each subject. */
const toTable = (rows: readonly ConsistencyRow[]): Table => ({
  columns: ["subject", "Linode", "Pacemaker", "nodes", "network", "verdict"],
  rows: rows.map((row) => [row.what, row.provider, row.pacemaker, row.node, row.wire, summarizeFindings(row.findings)]),
});

/** Milliseconds after which the last monitoring round is too old to date a problem. */
const staleMs = 5 * 60_000;

/** Adds since when the worst problem lasts, if monitoring saw it begin. `now` in milliseconds since 1970. */
function verdictSince(
  verdict: string,
  rows: readonly Pick<ConsistencyRow, "key" | "findings">[],
  round: CheckRound | undefined,
  now: number,
): string {
  if (round === undefined || now - round.at > staleMs) return verdict;
  const worst = findWorstLevel(rows.flatMap(({ findings }) => findings));
  const keys = new Set(
    rows.flatMap((row) => row.findings.flatMap((one) => (one.level === worst ? findAlertKeys(row, one) : []))),
  );
  const since = round.open.filter(({ key }) => keys.has(key)).map((one: ActiveAlert) => one.since);
  if (since.length === 0) return verdict;
  const first = Math.min(...since);
  return verdict.replace(/^\w+/, (word) => `${word} since ${formatUtcTime(first)} (${formatDuration(now - first)})`);
}

/** The alert of an unreachable node stands for all that is unknown about it. */
const findAlertKeys = (row: Pick<ConsistencyRow, "key">, finding: Finding): string[] => {
  const key = finding.level === "unknown" && row.key.startsWith("node ") ? `${row.key} gone` : alertKeyOf(row, finding);
  return key === undefined ? [] : [key];
};
