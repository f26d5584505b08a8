import { z } from "zod";
import type { Cluster, Node } from "../../../src/core/cluster.ts";
import { findNearest } from "../../../src/core/command-words.ts";
import { converge } from "../../../src/core/converge.ts";
import { OpsError, toFailure } from "../../../src/core/errors.ts";
import { joinWithOr } from "../../../src/core/format.ts";
import { siteDatabase, type HostedSite } from "../../../src/core/hosted-site.ts";
import { desiredItem, type DesiredItem } from "../../../src/core/operation.ts";
import { nodeStep, type Run, type StepName } from "../../../src/core/playbook.ts";
import { restoredTables } from "../../../src/ops/facts/restored-tables.ts";
import { dumpOfToday, receiveDump } from "../../../src/ops/received-dump.ts";
import { removedCopy } from "../../../src/ops/removed-copy.ts";
import { dumpRestored, restoredDatabases } from "../../../src/ops/restored-databases.ts";
import { databaseThen, restoredFiles } from "../../../src/ops/restored-files.ts";
import { versionLink } from "../../../src/ops/site-version.ts";
import { copyMs } from "../pairs/reseed.ts";
import { packCopy } from "../sites/site-copies.ts";
import { filesOnStorage } from "../sites/site-versions.ts";

/** What comes back of a site from the backups, as a copy beside its others. */
export interface RestoredCopy {
  readonly site: HostedSite;
  /** `restored-2026-12-22-103200` */
  readonly name: string;
  /** Seconds since 1970. */
  readonly moment: number;
  /** The only parts that come back, into what there is today. */
  readonly table?: string | undefined;
  readonly folder?: string | undefined;
  /** The node that has the disk of the storage. */
  readonly storage: Node;
}

/** Changes what no visitor gets, so that a cancelled run need not wait until it is done. */
const change = (run: Run, cluster: Cluster, node: Node, step: StepName, item: DesiredItem): Promise<void> =>
  run.step({ ...step, node: node.name }, async ({ signal }) => {
    const target = run.services.connect(cluster.blueprint.name, node);
    const options = { signal, shutdownSignal: signal, deadlineMs: copyMs };
    const { changed } = await converge(target, [{ name: "restore", items: [item] }], options).catch(
      (error: unknown) => {
        throw explain(error);
      },
    );
    return { sentence: changed.length === 0 ? "There is nothing to do." : "Done.", changed: changed.length };
  });

/** What the program on the node said last tells why. */
function explain(error: unknown): unknown {
  const failure = toFailure(error);
  const why = failure.output?.trim().split("\n").at(-1) ?? "";
  return failure.code === "action_failed" && why !== ""
    ? new OpsError({ ...failure, message: why, state: "Visitors get what they got before." })
    : error;
}

/** Deletes a copy that came from the backups: when it is not needed any more, or what an interrupted run has left of it. */
export const removeCopy = (
  run: Run,
  cluster: Cluster,
  { site, name, storage }: RestoredCopy,
  isCleanup: boolean,
): Promise<void> =>
  change(
    ...([run, cluster, storage] as const),
    isCleanup
      ? { name: "delete copy", title: "Delete what is not needed any more", isCleanup }
      : { name: "make room", title: "Make room for what comes back" },
    desiredItem(removedCopy, { site: site.name, files: filesOnStorage(site), name, removed: true }),
  );

/** Brings files from the backups to the storage. */
export function restoreFiles(
  run: Run,
  cluster: Cluster,
  { site, name, moment, folder, storage }: RestoredCopy,
): Promise<void> {
  const wanted = { site: site.name, link: versionLink(site), moment, name, restored: true };
  const item = desiredItem(restoredFiles, { ...wanted, ...(folder !== undefined && { folder }) });
  return change(run, cluster, storage, { name: "restore files", title: `Bring back ${folder ?? "the files"}` }, item);
}

interface DatabaseNodes {
  /** The server beside which a second one runs meanwhile. */
  readonly server: Node;
  /** The web server that takes the dump to the storage. */
  readonly web: Node;
}

/**
 * Brings the database of a site from a second server that has everything as it was. That one is ended in any case. Returns whether there
 * were any tables.
 */
export async function restoreDatabase(
  run: Run,
  cluster: Cluster,
  copy: RestoredCopy,
  nodes: DatabaseNodes,
): Promise<boolean> {
  const { site, name, moment, table } = copy;
  const database = await findDatabase(run, cluster, copy);
  if (table !== undefined) {
    const path = dumpOfToday(site.name, name);
    await packCopy(run, cluster, nodes.web, site, { name: "pack today", title: "Copy the data of today", path });
  }
  const set = (running: boolean, step: Parameters<typeof nodeStep>[1], title: string) =>
    change(
      ...([run, cluster, nodes.server] as const),
      { ...nodeStep(nodes.server, step, title), isCleanup: !running },
      desiredItem(restoredDatabases, { moment, id: run.id, running }),
    );
  try {
    await set(true, "start second", "Start a second server with everything as it was");
    return await takeDatabase(run, cluster, copy, database, nodes);
  } finally {
    // What came back counts also when this fails, which the checklist shows; the next restore ends it then.
    await set(false, "end second", "End the second server").catch(() => undefined);
  }
}

/** The name of the database that visitors got then: each import has brought one of its own. */
const findDatabase = (run: Run, cluster: Cluster, { site, moment, storage }: RestoredCopy): Promise<string> =>
  run.step(
    { name: "database", title: "Look which database the site had", node: storage.name, value: z.string() },
    async ({ signal }) => {
      const target = run.services.connect(cluster.blueprint.name, storage);
      const [version] = await target.read([databaseThen(site, moment)], { signal, deadlineMs: 600_000 });
      const value = `${siteDatabase(site)}${version === "0" ? "" : `_${version}`}`;
      return { sentence: `${value}.`, value };
    },
  );

const takeDatabase = (
  run: Run,
  cluster: Cluster,
  { site, name, table }: RestoredCopy,
  database: string,
  { server, web }: DatabaseNodes,
): Promise<boolean> =>
  run.step(
    {
      ...{ name: "restore database", node: server.name, value: z.boolean() },
      title: `Bring back the ${table === undefined ? "database" : `table ${table}`}`,
    },
    async ({ signal }) => {
      const connect = (node: Node) => run.services.connect(cluster.blueprint.name, node);
      const options = { signal, deadlineMs: copyMs };
      const [tables] = await connect(server).read([restoredTables(database)], { signal, deadlineMs: 60_000 });
      if (table !== undefined && !tables.includes(table)) throw noTableError(table, tables);
      if (tables.length === 0) return { sentence: "The site had no tables.", value: false };
      const dump = dumpRestored(database, table === undefined ? [] : [table]);
      await connect(web).pipe(receiveDump(site.name, name), connect(server).stream(dump, options), options);
      return { sentence: `${table ?? `All ${tables.length} tables`} came back.`, value: true, changed: 1 };
    },
  );

function noTableError(table: string, tables: readonly string[]): OpsError {
  const near = findNearest(table, tables);
  const known = near.length > 0 ? near : tables.slice(0, 20);
  return new OpsError({
    code: "unknown_table",
    message: `The site had no table ${table} then.`,
    state: "Visitors get what they got before.",
    hint: known.length === 0 ? "It had none at all." : `It had ${joinWithOr(known)}.`,
  });
}
