import { searchPath } from "#core/cluster/shell.ts";
import { getRepositoryUrl, type BackupAccess, type BackupKind } from "#core/cluster/backup-access.ts";
import { peerOf, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { Stage } from "#core/cluster/converge.ts";
import { listNodePrograms, readNodeProgram } from "#core/cluster/node-program.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { Secret } from "#core/util/secret.ts";
import type { ClusterSecrets } from "#core/cluster/secrets.ts";
import { apt } from "#cluster/machine/ops/apt.ts";
import { backupSettings, backupState, backupTools } from "../ops/backup-files.ts";
import { repositoryItem } from "../ops/backup-repository.ts";
import { fileItem } from "#cluster/machine/ops/file.ts";
import { directoryItem } from "#cluster/machine/ops/paths.ts";
import { peerFile } from "#cluster/database/ops/replication.ts";
import { stoppedBackup } from "../ops/stopped-backup.ts";
import { exactDumpItems } from "#features/hosting/sites/desired/site-programs.ts";
import { exportPath } from "#cluster/storage/desired/replicated-disk.ts";
import { timerItems } from "#cluster/machine/desired/units.ts";
import { toolsFolder } from "#cluster/machine/desired/tools-folder.ts";

/** The lab's image has these too, even for clusters without backups. */
export const backupPackages = ["restic"] as const;

export const backupProgramItems = listNodePrograms("features/backups/programs").map((file) =>
  fileItem(`${backupTools}/${file}`, readNodeProgram(`features/backups/programs/${file}`)),
);

/** Kinds of backup that nodes take. */
type StoredKind = Exclude<BackupKind, "bot">;

interface Job {
  readonly name: string;
  readonly title: string;
  readonly program: string;
  /** Start times, as in systemd.timer(5). */
  readonly schedule: readonly string[];
  readonly timeoutHours: number;
}

const kindByRole: Readonly<Partial<Record<Node["role"], StoredKind>>> = { db: "databases", nfs: "files" };

/**
 * Jobs that the nodes run on their own, even while the bot is down. In a pair, only the node whose turn it is works.
 * A backup counts only once a record of its completion follows it, because restic also keeps interrupted ones.
 * No job deletes backups: the bot starts each cleanup, so that it can raise an alert for any other deletion.
 */
const jobs: Readonly<Record<StoredKind, readonly Job[]>> = {
  databases: [
    {
      name: "copies",
      title: "Copy the databases to the backups",
      program: "copy_databases.py",
      schedule: ["OnCalendar=*-*-* 01:30", "RandomizedDelaySec=30m"],
      // The program ends a copy that makes no progress.
      timeoutHours: 7 * 24,
    },
    {
      name: "logs",
      title: "Bring the log of the databases to the backups",
      program: "store_logs.py",
      // Each run leaves a snapshot and three more objects until the weekly cleanup. With a run each minute, a restore
      // would first read 13,000 snapshots (105 s instead of 25), and the bot's daily listing would take 330 MB instead
      // of 100. See "Why the binary log waits five minutes" in docs/backups/how-backups-work.md.
      schedule: ["OnCalendar=*:0/5"],
      timeoutHours: 1,
    },
  ],
  files: [
    {
      name: "files",
      title: "Bring the files of sites to the backups",
      program: "store_files.py",
      // The program takes a backup every quarter of an hour, or at once after a failover of the storage.
      schedule: ["OnCalendar=*:*:00"],
      timeoutHours: 12,
    },
  ],
};

const lowPriority = ["# Visitors come first.", "Nice=19", "IOSchedulingClass=idle", "CPUWeight=10", "MemoryMax=40%"];

const createTimer = ({ name, title, program, schedule, timeoutHours }: Job, kind: StoredKind) =>
  timerItems(`nonet-backup-${name}`, {
    description: title,
    Service: [
      `ExecStart=/usr/bin/python3 ${backupTools}/${program} ${backupSettings(kind)}`,
      `Environment=PATH=${searchPath}`,
      `TimeoutStartSec=${timeoutHours}h`,
      ...lowPriority,
      "LogLevelMax=notice",
    ],
    Timer: [...schedule, "AccuracySec=1s", "Persistent=true"],
  });

/** Settings of the programs that back up and restore one kind of data. */
function createSettings(cluster: Cluster, node: Node, backup: BackupAccess, kind: StoredKind) {
  const { accessKey, secretKey } = backup.buckets[kind];
  const common = {
    repository: getRepositoryUrl(backup, kind),
    password: backup.nodePassword.reveal(),
    accessKey,
    secretKey: secretKey.reveal(),
    // Each node of a pair continues the backups that the other one has stored.
    cluster: cluster.blueprint.name,
    node: node.name,
    state: backupState,
  };
  if (kind === "files") return { ...common, folder: exportPath };

  const peer = peerOf(cluster, node)?.privateIp ?? null;
  return { ...common, data: "/var/lib/mysql", peer, peerAccess: peerFile };
}

/** Installs the backup programs, and the settings and credentials for the given repositories. */
export function backupToolStages(
  cluster: Cluster,
  node: Node,
  backup: BackupAccess,
  kinds: readonly StoredKind[],
): Stage[] {
  const formatSettings = (kind: StoredKind) =>
    new Secret(`${JSON.stringify(createSettings(cluster, node, backup, kind), null, 2)}\n`);
  return [
    { name: "backup tools", items: [desiredItem(apt, { packages: [...backupPackages] })] },
    {
      name: "backup settings",
      items: [
        ...["/etc/nonet", toolsFolder].map((path) => directoryItem(path)),
        ...[backupTools, backupState, "/etc/nonet/backup"].map((path) => directoryItem(path, { mode: "0700" })),
        ...backupProgramItems,
        ...(kinds.includes("databases") ? exactDumpItems : []),
        ...kinds.map((kind) => fileItem(backupSettings(kind), formatSettings(kind), { mode: "0600" })),
      ],
    },
  ];
}

/** Stops the backup jobs of a node. Existing backups stay. */
export function stoppedBackupStages({ role }: Node): Stage[] {
  const kind = kindByRole[role];
  if (kind === undefined) return [];
  const items = jobs[kind].map(({ name: job }) => desiredItem(stoppedBackup, { job, kind, stopped: true }));
  return [{ name: "stopped backups", items }];
}

/** Sets up the backup jobs of a database or storage node. */
export function backupStages(cluster: Cluster, node: Node, { backup }: Pick<ClusterSecrets, "backup">): Stage[] {
  const kind = kindByRole[node.role];
  if (backup === undefined || kind === undefined) return [];

  const tools = backupToolStages(cluster, node, backup, [kind]);
  // No jobs while a restore is incomplete: an empty database would become the newest backup.
  if (backup.restoring?.until === null || cluster.blueprint.isSealed === true) return tools;

  const timers = jobs[kind].map((job) => createTimer(job, kind));
  return [
    ...tools,
    // Only one node initializes the repository: two at once would give it two incompatible keys.
    ...(node.index === 1 ? [{ name: "backup repository", items: [repositoryItem(backup, kind)] }] : []),
    { name: "backup jobs", items: timers.flatMap(({ files }) => files) },
    { name: "backup times", items: timers.map(({ running }) => running) },
  ];
}
