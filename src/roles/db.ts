import { backupSettings, backupTools } from "../features/backups/ops/backup-files.ts";
import { binaryLogStages } from "../cluster/database/desired/binary-logs.ts";
import { absentItem } from "../cluster/machine/ops/paths.ts";
import { isSetByPeople, formatDatabaseSettings } from "../cluster/machine/desired/own-settings.ts";
import {
  clientStage,
  checkServerSettings,
  replicationUser,
  siteSettingsStage,
  accountStage,
  slowQueryStage,
} from "../cluster/database/desired/db-accounts.ts";
import { nodesWith, peerOf } from "../core/cluster/cluster.ts";
import type { Cluster, Node } from "../core/cluster/cluster.ts";
import type { Stage } from "../core/cluster/converge.ts";
import { readNodeProgram } from "../core/cluster/node-program.ts";
import { desiredItem } from "../core/cluster/operation.ts";
import { Secret } from "../core/util/secret.ts";
import { type ClusterSecrets, type FencingAccess } from "../core/cluster/secrets.ts";
import { clonedService, operationsOf, type Cib, type Primitive } from "../cluster/pair/ops/cib.ts";
import { fileItem } from "../cluster/machine/ops/file.ts";
import { ocfAgentItems, pacemakerConfig, pacemaker } from "../cluster/pair/ops/pacemaker.ts";
import { peerFile, replication } from "../cluster/database/ops/replication.ts";
import { unitItem } from "../cluster/machine/ops/systemd.ts";
import { knownTimeZones } from "../cluster/database/ops/time-zones.ts";
import { dropInItems, loadedUnitItem } from "../cluster/machine/ops/unit-files.ts";
import { corosyncStages } from "../cluster/pair/desired/corosync.ts";
import { connectionHoldItems } from "../cluster/database/desired/connection-hold.ts";
import { tableCacheItem } from "../cluster/database/desired/db-limits.ts";
import { databaseLoadStages } from "../cluster/database/desired/db-load.ts";
import { systems } from "../cluster/machine/desired/debian.ts";
import { defaultZoneStages, listZoneChecks } from "../cluster/database/desired/default-time-zone.ts";
import { eventKeeperStages } from "../cluster/database/desired/event-keeper.ts";
import { pairCib } from "../cluster/pair/desired/fencing.ts";
import { floatingAddress, vip, dbWriter } from "../cluster/pair/desired/floating.ts";
import { resumeProgram, resumeReplicationStages } from "../cluster/database/desired/resume-replication.ts";
import { describeSyncGuard } from "../cluster/pair/desired/sync-guard.ts";
import { redoLogFileItem, redoLogStage } from "../cluster/database/desired/redo-log.ts";
import { toolsFolder } from "../cluster/machine/desired/tools-folder.ts";
import { databaseMemory } from "../cluster/database/ops/buffer-pool.ts";

/**
 * The resource agent that makes one node of a database pair the active database. Both servers always run, start
 * read-only, and replicate from one another.
 *
 * - start: refuses while the peer is still writable; applies all that the peer wrote, then sets `read_only=0`. From the
 *   first write on, the peer must confirm each commit. If the peer does not answer, the agent needs the consent of the
 *   sync guard, applies the relay log, and stops replication until both servers were compared: transactions that the
 *   dead peer did not send must not arrive later, after newer writes.
 * - stop: holds back new connections, and gives open ones a second to end. It then sets `read_only=1`, each attempt
 *   bounded by `lock_wait_timeout`; sessions that hold a lock too long are killed. Then client connections are closed,
 *   while the node still has the floating address. A server whose commits keep waiting is killed.
 */
const dbWriterAgent = readNodeProgram("cluster/database/programs/db_writer.sh");

const acceptLoss = readNodeProgram("cluster/database/programs/accept_loss.sh");
const watchServer = readNodeProgram("cluster/database/programs/watch_server.py");
const requireDiskSpace = fileItem(
  `${toolsFolder}/require_disk_space`,
  readNodeProgram("cluster/database/programs/require_disk_space.sh"),
  { mode: "0755" },
);
const crashRecovery = fileItem(
  `${toolsFolder}/crash_recovery`,
  readNodeProgram("cluster/database/programs/crash_recovery.sh"),
  { mode: "0755" },
);

/**
 * Pacemaker's timeout for starts and stops whose duration grows with the data. The resource agent, or systemd for
 * MariaDB, aborts them sooner if they make no progress.
 */
const longSeconds = 4 * 3600;

/**
 * A systemd drop-in for MariaDB. A shutdown acknowledges commits that still wait for the standby, so `db_writer stop`
 * runs first, whoever stops the service. A start after an unclean stop leaves a marker file for `resume_replication`.
 */
const serviceHooks = `[Service]
ExecStartPre=+${requireDiskSpace.key} /var/lib/mysql
ExecStartPre=-+${crashRecovery.key} prepare /var/lib/mysql
EnvironmentFile=-/run/nonet-sync-guard/recovery-options
ExecStartPost=-+${crashRecovery.key} finish /var/lib/mysql
ExecStop=-+/usr/lib/ocf/resource.d/nonet/db_writer stop
ExecStopPost=-+/bin/sh -c '[ "$$SERVICE_RESULT" != success ] || rm -f /var/lib/mysql/nonet-running'
`;

/**
 * The main option file of a database server. The server is read-only until it becomes the active database, and
 * replicates by GTID with a domain of its own. After a restart, replication stays stopped until the GTIDs of both
 * servers were compared. Each server acknowledges semi-sync writes, but only the active database waits for
 * acknowledgements. A promotion overrides `wait_no_slave` and the timeout at run time, because changing them in this
 * file would restart both servers.
 */
export function mariadbConf(node: Pick<Node, "index" | "os">): string {
  return `[mariadbd]
# The firewall decides who reaches it; the floating address comes and goes.
bind-address = 0.0.0.0
skip-name-resolve
read_only = ON
server_id = ${node.index}
gtid_domain_id = ${node.index}
gtid_strict_mode = ON
log_bin = /var/lib/mysql/binlog
log_slave_updates = ON
binlog_format = ROW
binlog_expire_logs_seconds = 604800
sync_binlog = 1
innodb_flush_log_at_trx_commit = 1
relay_log_recovery = ON
skip_slave_start
rpl_semi_sync_slave_enabled = ON
rpl_semi_sync_master_wait_point = AFTER_SYNC
rpl_semi_sync_master_wait_no_slave = OFF
rpl_semi_sync_master_timeout = 10000
# Tells who holds a table lock.
plugin_load_add = metadata_lock_info
auto_increment_increment = 2
auto_increment_offset = ${node.index}
character-set-server = utf8mb4
collation-server = utf8mb4_general_ci
${systems[node.os].keepsTmpInMemory ? "tmpdir = /var/tmp\n" : ""}`;
}

/**
 * Whether the operating systems of both database nodes have a MariaDB that offers TLS, with which the servers verify
 * each other.
 */
const havePairTls = (cluster: Cluster): boolean =>
  nodesWith(cluster, "db").every(({ os }) => systems[os].hasDatabaseTls);

/** Makes a database server replicate from its peer. */
export function replicationStage(cluster: Cluster, node: Node, secrets: ClusterSecrets): Stage {
  const peer = peerOf(cluster, node);
  if (peer === undefined || peer.privateIp === null) return { name: "replication", items: [] };
  const item = desiredItem(replication, {
    masterHost: peer.privateIp,
    user: replicationUser,
    password: secrets.replicationPassword,
    verified: havePairTls(cluster),
    running: true,
    names: { cluster: cluster.blueprint.name, node: node.name, peer: peer.name },
  });
  return { name: "replication", items: [item] };
}

/**
 * Writes the option file with which a database node logs in to its peer. Its TLS setting depends on the operating
 * systems of both.
 */
export function peerAccessStage(cluster: Cluster, node: Node, secrets: ClusterSecrets): Stage {
  // A peer on an older operating system offers no TLS, which this node's newer client would demand by default.
  const trust = systems[node.os].hasDatabaseTls && !havePairTls(cluster) ? "ssl-verify-server-cert = 0\n" : "";
  const client = new Secret(
    `[client]\nuser = ${replicationUser}\npassword = ${secrets.replicationPassword.reveal()}\n${trust}`,
  );
  return { name: "peer access", items: [fileItem(peerFile, client, { mode: "0600" })] };
}

/**
 * The stages of a database node. Both nodes replicate from one another and start read-only; Pacemaker makes one the
 * active database.
 */
export function dbStages(cluster: Cluster, node: Node, secrets: ClusterSecrets): Stage[] {
  const conf = "/etc/mysql/mariadb.conf.d/90-nonet.cnf";
  const memoryConf = "/etc/mysql/mariadb.conf.d/91-nonet-memory.cnf";
  const { mariadb } = cluster.blueprint;
  const guard = describeSyncGuard(cluster, node, { peer_account: peerFile, data: "/var/lib/mysql" }, [
    ...connectionHoldItems(cluster),
    fileItem(`${toolsFolder}/watch_server.py`, watchServer),
    ...ocfAgentItems("db_writer", dbWriterAgent),
    requireDiskSpace,
    crashRecovery,
    ...dropInItems("mariadb.service", serviceHooks),
    resumeProgram,
    fileItem(`${toolsFolder}/accept_loss`, acceptLoss, { mode: "0700" }),
  ]);
  return [
    clientStage,
    {
      name: "database configuration",
      items: [
        fileItem(conf, mariadbConf(node) + formatDatabaseSettings(mariadb)),
        isSetByPeople(mariadb, "innodb_buffer_pool_size")
          ? absentItem(memoryConf)
          : desiredItem(databaseMemory, { path: memoryConf, fits: true }),
        tableCacheItem(cluster.blueprint, node),
        redoLogFileItem(cluster.blueprint, node),
      ],
      validate: [checkServerSettings, ...listZoneChecks(mariadb)],
    },
    siteSettingsStage(cluster),
    peerAccessStage(cluster, node, secrets),
    ...defaultZoneStages(mariadb),
    // The unit is not enabled, because Pacemaker starts MariaDB at boot.
    {
      name: "database",
      items: [unitItem("mariadb.service", { restartCost: "outage", enabled: false, watch: [conf] })],
    },
    accountStage(cluster, secrets),
    slowQueryStage,
    redoLogStage(cluster.blueprint, node),
    { name: "time zones", items: [knownTimeZones] },
    replicationStage(cluster, node, secrets),
    ...corosyncStages(cluster, "db", secrets, guard),
    { name: "database unit", items: [loadedUnitItem("mariadb.service")] },
    ...resumeReplicationStages(cluster, node),
    ...databaseLoadStages,
    ...eventKeeperStages(cluster, node),
    ...binaryLogStages(cluster, node, [`${backupTools}/print_position.py`, backupSettings("databases")]),
  ];
}

/**
 * The Pacemaker configuration of the database pair: MariaDB runs on both nodes; `db_writer`, which makes a server
 * writable, and the floating address run on one.
 */
export function dbCib(cluster: Cluster, access: FencingAccess | null): Cib {
  const servers = nodesWith(cluster, "db").map(({ privateIp }) => privateIp ?? "");
  const writer: Primitive = {
    id: dbWriter,
    agent: "ocf:nonet:db_writer",
    parameters: { servers: servers.join(" "), defaults: peerFile },
    // A start fails if MariaDB has just crashed, which bans the node until this timeout. It is short, because that node
    // may have the only good copy.
    meta: { "failure-timeout": "20s" },
    operations: operationsOf({ start: longSeconds, stop: longSeconds, monitor: 300, interval: 5 }),
  };
  return pairCib(cluster, "db", access, {
    resources: [
      clonedService("mariadb", longSeconds),
      { kind: "primitive", primitive: writer },
      { kind: "primitive", primitive: floatingAddress(cluster.floating.db) },
    ],
    follows: [{ resource: dbWriter, after: "mariadb-clone" }],
    // The address stops and starts after db_writer, so clients learn how their last writes ended, and reach the new
    // node only once it accepts writes.
    besides: [{ resource: vip, beside: dbWriter }],
  });
}

/** Configures the Pacemaker resources of the database pair. This runs on one of its nodes, once both are online. */
export function dbService(cluster: Cluster, { fencing }: ClusterSecrets): Stage[] {
  return [{ name: "database resources", items: [desiredItem(pacemaker, pacemakerConfig(dbCib(cluster, fencing)))] }];
}
