import { z } from "zod";
import type { Fact } from "../../../core/cluster/fact.ts";
import { sendPython } from "../../../core/cluster/node-program.ts";
import { operation } from "../../../core/cluster/operation.ts";
import { Secret } from "../../../core/util/secret.ts";
import { includeScript, joinScripts, runScript, sh, type Script } from "../../../core/cluster/shell.ts";
import { runSql } from "./mariadb.ts";
import { difference, unionPositions, positions, slavePosition } from "./gtid.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";
import { sqlText } from "./sql.ts";

const data = "/var/lib/mysql";
/** Where a copy is received and made ready, beside the data that are in use. */
const newData = "/var/lib/mysql.nonet";
/** Where the data from before it are kept until the pair is proven whole. */
const previousData = "/var/lib/mysql.before";
/** Where a server makes a copy of itself that is sent complete. */
const sentData = "/var/lib/mysql.sent";
/** In a copy: whose it is. */
const seedFile = "nonet-seed";
/** In a copy that needs no more work, and may come from an older version. */
const completeFile = "nonet-complete";
/** Among the data: tables have changed past the binary log, so `store_logs.py` starts a backup of them. */
const backupRequestFile = "nonet-backup-wanted";

const copyServer = sendPython("cluster/database/programs/copy_server.py");

/**
 * A server that starts from a copy reads the whole binary log file in which that copy ends. The file must not hold what has stopped
 * replication before: a damaged event, or an incident, which belongs to no transaction and is never skipped.
 */
const beginNewLog = sh`mariadb --skip-ssl -e 'FLUSH LOCAL BINARY LOGS' || exit`;

const streamServer = (options: readonly string[]): Script => sh`set -e
# It keeps notes there while it works.
dir=$(mktemp -d)
trap 'rm -rf "$dir"' EXIT
${copyServer} stream "$dir" ${options}`;

/**
 * Prints a running server as a stream: a copy of one moment, for which writes stop for a moment at its end.
 * The bot passes it on, so that nodes need not trust each other, and no further port is open.
 */
export const sendCopy: Script = joinScripts([beginNewLog, streamServer([])]);

/** Pipes one command into another, and fails if either does. */
const pipe = (first: Script, second: Script): Script =>
  sh`bash -o pipefail -c ${sh`(${includeScript(first)}) | ${includeScript(second)}`}`;

/** The same, packed: the way through the bot is the slowest part of a copy. */
const sendPackedCopy: Script = pipe(sendCopy, sh`zstd -1`);

/** Whether a node can pack and unpack a copy. One that an earlier release has built gets the program with its next build. */
export const hasZstd: Fact<boolean> = {
  name: "zstd",
  script: sh`command -v zstd || true`,
  parse: (output) => output.trim() !== "",
  simulate: () => "/usr/bin/zstd\n",
};

/** Streams only the system tables, to test that a copy would work. */
export const sendSample: Script = streamServer(["--databases=mysql"]);

/** Checks that the stream of `sendSample` can be unpacked, and keeps nothing of it. */
export const receiveSample: Script = sh`set -e
dir=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$dir"' EXIT
mbstream -x -C "$dir"
[ -d "$dir/mysql" ] || { echo 'The copy has no system tables.' >&2; exit 1; }`;

/**
 * Prints a running server as a compressed archive that newer versions of MariaDB can start, too: only its own version can
 * complete a copy (https://mariadb.com/kb/en/mariadb-backup-overview/). It takes the space of another copy meanwhile.
 */
export const sendCompleteCopy: Script = sh`set -e
umask 077
# The same command of a bot that died may still run.
exec 9>${`${sentData}.lock`}
flock 9
trap ${`rm -rf ${sentData}`} EXIT
rm -rf ${sentData}
${includeScript(beginNewLog)}
for action in copy prepare; do ${copyServer} "$action" ${sentData}; done
: >${`${sentData}/${completeFile}`}
tar -c -C ${sentData} -I 'gzip -1' .`;

/** The forms in which a copy travels: the script that prints it, and the command that unpacks it. */
export const copyFormats = {
  plain: { send: sendCopy, unpack: sh`mbstream -x -C ${newData}` },
  packed: { send: sendPackedCopy, unpack: pipe(sh`zstd -d`, sh`mbstream -x -C ${newData}`) },
  complete: { send: sendCompleteCopy, unpack: sh`tar -xz -C ${newData}` },
} as const;

/** Receives a stream beside the data that are in use. @param id of the run */
export const receiveCopy = (id: string, format: keyof typeof copyFormats = "plain"): Script => sh`set -e
umask 077
rm -rf ${newData} ${previousData}
mkdir ${newData}
${includeScript(copyFormats[format].unpack)}
# A power cut must not leave the mark of a complete copy beside empty files.
sync --file-system ${newData}
echo ${id} >${`${newData}/${seedFile}`}`;

/** A stopped server's data come from a copy of the other one; the old ones lie beside them. */
const SeededData = z.strictObject({
  /** Id of the run that received the copy. */
  seed: z.string(),
  /** Where the old data stay until people delete them. By default they stay until the pair is complete again. */
  keptIn: z.string().exactOptional(),
});

/** Makes a received copy ready and puts it in the place of the data, all at once; nothing is deleted. */
export const seededData = operation({
  name: "database copy",
  state: SeededData,
  key: () => data,
  read: () => sh`cat ${`${data}/${seedFile}`} 2>/dev/null || true`,
  parse: (output, wants) => wants.map((want) => (output.trim() === "" ? undefined : { ...want, seed: output.trim() })),
  apply: ({ seed, keptIn = previousData }) => [
    runScript(sh`set -e
[ "$(cat ${`${newData}/${seedFile}`})" = ${seed} ] || { echo 'This node has not received a complete database copy from this run.' >&2; exit 1; }
! grep -qsx mariadbd /proc/[0-9]*/comm || { echo 'MariaDB is still running; its data was not touched.' >&2; exit 1; }
# What the package leaves beside the data, so that it knows them. It upgrades the tables where it finds no version.
known='debian-*.flag'
if [ ! -e ${`${newData}/${completeFile}`} ]; then
  ${copyServer} prepare ${newData}
  known="$known mysql_upgrade_info mariadb_upgrade_info"
fi
for file in $(cd ${data} && ls -d $known 2>/dev/null); do cp -p ${data}/"$file" ${newData}; done
touch ${`${newData}/${backupRequestFile}`}
chown -R --reference=${data} ${newData}
chmod --reference=${data} ${newData}
# MariaDB syncs only what it writes itself, and would confirm writes on top of files that a power cut empties.
sync --file-system ${newData}
(umask 077 && mkdir -p "$(dirname ${keptIn})")
rm -rf ${previousData}
mv -T ${data} ${keptIn}
mv -T ${newData} ${data}
sync --file-system ${data}`),
  ],
});

/** Creates the folder of the data where a person, or a power cut between the two renames above, has taken it away. */
export const dataFolder = lineOperation({
  name: "database folder",
  state: z.strictObject({ exists: z.boolean() }),
  key: () => data,
  read: () => sh`[ -d ${data} ] && echo yes || echo no`,
  parse: (_want, line) => ({ exists: line === "yes" }),
  apply: () => [runScript(sh`install -d -o mysql -g mysql ${data}`)],
});

/** The data from before a copy. */
const OldData = z.strictObject({ kept: z.boolean() });

/** Deletes them, once the pair is complete again. */
export const oldData = operation({
  name: "old database files",
  state: OldData,
  key: () => previousData,
  read: () => sh`[ ! -e ${previousData} ] && [ ! -e ${newData} ] || echo kept`,
  parse: (output, wants) => wants.map(() => ({ kept: output.trim() === "kept" })),
  apply: () => [runScript(sh`rm -rf ${previousData} ${newData}`)],
});

/** Whether the tables are of the server's version. */
const UpgradedTables = z.strictObject({ upgraded: z.boolean() });

/** Brings tables of an older version to that of the server; whoever does it at the same time is waited for. */
export const upgradedTables = operation({
  name: "table upgrade",
  state: UpgradedTables,
  key: () => "tables",
  // Its exit status is the same when there is nothing to do and when the server does not answer.
  read: () => sh`! mariadb-upgrade --check-if-upgrade-is-needed 2>&1 | grep -q 'already upgraded to' || echo upgraded`,
  parse: (output, wants) => wants.map(() => ({ upgraded: output.trim() === "upgraded" })),
  apply: () => [runScript(sh`mariadb-upgrade`)],
});

/** From where on a server that was started from a copy receives: `1-1-7103,2-2-11745`, domains ascending. */
const SlavePosition = z.strictObject({ position: z.string().regex(/^(\d+-\d+-\d+(,\d+-\d+-\d+)*)?$/) });

/**
 * Tells a server that was started from a copy from where on to replicate, before it does. Its log, which is empty, begins
 * there as well: whoever replicates from it may go on there.
 */
export const gtidPosition = operation({
  name: "replication position",
  state: SlavePosition,
  key: () => "gtid_slave_pos",
  read: () =>
    sh`mariadb --batch --raw --skip-column-names -e ${"SELECT CONCAT(@@global.gtid_slave_pos, '|', @@global.gtid_binlog_state)"} 2>/dev/null || true`,
  parse(output, wants) {
    const [received = "", logged = ""] = output.trim().split("|");
    // A copy may know the position from the server it was made of, and have a log that begins nowhere.
    const isLogged = difference(positions(received), positions(logged)).length === 0;
    return wants.map(() => ({ position: isLogged ? slavePosition(positions(received)) : "" }));
  },
  apply({ position }) {
    const from = sqlText(position);
    const sql = `STOP SLAVE;\nRESET MASTER;\nSET GLOBAL gtid_binlog_state=${from};\nSET GLOBAL gtid_slave_pos=${from};\n`;
    return [runScript(runSql, new Secret(sql))];
  },
});

const OwnWrites = z.strictObject({ since: SlavePosition.shape.position });
/** Up to where at least a server counts what it wrote itself as received. */
export type OwnWrites = z.infer<typeof OwnWrites>;

/**
 * A server that is to receive from its own copy. The log of the copy begins where the copy was taken. What the server
 * wrote before that and had not got back yet is not in there, and MariaDB starts nowhere in a gap (error 1236). So all that
 * it wrote counts as received; the command is repeated when a write came between.
 */
export const ownWrites = operation<OwnWrites>({
  name: "own writes",
  state: OwnWrites,
  key: () => "gtid_slave_pos",
  read: () => sh`mariadb --batch --raw --skip-column-names -e 'SELECT @@global.gtid_slave_pos' 2>/dev/null || true`,
  parse(output, wants) {
    const have = positions(output.trim());
    const has = ({ since }: OwnWrites) => slavePosition(unionPositions(have, positions(since))) === slavePosition(have);
    return wants.map((want) => (has(want) ? want : { since: slavePosition(have) }));
  },
  apply: () => [
    // The node's timer may start replication in between.
    runScript(sh`count_as_received() { mariadb -e 'STOP SLAVE; SET GLOBAL gtid_slave_pos=@@global.gtid_current_pos'; }
for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19; do
  ! count_as_received 2>/dev/null || exit 0
done
count_as_received`),
  ],
});
