import type { Finding } from "#cluster/observation/finding.ts";
import type { ClusterObservation, ConsistencyRow } from "#cluster/observation/observation.ts";
import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import type { ObservedProblem } from "#core/monitoring/observation.ts";
import { checkConsistency, checkObservedDisks } from "../alerts/consistency.ts";

/** The findings of some rows, as `assessHealth` takes them: causes before their consequences. */
export function listObservedProblems(
  observation: ClusterObservation,
  rows: readonly ConsistencyRow[],
): ObservedProblem[] {
  const findings = rows.flatMap((row) => row.findings).filter(({ level }) => level !== "note");
  if (findings.length === 0) return [];
  // What only follows from another fault raises no alert, and so is no worse than a warning.
  const alerts = [...checkConsistency(observation).alerts, ...checkObservedDisks(observation).alerts];
  const criticalKeys = new Set(alerts.filter(({ severity }) => severity === "critical").map(({ key }) => key));
  const problems = findings.map((finding) => toProblem(finding, criticalKeys));
  const downNodes = new Set(problems.flatMap(({ condition, nodes }) => (condition === "down" ? nodes : [])));
  const isExplained = ({ level, nodes }: ObservedProblem) =>
    level === "unknown" && nodes.length > 0 && nodes.every((node) => downNodes.has(node));
  const alertKeys = new Set(alerts.map(({ key }) => key));
  const rank = ({ condition, alertKey = "" }: ObservedProblem) =>
    [condition !== undefined, alertKeys.has(alertKey), true].indexOf(true);
  return problems.filter((problem) => !isExplained(problem)).toSorted((a, b) => rank(a) - rank(b));
}

function toProblem(
  { level, message, subject, nodes = [] }: Finding,
  criticalKeys: ReadonlySet<string>,
): ObservedProblem {
  const isCritical = level === "split" || subject?.kind === "region" || criticalKeys.has(subject?.key ?? "");
  // A machine that is off raises no alert of its own: monitoring reports its node as gone.
  const isOff = subject?.kind === "node machine";
  const alert = isOff ? identifyAlert("node gone", { node: subject.node ?? "" }) : subject;
  return {
    level: level === "unknown" ? "unknown" : isCritical ? "critical" : "warning",
    text: message,
    nodes: subject?.node === undefined ? nodes : [subject.node, ...nodes],
    ...(alert !== undefined && { alertKey: alert.key }),
    ...(level === "split" && { condition: "split" }),
    ...(isOff && { condition: "down" }),
  };
}
