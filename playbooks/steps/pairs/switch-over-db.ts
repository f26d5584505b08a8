import { nodesWith, type Cluster, type Node } from "../../../src/core/cluster.ts";
import { notObserved, valueIfKnown, type Observed } from "../../../src/core/fact.ts";
import { desiredItem } from "../../../src/core/operation.ts";
import type { PlanContext, Run } from "../../../src/core/playbook.ts";
import { queryNode, slowQueryTimeouts } from "../../../src/checks/collect/query-node.ts";
import { databaseState, readCanary } from "../../../src/ops/facts/database.ts";
import { openTransactions } from "../../../src/ops/facts/open-transactions.ts";
import { hasApplied } from "../../../src/ops/facts/applied-position.ts";
import { statusRow } from "../../../src/ops/status-row.ts";
import {
  catchUpSeconds,
  checkWriterMove,
  lastWritten,
  type WriterObservation,
} from "../../../src/checks/db-move-preconditions.ts";
import { findDatabaseProblems } from "../../../src/checks/databases.ts";
import { isFine, summarizeFindings } from "../../../src/checks/finding.ts";
import type { PlannedRoleMove } from "../../../src/checks/move-preconditions.ts";
import type { Precondition } from "../../../src/checks/precondition.ts";
import { statusPage } from "../../../src/desired/status-page.ts";
import { convergeStep } from "../converge-step.ts";
import { moveRole, type RoleMove } from "./move-role.ts";
import type { Condition } from "../wait-until-true.ts";

/**
 * Failover of the database. Slow checks run while writes continue. The pause is that of Pacemaker's agents: the active
 * database becomes read-only, the standby applies the last writes and opens. If it fails to, Pacemaker reopens the first one,
 * also without Nonet.
 */
export const dbMove: RoleMove = {
  checks,
  move: moveDatabase,
  postconditions: [
    { name: "writes", title: "test row on both databases", verify: verifyTestRow },
    { name: "replication", title: "replication", verify: verifyReplication },
  ],
};

async function checks(context: PlanContext, cluster: Cluster, move: PlannedRoleMove): Promise<Precondition[]> {
  return checkWriterMove(cluster, move, await observeDatabases(context, cluster, move));
}

async function observeDatabases(
  context: PlanContext,
  cluster: Cluster,
  { from, to }: PlannedRoleMove,
): Promise<WriterObservation> {
  const [active, standby] = await Promise.all([
    queryNode(context, cluster, from, [databaseState, openTransactions], slowQueryTimeouts),
    queryNode(context, cluster, to, [databaseState], slowQueryTimeouts),
  ]);
  const [state, work] = active.observed;
  const caughtUp = await hasAppliedPosition(
    context,
    cluster,
    to,
    state.known && state.value ? lastWritten(state.value) : null,
  );
  const databases = [active, standby].map(({ node, failure, observed: [database] }) => ({ node, failure, database }));
  return { databases, work, caughtUp };
}

/** @param position `null` when unknown */
async function hasAppliedPosition(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  position: string | null,
): Promise<Observed<boolean>> {
  if (position === null) return notObserved("the last write is unknown");
  if (position === "") return { known: true, value: true };
  const fact = hasApplied(position, catchUpSeconds);
  return (await queryNode(context, cluster, node, [fact], slowQueryTimeouts)).observed[0];
}

/** Text of the test row; the same at every replay. */
const testRowText = (run: string, { to }: PlannedRoleMove): string => `${run} ${to.name}`;

/**
 * Writes a test row like the site does: from a web server, through the floating address, with the site's account. Uses the
 * last web server, because the first one runs the outage probes, which starting PHP would delay.
 */
async function moveDatabase(run: Run, cluster: Cluster, move: PlannedRoleMove): Promise<void> {
  await moveRole(run, cluster, "db", move.to);
  const web = nodesWith(cluster, "web").at(-1);
  if (web === undefined) throw new TypeError(`${cluster.blueprint.name} has no web server`);
  await convergeStep(run, cluster, web, {
    name: `write to ${move.to.name}`,
    title: `Write a test row from ${web.name}`,
    stages: [
      {
        name: "canary",
        items: [desiredItem(statusRow, { page: statusPage, row: "canary", text: testRowText(run.id, move) })],
      },
    ],
  });
}

async function verifyTestRow(
  context: PlanContext,
  cluster: Cluster,
  move: PlannedRoleMove,
  run: string,
): Promise<Condition> {
  const fact = readCanary(cluster.blueprint.site.database.name);
  const replies = await Promise.all(
    nodesWith(cluster, "db").map((node) => queryNode(context, cluster, node, [fact], slowQueryTimeouts)),
  );
  const missing = replies.find(
    ({ observed: [observed] }) => !observed.known || observed.value !== testRowText(run, move),
  );
  if (missing === undefined) return { ok: true, sentence: "Both databases have the row." };
  const [observed] = missing.observed;
  return {
    ok: false,
    sentence: `${missing.node.name} does not have the row${observed.known ? "" : `: ${observed.why}`}.`,
  };
}

async function verifyReplication(
  context: PlanContext,
  cluster: Cluster,
  { from, to }: PlannedRoleMove,
): Promise<Condition> {
  const databases = await Promise.all(
    [to, from].map(async (node) => {
      const { observed, failure } = await queryNode(context, cluster, node, [databaseState]);
      return { node, failure, database: observed[0] };
    }),
  );
  const findings = findDatabaseProblems(cluster, databases, to.name);
  if (!isFine(findings)) return { ok: false, sentence: `${summarizeFindings(findings)}.` };
  for (const { node, database } of databases) {
    const source = valueIfKnown(database)?.semiSync.source;
    if (source !== (node === to ? "ON" : "OFF"))
      return { ok: false, sentence: `Semi-synchronous replication from ${node.name} is ${source}.` };
  }
  return { ok: true, sentence: `All replication threads run; ${from.name} acknowledges the writes of ${to.name}.` };
}
