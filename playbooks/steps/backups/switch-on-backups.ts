import { z } from "zod";
import { backupSettingsOf, type BackupLock } from "../../../src/core/backup-settings.ts";
import { nodesWith, plannedNodes, type Blueprint, type Cluster, type Node } from "../../../src/core/cluster.ts";
import type { Plan, PlannedChange } from "../../../src/core/plan.ts";
import { nodeStep, runInSequence, type PlanContext, type Run } from "../../../src/core/playbook.ts";
import { sh } from "../../../src/core/shell.ts";
import { backupStages } from "../../../src/desired/backup.ts";
import { makeBuckets } from "./backup-buckets.ts";
import { findBackupPlace, type BackupPlace } from "./backup-place.ts";
import { convergeStep } from "../converge-step.ts";
import { tryLocks, unlockedWarning } from "./try-backup-locks.ts";

/** What decides where backups go, beside the blueprint. */
export interface BackupChoice {
  readonly region?: string | undefined;
  readonly lock?: BackupLock | undefined;
}

/** Akamai TechDocs, "Object Storage pricing". */
const price = "Linode's object storage costs $5 a month for the whole account with 250 GB, and $0.02 for each GB more";

/** The nodes that bring something to the backups, and what begins at once; logs of databases follow a copy. */
const storing = (cluster: Cluster): Node[] => [...nodesWith(cluster, "db"), ...nodesWith(cluster, "nfs")];
const firstJobs = { db: "copies", nfs: "files" } as const;

/** What switching backups on means, for a plan. */
export const describeBackups = (
  { region, endpoint }: Pick<BackupPlace, "region" | "endpoint">,
  lock: BackupLock,
): string => {
  const until =
    lock === "compliance" ? "nobody can delete them, not even the owner of the account" : "no node can delete them";
  return region === null
    ? `Encrypts databases and files of all sites on the nodes, and brings them to ${endpoint}.`
    : `Encrypts databases and files of all sites on the nodes, and brings them to new buckets in ${region}; for 35 days ${until}. ${price}.`;
};

/** The changes of a plan that switches backups on or off. */
export const backupChanges = (
  nodes: readonly Pick<Node, "name" | "role">[],
  [have, want]: readonly [have: string, want: string],
): PlannedChange[] =>
  nodes
    .filter(({ role }) => role === "db" || role === "nfs")
    .map(({ name: node, role }) => ({
      ...{ node, operation: "backups", key: role === "db" ? "databases" : "files" },
      changes: [{ field: "kept", have, want }],
    }));

/** What `backup` in `nonet.yaml` adds to the plan of a build: nothing once backups are on. */
export async function planConfiguredBackups(
  context: PlanContext,
  blueprint: Blueprint,
): Promise<Pick<Plan, "summary" | "changes">> {
  if (!(await areWanted(context, blueprint))) return { summary: "", changes: [] };
  const place = await findBackupPlace(context, blueprint);
  return {
    summary: ` Switches backups on: ${describeBackups(place, lockOf(blueprint, {}))}`,
    changes: backupChanges(plannedNodes(blueprint), ["nowhere", `in ${place.region ?? place.endpoint}`]),
  };
}

const areWanted = async ({ services }: Pick<PlanContext, "services">, { name, backup }: Blueprint): Promise<boolean> =>
  backup !== undefined && (await services.vault.backups.read(name)) === null;

/** Switches backups on where `nonet.yaml` wants them and they are off; returns what people must know, mostly nothing. */
export async function switchOnConfiguredBackups(run: Run, cluster: Cluster): Promise<string> {
  const question = { name: "wanted backups", title: "Look whether backups are to be switched on", value: z.boolean() };
  if (cluster.blueprint.backup === undefined) return "";
  const value = await run.step(question, async () => {
    const wanted = await areWanted(run, cluster.blueprint);
    return { sentence: wanted ? "They are." : "They are on.", value: wanted };
  });
  return value ? switchOnBackups(run, cluster) : "";
}

export const lockOf = (blueprint: Blueprint, { lock }: BackupChoice): BackupLock =>
  lock ?? backupSettingsOf(blueprint).lock;

/** Switches backups on, from the first bucket to the first backup, and returns what people must know. */
export async function switchOnBackups(run: Run, cluster: Cluster, choice: BackupChoice = {}): Promise<string> {
  const { vault } = run.services;
  const { blueprint } = cluster;
  const { name } = blueprint;
  await run.step({ name: "backup buckets", title: "Make the buckets for the backups" }, async (context) => {
    if ((await vault.backups.read(name)) !== null) return { sentence: "They were made before." };
    const place = await findBackupPlace(context, blueprint, choice.region);
    const { region, endpoint } = await makeBuckets(context, name, place, lockOf(blueprint, choice));
    return { sentence: `Databases, files and the bot's own store have theirs in ${region ?? endpoint}.`, changed: 1 };
  });
  const trial = { name: "backup locks", title: "Try to delete a backup with the key of a node", value: z.boolean() };
  const isLocked = await run.step(trial, async (context) => {
    const access = await vault.backups.read(name);
    if (access === null) throw new Error(`${name} has no backups`);
    const value = await tryLocks(context, access);
    if (!value) await vault.backups.save(name, { ...access, lock: null });
    return { sentence: value ? "The storage refuses it." : "It can.", value };
  });
  await beginBackups(run, cluster);
  return [
    `The first backups have begun: a few GB are there in minutes, 100 GB take hours. /backup status ${name} says when.`,
    `Print what must be kept elsewhere, now: nonet recovery-sheet ${name}. Without that sheet and without Nonet nobody can read the backups.`,
    ...(isLocked ? [] : [unlockedWarning]),
  ].join("\n");
}

/** Has the nodes bring what they have, and begin with it at once. */
export async function beginBackups(run: Run, cluster: Cluster): Promise<void> {
  // The first node of a pair makes the repository.
  await run.parallel(["db", "nfs"] as const, (role) =>
    runInSequence(nodesWith(cluster, role), (node) => updateBackups(run, cluster, node, "backups", "Set up backups")),
  );
  await run.parallel(storing(cluster), (node) => startFirst(run, cluster, node));
}

/** Brings what a node knows of the backups up to date. */
export async function updateBackups(
  run: Run,
  cluster: Cluster,
  node: Node,
  name: string,
  title: string,
): Promise<void> {
  const backup = await run.services.vault.backups.read(cluster.blueprint.name);
  const stages = backup === null ? [] : backupStages(cluster, node, { backup });
  await convergeStep(run, cluster, node, { ...nodeStep(node, name, title), stages });
}

/** What a command gets that reads nothing. */
export const nothing: AsyncIterable<Uint8Array> = {
  [Symbol.asyncIterator]: () => ({ next: () => Promise.resolve({ done: true, value: undefined }) }),
};

/** Of a pair, the node does it whose turn it is. */
const startFirst = (run: Run, cluster: Cluster, node: Node): Promise<void> =>
  run.step(nodeStep(node, "first backup", "Begin the first backup"), async ({ signal }) => {
    const job = node.role === "db" ? firstJobs.db : firstJobs.nfs;
    const target = run.services.connect(cluster.blueprint.name, node);
    const start = sh`systemctl start --no-block ${`nonet-backup-${job}.service`}`;
    await target.pipe(start, nothing, { signal, deadlineMs: 60_000 });
    return { sentence: "It goes on by itself.", changed: 1 };
  });
