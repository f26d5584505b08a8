import { z } from "zod";
import { OpsError } from "#core/util/errors.ts";
import { sha256 } from "#core/util/hash.ts";
import { diffFields, operationWithReader, type Change } from "#core/cluster/operation.ts";
import { Secret } from "#core/util/secret.ts";
import { includeScript, runScript, sh, type Script } from "#core/cluster/shell.ts";
import { describeSqlError, parseVerticalFields, type SqlError } from "./facts/database.ts";
import { findReplicationRisk, formatGtidRange, type ReplicationRisk, type ReplicationPeer } from "./gtid.ts";
import { runSql } from "./mariadb.ts";
import { mariadbReader } from "./mariadb-reader.ts";
import { sqlText } from "./sql.ts";

/** The MariaDB option file with the account by which a database node queries its peer. */
export const peerFile = "/etc/mysql/nonet-peer.cnf";

const Replication = z.strictObject({
  masterHost: z.ipv4(),
  user: z.string(),
  password: z.instanceof(Secret<string>),
  /**
   * Whether the replica verifies the master's TLS certificate. MariaDB does that through the account's password,
   * without a CA.
   */
  verified: z.boolean().default(false),
  /**
   * Whether both replication threads are started. An I/O thread that is still connecting counts as started; the fact
   * `databaseState` shows that case.
   */
  running: z.boolean(),
  /** Names of cluster and nodes, for messages. */
  names: z.strictObject({ cluster: z.string(), node: z.string(), peer: z.string() }),
});
/** The desired GTID replication of a node: its master, the account, and whether it runs. */
type Replication = z.infer<typeof Replication>;

/**
 * The replication state that was read from a server. `hazard` says why starting replication would be unsafe; `null` if
 * it is safe.
 */
type Found = Replication & {
  readonly hazard: ReplicationRisk | null;
  readonly delay?: string;
  /** The error that stopped a standby's SQL thread while it applied the writes of the active database. */
  readonly applyError?: SqlError;
};

function parsePeer(text: string | undefined): ReplicationPeer | null {
  const [, readOnly, written = "", applied = ""] = /^(\d)\|([\d,-]*)\|([\d,-]*)$/.exec(text ?? "") ?? [];
  return readOnly === undefined ? null : { writes: readOnly === "0", written, applied };
}

const positionQuery =
  "SELECT CONCAT(@@global.read_only + 0, '|', @@global.gtid_binlog_state, '|', @@global.gtid_slave_pos)";

/**
 * Prints what the server's own SQL status lacks: a hash of the replication password and, only if replication is stopped
 * and would be started, the GTID positions of both servers.
 */
const readMore = (masterHost: string): Script => sh`if [ -e /var/lib/mysql/master.info ]; then
  { for line in 1 2 3 4 5 6; do IFS= read -r password; done; } </var/lib/mysql/master.info
  sum=$(printf %s "$password" | sha256sum)
  echo "password: \${sum%% *}"
fi
own() { mariadb --batch --skip-column-names -e ${positionQuery} 2>/dev/null || true; }
both() {
  echo "own: $(own)"
  echo "peer: $(mariadb --defaults-file=${peerFile} --connect-timeout=3 -h ${masterHost} --batch --skip-column-names -e ${positionQuery} 2>/dev/null || true)"
  echo "later: $(own)"
}
case $told in *'Slave_IO_Running: No'*) both ;; *'Slave_SQL_Running: Yes'*) ;; *) both ;; esac`;

/**
 * Configures a node to replicate from its master. The password is compared by its hash with the sixth line of
 * `master.info`, because nothing else shows it. Stopped replication is started only if the GTID positions of both
 * servers show that no old transaction would be applied after newer writes.
 */
export const replication = operationWithReader(mariadbReader, {
  name: "replication",
  state: Replication,
  key: (want) => want.masterHost,
  query: ({ masterHost }) => ({ sql: "SHOW SLAVE STATUS\\G", more: readMore(masterHost) }),
  fromAnswer(answer, want): Found | undefined {
    const found = parseVerticalFields(answer);
    const own = parsePeer(found.get("own"));
    const peer = parsePeer(found.get("peer"));
    const later = parsePeer(found.get("later"));
    const risk = own === null || later === null ? null : findReplicationRisk(own, peer, later);
    const masterHost = found.get("Master_Host");
    if (masterHost === undefined && risk === null) return undefined;
    const running = found.get("Slave_IO_Running") !== "No" && found.get("Slave_SQL_Running") === "Yes";
    const byGtid = found.get("Using_Gtid") === "Slave_Pos";
    const hash = found.get("password") ?? "";
    const delay = found.get("SQL_Delay") ?? "0";
    const applyError = { code: Number(found.get("Last_SQL_Errno") ?? 0), text: found.get("Last_SQL_Error") ?? "" };
    const isStandby = own?.writes === false && peer?.writes === true;
    return {
      masterHost: byGtid ? (masterHost ?? "") : `${masterHost ?? "nobody"} (not by GTID)`,
      user: found.get("Master_User") ?? "",
      verified: found.get("Master_SSL_Verify_Server_Cert") === "Yes",
      password: hash === sha256(want.password.reveal()) ? want.password : new Secret(hash),
      running: masterHost !== undefined && running,
      names: want.names,
      hazard: risk,
      ...(delay !== "0" && { delay }),
      ...(isStandby && applyError.code !== 0 && { applyError }),
    };
  },
  diff(have, want) {
    const risk = riskOf(have, want);
    // `names` only serves messages, and is not part of the server's state.
    const found = diffFields(have, want).filter(({ field }) => field !== "names");
    const delay = (have as Found | undefined)?.delay;
    if (delay !== undefined) found.push({ field: "delay", have: `${delay} s`, want: "none" });
    return found.map((change): Change => {
      return change.field === "running" && risk !== undefined ? { ...change, have: `no: ${risk.words}` } : change;
    });
  },
  apply(want, changes, have) {
    const risk = riskOf(have, want);
    if (risk !== undefined) throw divergedError(want, risk);
    const source = changes.some(({ field }) => field !== "running");
    const change = `CHANGE MASTER TO MASTER_HOST=${sqlText(want.masterHost)}, MASTER_USER=${sqlText(want.user)}, MASTER_PASSWORD=${sqlText(want.password.reveal())}, MASTER_CONNECT_RETRY=2, MASTER_DELAY=0, MASTER_USE_GTID=slave_pos, MASTER_SSL_VERIFY_SERVER_CERT=${want.verified ? 1 : 0};\n`;
    // A server whose master.info was emptied by a power cut has no source, and accepts none before a reset.
    const stop = have === undefined || have.user === "" ? "RESET SLAVE ALL;\n" : "STOP SLAVE;\n";
    const sql = `${source || !want.running ? stop : ""}${source ? change : ""}${want.running ? "START SLAVE;\n" : ""}`;
    // MariaDB does not sync a new master.info.
    const script = source ? sh`${includeScript(runSql)} && sync --file-system /var/lib/mysql` : runSql;
    return [runScript(script, new Secret(sql))];
  },
  explainDifference({ names }, have) {
    const { applyError } = have as Found;
    return applyError && createApplyError(names, applyError);
  },
});

interface Risk {
  /** The reason in words, which complete the sentence “Replication was not started: …”. */
  readonly words: string;
  /** Name of the database node that an operator must bring back with `/node rejoin`. */
  readonly node: string;
}

/** Says why replication must not be started; `undefined` if it is safe, is already running, or is not meant to run. */
function riskOf(have: Replication | undefined, { running, names }: Replication): Risk | undefined {
  const risk = (have as Found | undefined)?.hazard;
  if (risk === undefined || risk === null || !running || have?.running === true) return undefined;
  const { whose, segments } = risk;
  if (whose === null) return { words: `${names.peer} did not report its position`, node: names.peer };
  const [who, other] = whose === "own" ? [names.node, names.peer] : [names.peer, names.node];
  return { words: `${who} has ${formatGtidRange(segments)}, which ${other} lacks`, node: who };
}

function divergedError({ names: { cluster, node: name } }: Replication, { words, node }: Risk): OpsError {
  return new OpsError({
    code: "diverged",
    node: name,
    message: `Replication was not started: ${words}.`,
    state: "Neither database was changed.",
    hint: `/node rejoin ${cluster} ${node} compares both databases, shows the transactions that differ, and resynchronizes them.`,
  });
}

/** MariaDB's error number for a source that no longer has, or cannot read, the requested part of its binary log. */
export const missingLogError = 1236;

/** Creates the error for a standby whose replication stops at a transaction again, right after it was started. */
export function createApplyError({ cluster, node, peer }: Replication["names"], error: SqlError): OpsError {
  const repair = { command: `/repair standby ${cluster}`, label: "Repair the standby" };
  return new OpsError({
    code: "cannot_apply",
    node,
    message: `It cannot apply a transaction of ${peer}: ${describeSqlError(error)}.`,
    state: `${peer} still accepts writes, but ${node} cannot take over.`,
    hint: `${repair.command} copies the data to ${node} again.`,
    next: [repair],
  });
}
