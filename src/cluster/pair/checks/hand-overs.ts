import { identifyAlert } from "../../../core/monitoring/alert-kinds.ts";
import { observationsOfRole, type ClusterObservation } from "../../observation/observation.ts";
import { dataRoles, findReport, type DataRole } from "./sync/record.ts";
import { checkResult, mergeResults, type CheckResult } from "../../observation/alert.ts";

/**
 * Raises an alert for a database or storage node that gave up the active role by itself, because its disk took no
 * writes. Such a node reports that to admin1, from which both nodes of the pair learn it.
 */
export const checkHandOvers = (observation: ClusterObservation): CheckResult =>
  mergeResults(...dataRoles.map((role) => checkPair(observation, role)));

function checkPair(observation: ClusterObservation, role: DataRole): CheckResult {
  const reports = observationsOfRole(observation, role).flatMap(({ sync }) => findReport(sync) ?? []);
  if (reports.length === 0) return { alerts: [], unknown: [`hand-over ${role}`] };
  const [node] = reports.flatMap(({ handedOver }) => handedOver ?? []);
  if (node === undefined) return checkResult();
  return checkResult({
    ...identifyAlert("handed over", { role, node }),
    severity: "warning",
    title: `${node} handed over, because its disk took no writes`,
    text: "It restarted itself to make way for its peer. Its disk is full, broken or stalled.",
    next: { command: `/inspect disk ${observation.cluster.blueprint.name} ${node}`, label: "Inspect disk" },
  });
}
