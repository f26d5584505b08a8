import { z } from "zod";
import { nodesWith, type Cluster } from "../../../src/core/cluster.ts";
import { nodeStep, runInSequence, type Run } from "../../../src/core/playbook.ts";
import { createSheetPassword } from "../../../src/core/recovery-sheet.ts";
import { repositoryItem } from "../../../src/ops/backup-repository.ts";
import { createBucketKeys, revokeOtherKeys } from "./backup-buckets.ts";
import { convergeStep } from "../converge-step.ts";
import { updateBackups } from "./switch-on-backups.ts";

const pairs = [
  { role: "db", kind: "databases" },
  { role: "nfs", kind: "files" },
] as const;

/**
 * Makes the keys of the buckets and the password of the nodes anew: who has copied the files of a node reads nothing new. Backups go
 * on meanwhile, and the recovery sheet stays valid.
 */
export async function renewBackupKeys(run: Run, cluster: Cluster): Promise<void> {
  const { vault } = run.services;
  const { name } = cluster.blueprint;
  const step = { name: "backup keys", title: "Make the keys of the backups anew", value: z.boolean() };
  const haveBackups = await run.step(step, async (context) => {
    const access = await vault.backups.read(name);
    if (access === null) return { sentence: "There are no backups.", value: false };
    const { region, buckets } = access;
    const names = { databases: buckets.databases.bucket, files: buckets.files.bucket, bot: buckets.bot.bucket };
    const renewed = region === null ? buckets : await createBucketKeys(context, region, names);
    await vault.backups.save(name, { ...access, buckets: renewed, nodePassword: createSheetPassword() });
    const people = "The password is new; only you can renew the key of your bucket.";
    return {
      sentence: region === null ? people : "The old ones are valid until no node needs them.",
      value: true,
      changed: 1,
    };
  });
  if (!haveBackups) return;
  await run.parallel(pairs, ({ role }) =>
    runInSequence(nodesWith(cluster, role), (node) =>
      updateBackups(run, cluster, node, "new backup keys", "Use the new keys of the backups"),
    ),
  );
  await run.parallel(pairs, async ({ role, kind }) => {
    const [node] = nodesWith(cluster, role);
    const access = await vault.backups.read(name);
    if (node === undefined || access === null) return;
    await convergeStep(run, cluster, node, {
      ...nodeStep(node, "old backup password", "Remove the old password of the backups"),
      stages: [{ name: "backup repository", items: [repositoryItem(access, kind, true)] }],
    });
  });
  await run.step({ name: "old backup keys", title: "Revoke the old keys of the buckets" }, async (context) => {
    const access = await vault.backups.read(name);
    if (access !== null) await revokeOtherKeys(context, access);
    return { sentence: "They open nothing any more.", changed: 1 };
  });
}
