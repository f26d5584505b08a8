import { asProcedure } from "#core/cluster/converge.ts";
import { z } from "zod";
import { convergeNode, readFact, readNode } from "#cluster/observation/query-node.ts";
import { compareContent } from "./compare-tables.ts";
import type { Node } from "#core/cluster/cluster.ts";
import { docsPath } from "#core/command/command-line.ts";
import { OpsError } from "#core/util/errors.ts";
import { procedureItem, desiredItem } from "#core/cluster/operation.ts";
import { nodeStep, type Run, type PlanContext } from "#core/run/playbook.ts";
import { databaseSize, copyPosition } from "#cluster/database/ops/facts/database-size.ts";
import {
  describeSqlError,
  databaseState,
  isReplicating,
  type DatabaseState,
} from "#cluster/database/ops/facts/database.ts";
import {
  difference,
  holdings,
  unionPositions,
  positions,
  countTransactions,
  slavePosition,
  formatCopyState,
  formatGtidRange,
  type GtidRange,
  type Positions,
} from "#cluster/database/ops/gtid.ts";
import { gtidPosition, oldData, ownWrites, upgradedTables } from "#cluster/database/ops/database-copy.ts";
import { emptiedMemoryTables, strictApplier } from "#cluster/database/ops/memory-tables.ts";
import { createApplyError, missingLogError } from "#cluster/database/ops/replication.ts";
import { unitItem } from "#cluster/machine/ops/systemd.ts";
import {
  canCatchUp,
  divergence,
  locateOrphans,
  ReplicaHistory,
  type Divergence,
} from "#cluster/database/checks/divergence.ts";
import { convergeStep } from "../converge-step.ts";
import { allowDatabase, confirmReseed, checkDiskSpace, reseed, saveOrphans, type RejoinPhase } from "./reseed.ts";
import { waitForCheck, waitUntilTrue } from "../wait-until-true.ts";
import { describeAcknowledgedWrites, LostWrites } from "#cluster/pair/checks/sync/lost-writes.ts";
import { checkReplaceable } from "../pair/sync-record.ts";
import { readApplier, stallMs } from "./catch-up.ts";
import { formatDuration } from "#core/util/format.ts";
import type { RejoinOutcome, ReturningNode } from "../pair/returning-node.ts";
import { peerAccessStage, replicationStage } from "#cluster/database/desired/replication.ts";

/** Milliseconds a database has to upgrade its system tables. */
const upgradeMs = 3_600_000;

/**
 * Synchronizes a returning database with the active database: by replication if that can catch up, otherwise by a new
 * copy. Asks for approval before a copy replaces its data.
 */
export async function rejoinDatabase(run: Run, pair: ReturningNode): Promise<RejoinOutcome> {
  const histories = await readHistories(run, pair);
  if (canCatchUp(divergence(histories.node, histories.writer)) && !histories.wasFiltered)
    return synchronize(run, pair, "caught up with");

  const isOlder = await checkDiskSpace(run, pair);
  const { refusal, review } = await confirmDivergence(run, pair, histories);
  if (refusal !== undefined) return { ok: false, said: refusal };
  await copy(run, pair, isOlder);
  const outcome = await synchronize(run, pair, "has a new copy of");
  return review === undefined ? outcome : { ...outcome, manualStep: review };
}

/** Has Pacemaker start MariaDB on a returning node, and compares its GTIDs with those of the active database. */
export async function readHistories(run: Run, pair: ReturningNode): Promise<Histories> {
  await allowDatabase(run, pair, true, "at first");
  await prepareReplication(run, pair, "at first");
  return compare(run, pair);
}

/**
 * Saves the transactions that only the returning database has to a file, and asks whether its data may be replaced.
 * Without approval, returns a `refusal` that says why the node stays out of sync. With approval, `review` tells people
 * to look at the saved transactions, if there are any.
 */
export async function confirmDivergence(
  run: Run,
  pair: ReturningNode,
  histories: Histories,
): Promise<{ readonly refusal?: string; readonly review?: string }> {
  const { node, from: active } = pair;
  const difference = divergence(histories.node, histories.writer);
  const location = locateOrphans(histories.node, histories.writer);
  const saved = difference.orphans.length === 0 ? null : await saveOrphans(run, pair, difference, location);
  const file = saved !== null && saved.count > 0 ? saved.path : null;
  if (!(await confirmReseed(run, pair, difference, saved, histories))) {
    const kept =
      file === null ? "" : ` Its own logged transactions are saved in ${file}, with a copy on ${active.name}.`;
    const refusal = histories.wasFiltered
      ? `${node.name} is running, but cannot take over: it may lack rows, because of a replication filter.${kept}`
      : `${node.name} is running, but not replicating: ${describeDivergence(difference, node, active)}.${kept}`;
    return { refusal };
  }
  if (file === null) return {};
  return {
    review: `review the writes in ${file} on ${active.name}, which are missing from the database. ${describeAcknowledgedWrites(histories.acknowledged)} ${docsPath("troubleshooting/databases.md")} shows how to apply them.`,
  };
}

/** Fills a new database node, on which Pacemaker does not run MariaDB yet, with a copy of the active database. */
export async function seedDatabase(run: Run, pair: ReturningNode): Promise<RejoinOutcome> {
  const stopped = procedureItem(unitItem("mariadb.service", { running: false, enabled: false }));
  await convergeStep(run, pair.cluster, pair.node, nodeStep(pair.node, "idle", "Stop the new MariaDB"), stopped);
  await copy(run, pair, await checkDiskSpace(run, pair));
  return synchronize(run, pair, "has a copy of");
}

/**
 * Replaces the data of the returning node with a copy of the active database, and starts MariaDB with it.
 * @param isOlder the active database runs an older MariaDB version than the returning node
 */
async function copy(run: Run, pair: ReturningNode, isOlder: boolean): Promise<void> {
  await reseed(run, pair, { isOlder });
  await startWithCopy(run, pair, isOlder);
}

/**
 * Waits until MariaDB runs with its newly copied data, and sets its replication position.
 * @param isOlder the data comes from an older MariaDB version, so the system tables are upgraded too
 */
export async function startWithCopy(run: Run, pair: ReturningNode, isOlder: boolean): Promise<void> {
  await prepareReplication(run, pair, "with the copy");
  if (!isOlder) return;
  const step = { ...nodeStep(pair.node, "upgrade tables", "Upgrade the system tables"), deadlineMs: upgradeMs };
  await convergeStep(run, pair.cluster, pair.node, step, desiredItem(upgradedTables, { upgraded: true }));
}

/**
 * Starts replication in both directions, waits until both databases are in sync, and compares their tables.
 * @param how the words between the two node names in the result: “db2 caught up with db1”
 */
export async function synchronize(run: Run, pair: ReturningNode, how: string): Promise<RejoinOutcome> {
  const { cluster, node, from: active } = pair;
  const secrets = await run.services.vault.secrets(cluster.blueprint.name);
  const replicate = (database: Node) => {
    const stages = asProcedure([
      peerAccessStage(cluster, database, secrets),
      replicationStage(cluster, database, secrets),
    ]);
    return convergeStep(run, cluster, database, nodeStep(database, "replicate", "Configure replication"), stages);
  };
  await replicate(node);
  // The active database replicates from the returning node only now: MariaDB refuses to serve a replica that has
  // already applied transactions which the source lacks.
  await waitForTransactions(run, pair, "catch up at first", [node], (own, writer) => {
    const missing = difference(positions(writer.applied), holdings(own));
    return { ok: missing.length === 0, missing, done: `No transaction is missing on ${node.name}.` };
  });
  await replicate(active);
  let goal: Positions | undefined;
  await waitForTransactions(run, pair, "catch up", [node, active], (own, writer) => {
    // An active database with traffic is always ahead, so the goal is its position at the first poll.
    goal ??= holdings(writer);
    const missing = difference(goal, holdings(own));
    const ok = [own, writer].every(isReplicating) && missing.length === 0;
    return { ok, missing, done: "Replication runs in both directions; no transaction is missing." };
  });
  const strict = desiredItem(strictApplier, { isStrict: true });
  await convergeStep(run, cluster, node, nodeStep(node, "strict", "Check that no row is skipped"), strict);
  const comparison = await compareContent(run, cluster);
  if (!comparison.ok) return comparison;
  const cleanup = nodeStep(node, "clean", "Delete old data copies");
  await convergeStep(run, cluster, node, cleanup, desiredItem(oldData, { kept: false }));
  return { ok: true, said: `${node.name} ${how} ${active.name}, and replication runs in both directions` };
}

async function readStates(context: PlanContext, { cluster, node, from }: ReturningNode) {
  // The returning node is read first, so that new writes do not look like transactions that the active database lacks.
  const own = await readFact(context, cluster, node, databaseState);
  return { own, writer: await readFact(context, cluster, from, databaseState) };
}

/** Waits for MariaDB, and sets the replication position of a server that was just started from a copy. */
async function prepareReplication(run: Run, pair: ReturningNode, phase: RejoinPhase): Promise<void> {
  const { cluster, node, from } = pair;
  await run.step(nodeStep(node, `place ${phase}`, "Wait for MariaDB"), async (context) => {
    const { ok, sentence } = await waitUntilTrue(run.services, context, async () => {
      const { own, writer } = await readStates(context, pair);
      if (own === null || writer === null)
        return { ok: false, sentence: `MariaDB does not answer yet on ${own === null ? node.name : from.name}.` };
      if (writer.readOnly) return { ok: false, sentence: `${from.name} does not accept writes.` };
      return { ok: true, sentence: "Both databases answer." };
    });
    if (!ok) throw notReadyError(pair, sentence);
    const [seed, state] = await readNode(context, cluster, node, [copyPosition, databaseState]);
    if (seed === null || state === null || state.source !== null) return { sentence };
    // The position stored in the copy may be one transaction behind the copy itself.
    const position = slavePosition(unionPositions(positions(seed), positions(state.applied)));
    const emptied = desiredItem(emptiedMemoryTables, { id: `${run.id}-${node.name}` });
    for (const database of [node, from]) await convergeNode(context, cluster, database, emptied, 120_000);
    const source = await readFact(context, cluster, from, databaseState);
    if (source === null) throw notReadyError(pair, `MariaDB does not answer on ${from.name}.`);
    const logged = formatCopyState(positions(position), holdings(source));
    await convergeNode(context, cluster, node, desiredItem(gtidPosition, { position: logged }));
    await convergeNode(context, cluster, from, desiredItem(ownWrites, { since: position }));
    return { sentence: `Replication continues at ${position}.`, changed: 1 };
  });
}

function notReadyError({ cluster, node }: ReturningNode, why: string): OpsError {
  return new OpsError({
    code: "not_settled",
    node: node.name,
    message: `The databases cannot be compared: ${why}`,
    state: `${node.name} runs without replication.`,
    hint: `Check /inspect pacemaker ${cluster.blueprint.name}, then run the same command again; it continues here.`,
  });
}

const Histories = z.object({
  node: ReplicaHistory,
  writer: ReplicaHistory,
  /** Whether clients were told of writes that only the returning node has. */
  acknowledged: LostWrites,
  wasFiltered: z.boolean().default(false),
});
export type Histories = z.infer<typeof Histories>;

async function compare(run: Run, pair: ReturningNode): Promise<Histories> {
  const { cluster, node, from } = pair;
  return run.step({ name: "compare", title: "Compare the transactions", value: Histories }, async (context) => {
    const { own, writer } = await readStates(context, pair);
    if (own === null || writer === null) throw notReadyError(pair, "MariaDB does not answer.");
    const readHistory = async (database: Node, { written, applied }: DatabaseState): Promise<ReplicaHistory> => {
      const { start } = await readFact(context, cluster, database, databaseSize, 60_000);
      return { written, applied, start };
    };
    const [ofNode, ofWriter] = await Promise.all([readHistory(node, own), readHistory(from, writer)]);
    const found = divergence(ofNode, ofWriter);
    const acknowledged: LostWrites = canCatchUp(found) ? "none" : await checkReplaceable(context, pair);
    const value = {
      node: ofNode,
      writer: ofWriter,
      acknowledged,
      wasFiltered: own.wasFiltered ?? own.source?.filters !== undefined,
    };
    return { sentence: `${describeDivergence(found, node, from)}.`, value };
  });
}

function describeDivergence({ orphans, missing, forgotten }: Divergence, node: Node, active: Node): string {
  const extra = countTransactions(orphans);
  const lacking = countTransactions(missing);
  const unlogged = countTransactions(forgotten);
  const parts = [
    extra !== 0n && `${node.name} has ${extra} transactions that ${active.name} lacks (${formatGtidRange(orphans)})`,
    lacking !== 0n && `${node.name} lacks ${lacking} transactions of ${active.name} (${formatGtidRange(missing)})`,
    unlogged !== 0n && `${unlogged} of them are no longer in the binary logs of ${active.name}`,
  ].filter(Boolean);
  return parts.length === 0 ? "Both databases have the same transactions" : parts.join("; ");
}

/**
 * Judges from the states of both databases whether the returning node has caught up. `missing` has the GTIDs that it
 * still lacks, and `done` is the sentence to report once it has caught up.
 */
type CatchUpCheck = (
  own: DatabaseState,
  writer: DatabaseState,
) => { readonly ok: boolean; readonly missing: readonly GtidRange[]; readonly done: string };

/**
 * Waits, as one step, until `check` passes. Fails if replication stops, or makes no progress for `stallMs`.
 * @param started the servers on which this run has started replication
 */
async function waitForTransactions(
  run: Run,
  pair: ReturningNode,
  name: string,
  started: readonly Node[],
  check: CatchUpCheck,
): Promise<void> {
  const { cluster, node, from } = pair;
  await waitForCheck(
    run,
    { name, title: `${node.name} catches up` },
    async (context) => {
      // The active database is read first, so that writes between the two reads do not look missing on the returning
      // node.
      const writer = await readFact(context, cluster, from, databaseState);
      const own = await readFact(context, cluster, node, databaseState);
      if (own === null || writer === null) return { ok: false, sentence: "MariaDB does not answer." };
      const { ok, missing, done } = check(own, writer);
      if (ok) return { ok, sentence: done };
      const names = { cluster: cluster.blueprint.name, node: node.name, peer: from.name };
      if (own.source?.applies === "No" && own.source.applyError) throw createApplyError(names, own.source.applyError);
      if (own.source?.receives === "No" && own.source.receiveError?.code === missingLogError)
        throw createApplyError(names, own.source.receiveError);
      for (const replica of started) assertNotStopped(pair, replica, replica === node ? own : writer);
      const prefix = [own, writer].every(isReplicating) ? "" : "Replication does not run in both directions yet. ";
      const lacking = `${node.name} lacks ${countTransactions(missing)} transactions of ${from.name}.`;
      const applier = missing.length > 0 ? await readApplier(context, cluster, node, own) : undefined;
      return { ok, sentence: `${prefix}${lacking}`, progress: applier?.progress };
    },
    (sentence) => ({
      code: "not_settled",
      node: node.name,
      message: `It has made no progress for ${formatDuration(stallMs)}. ${sentence}`,
      state: "Replication continues in the background.",
      hint: `See progress and errors with /inspect replication ${cluster.blueprint.name}.`,
    }),
    stallMs,
  );
}

/** Fails if a replication thread has stopped: nothing restarts it during a run, so waiting cannot help. */
function assertNotStopped({ cluster }: ReturningNode, replica: Node, { source }: DatabaseState): void {
  if (source !== null && source.receives !== "No" && source.applies !== "No") return;
  const error = source?.applyError ?? source?.receiveError;
  throw new OpsError({
    code: error ? "not_settled" : "replication_stopped",
    node: replica.name,
    message: error
      ? `Its replication has stopped: ${describeSqlError(error)}.`
      : "Its replication has stopped without an error, as it does when MariaDB restarts.",
    state: "The active database still accepts writes, but the standby cannot take over.",
    hint: `/repair standby ${cluster.blueprint.name} starts it again.`,
    next: [{ command: `/repair standby ${cluster.blueprint.name}`, label: "Repair the standby" }],
  });
}
