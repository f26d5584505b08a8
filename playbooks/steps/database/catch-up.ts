import { queryFact, readFact, slowQueryTimeouts } from "#cluster/observation/query-node.ts";
import { describeLag } from "#cluster/database/checks/databases.ts";
import { lastWritten } from "#cluster/database/checks/db-move-preconditions.ts";
import { describeApplier, markProgress } from "#cluster/database/checks/open-work.ts";
import { hasApplied } from "#cluster/database/ops/facts/applied-position.ts";
import { databaseState, type DatabaseState } from "#cluster/database/ops/facts/database.ts";
import { openTransactions, type OpenTransaction } from "#cluster/database/ops/facts/open-transactions.ts";
import { peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { formatDuration } from "#core/util/format.ts";
import { waitUntilTrue, type Condition } from "../wait-until-true.ts";

/** Milliseconds without any progress after which replication, or the rollback of a transaction, counts as stuck. */
export const stallMs = 300_000;

/** A standby counts as caught up if it applies the active database's latest write within this many seconds. */
const closeSeconds = 1;

interface CatchUpOutcome extends Condition {
  readonly hasWaited: boolean;
}

/** Called with the standby's open transactions at each poll that finds the standby still behind. */
type WorkListener = (work: readonly OpenTransaction[]) => Promise<void>;

/**
 * Reads the open transactions of a standby. `progress` is a string that changes whenever its replication applier does
 * any work, even within one long transaction.
 */
export async function readApplier(context: PlanContext, cluster: Cluster, node: Node, { applied }: DatabaseState) {
  const work = valueIfKnown(await queryFact(context, cluster, node, openTransactions, slowQueryTimeouts)) ?? [];
  return { work, progress: `${applied} ${markProgress(work.filter(({ isApplier }) => isApplier))}` };
}

/**
 * Waits until a standby has applied all that the active database had written when this call began. Gives up when
 * replication stops, or makes no progress for `stallMs`.
 */
export async function waitUntilApplied(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  onWork?: WorkListener,
): Promise<CatchUpOutcome> {
  const peer = peerOf(cluster, node);
  const writer = peer && valueIfKnown(await queryFact(context, cluster, peer, databaseState, slowQueryTimeouts));
  if (writer?.readOnly !== false)
    return { ok: false, sentence: `${peer?.name} does not answer as the active database.`, hasWaited: false };
  const arrival = hasApplied(lastWritten(writer), closeSeconds);
  let hasWaited = false;
  const look = async () => {
    if (await readFact(context, cluster, node, arrival)) return { ok: true, sentence: `${node.name} has caught up.` };
    hasWaited = true;
    const state = await readFact(context, cluster, node, databaseState);
    if (state?.source?.applies !== "Yes")
      return { ok: false, sentence: `${node.name} is not replicating.`, isFinal: true };
    const { work, progress } = await readApplier(context, cluster, node, state);
    await onWork?.(work);
    return { ok: false, sentence: `${describeLag(node, state, describeApplier(work))}.`, progress };
  };
  return { ...(await waitUntilTrue(context.services, context, look, stallMs)), hasWaited };
}

/**
 * Lets a standby get as close to the active database as it can; under steady writes, its lag never reaches 0. Each
 * round waits for the writes that were made during the previous round. The rounds end when one needs no waiting, or
 * when two in a row were hardly shorter than earlier rounds.
 */
export async function catchUp(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  onWork?: WorkListener,
): Promise<CatchUpOutcome> {
  const { clock } = context.services;
  let shortestMs = Infinity;
  let lastMs = 0;
  let roundsWithoutGain = 0;
  while (roundsWithoutGain < 2) {
    const start = clock.monotonic();
    const round = await waitUntilApplied(context, cluster, node, onWork);
    if (!round.ok || !round.hasWaited) return { ...round, hasWaited: round.hasWaited || shortestMs < Infinity };
    const tookMs = clock.monotonic() - start;
    // A round is a gain if it beats the shortest round by 10 %, which jitter does not, or takes under half as long as
    // the previous round: after one large transaction, rounds shrink quickly without being the shortest.
    roundsWithoutGain = tookMs < Math.max(0.9 * shortestMs, 0.5 * lastMs) ? 0 : roundsWithoutGain + 1;
    shortestMs = Math.min(shortestMs, tookMs);
    lastMs = tookMs;
  }
  return { ok: true, sentence: `${node.name} stays about ${formatDuration(lastMs)} behind.`, hasWaited: true };
}

/**
 * Fails unless `outcome` says that the standby has caught up.
 * @param state describes what the run has changed so far, for the error
 * @throws OpsError `not_caught_up`
 */
export function requireCaughtUp({ blueprint: { name } }: Cluster, node: Node, outcome: Condition, state: string): void {
  if (outcome.ok) return;
  throw new OpsError({
    code: "not_caught_up",
    node: node.name,
    message: `Its replication makes no progress: ${outcome.sentence}`,
    state,
    hint: `Find the cause with /inspect replication ${name} and /db sessions ${name} ${node.name}, then resume the run.`,
  });
}
