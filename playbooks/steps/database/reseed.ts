import { possibleMemoryLoss } from "../machines/disk-losses.ts";
import { type Node, type Cluster, peerOf } from "#core/cluster/cluster.ts";
import { z } from "zod";
import { backUpBinaryLogs } from "../backups/last-backup.ts";
import { convergeNode, pipeNodes, readFact, readNode, uninterruptible } from "#cluster/observation/query-node.ts";
import { toFailure, OpsError } from "#core/util/errors.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { nodeStep, type PlanContext, type Run } from "#core/run/playbook.ts";
import { formatSize, nameSome, pluralize } from "#core/util/format.ts";
import { ban } from "#cluster/pair/ops/ban.ts";
import { databaseSize } from "#cluster/database/ops/facts/database-size.ts";
import { databaseState } from "#cluster/database/ops/facts/database.ts";
import {
  decodeBinlog,
  writePrivateFile,
  affectedTables,
  AffectedTables,
} from "#cluster/database/ops/facts/orphaned-transactions.ts";
import { countTransactions, formatGtidRange, type GtidRange } from "#cluster/database/ops/gtid.ts";
import {
  sendSample,
  receiveSample,
  receiveCopy,
  seededData,
  copyFormats,
} from "#cluster/database/ops/database-copy.ts";
import type { Divergence, OrphanLocation } from "#cluster/database/checks/divergence.ts";
import { convergeStep } from "../converge-step.ts";
import { waitForCheck } from "../wait-until-true.ts";
import { describeAcknowledgedWrites, type LostWrites } from "#cluster/pair/checks/sync/lost-writes.ts";
import { checkReplaceable } from "../pair/sync-record.ts";
import { databaseFiles, uncopyableTables } from "#cluster/database/ops/facts/database-files.ts";
import { watchedDeadlineMs } from "#cluster/machine/ops/watch-progress.ts";
import { blockingFinding } from "#cluster/observation/precondition.ts";
import { refuseGoingAlone } from "#cluster/pair/checks/sync/preconditions.ts";
import { forgetComparison } from "#cluster/database/checks/tables/comparison.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { syncState } from "#cluster/pair/ops/facts/sync-state.ts";
import { sh } from "#core/cluster/shell.ts";
import type { ReturningNode } from "../pair/returning-node.ts";
import type { RoomNeed } from "#cluster/observation/room-need.ts";
import { computeRecloneNeed, estimateTemporaryServer } from "#cluster/database/checks/copy-room.ts";

/**
 * The phase of a database's rejoin. It is part of the names of steps that occur more than once in a run. Stored runs
 * have these step names, so the words must not change.
 */
export type RejoinPhase = "at first" | "while it has no data" | "with the copy";

/** Pacemaker's id of the clone resource that runs MariaDB on both nodes. */
const servers = "mariadb-clone";

const banDatabase = ({ name }: Node, banned: boolean) => desiredItem(ban, { resource: servers, node: name, banned });

/**
 * Lets Pacemaker run MariaDB on the returning node, or bans it there. The constraint is set through the active peer.
 */
export async function allowDatabase(run: Run, pair: ReturningNode, allowed: boolean, phase: RejoinPhase) {
  const { cluster, node, from } = pair;
  const title = allowed ? `Allow MariaDB on ${node.name}` : `Stop MariaDB on ${node.name}`;
  const step = { name: `${allowed ? "allow" : "stop"} database ${phase}`, title };
  await convergeStep(run, cluster, from, step, banDatabase(node, !allowed));
}

/** The SQL file with the transactions that only the returning database has, and the tables that they affect. */
const OrphansFile = z.object({ path: z.string(), touched: AffectedTables });

interface SavedOrphans extends z.infer<typeof OrphansFile>, Pick<OrphanLocation, "purged"> {
  /** How many transactions the file has. */
  readonly count: number;
}

/**
 * Saves the transactions that only the returning database has to an SQL file on both nodes, readable by root only.
 * Returns the file's path and the affected tables; the contents of rows are never shown.
 */
export async function saveOrphans(
  run: Run,
  pair: ReturningNode,
  { orphans }: Divergence,
  { start, domains, purged }: OrphanLocation,
): Promise<SavedOrphans> {
  const { cluster, node, from } = pair;
  const path = `/var/lib/nonet/orphans/${node.name}-${run.id}.sql`;
  const count = Number(countTransactions(orphans) - countTransactions(purged));
  const decode = decodeBinlog(start, domains);
  const write = writePrivateFile(path);
  const step = { ...nodeStep(node, "save", "Save its own transactions"), value: OrphansFile };
  const file = await run.step(step, async (context) => {
    await pipeNodes(uninterruptible(context), cluster, [node, decode], [from, write]);
    await pipeNodes(uninterruptible(context), cluster, [from, sh`cat ${path}`], [node, write]);
    const touched = await readFact(context, cluster, from, affectedTables(path), watchedDeadlineMs);
    const sentence = `${pluralize(count, "transaction")} saved in ${path} on ${from.name} and ${node.name}.`;
    return { sentence, value: { path, touched }, changed: 2 };
  });
  return { ...file, count, purged };
}

/**
 * Before a database node leaves service to be rebuilt, tests that its peer can be copied: the peer streams a small
 * sample through the bot back to itself. Also backs up the binary logs. Does nothing for nodes of other roles.
 */
export async function tryCopy(run: Run, cluster: Cluster, node: Node): Promise<void> {
  const from = peerOf(cluster, node);
  if (from?.role !== "db") return;
  await run.step(
    { name: `try copy for ${node.name}`, title: `Test copying from ${from.name}`, node: from.name },
    async (context) => {
      await pipeNodes(context, cluster, [from, sendSample], [from, receiveSample]).catch((error: unknown) => {
        const failure = toFailure(error);
        const message = `Its data cannot be copied, so ${node.name} keeps its disks: ${failure.message}`;
        throw new OpsError({ ...failure, message, cause: error });
      });
      await backUpBinaryLogs(context, cluster, `${run.id}-${node.name}`);
      return { sentence: "A copy of its system tables arrived intact." };
    },
  );
}

/** Whether the first MariaDB version is older than the second: `10.11.19` is older than `11.8.9`. */
const isOlderVersion = (one: string, other: string): boolean => one.localeCompare(other, "en", { numeric: true }) < 0;

/**
 * Checks, as one step, that MariaDB versions and disk space allow copying the active database to the returning node.
 * Returns whether the active database runs an older version, and so has to prepare the `mariadb-backup` copy itself.
 * @throws OpsError `other_version`, `no_room` or `uncopyable_table`
 */
export async function checkDiskSpace(run: Run, pair: ReturningNode): Promise<boolean> {
  const { cluster, node, from } = pair;
  return run.step({ ...nodeStep(node, "room", "Check free disk space"), value: z.boolean() }, async (context) => {
    const source = await readFact(context, cluster, from, databaseSize, 120_000);
    const destination = await readFact(context, cluster, node, databaseSize, 120_000);
    const withoutSuffix = (version: string) => version.split("-")[0] ?? "";
    const server = withoutSuffix(source.server);
    const tool = withoutSuffix(source.tool);
    const other = withoutSuffix(destination.tool);
    const isOlder = isOlderVersion(server, other);
    if (server !== tool || (server !== other && !isOlder)) {
      throw new OpsError({
        code: "other_version",
        node: node.name,
        message: `The versions are incompatible, so no copy is possible: ${from.name} has MariaDB ${server} and mariadb-backup ${tool || "missing"}, ${node.name} has mariadb-backup ${other || "missing"}.`,
        state: "No data was changed.",
        hint: `Install all updates on ${node.name}, then run the command again.`,
      });
    }
    const { need, free } = await checkCopy(context, pair, isOlder);
    const versions = isOlder ? ` ${from.name} completes the copy, because ${node.name} has MariaDB ${other}.` : "";
    const sentence = `${formatSize(need)} required, ${formatSize(free)} free.${versions} The old data is kept until all checks have passed.`;
    return { sentence, value: isOlder };
  });
}

/**
 * Checks that `mariadb-backup` can copy every table of the active database, and that both nodes have the disk space for
 * the copy. Returns the required and the free space of the returning node.
 * @throws OpsError `no_room` or `uncopyable_table`
 */
export async function checkCopy(
  context: PlanContext,
  { cluster, node, from }: ReturningNode,
  isOlder: boolean,
): Promise<RoomNeed> {
  const [source, uncopyable] = await readNode(context, cluster, from, [databaseFiles, uncopyableTables], 120_000);
  if (uncopyable.length > 0) {
    throw new OpsError({
      code: "uncopyable_table",
      node: from.name,
      message: `mariadb-backup cannot copy an Aria table with a backtick in its name: ${nameSome(uncopyable)}.`,
      state: "No data was changed.",
      hint: `Rename it on ${from.name}, or convert it with ALTER TABLE … ENGINE=InnoDB. Then run the command again.`,
    });
  }
  const own = computeRecloneNeed(node, await readFact(context, cluster, node, databaseFiles, 120_000), source);
  const completion = { node: from, need: isOlder ? estimateTemporaryServer(source) : 0, free: source.free };
  const lack = [own, completion].find(({ need, free }) => need > free);
  if (lack === undefined) return own;
  const { name } = cluster.blueprint;
  const otherWay = lack === own ? ` Or erase the node's old data first: /node replace ${name} ${node.name}.` : "";
  throw new OpsError({
    code: "no_room",
    node: lack.node.name,
    message: `Not enough disk space for a copy next to the existing data: ${formatSize(lack.need)} required, ${formatSize(lack.free)} free.`,
    state: "No data was changed.",
    hint: `Free space with /repair disk ${name} ${lack.node.name}, then run the command again.${otherWay}`,
    next: [
      ...(lack === own ? [findWayOut("unwritable", name, node.name)] : []),
      { command: `/repair disk ${name} ${lack.node.name}`, label: "Free disk space" },
    ],
  });
}

/** Checks that the active database goes on accepting writes while its standby is stopped. @throws OpsError if it would not */
export async function requireWriterAlone(context: PlanContext, { cluster, node, from }: ReturningNode): Promise<void> {
  const [state, sync] = await readNode(context, cluster, from, [databaseState, syncState]);
  const retry = "Run the command again once the roles have settled.";
  const check =
    state?.readOnly === false
      ? refuseGoingAlone(cluster, from, { known: true, value: sync })
      : blockingFinding("no_writer", `${from.name} does not accept writes.`, retry);
  if (check?.refusal === undefined) return;
  throw new OpsError({ ...check.refusal, message: check.finding, state: `${node.name} keeps its data.` });
}

interface ReseedOptions {
  /** The copy comes from an older MariaDB version than the returning node runs. */
  readonly isOlder: boolean;
  /** The folder in which the node's old data stays until people delete it. */
  readonly keptIn?: string | undefined;
}

/**
 * Re-clones a database: stops MariaDB on the returning node, streams a copy of the active database into a folder beside
 * the old data, swaps the two, and lets Pacemaker start MariaDB again.
 */
export async function reseed(run: Run, pair: ReturningNode, { isOlder, keptIn }: ReseedOptions): Promise<void> {
  const { cluster, node, from } = pair;
  await run.step({ name: "stop database for the copy", title: `Stop MariaDB on ${node.name}` }, async (context) => {
    await requireWriterAlone(context, pair);
    const { changed } = await convergeNode(context, cluster, from, banDatabase(node, true));
    return { sentence: `${from.name} continues alone.`, changed: changed.length };
  });
  await waitForCheck(
    run,
    nodeStep(node, "stopped", "Wait for MariaDB to stop"),
    async (context) => {
      const state = await readFact(context, cluster, node, databaseState);
      return { ok: state === null, sentence: state === null ? "MariaDB is stopped." : "MariaDB is still running." };
    },
    () => ({
      code: "not_settled",
      node: node.name,
      message: "Pacemaker did not stop MariaDB.",
      state: "Its data is unchanged.",
      hint: `Check /inspect pacemaker ${cluster.blueprint.name}, then run the same command again.`,
    }),
  );
  const copying = { name: `copy ${node.name}`, title: `Copy data from ${from.name} to ${node.name}`, node: node.name };
  await run.step(copying, async (context) => {
    // The approval may be hours old, so the checks are repeated.
    await checkReplaceable(context, pair);
    await checkCopy(context, pair, isOlder);
    const format = isOlder ? "complete" : "packed";
    const receive = receiveCopy(run.id, format);
    await pipeNodes(context, cluster, [from, copyFormats[format].send], [node, receive], { beginsLate: isOlder });
    return { sentence: "Copied next to the old data.", changed: 1 };
  });
  const seeded = desiredItem(seededData, { seed: run.id, ...(keptIn !== undefined && { keptIn }) });
  const atEnd = () => forgetComparison(run.services, cluster.blueprint.name, { active: from.name, standby: node.name });
  const activating = { ...nodeStep(node, "seed", "Activate the copy"), deadlineMs: watchedDeadlineMs, atEnd };
  await convergeStep(run, cluster, node, activating, seeded);
  await allowDatabase(run, pair, true, "with the copy");
}

/** Asks for approval to replace all data of the returning database, and shows which transactions would be lost. */
export async function confirmReseed(
  run: Run,
  { node, from }: ReturningNode,
  { orphans, missing, forgotten }: Divergence,
  saved: SavedOrphans | null,
  { acknowledged, wasFiltered }: { readonly acknowledged: LostWrites; readonly wasFiltered: boolean },
): Promise<boolean> {
  const count = (ranges: readonly GtidRange[]) =>
    ranges.length === 0 ? "nothing" : `${countTransactions(ranges)} (${formatGtidRange(ranges)})`;
  const facts: (readonly [string, string])[] = [
    [`only on ${node.name}`, count(orphans)],
    [`only on ${from.name}`, count(missing)],
  ];
  if (wasFiltered) facts.push(["why", `a replication filter on ${node.name} may have skipped rows`]);
  if (forgotten.length > 0) facts.push(["no longer in binary logs", count(forgotten)]);
  if (saved !== null) {
    facts.push(["saved in", `${saved.path} on both nodes, readable by root only`]);
    if (saved.purged.length > 0) facts.push(["not saved", count(saved.purged)]);
    if (saved.touched.statements > 0) facts.push(["schema changes", `${saved.touched.statements}`]);
  }
  const rows = saved?.touched.rows.map(({ table, verb, count }) => [table, verb.toLowerCase(), String(count)]) ?? [];
  const table = rows.length === 0 ? {} : { table: { columns: ["table", "change", "rows"], rows } };
  const lost = saved === null ? "" : ` ${describeLoss(node.name, saved, acknowledged)}`;
  const outcome = await run.ask({
    name: `replace ${node.name}`,
    title: `Approve replacing data of ${node.name}`,
    risk: "dataloss",
    losses: [{ kind: "rows", onlyOn: node.name }, possibleMemoryLoss],
    evidence: { facts, ...table },
    question: `Replace all data of ${node.name} with a copy of ${from.name}?${lost}`,
    otherwise: `${node.name} keeps its data and ${wasFiltered ? "cannot take over" : "does not replicate"}`,
  });
  return outcome === "approved";
}

function describeLoss(node: string, { count, purged }: SavedOrphans, acknowledged: LostWrites): string {
  const unsaved = pluralize(Number(countTransactions(purged)), "transaction");
  const sentences = [
    count > 0 && `${pluralize(count, "transaction")} of ${node} will remain only in the saved file.`,
    purged.length > 0 && `${unsaved} will be lost permanently: the binary logs of ${node} no longer go back that far.`,
    describeAcknowledgedWrites(acknowledged),
  ];
  return sentences.filter(Boolean).join(" ");
}
