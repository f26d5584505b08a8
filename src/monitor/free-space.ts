import { addSample } from "#cluster/health/alerts/disk-trend.ts";
import type { DiskSeries } from "#cluster/health/alerts/disks.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { FileSystem } from "#cluster/machine/ops/facts/file-systems.ts";
import type { CheckReading } from "#cluster/observation/periodic-check.ts";

/** Recent free space of file systems, by node; plain JSON. */
export type FreeSpace = Readonly<Record<string, DiskSeries>>;

/** Adds the current samples. `now` is in milliseconds since 1970. */
export function recordFreeSpace(
  before: FreeSpace,
  readings: readonly CheckReading<readonly [Observed<readonly FileSystem[]>, ...Observed<unknown>[]]>[],
  now: number,
): Record<string, DiskSeries> {
  const next: Record<string, DiskSeries> = { ...before };
  for (const { node, observed } of readings) {
    const [found] = observed;
    if (!found.known) continue;
    const known = before[node.name] ?? {};
    next[node.name] = Object.fromEntries(
      found.value.map(({ path, bytes }) => [path, addSample(known[path] ?? [], { at: now, left: bytes.free })]),
    );
  }
  return next;
}
