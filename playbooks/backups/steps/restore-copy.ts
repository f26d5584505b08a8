import { z } from "zod";
import { convergeNode, interruptible, pipeNodes, readFact } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { findNearest } from "#core/command/words.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithOr, pluralize } from "#core/util/format.ts";
import { siteDatabase, type HostedSite } from "#core/settings/hosted-site.ts";
import { desiredItem, type DesiredItem } from "#core/cluster/operation.ts";
import { nodeStep, type Run, type StepName, type PlanContext } from "#core/run/playbook.ts";
import { dumpRestoredDatabase, restoredDatabases, restoredPoint } from "#features/backups/ops/restored-databases.ts";
import { restoredTables } from "#features/backups/ops/facts/restored-tables.ts";
import { currentDataDump, receiveDump } from "#features/backups/ops/received-dump.ts";
import { removedCopy } from "#features/hosting/sites/ops/removed-copy.ts";
import { siteDatabaseAt, restoredFiles } from "#features/backups/ops/restored-files.ts";
import { liveLink } from "#features/hosting/sites/ops/live-folder.ts";
import { toStepOutcome, type ChangeSentences } from "#playbooks/steps/converge-step.ts";
import { packCopy } from "#playbooks/sites/steps/site-copies.ts";
import { filesOnStorage } from "#playbooks/sites/steps/change-storage.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { runBackupJob } from "#playbooks/steps/backups/back-up-now.ts";
import { explainRestoreFailure, lacksRestorePoint } from "./restore-failure.ts";
import { describeUnknownEvents } from "./restore-report.ts";
import { watchedDeadlineMs } from "#cluster/machine/ops/watch-progress.ts";

/** Data of a site that is restored from the backups into a copy beside the site's other copies. */
export interface RestoredCopy {
  readonly site: HostedSite;
  /** `restored-2026-12-22-103200` */
  readonly name: string;
  /** Seconds since 1970. */
  readonly moment: number;
  /** The only table or folder to restore, into the current data. */
  readonly table?: string | undefined;
  readonly folder?: string | undefined;
  /** The active storage node. */
  readonly storage: Node;
}

/** Converges something that no visitor gets, so that a cancelled run need not wait for it. */
function convergeCopy(
  run: Run,
  cluster: Cluster,
  copy: RestoredCopy,
  node: Node,
  step: StepName,
  item: DesiredItem,
  sentences: ChangeSentences,
) {
  const { site, table, folder } = copy;
  const part = Object.entries({ table, folder }).flatMap(([name, value]) =>
    value === undefined ? [] : [`${name}="${value}"`],
  );
  const advice = {
    state: "The live site is unchanged.",
    formatCommand: (time: string) => ["/site restore", cluster.blueprint.name, site.name, time, ...part].join(" "),
  };
  return run.step({ ...step, node: node.name }, async (context) => {
    const converge = () =>
      convergeNode(interruptible(context), cluster, node, item, watchedDeadlineMs).catch((error: unknown) => {
        throw explainRestoreFailure(error, advice);
      });
    const result = await converge().catch(async (error: unknown) => {
      if (node.role !== "db" || !lacksRestorePoint(error)) throw error;
      context.report("A binary log in the backups is damaged. Backing up the other database's binary log.");
      await runBackupJob(context, cluster, "databases", { until: copy.moment, id: `${run.id}-gap` });
      return converge();
    });
    return toStepOutcome(result, sentences);
  });
}

/** Deletes a restored copy: as cleanup once it is no longer needed, or as the leftover of an interrupted run. */
export function removeCopy(
  run: Run,
  cluster: Cluster,
  copy: RestoredCopy,
  { isCleanup }: { readonly isCleanup: boolean },
): Promise<void> {
  const { site, name, storage } = copy;
  const step = isCleanup
    ? { name: "delete copy", title: "Delete the temporary copy", isCleanup }
    : { name: "make room", title: "Delete leftovers of an earlier restore" };
  const sentences = { changed: `Deleted ${name}.`, unchanged: "There was nothing to delete." };
  const item = desiredItem(removedCopy, { site: site.name, files: filesOnStorage(site), name, removed: true });
  return convergeCopy(run, cluster, copy, storage, step, item, sentences);
}

/** Restores files from the backups to the storage node. */
export function restoreFiles(run: Run, cluster: Cluster, copy: RestoredCopy): Promise<void> {
  const { site, name, moment, folder, storage } = copy;
  const wanted = { site: site.name, link: liveLink(site), moment, name, restored: true };
  const item = desiredItem(restoredFiles, { ...wanted, ...(folder !== undefined && { folder }) });
  const step = { name: "restore files", title: `Restore ${folder ?? "the files"}` };
  const sentences = { changed: `Restored the files into ${name}.`, unchanged: `${name} already had the files.` };
  return convergeCopy(run, cluster, copy, storage, step, item, sentences);
}

interface DatabaseNodes {
  /** The database node that runs the temporary server. */
  readonly server: Node;
  /** The web server that takes the dump to the storage. */
  readonly web: Node;
}

/**
 * Restores the database of a site from a temporary server that has all databases as they were. That server is always
 * stopped afterwards. Returns whether the site had any tables.
 */
export async function restoreDatabase(
  run: Run,
  cluster: Cluster,
  copy: RestoredCopy,
  nodes: DatabaseNodes,
): Promise<boolean> {
  const { site, name, table } = copy;
  const database = await findDatabase(run, cluster, copy);
  if (table !== undefined) {
    const path = currentDataDump(site.name, name);
    await packCopy(run, cluster, nodes.web, site, { name: "pack today", title: "Copy the current data", path });
  }

  try {
    await setTemporaryServer(run, cluster, copy, nodes.server, "running");
    return await transferDump(run, cluster, copy, database, nodes);
  } finally {
    // The restored data counts even if this fails. The checklist shows the failure; the next restore stops the server.
    await setTemporaryServer(run, cluster, copy, nodes.server, "stopped").catch(() => undefined);
  }
}

function setTemporaryServer(
  run: Run,
  cluster: Cluster,
  copy: RestoredCopy,
  node: Node,
  state: "running" | "stopped",
): Promise<void> {
  const running = state === "running";
  const step = running
    ? nodeStep(node, "start second", "Start a temporary server from the backups")
    : nodeStep(node, "end second", "Stop the temporary server");
  const sentences = {
    changed: `The temporary server is ${state}.`,
    unchanged: `The temporary server was already ${state}.`,
  };
  const item = desiredItem(restoredDatabases, { moment: copy.moment, id: run.id, running });
  return convergeCopy(run, cluster, copy, node, { ...step, isCleanup: !running }, item, sentences);
}

/** Finds the database that was live at that moment: each import of Nonet 0.4.0 or earlier has created a new one. */
function findDatabase(run: Run, cluster: Cluster, copy: RestoredCopy): Promise<string> {
  const { site, moment, storage } = copy;
  const step = {
    name: "database",
    title: "Find the database that the site used",
    node: storage.name,
    value: z.string(),
  };
  return run.step(step, async (context) => {
    const version = await readFact(context, cluster, storage, siteDatabaseAt(site, moment), 600_000);
    const suffix = version === "0" ? "" : `_${version}`;
    const value = `${siteDatabase(site)}${suffix}`;
    return { sentence: `${site.name} used ${value}.`, value };
  });
}

/** Pipes a dump from the temporary server to the storage. Returns whether the database had any tables. */
function transferDump(
  run: Run,
  cluster: Cluster,
  { site, name, table }: RestoredCopy,
  database: string,
  { server, web }: DatabaseNodes,
): Promise<boolean> {
  const title = table === undefined ? "Restore the database" : `Restore the table ${table}`;
  return run.step({ name: "restore database", title, node: server.name, value: z.boolean() }, async (context) => {
    const tables = await readFact(context, cluster, server, restoredTables(database), 60_000);
    if (table !== undefined && !tables.includes(table)) throw noTableError(table, tables);
    if (tables.length === 0) return { sentence: "The site had no tables.", value: false };

    const dump = dumpRestoredDatabase(database, table);
    await pipeNodes(context, cluster, [server, dump], [web, receiveDump(site.name, name)]);

    const restored = `Restored ${table ?? pluralize(tables.length, "table")}.`;
    const events = table === undefined ? await describeEvents(context, cluster, server, database) : "";
    return { sentence: joinSentences(restored, events), value: true, changed: 1 };
  });
}

/** Names the events that were disabled because the backup does not have their status. */
async function describeEvents(context: PlanContext, cluster: Cluster, server: Node, database: string): Promise<string> {
  const point = await readFact(context, cluster, server, restoredPoint, 60_000);
  const events = point?.unknownEvents?.filter((event) => event.database === database) ?? [];
  return describeUnknownEvents({ name: database, unknownEvents: events.map(({ name }) => name) });
}

function noTableError(table: string, tables: readonly string[]): OpsError {
  const near = findNearest(table, tables);
  const known = near.length > 0 ? near : tables.slice(0, 20);
  return new OpsError({
    code: "unknown_table",
    message: `The site had no table ${table} at that time.`,
    state: "The live site is unchanged.",
    hint: known.length === 0 ? "It had no tables." : `It had ${joinWithOr(known)}.`,
  });
}
