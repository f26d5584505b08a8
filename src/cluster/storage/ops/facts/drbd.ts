import { z } from "zod";
import type { Fact } from "../../../../core/cluster/fact.ts";
import { sh } from "../../../../core/cluster/shell.ts";
import { unreadableFactError } from "../../../../core/cluster/unreadable-fact.ts";

/** A DRBD device as /proc/drbd of DRBD 8.4 shows it; `null` when the device is not up. */
export const DrbdState = z.object({
  /** `Connected`, `WFConnection`, `StandAlone`, `SyncSource` … */
  connection: z.string(),
  role: z.string(),
  peerRole: z.string(),
  /** `UpToDate`, `Inconsistent` … */
  disk: z.string(),
  peerDisk: z.string(),
  /** What the other disk lacks, or what differs between both. */
  outOfSyncKib: z.number(),
  /** Percent done of a synchronisation; `null` while there is none. */
  synced: z.number().nullable(),
});
export type DrbdState = Readonly<z.infer<typeof DrbdState>>;

/** When a copy of the file system was last used. */
export const DiskUse = z.object({
  mounted: z.boolean(),
  /** In the file system's own words: `Wed Nov 25 13:25:26 2026`; empty when it is not known. */
  lastWrite: z.string(),
  lastMount: z.string(),
});
export type DiskUse = Readonly<z.infer<typeof DiskUse>>;

/**
 * When a replicated disk was used last, read from the disk below it, because a secondary cannot be read. DRBD writes past the
 * kernel's memory of that disk, which may be hours old: a decision by it could choose the wrong side. So the superblock is
 * read past it as well.
 */
export const diskUse = ({ device, disk }: { readonly device: string; readonly disk: string }): Fact<DiskUse> => ({
  name: "disk use",
  script: sh`echo "mounted $(grep -c ${`^${device} `} /proc/mounts || true)"
head=$(mktemp /run/nonet-disk.XXXXXX) && dd if=${disk} of="$head" bs=64K count=1 iflag=direct 2>/dev/null
dumpe2fs -h "$head" 2>/dev/null | grep -E '^Last (write|mount) time:' || true
rm -f "$head"
echo complete`,
  parse(output) {
    const mounted = /^mounted (\d+)$/m.exec(output)?.[1];
    if (mounted === undefined || !output.trimEnd().endsWith("complete"))
      throw unreadableFactError("The output of the disk usage check was truncated.");
    const usedAt = (what: string) => new RegExp(`^Last ${what} time: +(.+)$`, "m").exec(output)?.[1] ?? "";
    return { mounted: mounted !== "0", lastWrite: usedAt("write"), lastMount: usedAt("mount") };
  },
});

/** State of device 0. */
export const drbdState: Fact<DrbdState | null> = {
  name: "drbd state",
  script: sh`if [ -e /proc/drbd ]; then cat /proc/drbd; else echo "version: none"; fi; echo complete`,
  parse(output) {
    if (!output.startsWith("version: ") || !output.trimEnd().endsWith("complete")) {
      throw unreadableFactError("/proc/drbd does not begin with a version.");
    }
    const device = /^\s*0: (.*)\n(.*)/m.exec(output);
    if (device === null || device[1]?.startsWith("cs:Unconfigured") === true) return null;
    const [, connection, role, peerRole, disk, peerDisk] =
      /^cs:(\S+) ro:(\w+)\/(\w+) ds:(\w+)\/(\w+) /.exec(device[1] ?? "") ?? [];
    const outOfSync = / oos:(\d+)$/.exec(device[2] ?? "")?.[1];
    if (!connection || !role || !peerRole || !disk || !peerDisk || outOfSync === undefined) {
      throw unreadableFactError(`/proc/drbd shows for device 0: “${device[0].trim()}”.`);
    }
    const synced = /sync'ed:\s*([\d.]+)%/.exec(output)?.[1];
    return {
      // Comparing both disks changes nothing for those who use them.
      connection: connection.replace(/^Verify[ST]$/, "Connected"),
      ...{ role, peerRole, disk, peerDisk },
      outOfSyncKib: Number(outOfSync),
      synced: synced === undefined ? null : Number(synced),
    };
  },
};
