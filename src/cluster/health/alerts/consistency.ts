import { isExcusedBy, listExcused } from "../drained-nodes.ts";
import { queryWitnesses } from "./witnesses.ts";
import { causeOfLoss, isConsequence, listCauses } from "./consequences.ts";
import { findDefinition, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { severities } from "#core/monitoring/notice.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { degraded, type Finding } from "#cluster/observation/finding.ts";
import { clusterConsistency } from "../consistency/rows.ts";
import {
  nodeRowKey,
  emptyCell,
  createRow,
  writableDatabases,
  type ClusterObservation,
  type ConsistencyRow,
} from "#cluster/observation/observation.ts";
import { diffReplication } from "#cluster/database/checks/replication-diff.ts";
import { completeAlert, type Alert, type CheckResult, type DetailedCheckResult } from "#cluster/observation/alert.ts";
import { checkClusterDisks } from "./disks.ts";
import { listEvidence } from "./evidence.ts";
import { findNextCommand } from "./next-command.ts";
import { isRegionDark } from "../region/region-view.ts";
import { checkUnreachable } from "./unreachable.ts";
import { plainText } from "#core/util/text.ts";

/** All problems that /cluster status shows, as alerts, without those that only follow from an unreachable node. */
export function checkConsistency(observation: ClusterObservation): CheckResult {
  const unreachable = checkUnreachable(observation);
  const losses = observation.observations.flatMap(({ node, failure }) => (failure === null ? [] : causeOfLoss(node)));
  const alerts = [...unreachable.alerts];
  const unknown = [...unreachable.unknown];
  for (const row of clusterConsistency(observation)) {
    if (row.findings.some(({ level }) => level === "unknown")) unknown.push(row.key);
    for (const finding of row.findings) {
      const { subject, level } = finding;
      if (subject === undefined || level === "unknown" || level === "note") continue;
      if (losses.some((loss) => isConsequence(subject, loss, "repeats"))) continue;
      alerts.push(toAlert(observation, row, finding, subject));
    }
  }
  const drained = listExcused(observation);
  const isExplained = (alert: Alert) => listCauses(alert, alerts, "repeats").length > 0 || isExcusedBy(drained, alert);
  return { alerts: alerts.filter((alert) => !isExplained(alert)), unknown };
}

/** Suggests `/node confirm-dead`, but only while Linode reports that the node with the newest writes is not running. */
function adviseOnLoss(observation: ClusterObservation, { kind, node }: AlertSubject): string {
  const absent = observation.observations.find((one) => one.node.name === node && one.failure !== null);
  if (kind !== "sync waits" || absent === undefined || !queryWitnesses(observation, absent).isOff) return "";
  return ` Bring ${node} back. If it is dead, /node confirm-dead accepts the loss of its latest writes.`;
}

/**
 * For a replication alert about the standby, a sentence that says it cannot take over. Such a standby is never
 * promoted, so no acknowledged write is lost.
 */
function describeStandby({ observations }: ClusterObservation, { kind, node = "" }: AlertSubject): string {
  const isStandby = kind === "database replication" && !writableDatabases(observations).includes(node);
  return isStandby ? `${node} cannot take over. ` : "";
}

function toAlert(
  observation: ClusterObservation,
  row: ConsistencyRow,
  { message, reason }: Finding,
  subject: AlertSubject,
): Alert {
  const { advice = "" } = findDefinition(subject);
  const next = findNextCommand(observation, subject);
  const facts = [...(reason === undefined ? [] : [["error", reason] as const]), ...listEvidence(row, subject)];
  const diff = row.key === "database" ? diffReplication(observation) : [];
  return completeAlert(subject, {
    title: message,
    text: `${describeStandby(observation, subject)}${advice}${adviseOnLoss(observation, subject)}`,
    facts,
    ...(diff.length > 0 && { diff }),
    next,
  });
}

/** The disk alerts for the nodes whose observation includes their file systems. */
export const checkObservedDisks = ({ cluster, observations }: ClusterObservation): DetailedCheckResult =>
  checkClusterDisks(
    cluster,
    observations.flatMap(({ node, failure, disks }) =>
      disks === undefined || failure !== null ? [] : [{ node, observed: disks }],
    ),
  );

/** Rows about disks, only for those that are full or broken. */
export const diskSpaceRows = (observation: ClusterObservation): ConsistencyRow[] =>
  checkObservedDisks(observation).alerts.map(({ kind, key, node = "", severity, title, facts = [] }) =>
    createRow({
      key: `disk ${node}`,
      what: `disk of ${node}`,
      node: facts.map(([name, value]) => `${name} ${plainText(value)}`).join(", ") || emptyCell,
      findings: [
        { level: severity === "critical" ? "degraded" : "note", message: title, subject: { kind, key, node } },
      ],
    }),
  );

/** Web servers that load balancers leave out, and why; a row for each. */
export const leftOutRows = ({ observations }: ClusterObservation): (ConsistencyRow & { readonly web: string })[] =>
  observations.flatMap(({ node: { name }, leftOut: why }) => {
    if (why?.known !== true || why.value === null) return [];
    const findings = [{ ...degraded(`the load balancers took ${name} out of rotation: ${why.value}`), nodes: [name] }];
    return { web: name, ...createRow({ key: `use ${name}`, what: `use of ${name}`, node: why.value, findings }) };
  });

/** The maximum number of commands that are suggested for one cluster. */
const maxCommands = 3;

/** The commands to suggest for a cluster's problems, the most severe problem first; `/inspect all` if there is none. */
export function helpfulCommands(observation: ClusterObservation): SuggestedCommand[] {
  const { name } = observation.cluster.blueprint;
  const rows = [...clusterConsistency(observation), ...diskSpaceRows(observation)];
  const found = findHelp(observation, rows).slice(0, maxCommands);
  return found.length > 0 ? found : [{ command: `/inspect all ${name}`, label: "Inspect all" }];
}

/** The commands to suggest for the problems in these rows, the most severe problem first. */
export function findHelp(observation: ClusterObservation, rows: readonly ConsistencyRow[]): SuggestedCommand[] {
  // Nothing can be repaired on the nodes of a region that does not answer.
  if (isRegionDark(observation)) return [];
  const keys = new Set(rows.flatMap((row) => row.findings.flatMap(({ subject }) => subject?.key ?? [])));
  const hasRow = (node = "") => rows.some(({ key }) => key === nodeRowKey(node));
  const alerts = [...checkConsistency(observation).alerts, ...checkObservedDisks(observation).alerts];
  const commands = alerts
    .filter(({ key, kind, node }) => keys.has(key) || (kind === "node gone" && hasRow(node)) || kind === "reach")
    .toSorted((a, b) => severities.indexOf(b.severity) - severities.indexOf(a.severity))
    .flatMap(({ next }) => next ?? [])
    .filter(({ command }) => !command.startsWith("/cluster status "));
  return [...new Map(commands.map((next) => [next.command, next])).values()];
}
