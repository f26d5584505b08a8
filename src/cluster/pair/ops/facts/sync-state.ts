import { z } from "zod";
import type { Fact } from "../../../../core/cluster/fact.ts";
import { sh } from "../../../../core/cluster/shell.ts";
import { parseJsonOutput } from "../../../../core/cluster/unreadable-fact.ts";

export const syncGuardUnit = "nonet-sync-guard.service";
export const syncGuardUnitPath = `/etc/systemd/system/${syncGuardUnit}`;

/** Seconds since 1970, up to the latest time that a `Date` can hold; `null` when unknown. */
const Since = z.number().min(0).max(8.64e12).nullable();

/** What admin1 keeps for the database pair and for the storage pair. */
const SyncRecord = z.object({
  /** The nodes that may have acknowledged writes which their peer lacks, and since when. */
  ahead: z.record(z.string(), Since),
  /** The node that its peer has shut out until it has restarted. */
  fenced: z.string().nullable(),
  /** What admin1 still has to get done at Linode. */
  order: z.object({ node: z.string(), step: z.enum(["shutdown", "boot"]) }).nullable(),
  /** The node whose writes people gave up. */
  lost: z.object({ node: z.string(), since: Since }).nullable(),
});
export type SyncRecord = Readonly<z.infer<typeof SyncRecord>>;

const GuardReport = z.object({
  /** The last one that the node has seen. */
  record: SyncRecord.nullable(),
  /** Why admin1 did not answer the last time. */
  error: z.string().nullable(),
  /** `false` when the node may lack writes, whatever the record says. */
  complete: z.boolean(),
  /** The node that gave up the active role because its disk took no writes, until it could take over again. */
  handedOver: z.string().nullable().exactOptional(),
});
export type GuardReport = Readonly<z.infer<typeof GuardReport>>;

/** The guard is `absent` on clusters that an earlier version built. */
export type SyncState = GuardReport | "stopped" | "absent";

/** What the sync guard of a database or storage node reports. Starts no program. */
export const syncState: Fact<SyncState> = {
  name: "sync state",
  script: sh`if { read -r report </run/nonet-sync-guard/state.json; } 2>/dev/null; then
  printf '%s\n' "$report"
elif [ -e ${syncGuardUnitPath} ]; then
  echo stopped
else
  echo absent
fi`,
  parse(output) {
    const text = output.trim();
    if (text === "stopped" || text === "absent") return text;
    return parseJsonOutput(GuardReport, text, "the state of the sync guard");
  },
};
