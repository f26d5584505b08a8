import { databaseStates, providerMachine } from "../../src/cluster/observation/observation.ts";
import { toFindings } from "../../src/cluster/observation/alert.ts";
import { checkDatabaseVariables } from "../../src/cluster/database/checks/database-variables.ts";
import { databaseVariables } from "../../src/cluster/database/ops/facts/database-variables.ts";
import { nameSome } from "../../src/core/util/format.ts";
import { unprotectedTables } from "../../src/cluster/database/ops/facts/unprotected-tables.ts";
import { z } from "zod";
import type { Cluster } from "../../src/core/cluster/cluster.ts";
import { notObserved, valueIfKnown } from "../../src/core/cluster/fact.ts";
import type { Json } from "../../src/core/util/json.ts";
import type { PlanContext } from "../../src/core/run/playbook.ts";
import { databaseState, type DatabaseState } from "../../src/cluster/database/ops/facts/database.ts";
import { pairStatus } from "../../src/cluster/pair/ops/facts/pacemaker-status.ts";
import {
  explainReplication,
  describeAbsence,
  describeMissing,
  replicationChanges,
  replicationTable,
  toReplicationSnapshot,
} from "../../src/cluster/database/checks/replication-report.ts";
import { findDatabaseProblems } from "../../src/cluster/database/checks/databases.ts";
import { type Finding, createFinding } from "../../src/cluster/observation/finding.ts";
import { queryProvider } from "../../src/cluster/health/observe-cluster.ts";
import { observeValue, queryRole } from "../../src/cluster/observation/query-node.ts";
import { compareTables, recallTables } from "../failover/steps/compare-tables.ts";
import { inspection, clusterInput, type InspectionReport } from "./steps/inspection.ts";
import { drawLag } from "../failover/steps/lag-chart.ts";
import { syncState } from "../../src/cluster/pair/ops/facts/sync-state.ts";
import { findSyncProblems } from "../../src/cluster/pair/checks/sync/problems.ts";

/** Shows replication in both directions, and what has changed since the last inspection. */
export const inspectReplication = inspection({
  name: "inspect replication",
  summary: "Show which database is active, whether both replicate, and what is new since the last inspection",
  access: "viewer",
  title: "Query both databases",
  healthy: () => "Replication works in both directions.",
  input: clusterInput.extend({
    checksums: z.enum(["no", "yes"]).default("no").describe("yes compares every row of all tables"),
  }),
  otherwise: ({ cluster }) => `/inspect pacemaker ${cluster}`,
  async inspect(context, cluster, { checksums }) {
    const report = await reportWithTables(context, cluster, checksums === "yes" ? compareTables : recallTables);
    const drawn = await drawLag(context, cluster.blueprint.name);
    const explanation = explainReplication(report.findings, report.explanation?.verdict);
    return { ...report, ...drawn, ...(explanation && { explanation }) };
  },
});

/** `replicationReport` with the tables that differ, by the last comparison or a new one. */
export async function reportWithTables(
  context: PlanContext,
  cluster: Cluster,
  findTables = recallTables,
): Promise<InspectionReport> {
  // First, because it may take hours.
  const tables = await findTables(context, cluster);
  const { findings, diff = [], next = [], ...rest } = await replicationReport(context, cluster);
  return {
    ...rest,
    findings: [...findings, ...tables.findings],
    diff: [...diff, ...tables.diff],
    next: [...tables.next, ...next],
  };
}

const kind = "replication";

/** What the last inspection has stored. Only this inspection writes it, so the states are taken as they are. */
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
  // The role may have moved there and back between two inspections. What the standby wrote meanwhile is not errant.
  const [writerSince] = observations.flatMap(({ pair }) => valueIfKnown(pair)?.writerSince ?? []);
  const isSameTerm = before?.writer === writer && before?.writerSince === writerSince;
  const baseline = isSameTerm ? before : undefined;
  const now = toReplicationSnapshot(observations, writer, baseline);
  await services.snapshots.keep(name, kind, JSON.parse(JSON.stringify({ ...now, writerSince })) as Json);
  const findings = [
    ...findDatabaseProblems(cluster, observations, writer, baseline?.since),
    ...findSyncProblems(name, "db", observations),
    // A database that does not answer is named already.
    ...toFindings(databaseStates(observations).length === 2 ? settings : { ...settings, unknownReasons: [] }),
    ...describeMissing(observations),
    ...describeUnprotected(observations.flatMap(({ unprotected }) => valueIfKnown(unprotected) ?? [])),
    ...(writer === undefined ? [createFinding("unknown", "Pacemaker does not report the active database")] : []),
  ];
  // One that is slow to apply what it gets has too little of something.
  const slow = observations.filter((reply) => findings.some(({ about }) => about === `lag ${reply.node.name}`));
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
    // The diff has both databases side by side, too.
    table: changes.length === 0 ? table : { ...table, card: { columns: [], rows: [] } },
    diff: [...changes, ...settings.alerts.flatMap(({ diff = [] }) => diff)],
  };
}

function describeUnprotected(tables: readonly string[]): Finding[] {
  if (tables.length === 0) return [];
  const message = `not protected against lost writes, because the engine is not InnoDB: ${nameSome([...new Set(tables)])}`;
  return [createFinding("note", `${message}; convert with ALTER TABLE … ENGINE=InnoDB`)];
}
