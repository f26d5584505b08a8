import { z } from "zod";
import { BackupLock } from "#core/settings/backups.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { playbook } from "#core/run/playbook.ts";
import { planLeftBackups } from "./steps/leave-backups.ts";
import {
  describeBackupRegion,
  findBackupPlace,
  findLeftBackups,
  formatPlace,
  otherBackupsError,
} from "./steps/backup-place.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { backupChanges, describeBackups, askForSheet, lockOf, switchOnBackups } from "./steps/switch-on-backups.ts";

/** Switches on the backups of a cluster's databases and files to an object storage. */
export const backupEnable = playbook({
  name: "backup enable",
  summary: "Back up databases and files of all sites of a cluster from now on",
  access: "operator",
  input: z.object({
    cluster: ClusterName,
    region: z
      .string()
      .regex(/^[a-z]{2}-[a-z0-9-]{1,30}$/, "a region is named like us-east")
      .optional()
      .describe("Linode region of the buckets; by default, the nearest one other than the cluster's")
      .meta({ examples: ["us-east"] }),
    lock: BackupLock.optional()
      .describe("compliance: nobody can delete backups before 35 days have passed, not even the owner of the account")
      .meta({ examples: ["compliance"] }),
  }),
  risk: "reversible",
  impact: "No service restarts. The first backups put extra load on the databases and the storage.",

  async plan(context, { cluster: name, ...choice }) {
    const { blueprint, nodes } = await loadCluster(context.services, name);
    const access = await context.services.vault.backups.read(name);
    if (access !== null) {
      const place = access.region ?? access.endpoint;
      if (choice.region !== undefined && choice.region !== place) throw otherBackupsError(name, place, choice.region);
      return { summary: `Backups of ${name} are already on, in ${place}. Checks that all nodes are set up for them.` };
    }

    const place = await findBackupPlace(context, blueprint, choice.region);
    const { cloud, vault } = context.services;
    const left = findLeftBackups(await vault.backups.readIdle(name), place);
    const leaving = left === null ? undefined : planLeftBackups(left);
    return {
      ...leaving,
      warnings: [
        ...(await describeBackupRegion(cloud, blueprint, place.region, context)),
        ...(leaving?.warnings ?? []),
      ],
      summary: describeBackups(place, lockOf(blueprint, choice)),
      ...(place.region !== null && { cost: "from $5.00 a month for the account" }),
      changes: backupChanges(nodes, { have: "nowhere", want: `in ${formatPlace(place)}` }),
    };
  },

  async run(run, { cluster: name, ...choice }) {
    const cluster = await loadCluster(run.services, name);
    const text = await switchOnBackups(run, cluster, choice);
    const next = [{ command: `/backup status ${name}`, label: "Show the backups", isOptional: true }];
    return { ok: true, verdict: `Backups of ${name} are on`, text, next, ...askForSheet(cluster.blueprint) };
  },
});
