import { findDefinition, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { emptyCell, type ConsistencyRow } from "#cluster/observation/observation.ts";

const sourceNames = { provider: "Linode", pacemaker: "Pacemaker", node: "the nodes", wire: "the network" } as const;

/**
 * The readings behind an alert: one fact where all sources agree, or else one for each source. A row covers several subjects, and
 * a healthy value for one would seem to contradict an alert about another, so each kind names its sources.
 */
export function listEvidence(row: ConsistencyRow, subject: AlertSubject): (readonly [string, string])[] {
  const { evidence = [] } = findDefinition(subject);
  const sources = evidence.filter((source) => row[source] !== emptyCell);
  const isAddress = row.key.startsWith("address ");
  const views = [...new Set(sources.map((source) => row[source]))];
  if (views.length <= 1) return views.map((view) => [isAddress ? "holder" : row.what, view]);
  return sources.map((source) => [
    `${isAddress ? "holder" : "active"} according to ${sourceNames[source]}`,
    row[source],
  ]);
}
