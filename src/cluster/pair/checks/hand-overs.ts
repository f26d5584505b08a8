import { observationsOfRole, type ClusterObservation } from "#cluster/observation/observation.ts";
import { dataRoles, findReport, type DataRole } from "./sync/record.ts";
import { createAlert, checkResult, mergeResults, type CheckResult } from "#cluster/observation/alert.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";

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
  const { name } = observation.cluster.blueprint;
  return checkResult(
    createAlert(
      "handed over",
      { role, node },
      {
        title: `${node} handed over to its peer, because its disk stopped accepting writes`,
        // A disk that is still full or read-only has an alert of its own, which leads the incident with its button.
        next: findWayOut("unused", name, node),
        more: [{ command: `/inspect disk ${name} ${node}`, label: "Inspect disk" }],
      },
    ),
  );
}
