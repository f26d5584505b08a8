import type { Fact } from "../../../../core/cluster/fact.ts";
import { sh } from "../../../../core/cluster/shell.ts";
import { completeLines } from "../../../../core/cluster/unreadable-fact.ts";

/** A mount of the replicated disk that stays when Pacemaker unmounts it. */
export interface DiskHolder {
  readonly path: string;
  /** A process that has it in a mount namespace of its own; `null` where all processes have it. */
  readonly pid: number | null;
}

/** Mounts of `/dev/drbd0` beside the one at this path, and copies of that one which do not follow it (mount_namespaces(7)). */
export const diskHolders = (mountPoint: string): Fact<readonly DiskHolder[]> => ({
  name: "disk holders",
  script: sh`grep -Hs ' 147:0 ' /proc/1/mountinfo /proc/[0-9]*/mountinfo; echo complete`,
  parse(output) {
    const holders = new Map<string, DiskHolder>();
    for (const line of completeLines(output, "grep")) {
      const [, pid, path = "", options = ""] =
        /^\/proc\/(\d+)\/mountinfo:\d+ \d+ 147:0 \S+ (\S+) (.*?) - /.exec(line) ?? [];
      const follows = path === mountPoint && (pid === "1" || / (?:shared|master):/.test(options));
      if (pid !== undefined && !follows && !holders.has(path))
        holders.set(path, { path, pid: pid === "1" ? null : Number(pid) });
    }
    return [...holders.values()];
  },
});
