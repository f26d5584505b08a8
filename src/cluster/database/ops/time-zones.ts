import { z } from "zod";
import { desiredItem, operation } from "../../../core/cluster/operation.ts";
import { includeScript, runScript, sh } from "../../../core/cluster/shell.ts";

const TimeZones = z.strictObject({ loaded: z.literal("as the system knows them") });

/** It warns of files that are no zones. The size of a table does not show what the server keeps in memory. */
const printZones = sh`mariadb-tzinfo-to-sql --skip-write-binlog /usr/share/zoneinfo 2>/dev/null; echo 'FLUSH LOCAL TABLES time_zone_name;'`;
const loadIntoServer = sh`{ ${includeScript(printZones)}; } | mariadb mysql`;

/**
 * The names of time zones in MariaDB, which has none by itself: `SET time_zone = 'Europe/Berlin'` fails, and CONVERT_TZ is
 * NULL. Loaded without the binary log: each node has its own, and rows are replicated with times in UTC.
 */
export const timeZones = operation({
  name: "time zones",
  isConfiguration: true,
  state: TimeZones,
  key: () => "database",
  // An empty table has one page of 8 KB. Rules change with the package.
  read: () =>
    sh`find /var/lib/mysql/mysql/time_zone_name.MAD -size +16 -newer /var/lib/dpkg/info/tzdata.list 2>/dev/null`,
  parse: (output, wants) => wants.map((want) => (output.trim() === "" ? undefined : want)),
  apply: () => [runScript(loadIntoServer)],
});

/** What sites ask a server by name. */
export const knownTimeZones = desiredItem(timeZones, { loaded: "as the system knows them" });

/** Opens only the system tables: InnoDB, the binary log and the recovery of DDL are left to the next real start. */
const loadWithoutServer = sh`owner=$(stat -c %U /var/lib/mysql)
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
chown "$owner" "$scratch"
{ echo 'USE mysql;'; ${includeScript(printZones)}; } |
  mariadbd --no-defaults --bootstrap --user="$owner" --datadir=/var/lib/mysql --tmpdir="$scratch" \
    --skip-innodb --default-storage-engine=Aria --log-ddl-recovery="$scratch/ddl.log"`;

/** Fills the tables of zones if they are empty, also before the first start of the server. */
const anyTimeZones = operation({
  name: "first time zones",
  isConfiguration: true,
  state: TimeZones,
  key: () => "database",
  read: () => sh`find /var/lib/mysql/mysql/time_zone_name.MAD -size +16 2>/dev/null || true`,
  parse: (output, wants) => wants.map((want) => (output.trim() === "" ? undefined : want)),
  apply: () => [
    runScript(sh`set -e
if mariadb-admin ping >/dev/null 2>&1; then
  ${includeScript(loadIntoServer)}
else
  ${includeScript(loadWithoutServer)}
fi`),
  ],
});

/** What a server needs to start with a named `default_time_zone`. */
export const firstTimeZones = desiredItem(anyTimeZones, { loaded: "as the system knows them" });
