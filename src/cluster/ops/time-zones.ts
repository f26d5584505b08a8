import { z } from "zod";
import { desiredItem, operation } from "../../core/cluster/operation.ts";
import { runScript, sh } from "../../core/cluster/shell.ts";

const TimeZones = z.strictObject({ loaded: z.literal("as the system knows them") });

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
  apply: () => [
    // It warns of files that are none. What the server keeps in memory is not found above.
    runScript(
      sh`{ mariadb-tzinfo-to-sql --skip-write-binlog /usr/share/zoneinfo 2>/dev/null; echo 'FLUSH LOCAL TABLES time_zone_name;'; } | mariadb mysql`,
    ),
  ],
});

/** What sites ask a server by name. */
export const knownTimeZones = desiredItem(timeZones, { loaded: "as the system knows them" });
