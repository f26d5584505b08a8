import { z } from "zod";
import { convergeNode, queryFact } from "#cluster/observation/query-node.ts";
import { canCatchUp, divergence } from "#cluster/database/checks/divergence.ts";
import { dataFolder } from "#cluster/database/ops/database-copy.ts";
import { describeSqlError, databaseState } from "#cluster/database/ops/facts/database.ts";
import { usableNode } from "#cluster/pair/ops/pacemaker-obstacles.ts";
import { missingLogError } from "#cluster/database/ops/replication.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { nodeStep, type Run } from "#core/run/playbook.ts";
import { toFailure } from "#core/util/errors.ts";
import { renewDatabaseBackup } from "#playbooks/backups/steps/renew-backup.ts";
import {
  confirmDivergence,
  readHistories,
  startWithCopy,
  synchronize,
  type Histories,
} from "#playbooks/steps/database/rejoin.ts";
import { checkDiskSpace, reseed } from "#playbooks/steps/database/reseed.ts";
import { withStepSuffix } from "#playbooks/steps/steps-of-node.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { possibleMemoryLoss } from "#playbooks/steps/machines/disk-losses.ts";
import { describeReclone, isRecloneApproved } from "./plan-reclone.ts";
import { saveOwnData } from "./save-own-rows.ts";
import type { RejoinOutcome, ReturningNode } from "#playbooks/steps/pair/returning-node.ts";

/**
 * Makes a standby that is a member of its pair equal to the active database: by replication where that is enough, and otherwise by a
 * re-clone. It asks before a re-clone that the plan did not have.
 * @param hasStarted false if Pacemaker could not start its MariaDB
 */
export async function repairDatabase(run: Run, pair: ReturningNode, hasStarted: boolean): Promise<RejoinOutcome> {
  const histories = hasStarted ? await readHistories(run, pair).catch(ignoreSilence) : null;
  if (histories === null) return reclone(run, pair, null, "its MariaDB does not start");
  if (
    isRecloneApproved(run, pair.node) ||
    !canCatchUp(divergence(histories.node, histories.writer)) ||
    histories.wasFiltered
  )
    return reclone(run, pair, histories, "replication cannot bring it back in sync");

  const attempt = withStepSuffix(run, " without a copy");
  const outcome = await synchronize(attempt, pair, "caught up with").catch(async (error: unknown) => {
    const { code, node } = toFailure(error);
    // A power cut can damage the relay log or its index, and MariaDB then refuses to start replication at all.
    const isStuck =
      ["cannot_apply", "not_settled"].includes(code) || (code === "action_failed" && node === pair.node.name);
    if (isStuck && !(await isCutOff(run, pair))) return null;
    throw error;
  });
  if (outcome === null) return reclone(run, pair, histories, "it cannot apply all transactions");
  return outcome.diff === undefined ? outcome : reclone(run, pair, histories, "its tables differ");
}

function ignoreSilence(error: unknown): null {
  if (toFailure(error).code === "not_settled") return null;
  throw error;
}

/** Whether the standby cannot connect to the active database, which a new copy would not change. */
function isCutOff(run: Run, { cluster, node }: ReturningNode): Promise<boolean> {
  return run.step({ ...nodeStep(node, "cause", "Look at replication"), value: z.boolean() }, async (context) => {
    const state = valueIfKnown(await queryFact(context, cluster, node, databaseState));
    const error = state?.source?.receiveError;
    if (!error) return { sentence: "A new copy will fix the replication.", value: false };
    return { sentence: describeSqlError(error), value: error.code !== missingLogError };
  });
}

/** @param histories `null` if MariaDB does not run on the standby */
async function reclone(
  run: Run,
  pair: ReturningNode,
  histories: Histories | null,
  reason: string,
): Promise<RejoinOutcome> {
  const { cluster, node } = pair;
  if (histories === null) {
    const step = nodeStep(node, "folder", "Check the data folder");
    await convergeStep(run, cluster, node, step, desiredItem(dataFolder, { exists: true }));
  }
  const isOlder = await checkDiskSpace(run, pair);
  const hasOrphans = histories !== null && divergence(histories.node, histories.writer).orphans.length > 0;
  const { refusal, review } = hasOrphans
    ? await confirmDivergence(run, pair, histories)
    : await confirmReclone(run, pair, reason);
  if (refusal !== undefined) return { ok: false, said: refusal };

  const { said: saved, keptIn } = await saveOwnData(run, pair);
  await reseed(run, pair, { isOlder, keptIn }).catch(async (error: unknown) => {
    // The standby is better than none, even with its old data. A node that is off has to wait for the next repair.
    await enableDatabase(run, pair).catch(() => {});
    throw error;
  });
  if (histories === null) await enableDatabase(run, pair);
  await startWithCopy(run, pair, isOlder);
  const outcome = await synchronize(run, pair, "has a new copy of");
  const backupProblem = outcome.ok ? await renewDatabaseBackup(run, cluster) : "";
  const checkBackups =
    backupProblem !== "" && `check the backups with /backup status ${cluster.blueprint.name}. ${backupProblem}`;
  const manualStep = [review, checkBackups].filter(Boolean).join(" Also ");
  return { ...outcome, ...(saved !== "" && { text: saved }), ...(manualStep !== "" && { manualStep }) };
}

async function confirmReclone(run: Run, pair: ReturningNode, reason: string): ReturnType<typeof confirmDivergence> {
  const { node, from } = pair;
  if (isRecloneApproved(run, node)) return {};
  const step = { name: "plan reclone", title: "Plan a new copy", value: z.string() };
  const text = await run.step(step, async (context) => {
    const { summary, impact, warnings } = await describeReclone(context, pair, reason);
    return { sentence: summary, value: joinSentences(impact, ...warnings) };
  });
  const outcome = await run.ask({
    name: `reclone ${node.name}`,
    title: `Approve a new copy for ${node.name}`,
    risk: "outage",
    losses: [possibleMemoryLoss],
    evidence: { facts: [["why", reason]] },
    question: `Give ${node.name} a new copy of ${from.name}? Data that exists only on ${node.name} is saved first. ${text}`,
    otherwise: `${node.name} keeps its data`,
  });
  return outcome === "approved" ? {} : { refusal: `${node.name} needs a new copy, because ${reason}` };
}

/** Has Pacemaker start MariaDB on the standby, whatever has banned it or failed there. */
function enableDatabase(run: Run, { cluster, node }: ReturningNode): Promise<void> {
  return run.step({ ...nodeStep(node, "enable", "Start MariaDB"), isCleanup: true }, async (context) => {
    const { changed } = await convergeNode(context, cluster, node, usableNode(node.name));
    return { sentence: `Pacemaker runs MariaDB on ${node.name}.`, changed: changed.length };
  });
}
