import { z } from "zod";
import { OpsError } from "../../../core/util/errors.ts";
import { toSingleLine } from "../../../core/util/format.ts";
import { sha256 } from "../../../core/util/hash.ts";
import { diffFields, operationWithReader, type Change } from "../../../core/cluster/operation.ts";
import { Secret } from "../../../core/util/secret.ts";
import { includeScript, runScript, sh, type Script } from "../../../core/cluster/shell.ts";
import { parseVerticalFields, type SqlError } from "./facts/database.ts";
import { findReplicationRisk, formatGtidRange, type ReplicationRisk, type ReplicationPeer } from "./gtid.ts";
import { runSql } from "./mariadb.ts";
import { mariadbReader } from "./mariadb-reader.ts";
import { sqlText } from "./sql.ts";

/** The account with which a node of the pair asks the other one. */
export const peerFile = "/etc/mysql/nonet-peer.cnf";

const Replication = z.strictObject({
  masterHost: z.ipv4(),
  user: z.string(),
  password: z.instanceof(Secret<string>),
  /** Whether the master has to prove itself: by TLS with a certificate that the password vouches for. */
  verified: z.boolean().default(false),
  /** Whether both threads are started; a master that cannot be reached yet is no difference, see the fact `databaseState`. */
  running: z.boolean(),
  /** Names of cluster and nodes, for messages. */
  names: z.strictObject({ cluster: z.string(), node: z.string(), peer: z.string() }),
});
/** From where a node replicates, by GTID. */
type Replication = z.infer<typeof Replication>;

/** What was found, and why replication must not be started from there; `null` when it may. */
type Found = Replication & {
  readonly hazard: ReplicationRisk | null;
  readonly delay?: string;
  /** What has stopped a standby from applying the writes of the active database. */
  readonly applyError?: SqlError;
};

function parsePeer(text: string | undefined): ReplicationPeer | null {
  const [, readOnly, written = "", applied = ""] = /^(\d)\|([\d,-]*)\|([\d,-]*)$/.exec(text ?? "") ?? [];
  return readOnly === undefined ? null : { writes: readOnly === "0", written, applied };
}

const positionQuery =
  "SELECT CONCAT(@@global.read_only + 0, '|', @@global.gtid_binlog_state, '|', @@global.gtid_slave_pos)";

/** What SQL does not show. Positions are only compared where replication stands still and would be started. */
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
 * Points a node at its master. The password is compared with the hash of what the server keeps in `master.info`
 * (sixth line), because nothing else shows it. Stopped replication is only started where no old
 * transaction would arrive late; both servers are asked for their positions.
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
    // What people call them is no state of a server.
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
  /** Completes “replication was not started: …”. */
  readonly words: string;
  /** Which of the two has to be brought back. */
  readonly node: string;
}

/** Why the wanted state must not be reached from here; what runs already is not held up by it. */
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

/** MariaDB's error where the source no longer has, or cannot read, the part of its binary log that is asked for. */
export const missingLogError = 1236;

/** For a standby that stops at a transaction although its replication was just started. */
export function createApplyError({ cluster, node, peer }: Replication["names"], { code, text }: SqlError): OpsError {
  const repair = { command: `/repair standby ${cluster}`, label: "Repair the standby" };
  return new OpsError({
    code: "cannot_apply",
    node,
    message: `It cannot apply a transaction of ${peer}: ${toSingleLine(text, 300)} (error ${code}).`,
    state: `${peer} still accepts writes, but ${node} cannot take over.`,
    hint: `${repair.command} gives ${node} a new copy.`,
    next: [repair],
  });
}
