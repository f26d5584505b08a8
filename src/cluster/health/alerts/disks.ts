import { type LargestFiles } from "#cluster/machine/ops/facts/largest-files.ts";
import { valueIfKnown, type Observed } from "#core/cluster/fact.ts";
import type { FileSystem } from "#cluster/machine/ops/facts/file-systems.ts";
import { formatSize } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { findLargerPlan, formatStorage } from "#core/cluster/wanted-size.ts";
import { mountPoint } from "#cluster/storage/desired/replicated-disk.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import {
  createAlert,
  checkObserved,
  mergeDetailedResults,
  checkResult,
  type Alert,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";
import { hoursLeft, type Sample } from "./disk-trend.ts";

const gib = 2 ** 30;
/**
 * Minimum free space: a share of the file system, but at most this many bytes, because a tenth of a terabyte is plenty. Nagios
 * has the same shares.
 */
const limits = [
  { severity: "critical", share: 0.05, bytes: 5 * gib },
  { severity: "warning", share: 0.1, bytes: 20 * gib },
] as const;
const trendLimits = [
  { severity: "critical", hours: 4 },
  { severity: "warning", hours: 24 },
] as const;

/** Recent free space of a node's file systems, by path. */
export type DiskSeries = Readonly<Record<string, readonly Sample[]>>;

/** The file systems that a node has reported. */
export interface DiskReading {
  readonly node: Node;
  readonly observed: Observed<readonly FileSystem[]>;
  readonly series?: DiskSeries | undefined;
  /** The largest files on the system disk; only read when that disk is nearly full. */
  readonly largest?: LargestFiles | undefined;
}

/** Runs `checkDisks` for all nodes, and adds to each alert the largest folders and the commands that free space. */
export const checkClusterDisks = (cluster: Cluster, readings: readonly DiskReading[]): DetailedCheckResult =>
  mergeDetailedResults(
    ...readings.map((reading) =>
      checkDisks(reading.node.name, reading.observed, reading.series, (alert, disk) =>
        addHelp(cluster, reading, readings, alert, disk),
      ),
    ),
  );

/**
 * Adds the impact and suggested commands to a disk alert. Deleting logs is offered before anything that costs money or
 * wipes a machine.
 */
function addHelp(
  cluster: Cluster,
  { node, largest }: DiskReading,
  readings: readonly DiskReading[],
  alert: Alert,
  { path, writable }: FileSystem,
): Alert {
  const { name, storageMb } = cluster.blueprint;
  if (writable === "lost") return { ...alert, next: findWayOut("unwritable", name, node.name) };
  const inspect = { command: `/inspect disk ${name} ${node.name}`, label: "Show what is large" };
  if (path === mountPoint) {
    const next = suggestScaling(name, node, formatStorage(storageMb * 2).replace(" ", ""));
    return { ...alert, text: compose`${alert.text} Sites cannot save files on a full disk.`, next, more: [inspect] };
  }
  const large = (largest?.entries ?? []).filter(({ kind }) => kind !== "file").toSorted((a, b) => b.bytes - a.bytes);
  const named = large.slice(0, 3).map((one) => `${one.path} ${formatSize(one.bytes)}`);
  return {
    ...alert,
    text: compose`${alert.text} ${consequences[node.role]}`,
    facts: [
      ...(named.length > 0 && path === "/" ? [["largest", named.join(", ")] as const] : []),
      ...(alert.facts ?? []),
    ],
    next: { command: `/repair disk ${name} ${node.name}`, label: "Free space" },
    more: [inspect, ...(alert.severity === "critical" ? [findMoreRoom(cluster, node, readings)] : [])],
  };
}

const consequences: Readonly<Record<Node["role"], string>> = {
  lb: "When the disk is full, uploads through this load balancer fail, and its logs are lost.",
  web: "When the disk is full, the load balancers stop using this web server.",
  db: "When the disk is full, the database stops writing.",
  nfs: "When the disk is full, the node's logs are lost, and Pacemaker may fail there.",
  admin: "When the disk is full, takeovers may fail, because this node records them.",
};

export const suggestScaling = (cluster: string, { role }: Node, size: string): SuggestedCommand => ({
  command: `/cluster scale ${cluster} ${role} ${size}`,
  label: `Enlarge ${role} to ${size}`,
});

/**
 * The command to suggest when nothing is left to delete on a system disk. If another node of the role is short of space
 * too, the sites' data has grown, and a larger plan helps. Otherwise the cause is local, and the node can be rebuilt:
 * it holds nothing that its peer or the storage lacks.
 */
export function findMoreRoom({ blueprint }: Cluster, node: Node, readings: readonly DiskReading[]): SuggestedCommand {
  const isShared = readings.some(({ node: other, observed }) => {
    const system = (valueIfKnown(observed) ?? []).filter(({ path }) => path === "/");
    return (
      other.role === node.role &&
      other.name !== node.name &&
      system.some((one) => checkSpace(other.name, one, []) ?? checkInodes(other.name, one))
    );
  });
  const larger = isShared ? findLargerPlan(node.type) : undefined;
  return larger === undefined
    ? findWayOut("unwritable", blueprint.name, node.name)
    : suggestScaling(blueprint.name, node, larger);
}

/** Finds file systems that fill up or have become read-only. Keys begin with `disk NODE PATH`. */
export function checkDisks(
  name: string,
  observed: Observed<readonly FileSystem[]>,
  series: DiskSeries = {},
  complete: (alert: Alert, disk: FileSystem) => Alert = (alert) => alert,
): DetailedCheckResult {
  const check = (one: FileSystem) =>
    [checkWritable(name, one), checkSpace(name, one, series[one.path] ?? []), checkInodes(name, one)].map(
      (alert) => alert && complete(alert, one),
    );
  return checkObserved(observed, name, `disk ${name}`, (fileSystems) => checkResult(...fileSystems.flatMap(check)));
}

function checkWritable(name: string, { path, device, writable }: FileSystem): Alert | null {
  if (writable !== "lost") return null;
  return createAlert(
    "disk read-only",
    { node: name, detail: path },
    {
      title: `${path} on ${name} is read-only`,
      facts: [["device", device]],
    },
  );
}

export const isNearlyFull = (disk: FileSystem): boolean => checkSpace("", disk, []) !== null;

function checkSpace(
  name: string,
  { path, device, bytes, writable }: FileSystem,
  samples: readonly Sample[],
): Alert | null {
  if (writable === "no") return null;
  const hours = hoursLeft(samples);
  const spaceSeverity = limits.find((limit) => bytes.free < Math.min(bytes.total * limit.share, limit.bytes))?.severity;
  const trendSeverity = hours === null ? undefined : trendLimits.find((limit) => hours < limit.hours)?.severity;
  const severity = [spaceSeverity, trendSeverity].includes("critical") ? "critical" : (spaceSeverity ?? trendSeverity);
  if (severity === undefined) return null;
  const when = hours === null || trendSeverity === undefined ? "" : `, full in about ${formatHours(hours)}`;
  return createAlert(
    "disk space",
    { node: name, detail: path },
    {
      severity,
      title: `${path} on ${name} is ${percent(bytes)} % full${when}`,
      facts: [
        ["free", `${formatSize(bytes.free)} of ${formatSize(bytes.total)}`],
        ["device", device],
      ],
      // A temporary large file is no trend.
      ...(spaceSeverity === undefined && { confirmations: 2 }),
    },
  );
}

function checkInodes(name: string, { path, device, inodes: all, writable }: FileSystem): Alert | null {
  if (all === null || writable === "no") return null;
  const severity = limits.find(({ share }) => all.free < all.total * share)?.severity;
  if (severity === undefined) return null;
  return createAlert(
    "disk inodes",
    { node: name, detail: path },
    {
      severity,
      title: `${path} on ${name} has ${percent(all)} % of its inodes in use`,
      facts: [
        ["free", `${all.free} of ${all.total}`],
        ["device", device],
      ],
    },
  );
}

/** Percentage in use, rounded up like `df`; 100 only when full. */
export const percent = ({ total, free }: { readonly total: number; readonly free: number }): number =>
  Math.min(free > 0 ? 99 : 100, Math.ceil(((total - free) / total) * 100));

function formatHours(hours: number): string {
  if (hours < 1) return `${Math.max(1, Math.round(hours * 60))} min`;
  return `${Math.round(hours)} h`;
}
