import { z } from "zod";
import { databaseStates, providerMachine } from "#cluster/observation/observation.ts";
import { toFindings } from "#cluster/observation/alert.ts";
import { checkDatabaseVariables } from "#cluster/database/checks/database-variables.ts";
import { databaseVariables } from "#cluster/database/ops/facts/database-variables.ts";
import { unprotectedTables } from "#cluster/database/ops/facts/unprotected-tables.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { notObserved, valueIfKnown } from "#core/cluster/fact.ts";
import type { Json } from "#core/util/json.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { databaseState, type DatabaseState } from "#cluster/database/ops/facts/database.ts";
import { pairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import {
  describeAbsence,
  describeMissing,
  replicationChanges,
  replicationTable,
  toReplicationSnapshot,
  describeUnprotected,
} from "#cluster/database/checks/replication-report.ts";
import { isAboutLag, findDatabaseProblems } from "#cluster/database/checks/databases.ts";
import { createFinding } from "#cluster/observation/finding.ts";
import { queryProvider } from "#cluster/health/observe-cluster.ts";
import { observeValue, queryRole } from "#cluster/observation/query-node.ts";
import type { InspectionReport } from "./inspection.ts";
import { syncState } from "#cluster/pair/ops/facts/sync-state.ts";
import { findSyncProblems } from "#cluster/pair/checks/sync/problems.ts";

const kind = "replication";

/** The snapshot that the last replication inspection stored. Nothing else writes it, so `states` is not validated. */
const StoredSnapshot = z.object({
  writer: z.string().nullable(),
  writerSince: z.string().optional(),
  since: z.record(z.string(), z.string()),
  states: z.record(z.string(), z.custom<DatabaseState | null>()),
});

/** Checks both directions of replication, and saves the state for the next inspection. */
export async function replicationReport(context: PlanContext, cluster: Cluster): Promise<InspectionReport> {
  const { services } = context;
  const { name } = cluster.blueprint;
  const observations = await queryRole(context, cluster, "db", {
    database: databaseState,
    pair: pairStatus,
    sync: syncState,
    unprotected: unprotectedTables,
    variables: databaseVariables,
  });
  const settings = checkDatabaseVariables(name, observations);
  const places = observations.flatMap(({ pair }) => valueIfKnown(pair)?.running["db_writer"] ?? []);
  const writers = [...new Set(places.map(({ node }) => node))];
  const writer = writers.length === 1 ? writers[0] : undefined;
  const last = await services.snapshots.last(name, kind);
  const before = StoredSnapshot.safeParse(last?.facts).data;
  // The active role may have moved to the standby and back between two inspections. The transactions that the standby
  // wrote meanwhile are not errant, so the old baseline is dropped.
  const [writerSince] = observations.flatMap(({ pair }) => valueIfKnown(pair)?.writerSince ?? []);
  const isSameTerm = before?.writer === writer && before?.writerSince === writerSince;
  const baseline = isSameTerm ? before : undefined;
  const now = toReplicationSnapshot(observations, writer, baseline);
  await services.snapshots.keep(name, kind, JSON.parse(JSON.stringify({ ...now, writerSince })) as Json);
  const findings = [
    ...findDatabaseProblems(cluster, observations, writer, baseline?.since),
    ...findSyncProblems(name, "db", observations),
    // A database that does not answer already has a finding, so its unknown settings get none.
    ...toFindings(databaseStates(observations).length === 2 ? settings : { ...settings, unknownReasons: [] }),
    ...describeMissing(observations),
    ...describeUnprotected(observations.flatMap(({ unprotected }) => valueIfKnown(unprotected) ?? [])),
    ...(writer === undefined ? [createFinding("unknown", "Pacemaker does not report the active database")] : []),
  ];
  // A database that is slow to apply replicated writes is short of some resource, so its node is offered for
  // inspection.
  const slow = observations.filter(({ node }) =>
    findings.some((one) => isAboutLag(one) && one.subject?.node === node.name),
  );
  const changes = replicationChanges(before, now, services.clock.now() - Date.parse(last?.at ?? ""));
  const table = replicationTable(observations, writer);
  const isAnyAway = observations.some(({ failure }) => failure !== null);
  const provider = isAnyAway
    ? await observeValue(context, () => queryProvider(context, cluster))
    : notObserved("not asked");
  const absence = describeAbsence(observations, (node) => providerMachine({ provider }, node));
  return {
    findings,
    ...(absence !== undefined && { explanation: { verdict: absence, lines: [] } }),
    next: [
      ...settings.alerts.flatMap(({ next }) => next ?? []),
      ...slow.map(({ node }) => ({ command: `/inspect node ${name} ${node.name}`, label: `Inspect ${node.name}` })),
    ],
    // The card omits the table when there is a diff, which also shows both databases side by side.
    table: changes.length === 0 ? table : { ...table, card: { columns: [], rows: [] } },
    diff: [...changes, ...settings.alerts.flatMap(({ diff = [] }) => diff)],
  };
}
