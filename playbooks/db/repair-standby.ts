import { z } from "zod";
import {
  compareDatabases,
  formatName,
  fullPace,
  listTables,
} from "#cluster/database/checks/tables/compare-databases.ts";
import { explainUncompared, nameTables } from "#cluster/database/checks/tables/comparison-report.ts";
import { loadComparison } from "#cluster/database/checks/tables/comparison.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { playbook, type HelpfulResult, type PlanContext, type Run } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { endSentence } from "#core/util/format.ts";
import { checkCopy, requireWriterAlone } from "../steps/database/reseed.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { admitNode } from "../steps/maintenance/admit-node.ts";
import { endDrain } from "../steps/maintenance/end-drain.ts";
import { plannedRejoin, planReturn } from "../steps/maintenance/plan-return.ts";
import { returnToService } from "../steps/maintenance/return-to-service.ts";
import { backInService, listPlannedAs } from "../steps/maintenance/service-state.ts";
import { joinSentences } from "../steps/join-text.ts";
import { findNode, loadAppliedCluster, loadCluster } from "../steps/load-cluster.ts";
import { assessStandby } from "./steps/assess-standby.ts";
import { describeReclone, plannedReclone } from "./steps/plan-reclone.ts";
import { repairDatabase } from "./steps/repair-database.ts";
import { createTableOption } from "./steps/table-option.ts";
import type { ReturningNode } from "../steps/pair/returning-node.ts";

/** Whatever has stopped the standby database or made it differ, this ends with equal copies. Its general means is a re-clone in place. */
export const repairStandby = playbook({
  name: "repair standby",
  summary: "Bring the standby database back in sync with the active one, with a new copy if needed",
  access: "operator",
  version: 2,
  input: clusterInput.extend({
    table: createTableOption(
      "site_shop.orders",
      "a table that you know differs; Nonet then copies without comparing first",
    ),
  }),
  risk: "outage",

  async plan(context, input) {
    const cluster = await loadCluster(context.services, input.cluster);
    const standby = await assessStandby(context, cluster);
    const { node, from } = standby;
    const comeback = await planReturn(context, cluster, node);
    const known =
      input.table === undefined ? standby.recloneReason : await nameKnownTable(context, cluster, input.table);
    if (known !== null) return planReclone(context, standby, known, comeback);
    if (comeback !== null || !standby.isReplicating) {
      const restart = `Starts the replication of ${node.name}, and compares it with ${from.name}. If a new copy of the data is needed, Nonet asks first.`;
      return {
        summary: joinSentences(comeback?.summary, restart),
        risk: "reversible",
        impact: `Interrupts nothing: ${from.name} stays active.`,
        changes: comeback?.changes ?? [plannedRejoin(node, "not in sync")],
      };
    }
    const { different } = await compareDatabases(context, cluster, fullPace);
    if (different.length > 0) return planReclone(context, standby, `it differs in ${nameTables(different)}`, null);
    return { summary: `${node.name} replicates, and the comparison has found no difference.` };
  },

  async run(run, input) {
    const cluster = await loadAppliedCluster(run.services, input.cluster);
    const planned = run.coverage?.plan?.changes[0]?.node;
    const node = findNode(cluster, planned ?? (await findStandby(run, cluster)));
    if (planned === undefined) {
      const { ok, sentence, next } = await admitNode(run, cluster, node, { isRejoin: true });
      if (!ok)
        return { ok, verdict: endSentence(`${node.name} needs no new copy, but problems remain: ${sentence}`), next };
      return confirmEqual(run, cluster, node.name, {});
    }
    const isOut = listPlannedAs(run, cluster, backInService).length > 0;
    const result = await (isOut ? endDrain : returnToService)(run, cluster, node, { repair: repairDatabase });
    return result.ok ? confirmEqual(run, cluster, node.name, result) : result;
  },
});

/** @param comeback what returns the standby to its pair first */
async function planReclone(
  context: PlanContext,
  pair: ReturningNode,
  reason: string,
  comeback: PlanDetails | null,
): Promise<PlanDetails> {
  await requireWriterAlone(context, pair);
  // A node that is off cannot tell its free space; the run checks that later.
  if (comeback === null) await checkCopy(context, pair, false);
  const described = await describeReclone(context, pair, reason);
  return {
    ...described,
    summary: joinSentences(comeback?.summary, described.summary),
    changes: [plannedReclone(pair), ...(comeback?.changes ?? [])],
  };
}

/** The reason for a re-clone that people give. @throws OpsError `no_such_table` */
async function nameKnownTable(context: PlanContext, cluster: Cluster, table: string): Promise<string> {
  if ((await listTables(context, cluster)).tables.map(formatName).includes(table))
    return `you reported that the table ${table} differs between the databases`;
  const hint = `To find the tables that differ, run /repair standby ${cluster.blueprint.name} without a table name.`;
  throw new OpsError({ code: "no_such_table", message: `Neither database has a table ${table}.`, hint });
}

const findStandby = (run: Run, cluster: Cluster): Promise<string> =>
  run.step({ name: "find", title: "Find the standby", value: z.string() }, async (context) => {
    const { node } = await assessStandby(context, cluster);
    return { sentence: `${node.name}.`, value: node.name };
  });

/** A rejoin excuses tables that were too busy to be compared. A repair succeeds only if the last comparison has found all equal. */
async function confirmEqual(
  run: Run,
  cluster: Cluster,
  standby: string,
  details: Partial<HelpfulResult>,
): Promise<HelpfulResult> {
  const { name } = cluster.blueprint;
  const doubt = await run.step(
    { name: "equal", title: "Verify that both databases match", value: z.string() },
    async () => {
      const last = await loadComparison(run.services, name);
      const differing = last?.different.length ? [`these differ: ${nameTables(last.different)}`] : [];
      const doubts =
        last?.standby === standby ? [...differing, ...explainUncompared(last)] : ["the roles have changed"];
      const value = doubts.join("; ");
      return { sentence: endSentence(value || "All tables, views, routines and events are equal"), value };
    },
  );
  if (doubt === "")
    return {
      ...details,
      ok: true,
      verdict: `${standby} is replicating, matches the active database, and can take over.`,
    };
  const again = { ...findWayOut("unequal", name, standby), label: "Repair again" };
  return {
    ...details,
    ok: false,
    verdict: endSentence(`${standby} is not confirmed to match the active database: ${doubt}`),
    next: [again],
  };
}
