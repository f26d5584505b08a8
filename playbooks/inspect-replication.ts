import { z } from "zod";
import { nodesWith } from "../src/core/cluster.ts";
import { valueIfKnown } from "../src/core/fact.ts";
import type { Json } from "../src/core/json.ts";
import { metrics, stateMetrics, type MetricSeries, type StateSample } from "../src/core/metric-history.ts";
import { databaseState } from "../src/ops/facts/database.ts";
import { pairStatus } from "../src/ops/facts/pacemaker-status.ts";
import {
  describeMissing,
  replicationChanges,
  replicationTable,
  toReplicationSnapshot,
  type ReplicationSnapshot,
} from "../src/checks/replication-report.ts";
import { findDatabaseProblems } from "../src/checks/databases.ts";
import { createFinding } from "../src/checks/finding.ts";
import { queryNode } from "../src/checks/collect/query-node.ts";
import { compareTables } from "./steps/pairs/compare-tables.ts";
import { inspection, clusterInput, type InspectionContext, type InspectionReport } from "./steps/inspection.ts";
import type { LagDrawing, LagSample } from "../src/core/cards/drawing.ts";

/** Shows replication in both directions, and what has changed since the last inspection. */
export const inspectReplication = inspection({
  name: "inspect replication",
  summary: "Check database replication in both directions, and what is new since the last inspection",
  access: "viewer",
  title: "Query both databases",
  input: clusterInput.extend({
    checksums: z.enum(["no", "yes"]).default("no").describe("yes compares every row of all tables"),
  }),
  otherwise: ({ cluster }) => `/inspect pacemaker ${cluster}`,
  async inspect(context, { checksums }) {
    const report = { ...(await replicationReport(context)), ...(await drawLag(context)) };
    if (checksums === "no") return report;
    const compared = await compareTables(context);
    return { ...report, findings: [...report.findings, ...compared] };
  },
});

/** Milliseconds: how far the lag chart goes back, and the distance between two of its points. */
const [shownMs, everyMs] = [6 * 3_600_000, 2 * 60_000];

/** Recent replication lag of both databases, as monitoring recorded it. */
async function drawLag({
  cluster,
  context: { services },
}: InspectionContext): Promise<Pick<InspectionReport, "drawing">> {
  const { name } = cluster.blueprint;
  const to = services.clock.now();
  const from = to - shownMs;
  const series = await services.metricHistory.read(name, metrics.lag, from, to, shownMs / everyMs);
  const words = (metric: string) => services.metricHistory.states(name, metric, from, to);
  const [running, writers] = [await words(stateMetrics.replication), await words(stateMetrics.holder("db"))];
  if (series.length === 0 && running.length === 0) return {};
  return { drawing: lagDrawing({ cluster: name, from, to, every: everyMs }, { series, running, writers }) };
}

const kind = "replication";

/** Checks both directions of replication, and saves the state for the next inspection. */
export async function replicationReport({ cluster, context }: InspectionContext): Promise<InspectionReport> {
  const { services } = context;
  const { name } = cluster.blueprint;
  const replies = await Promise.all(
    nodesWith(cluster, "db").map((node) => queryNode(context, cluster, node, [databaseState, pairStatus])),
  );
  const observations = replies.map(({ node, observed: [database], failure }) => ({ node, database, failure }));
  const places = replies.flatMap(({ observed: [, pair] }) => valueIfKnown(pair)?.running["db_writer"] ?? []);
  const writers = [...new Set(places.map(({ node }) => node))];
  const writer = writers.length === 1 ? writers[0] : undefined;
  const last = await services.snapshots.last(name, kind);
  // Only this inspection writes it.
  const before = last?.facts as unknown as ReplicationSnapshot | undefined;
  const now = toReplicationSnapshot(observations, writer, before);
  await services.snapshots.keep(name, kind, now as unknown as Json);
  const findings = [
    ...findDatabaseProblems(cluster, observations, writer, before?.writer === writer ? before?.since : undefined),
    ...describeMissing(observations),
    ...(writer === undefined ? [createFinding("unknown", "Pacemaker does not report the active database")] : []),
  ];
  // One that is slow to apply what it gets has too little of something.
  const slow = replies.filter((reply) => findings.some(({ about }) => about === `lag ${reply.node.name}`));
  return {
    findings,
    next: slow.map(({ node }) => ({ command: `/inspect node ${name} ${node.name}`, label: `Inspect ${node.name}` })),
    table: replicationTable(observations, writer),
    diff: replicationChanges(before, now, services.clock.now() - Date.parse(last?.at ?? "")),
  };
}

/** A state sample and since when it holds; milliseconds since 1970. */
type Dated = StateSample & { readonly at: number };

/** A chart of the replication lag. Each point is the highest lag of its interval, because people look for peaks. */
function lagDrawing(
  frame: Omit<LagDrawing, "kind" | "series" | "events">,
  recorded: {
    readonly series: readonly MetricSeries[];
    readonly running: readonly Dated[];
    readonly writers: readonly Dated[];
  },
): LagDrawing {
  const { series, running, writers } = recorded;
  const nodes = [...new Set([...series, ...running].flatMap(({ node }) => node ?? []))].toSorted();
  return {
    kind: "lag",
    ...frame,
    series: nodes.map((node) => {
      const measured = (series.find((series) => series.node === node)?.points ?? []).map(({ at, high }): LagSample => [
        at,
        high,
      ]);
      const outages = stoppedSamples(
        frame,
        running.filter((sample) => sample.node === node),
      );
      return { node, samples: [...measured, ...outages].toSorted(([a], [b]) => a - b) };
    }),
    // The first sample is the state when recording began, not a change.
    events: writers.slice(1).map(({ text, at }) => ({ at, says: `${text} became the active database` })),
  };
}

/** A point for each interval without replication, and for the moment it stopped. */
function stoppedSamples(
  { from, to, every }: Pick<LagDrawing, "from" | "to" | "every">,
  words: readonly Dated[],
): LagSample[] {
  return words.flatMap(({ text, at }, index) => {
    if (text !== "stopped") return [];
    const [begin, end] = [Math.max(at, from), words[index + 1]?.at ?? to];
    const count = Math.max(1, Math.ceil((end - begin) / every));
    return Array.from({ length: count }, (_, step): LagSample => [begin + step * every, "stopped"]);
  });
}
