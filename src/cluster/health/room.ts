import { peerOf, type Cluster, type Node } from "../../core/cluster/cluster.ts";
import { valueIfKnown } from "../../core/cluster/fact.ts";
import { exportPath, mountPoint } from "../storage/desired/replicated-disk.ts";
import type { ObservedAll } from "../../core/cluster/batch-facts.ts";
import { databaseFiles, type DatabaseFiles } from "../database/ops/facts/database-files.ts";
import { fileSystems, type FileSystem } from "../machine/ops/facts/file-systems.ts";
import { siteDumps, type SiteDumps } from "../database/ops/facts/site-dumps.ts";
import { siteShares, type SiteShare } from "../storage/ops/facts/site-shares.ts";

/** The bytes that something needs on a node, and those that it may take there. */
export interface RoomNeed {
  readonly node: Node;
  readonly need: number;
  readonly free: number;
}

/** What a node has told of its disk; the rest is missing. */
export interface RoomReading {
  readonly node: Node;
  /** The shared storage on its nodes, else the system disk. */
  readonly disk?: FileSystem | undefined;
  readonly files?: DatabaseFiles | undefined;
  readonly dumps?: readonly SiteDumps[] | undefined;
  readonly shares?: readonly SiteShare[] | undefined;
}

const factsByRole = {
  db: [fileSystems, databaseFiles],
  nfs: [fileSystems, siteDumps(exportPath), siteShares],
  web: [fileSystems],
} as const;
type RoomFacts = (typeof factsByRole)[keyof typeof factsByRole];

export const listRoomFacts = ({ role }: Node): RoomFacts | null =>
  role === "lb" || role === "admin" ? null : factsByRole[role];

export function toRoomReading(node: Node, observed: ObservedAll<RoomFacts>): RoomReading {
  const disk = valueIfKnown(observed[0])?.find(({ path }) => path === (node.role === "nfs" ? mountPoint : "/"));
  if (observed.length === 2) return { node, disk, files: valueIfKnown(observed[1]) };
  if (observed.length === 3) return { node, disk, dumps: valueIfKnown(observed[1]), shares: valueIfKnown(observed[2]) };
  return { node, disk };
}

/** The tables, a tenth more for what is written during the copy, and the redo log of the server that starts with it. */
const estimateCopy = ({ copied, redoLog }: Pick<DatabaseFiles, "copied" | "redoLog">): number => copied * 1.1 + redoLog;

/** A temporary server has a small redo log. */
export const estimateTemporaryServer = ({ copied }: DatabaseFiles): number =>
  estimateCopy({ copied, redoLog: 96 * 2 ** 20 });

export const computeRecloneNeed = (node: Node, own: DatabaseFiles, source: DatabaseFiles): RoomNeed => ({
  node,
  need: estimateCopy(source),
  free: own.free + own.leftovers.reclone,
});

/** For each database, with a copy of the other one. */
export const listRecloneNeeds = (cluster: Cluster, readings: readonly RoomReading[]): RoomNeed[] =>
  readings.flatMap(({ node, files }) => {
    const source = readings.find((other) => other.node.name === peerOf(cluster, node)?.name)?.files;
    return files && source ? [computeRecloneNeed(node, files, source)] : [];
  });

/** A packed dump is a little larger than the last one, or else a fifth of the tables. `keep_safety_dump.sh` has the same rule. */
const estimateDump = (tables: number, newest: number): number =>
  Math.min(tables, newest > 0 ? newest * 1.1 : tables / 5);

function measureSite(readings: readonly RoomReading[], site: string) {
  const found = readings.flatMap(({ dumps = [] }) => dumps).find((one) => one.site === site);
  const { database = "", newest = 0, expired = 0 } = found ?? {};
  const tables = Math.max(0, ...readings.map(({ files }) => files?.databases[database] ?? 0));
  return { tables, dump: estimateDump(tables, newest), expired };
}

/** A tenth of a disk stays for other sites. */
const findRoomAboveReserve = ({ bytes }: FileSystem): number => Math.max(0, bytes.free - bytes.total / 10);

/** For the dump before a deploy. Files take room only as far as they have changed, which is known when they are copied. */
export function listSafetyCopyNeeds(readings: readonly RoomReading[], site: string): RoomNeed[] {
  const { dump, expired } = measureSite(readings, site);
  return readings.flatMap(({ node, disk }) =>
    node.role === "nfs" && disk ? [{ node, need: dump, free: findRoomAboveReserve(disk) + expired }] : [],
  );
}

export interface RestoreScope {
  readonly site: string;
  /** What a site takes includes its earlier versions, which is good enough for a warning, but not for a refusal. */
  readonly countsFiles: boolean;
  /** Names of the nodes that may run the temporary server; none if no table is restored. */
  readonly servers: readonly string[];
}

/** Goes by the size that the site has today. Each step checks again with that in the backups. */
export function listRestoreNeeds(
  readings: readonly RoomReading[],
  { site, countsFiles, servers }: RestoreScope,
): RoomNeed[] {
  const { tables, dump } = servers.length > 0 ? measureSite(readings, site) : { tables: 0, dump: 0 };
  return readings.flatMap(({ node, disk, files, shares }): RoomNeed[] => {
    if (files) {
      // The temporary server is gone before the rows are loaded, into tables and into the binary log.
      const load = { node, need: 2 * tables, free: files.free };
      if (!servers.includes(node.name)) return [load];
      return [
        { node, need: Math.max(load.need, estimateTemporaryServer(files)), free: files.free + files.leftovers.restore },
      ];
    }
    if (disk === undefined || node.role === "db") return [];
    if (node.role === "web") return [{ node, need: dump, free: findRoomAboveReserve(disk) }];
    // The new version has files of its own; those from the backups lie beside them for a while.
    const used = (shares?.find((share) => share.site === site)?.usedMb ?? 0) * 2 ** 20;
    return [{ node, need: dump + (countsFiles ? 2 * used : 0), free: disk.bytes.free }];
  });
}
