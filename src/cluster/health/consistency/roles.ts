import { identifyAlert } from "#core/monitoring/alert-kinds.ts";
import { findDatabaseProblems } from "#cluster/database/checks/databases.ts";
import { findDiskProblems } from "#cluster/storage/checks/disks.ts";
import {
  kernelCell,
  observationsOfRole,
  resourceLocations,
  writableDatabases,
  createRow,
  primaryDisks,
  type ClusterObservation,
  type ConsistencyRow,
} from "#cluster/observation/observation.ts";

/** The row of the databases: which one accepts writes, and whether both replicate. */
export function writerRow(observation: ClusterObservation): ConsistencyRow {
  const observations = observationsOfRole(observation, "db");
  const writable = writableDatabases(observations);
  const { names, text, findDisagreement } = resourceLocations(observations, "db_writer");
  const active = names.length === 1 ? names[0] : undefined;
  return createRow({
    key: "database",
    what: "active database",
    pacemaker: text,
    node: kernelCell(observations, ({ database }) => database, writable),
    findings: [
      ...findDatabaseProblems(observation.cluster, observations, active),
      ...findDisagreement(identifyAlert("database views", { detail: "db_writer" })),
    ],
  });
}

/** The row of the replicated disk: which node is primary, and whether both copies are up to date. */
export function diskRow(observation: ClusterObservation): ConsistencyRow {
  const observations = observationsOfRole(observation, "nfs");
  const primaries = primaryDisks(observations);
  const { names, text, findDisagreement } = resourceLocations(observations, "drbd", "Promoted");
  return createRow({
    key: "storage",
    what: "active storage node",
    pacemaker: text,
    node: kernelCell(observations, ({ drbd }) => drbd, primaries),
    findings: [
      ...findDiskProblems(observations, names),
      ...findDisagreement(identifyAlert("storage views", { detail: "drbd" })),
    ],
  });
}
