import type { Operation } from "../../../../src/core/cluster/operation.ts";
import { apt, aptUpgrade, packageLists } from "../../../../src/cluster/ops/apt.ts";
import { backupRepository } from "../../../../src/features/backups/ops/backup-repository.ts";
import { stoppedBackup } from "../../../../src/features/backups/ops/stopped-backup.ts";
import { downtime } from "../../../../src/cluster/ops/downtime.ts";
import { reboot } from "../../../../src/cluster/ops/reboot.ts";
import { standby } from "../../../../src/cluster/ops/standby.ts";
import { file } from "../../../../src/cluster/ops/file.ts";
import { unitFiles } from "../../../../src/cluster/ops/unit-files.ts";
import { hostKey } from "../../../../src/cluster/ops/host-key.ts";
import { hostname } from "../../../../src/cluster/ops/hostname.ts";
import { firewall } from "../../../../src/cluster/ops/iptables.ts";
import { network } from "../../../../src/cluster/ops/network.ts";
import { absent, createdFolder, directory } from "../../../../src/cluster/ops/paths.ts";
import { sshd } from "../../../../src/cluster/ops/sshd.ts";
import { confirmedDead } from "../../../../src/cluster/ops/confirmed-dead.ts";
import { fencedPeer } from "../../../../src/cluster/ops/fenced-peer.ts";
import { databaseMemory, phpWorkers } from "../../../../src/cluster/ops/memory-settings.ts";
import { drbdOptions } from "../../../../src/cluster/ops/drbd-options.ts";
import { drbdSecret } from "../../../../src/cluster/ops/drbd-secret.ts";
import { drbdResource, filesystem, storageSize } from "../../../../src/cluster/ops/drbd.ts";
import { keyFile } from "../../../../src/cluster/ops/key-file.ts";
import { outageProbe } from "../../../../src/cluster/ops/outage-probe.ts";
import { database, databaseUser } from "../../../../src/cluster/ops/mariadb.ts";
import { nssDatabase } from "../../../../src/cluster/ops/nss.ts";
import { placement } from "../../../../src/cluster/ops/placement.ts";
import { pacemaker } from "../../../../src/cluster/ops/pacemaker.ts";
import { replication } from "../../../../src/cluster/ops/replication.ts";
import { restart } from "../../../../src/cluster/ops/restart.ts";
import { statusRow } from "../../../../src/cluster/ops/status-row.ts";
import { unit } from "../../../../src/cluster/ops/systemd.ts";
import { user } from "../../../../src/cluster/ops/user.ts";

/** Operations by the name that cases use. */
export const operations: Readonly<Record<string, Operation<object>>> = {
  absent,
  apt,
  aptUpgrade,
  packageLists,
  backupRepository,
  stoppedBackup,
  downtime,
  reboot,
  standby,
  createdFolder,
  directory,
  file,
  firewall,
  hostKey,
  hostname,
  network,
  sshd,
  unit,
  unitFiles,
  user,
  restart,
  statusRow,
  replication,
  pacemaker,
  placement,
  nssDatabase,
  databaseUser,
  database,
  databaseMemory,
  phpWorkers,
  confirmedDead,
  fencedPeer,
  keyFile,
  meter: outageProbe,
  filesystem,
  drbdResource,
  drbdOptions,
  drbdSecret,
  storageSize,
};
