import { asProcedure } from "#core/cluster/converge.ts";
import type { IdleBackups } from "#core/cluster/backup-access.ts";
import { storageBillingHint } from "#core/cluster/object-storage.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { nodeStep, playbook, type Run } from "#core/run/playbook.ts";
import { stoppedBackupStages } from "#features/backups/desired/backup.ts";
import { bucketNames } from "./steps/backup-buckets.ts";
import { describeHowToDecline, readBackupUse, startsBackups } from "./steps/backups-in-build.ts";
import { joinSentences } from "../steps/join-text.ts";
import { convergeStep } from "../steps/converge-step.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { backupChanges, backupNodes } from "./steps/switch-on-backups.ts";

/** Stops the backups of a cluster. The stored backups and their passwords remain. */
export const backupDisable = playbook({
  name: "backup disable",
  summary: "Stop backing up a cluster; stored backups are kept",
  access: "admin",
  input: clusterInput,
  risk: "reversible",

  async plan({ services }, { cluster: name }) {
    const { nodes } = await loadCluster(services, name);
    const access = await services.vault.backups.read(name);
    if (access === null)
      return { summary: `Backups of ${name} are already off. Checks that no node still makes backups.` };

    const configured = await services.clusters.configured(name);
    if (configured?.backup !== undefined) throw configuredError(name);

    const remaining = describeRemaining({ region: access.region, buckets: bucketNames(access) });
    return {
      summary: `Stops all backups of ${name}: later mistakes or break-ins cannot be undone. ${remaining}`,
      impact: "No outage expected.",
      losses: [{ kind: "copy", name: "backups of everything written from now on" }],
      changes: backupChanges(nodes, { have: `in ${access.region ?? access.endpoint}`, want: "nowhere" }),
    };
  },

  async run(run, { cluster: name }) {
    const cluster = await loadCluster(run.services, name);
    await revokeKeys(run, name);
    await run.parallel(backupNodes(cluster), (node) =>
      convergeStep(
        run,
        cluster,
        node,
        nodeStep(node, "stop backups", "Stop backups"),
        asProcedure(stoppedBackupStages(node)),
      ),
    );

    const idle = await run.services.vault.backups.readIdle(name);
    const wanted = (await run.services.clusters.blueprint(name)) ?? cluster.blueprint;
    const text = joinSentences(
      idle !== null && `${describeRemaining(idle)} /backup enable ${name} resumes them.`,
      startsBackups(wanted, await readBackupUse(run.services.vault.backups, name)) &&
        `The next build offers to switch backups on again. ${describeHowToDecline(name)}`,
    );
    return { ok: true, verdict: `Backups of ${name} are off`, text };
  },
});

function revokeKeys(run: Run, name: string): Promise<void> {
  const { vault, cloud } = run.services;
  return run.step({ name: "forget keys", title: "Revoke the bucket keys" }, async (context) => {
    const access = await vault.backups.read(name);
    if (access === null) return { sentence: "No bucket keys are in use." };

    const buckets = bucketNames(access);
    if (access.region !== null) {
      for (const bucket of Object.values(buckets)) await cloud.revokeStorageKeysNamed(bucket, context);
    }
    await vault.backups.saveIdle(name, { ...access, buckets, wereUsed: true });
    return { sentence: "The nodes no longer get keys for the buckets.", changed: 1 };
  });
}

/** Names the backups that remain, and their cost. */
function describeRemaining({ region, buckets }: Pick<IdleBackups, "region" | "buckets">): string {
  const names = joinWithAnd([...new Set(Object.values(buckets))]);
  if (region === null) return `The backups in ${names} are kept.`;
  return (
    `The backups in ${names} are kept and still cost $5 a month for up to 250 GB, plus $0.02 for each extra GB. ` +
    `Locked backups cannot be deleted for 35 days. ${storageBillingHint}`
  );
}

const configuredError = (name: string): OpsError =>
  new OpsError({
    code: "backup_described",
    message: `“backup” of ${name} is set in nonet.yaml, so the next build would switch backups on again.`,
    hint: `Set it to false there and reload Nonet, then run /backup disable ${name}.`,
  });
