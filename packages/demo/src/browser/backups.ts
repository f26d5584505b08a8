import type { NodeAccess } from "#bot/bot.ts";
import type { BackupAccess } from "#core/cluster/backup-access.ts";
import { nodesWith } from "#core/cluster/cluster.ts";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { recordUpload } from "#sim/backups.ts";
import type { SimulatedCluster } from "#sim/cluster-state.ts";
import { followRestore, isRestoreStep } from "#sim/restore.ts";
import { storeSampleBackups } from "../sample-backups.ts";
import type { SimulatedMachines } from "../simulated-access.ts";
import { afterChanges, findTrueCluster, isCutOff, isOff, type World } from "./world.ts";

/** As often as a real database backs up its logs. */
const backupIntervalMs = 5 * minuteMs;

/**
 * The backups of the demo's cluster. The buckets, the notes on the nodes and a restore all have the same second for a backup, so
 * that the alert, the plan and the result of a region failover name one restore point.
 */
export interface DemoBackups {
  /** Makes a backup if the last one is old, or older than the last change, which ended at this time in milliseconds since 1970. */
  backUpIfDue(world: World, access: BackupAccess | null, changedAt: number): Promise<void>;
  /** Whether monitoring has seen the last backup. */
  isKnownTo(round: CheckRound | undefined): boolean;
  /** Lets restores on these nodes bring back the last backup. */
  wrap(access: NodeAccess): NodeAccess;
}

export function createDemoBackups(machines: SimulatedMachines): DemoBackups {
  let last: { readonly source: SimulatedCluster; readonly at: number; readonly until: number } | undefined;
  return {
    async backUpIfDue(world, access, changedAt) {
      const { simulated, cloud } = world;
      const isDue = last === undefined || last.at < changedAt || Date.now() - last.at >= backupIntervalMs;
      // Machines that still wait for their data must not add to the backups.
      if (!isDue || access === null || access.restoring !== undefined || isCutOff(world)) return;
      // The standby database makes the backups of the databases.
      const hasStandby = nodesWith(simulated.cluster, "db").every((node) => !isOff(world, node));
      const kinds = hasStandby ? (["databases", "files"] as const) : (["files"] as const);
      const until = await storeSampleBackups(cloud, access, kinds);
      for (const kind of kinds) recordUpload(simulated, kind, until);
      last = { source: simulated, at: Date.now(), until };
    },
    isKnownTo: (round) => last === undefined || (round?.backups?.recoveryPoints.files ?? 0) >= last.until * 1000,
    wrap: (access) =>
      afterChanges(access, async ({ clusters }, node, differences) => {
        const source = last?.source;
        const steps = differences.map(({ item }) => item).filter(isRestoreStep);
        if (source === undefined || steps.length === 0) return;
        const restored = await findTrueCluster(clusters, machines, node.linodeId);
        // The machine of a restore test belongs to no cluster.
        const own = restored?.cluster.nodes.find(({ linodeId }) => linodeId === node.linodeId);
        if (restored === undefined || own === undefined) return;
        for (const step of steps) followRestore(source, restored, own.name, step);
      }),
  };
}
