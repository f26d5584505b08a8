import type { Operation } from "../../../src/core/cluster/operation.ts";
import { apt, aptUpgrade, packageLists } from "../../../src/cluster/machine/ops/apt.ts";
import { backupRepository } from "../../../src/features/backups/ops/backup-repository.ts";
import { stoppedBackup } from "../../../src/features/backups/ops/stopped-backup.ts";
import { downtime } from "../../../src/cluster/admin/ops/downtime.ts";
import { reboot } from "../../../src/cluster/machine/ops/reboot.ts";
import { standby } from "../../../src/cluster/pair/ops/standby.ts";
import { file } from "../../../src/cluster/machine/ops/file.ts";
import { unitFiles } from "../../../src/cluster/machine/ops/unit-files.ts";
import { hostKey } from "../../../src/cluster/machine/ops/host-key.ts";
import { hostname } from "../../../src/cluster/machine/ops/hostname.ts";
import { firewall } from "../../../src/cluster/firewall/ops/iptables.ts";
import { network } from "../../../src/cluster/machine/ops/network.ts";
import { absent, createdFolder, directory } from "../../../src/cluster/machine/ops/paths.ts";
import { sshd } from "../../../src/cluster/machine/ops/sshd.ts";
import { confirmedDead } from "../../../src/cluster/pair/ops/confirmed-dead.ts";
import { fencedPeer } from "../../../src/cluster/pair/ops/fenced-peer.ts";
import { drbdOptions } from "../../../src/cluster/storage/ops/drbd-options.ts";
import { drbdSecret } from "../../../src/cluster/storage/ops/drbd-secret.ts";
import { drbdResource, filesystem, storageSize } from "../../../src/cluster/storage/ops/drbd.ts";
import { keyFile } from "../../../src/cluster/machine/ops/key-file.ts";
import { outageProbe } from "../../../src/cluster/outage/ops/outage-probe.ts";
import { database, databaseUser } from "../../../src/cluster/database/ops/mariadb.ts";
import { nssDatabase } from "../../../src/cluster/pair/ops/nss.ts";
import { placement } from "../../../src/cluster/pair/ops/placement.ts";
import { pacemaker } from "../../../src/cluster/pair/ops/pacemaker.ts";
import { replication } from "../../../src/cluster/database/ops/replication.ts";
import { restart } from "../../../src/cluster/machine/ops/restart.ts";
import { statusRow } from "../../../src/cluster/web/ops/status-row.ts";
import { unit } from "../../../src/cluster/machine/ops/systemd.ts";
import { user } from "../../../src/cluster/machine/ops/user.ts";
import { databaseMemory } from "../../../src/cluster/database/ops/buffer-pool.ts";
import { phpWorkers } from "../../../src/cluster/web/ops/php-workers.ts";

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
