import { z } from "zod";
import { compareContent, type RejoinOutcome } from "./compare-tables.ts";
import type { Cluster, Node } from "../../../src/core/cluster.ts";
import { OpsError } from "../../../src/core/errors.ts";
import { desiredItem } from "../../../src/core/operation.ts";
import { nodeStep, type Run, type PlanContext } from "../../../src/core/playbook.ts";
import { converge } from "../../../src/core/converge.ts";
import { databaseSize, copyPosition } from "../../../src/ops/facts/database-size.ts";
import { databaseState, isReplicating, type DatabaseState } from "../../../src/ops/facts/database.ts";
import {
  difference,
  holdings,
  unionPositions,
  positions,
  countTransactions,
  slavePosition,
  formatGtidRange,
  type GtidRange,
} from "../../../src/ops/gtid.ts";
import { gtidPosition, oldData, ownWrites, upgradedTables } from "../../../src/ops/database-copy.ts";
import { unitItem } from "../../../src/ops/systemd.ts";
import { peerAccessStage, replicationStage } from "../../../src/desired/db.ts";
import { canCatchUp, divergence, ReplicaHistory, type Divergence } from "../../../src/checks/divergence.ts";
import { convergeStep } from "../converge-step.ts";
import { allowDatabase, confirmReseed, checkDiskSpace, reseed, saveOrphans, type Reseeding } from "./reseed.ts";
import { waitForCheck, waitUntilTrue } from "../wait-until-true.ts";

/** Milliseconds a database has to apply missing transactions. */
const catchUpMs = 3_600_000;

/** Synchronizes a returning database with the active one; asks before it loses transactions. */
export async function rejoinDatabase(run: Run, cluster: Cluster, node: Node, active: Node): Promise<RejoinOutcome> {
  const reseeding = { cluster, node, from: active };
  await allowDatabase(run, reseeding, true, "at first");
  await prepareReplication(run, reseeding, "at first");
  const histories = await compare(run, reseeding);
  const difference = divergence(histories.node, histories.writer);
  if (!canCatchUp(difference)) {
    const saved = difference.orphans.length === 0 ? null : await saveOrphans(run, reseeding, difference);
    const isOlder = await checkDiskSpace(run, reseeding);
    if (!(await confirmReseed(run, reseeding, difference, saved))) {
      const kept = saved === null ? "" : ` Its own transactions are saved in ${saved.path}, also on ${active.name}.`;
      return {
        ok: false,
        said: `${node.name} runs, but does not replicate: ${describeDivergence(difference, node, active)}.${kept}`,
      };
    }
    await copy(run, reseeding, isOlder);
  }
  return synchronize(run, reseeding, canCatchUp(difference) ? "caught up with" : "has a new copy of");
}

/** Fills a new database, which Pacemaker does not run yet, with a copy of the active one. */
export async function seedDatabase(run: Run, cluster: Cluster, node: Node, active: Node): Promise<RejoinOutcome> {
  const reseeding = { cluster, node, from: active };
  await convergeStep(run, cluster, node, {
    ...nodeStep(node, "idle", "Stop the new MariaDB"),
    stages: [{ name: "database", items: [unitItem("mariadb.service", { running: false, enabled: false })] }],
  });
  await copy(run, reseeding, await checkDiskSpace(run, reseeding));
  return synchronize(run, reseeding, "has a copy of");
}

/** @param isOlder the copy is of an older version */
async function copy(run: Run, reseeding: Reseeding, isOlder: boolean): Promise<void> {
  await reseed(run, reseeding, isOlder);
  await prepareReplication(run, reseeding, "with the copy");
  if (!isOlder) return;
  await convergeStep(run, reseeding.cluster, reseeding.node, {
    ...nodeStep(reseeding.node, "upgrade tables", "Upgrade the system tables"),
    stages: [{ name: "tables", items: [desiredItem(upgradedTables, { upgraded: true })] }],
    deadlineMs: catchUpMs,
  });
}

/** Starts replication in both directions, waits until both are in sync, and compares their tables. @param how completes “db2 … db1” */
async function synchronize(run: Run, reseeding: Reseeding, how: string): Promise<RejoinOutcome> {
  const { cluster, node, from: active } = reseeding;
  const secrets = await run.services.vault.secrets(cluster.blueprint.name);
  const replicate = (database: Node) =>
    convergeStep(run, cluster, database, {
      ...nodeStep(database, "replicate", "Configure replication"),
      stages: [peerAccessStage(cluster, database, secrets), replicationStage(cluster, database, secrets)],
    });
  await replicate(node);
  await waitForReceived(run, reseeding);
  await replicate(active);
  await catchUp(run, reseeding);
  const comparison = await compareContent(run, cluster);
  if (!comparison.ok) return comparison;
  await convergeStep(run, cluster, node, {
    ...nodeStep(node, "clean", "Delete old data copies"),
    stages: [{ name: "old data", items: [desiredItem(oldData, { kept: false })] }],
  });
  return { ok: true, said: `${node.name} ${how} ${active.name}, and replication runs in both directions.` };
}

async function readStates(run: Run, { cluster, node, from }: Reseeding, { signal }: PlanContext) {
  const options = { signal, deadlineMs: 30_000 };
  const read = async (database: Node) =>
    (await run.services.connect(cluster.blueprint.name, database).read([databaseState], options))[0];
  // In this order, so that new writes do not look like transactions that the active database lacks.
  const own = await read(node);
  return { own, writer: await read(from) };
}

/** Waits for MariaDB, and sets the replication position of a server that was just started from a copy. */
async function prepareReplication(run: Run, reseeding: Reseeding, when: string): Promise<void> {
  const { cluster, node, from } = reseeding;
  const { name } = cluster.blueprint;
  await run.step({ ...nodeStep(node, `place ${when}`, "Wait for MariaDB") }, async (context) => {
    const { ok, sentence } = await waitUntilTrue(run.services, context, async () => {
      const { own, writer } = await readStates(run, reseeding, context);
      if (own === null || writer === null)
        return { ok: false, sentence: `MariaDB does not answer yet on ${own === null ? node.name : from.name}.` };
      return {
        ok: !writer.readOnly,
        sentence: writer.readOnly ? `${from.name} does not accept writes.` : "Both databases answer.",
      };
    });
    if (!ok) throw notReadyError(name, node, sentence);
    const target = run.services.connect(name, node);
    const [seed, state] = await target.read([copyPosition, databaseState], {
      signal: context.signal,
      deadlineMs: 30_000,
    });
    if (seed === null || state === null || state.source !== null) return { sentence };
    // The position stored in the copy may be one transaction behind the copy itself.
    const position = slavePosition(unionPositions(positions(seed), positions(state.applied)));
    const { signal, shutdownSignal } = context;
    await converge(target, [{ name: "position", items: [desiredItem(gtidPosition, { position })] }], {
      signal,
      shutdownSignal,
    });
    const own = desiredItem(ownWrites, { since: position });
    await converge(run.services.connect(name, from), [{ name: "own writes", items: [own] }], {
      signal,
      shutdownSignal,
    });
    return { sentence: `Replication continues at ${position}.`, changed: 1 };
  });
}

function notReadyError(cluster: string, node: Node, why: string): OpsError {
  return new OpsError({
    code: "not_settled",
    node: node.name,
    message: `The databases cannot be compared: ${why}`,
    state: `${node.name} runs without replication.`,
    hint: `Check /inspect pacemaker ${cluster}, then run the same command again; it continues here.`,
  });
}

const Histories = z.object({ node: ReplicaHistory, writer: ReplicaHistory });

async function compare(run: Run, reseeding: Reseeding): Promise<z.infer<typeof Histories>> {
  const { cluster, node, from } = reseeding;
  return run.step({ name: "compare", title: "Compare the transactions", value: Histories }, async (context) => {
    const { own, writer } = await readStates(run, reseeding, context);
    if (own === null || writer === null) throw notReadyError(cluster.blueprint.name, node, "MariaDB does not answer.");
    const logStarts = await Promise.all(
      [node, from].map(async (database) => {
        const target = run.services.connect(cluster.blueprint.name, database);
        return (await target.read([databaseSize], { signal: context.signal, deadlineMs: 60_000 }))[0].start;
      }),
    );
    const toHistory = ({ written, applied }: DatabaseState, start = ""): ReplicaHistory => ({
      written,
      applied,
      start,
    });
    const value = { node: toHistory(own, logStarts[0]), writer: toHistory(writer, logStarts[1]) };
    return { sentence: `${describeDivergence(divergence(value.node, value.writer), node, from)}.`, value };
  });
}

function describeDivergence({ orphans, missing, forgotten }: Divergence, node: Node, active: Node): string {
  const [extra, lacking, unlogged] = [orphans, missing, forgotten].map(countTransactions);
  const parts = [
    extra === 0n
      ? ""
      : `${node.name} has ${extra} transactions that ${active.name} lacks (${formatGtidRange(orphans)})`,
    lacking === 0n ? "" : `${node.name} lacks ${lacking} transactions of ${active.name} (${formatGtidRange(missing)})`,
    unlogged === 0n ? "" : `${unlogged} of them are no longer in the binary logs of ${active.name}`,
  ].filter((part) => part !== "");
  return parts.length === 0 ? "Both databases have the same transactions" : parts.join("; ");
}

/** MariaDB only sends to the active database once the other one has every transaction that the active one has received. */
const waitForReceived = (run: Run, reseeding: Reseeding): Promise<void> =>
  waitForTransactions(
    run,
    reseeding,
    { name: "catch up at first", done: `No transaction is missing on ${reseeding.node.name}.` },
    (own, writer) => {
      const missing = difference(positions(writer.applied), holdings(own));
      return { ok: missing.length === 0, missing };
    },
  );

const catchUp = (run: Run, reseeding: Reseeding): Promise<void> =>
  waitForTransactions(
    run,
    reseeding,
    { name: "catch up", done: "Replication runs in both directions; no transaction is missing." },
    (own, writer) => {
      const missing = difference(holdings(writer), holdings(own));
      // An active database with traffic is always a moment ahead.
      return { ok: [own, writer].every(isReplicating) && (missing.length === 0 || own.source?.lag === 0), missing };
    },
  );

type CatchUpCheck = (
  own: DatabaseState,
  writer: DatabaseState,
) => { readonly ok: boolean; readonly missing: readonly GtidRange[] };

async function waitForTransactions(
  run: Run,
  reseeding: Reseeding,
  { name, done }: { readonly name: string; readonly done: string },
  check: CatchUpCheck,
): Promise<void> {
  const { cluster, node, from } = reseeding;
  await waitForCheck(
    run,
    { name, title: `${node.name} catches up` },
    async (context) => {
      const { own, writer } = await readStates(run, reseeding, context);
      if (own === null || writer === null) return { ok: false, sentence: "MariaDB does not answer." };
      const { ok, missing } = check(own, writer);
      if (ok) return { ok, sentence: done };
      const prefix = [own, writer].every(isReplicating) ? "" : "Replication does not run in both directions yet. ";
      const lacking = `${node.name} lacks ${countTransactions(missing)} transactions of ${from.name}.`;
      return { ok, sentence: `${prefix}${lacking}` };
    },
    (sentence) => ({
      code: "not_settled",
      node: node.name,
      message: `It did not catch up within an hour. ${sentence}`,
      state: "Replication continues in the background.",
      hint: `See progress and errors with /inspect replication ${cluster.blueprint.name}.`,
    }),
    catchUpMs,
  );
}
