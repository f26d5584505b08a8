import { observeCluster } from "#cluster/health/observe-cluster.ts";
import { queryRole, slowQueryTimeouts } from "#cluster/observation/query-node.ts";
import { databaseStates } from "#cluster/observation/observation.ts";
import { findDatabaseProblems, isAboutLag } from "#cluster/database/checks/databases.ts";
import { nameTables } from "#cluster/database/checks/tables/comparison-report.ts";
import { loadComparison } from "#cluster/database/checks/tables/comparison.ts";
import { databaseState, type DatabaseState } from "#cluster/database/ops/facts/database.ts";
import { peerOf, type Cluster } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { findRepairs, listNext } from "#playbooks/steps/inspection/inspection.ts";
import type { ReturningNode } from "#playbooks/steps/pair/returning-node.ts";

/** Errors of replication that may not come again: a wait for a lock, a deadlock, a killed query, a full disk, a torn relay log. */
const passingErrors = [1205, 1213, 1317, 1927, 1021, 1114, 1594];

export interface StandbyAssessment extends ReturningNode {
  /** Why only a new copy helps, as a clause; `null` if no such reason is known. */
  readonly recloneReason: string | null;
  /** Whether both databases answer, and replicate from each other. */
  readonly isReplicating: boolean;
}

/** Finds the standby, and what is known to be wrong with it. @throws OpsError `no_writer` unless exactly one database accepts writes */
export async function assessStandby(context: PlanContext, cluster: Cluster): Promise<StandbyAssessment> {
  const replies = await queryRole(context, cluster, "db", { database: databaseState }, slowQueryTimeouts);
  const states = databaseStates(replies);
  const [active, secondWriter] = states.filter(({ state }) => !state.readOnly);
  const node = active && peerOf(cluster, active.node);
  if (active === undefined || node === undefined || secondWriter !== undefined) {
    const { name } = cluster.blueprint;
    const repairs = findRepairs(await observeCluster(context, cluster));
    const next = listNext(repairs, `/inspect pacemaker ${name}`);
    throw new OpsError({
      code: "no_writer",
      message: `${active === undefined ? "No database is known to accept" : "Both databases accept"} writes, so Nonet has no source to copy from.`,
      hint: `First run ${next[0]?.command}.`,
      next,
    });
  }
  const problems = findDatabaseProblems(cluster, replies, active.node.name).filter(
    (finding) => finding.level !== "note" && !isAboutLag(finding),
  );
  const { different = [] } = (await loadComparison(context.services, cluster.blueprint.name)) ?? {};
  const difference = different.length === 0 ? null : `it differs in ${nameTables(different)}`;
  const state = states.find((one) => one.node.name === node.name)?.state;
  return {
    cluster,
    node,
    from: active.node,
    recloneReason: (state && explainLastingStop(state)) ?? difference,
    isReplicating: problems.length === 0,
  };
}

/** Why starting replication again would not help. */
function explainLastingStop({ source, wasFiltered }: DatabaseState): string | undefined {
  if (wasFiltered === true || source?.filters !== undefined) return "it may have skipped rows";
  const code = source?.applies === "No" ? source.applyError?.code : undefined;
  return code === undefined || passingErrors.includes(code)
    ? undefined
    : `its replication has stopped with error ${code}`;
}
