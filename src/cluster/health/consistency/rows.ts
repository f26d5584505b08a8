import { excuseFindings, listExcused } from "../drained-nodes.ts";
import { pairRoles, type Node } from "#core/cluster/cluster.ts";
import { addressRow } from "./addresses.ts";
import { nodeRow } from "./nodes.ts";
import { failuresRow, fencingRow, pairRow } from "./pairs.ts";
import { diskRow, writerRow } from "./roles.ts";
import {
  nodeRowKey,
  unknownCell,
  observationsOfRole,
  type ClusterObservation,
  type ConsistencyRow,
} from "#cluster/observation/observation.ts";
import { dataRoles, isDataRole } from "#cluster/pair/checks/sync/record.ts";
import { listRecordRows, listSyncRows } from "./sync.ts";

/** Rows about the pairs, from Pacemaker and Corosync. */
export const pairConsistency = (observation: ClusterObservation): ConsistencyRow[] => [
  ...pairRoles.map((role) => pairRow(observation, role)),
  fencingRow(observation),
  failuresRow(observation),
];

export function clusterConsistency(observation: ClusterObservation): ConsistencyRow[] {
  const { provider } = observation;
  const rows = withoutDrained(observation, [
    // The sync rows come first, because the summary names only the first few findings.
    ...dataRoles.flatMap((role) => listSyncRows(observation, role)),
    ...pairRoles.map((role) => addressRow(observation, role)),
    writerRow(observation),
    diskRow(observation),
    ...pairConsistency(observation),
    ...observation.observations.map((one) => nodeRow(observation, one)),
  ]);
  if (provider.known) return rows;
  const message = `Linode does not answer (${provider.why})`;
  return rows.map((row) => {
    if (row.provider !== unknownCell) return row;
    const nodes = observation.cluster.nodes.map(({ name }) => name).filter((name) => nodeRowKey(name) === row.key);
    return { ...row, findings: [...row.findings, { level: "unknown", message, nodes }] };
  });
}

/** Consistency rows about a node and its pair; for admin, about all pairs, which need its vote and its records. */
export const nodeConsistency = (observation: ClusterObservation, node: Node): ConsistencyRow[] =>
  withoutDrained(observation, listRowsOfRole(observation, node));

/** Removes the findings that only result from a drain. The drained node's own row reports the drain. */
function withoutDrained(observation: ClusterObservation, rows: ConsistencyRow[]): ConsistencyRow[] {
  const drained = listExcused(observation);
  if (drained.length === 0) return rows;
  return rows.map((row) => ({ ...row, findings: excuseFindings(drained, row.findings) }));
}

function listRowsOfRole(observation: ClusterObservation, { role }: Node): ConsistencyRow[] {
  const observations = observationsOfRole(observation, role);
  const nodes = observations.map((one) => nodeRow(observation, one));
  if (role === "web") return nodes;
  if (role === "admin")
    return [...pairRoles.map((one) => pairRow(observation, one)), ...listRecordRows(observation), ...nodes];
  const roleRows = role === "db" ? [writerRow(observation)] : role === "nfs" ? [diskRow(observation)] : [];
  const pair = { ...observation, observations };
  return [
    ...(isDataRole(role) ? listSyncRows(observation, role) : []),
    addressRow(observation, role),
    ...roleRows,
    pairRow(observation, role),
    fencingRow(pair),
    failuresRow(pair),
    ...nodes,
  ];
}
