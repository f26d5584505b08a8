import { formatHeading, formatLegend, formatMismatch, judgeNode, markLine } from "#core/cards/diff-hunks.ts";
import type { Node } from "#core/cluster/cluster.ts";
import type { Observed } from "#core/cluster/fact.ts";
import { nameSome } from "#core/util/format.ts";
import type { DatabaseVariables } from "../ops/facts/database-variables.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { createAlert, checkResult, type Alert, type DetailedCheckResult } from "#cluster/observation/alert.ts";

/**
 * The MariaDB variables, with their required values, on which the guarantee that no acknowledged write is lost depends.
 */
export const durableSettings: Readonly<Record<string, string>> = {
  binlog_format: "ROW",
  gtid_strict_mode: "ON",
  innodb_flush_log_at_trx_commit: "1",
  log_slave_updates: "ON",
  relay_log_recovery: "ON",
  rpl_semi_sync_master_wait_point: "AFTER_SYNC",
  rpl_semi_sync_slave_enabled: "ON",
  sync_binlog: "1",
};

/**
 * Patterns for the names of the MariaDB variables that may differ between the two database servers without an alert.
 */
const mayDiffer: readonly RegExp[] = [
  // Variables that identify the server.
  /^(hostname|server_id|server_uid|auto_increment_offset|gtid_domain_id|report_host|wsrep_node_name)$/,
  // Names of files that MariaDB derives from the host name.
  /^(general_log_file|pid_file|relay_log_basename|relay_log_index|relay_log)$/,
  // Variables that depend on whether the server is active or standby, and its GTID positions.
  /^(read_only|event_scheduler|rpl_semi_sync_master_(enabled|timeout|wait_no_slave))$/,
  /^gtid_(binlog_pos|binlog_state|current_pos|slave_pos)$/,
  // Versions of the machine's libraries, which are newer on a rebuilt machine.
  /^version_/,
  // Sizes that depend on the machine's memory.
  /^innodb_buffer_pool_(chunk_)?size|^innodb_log_file_size|^table_(open|definition)_cache/,
  // Settings of parallel replication and of the temporary and undo tablespaces, which a server takes over only at a later start.
  /^slave_parallel_(threads|workers|mode)$|^innodb_(temp_data_file_path|undo_tablespaces)$/,
  // Replication filters have an alert of their own, and no chat message may show a password.
  /^replicate_(do|ignore|wild|rewrite)_|password$|_auth$|filekey$/,
];

export interface VariablesReading {
  readonly node: Pick<Node, "name">;
  readonly variables: Observed<DatabaseVariables>;
}

interface Server {
  readonly name: string;
  readonly variables: DatabaseVariables;
}

/**
 * Raises alerts for MariaDB variables that endanger acknowledged writes, or that differ between the two database
 * servers. The keys of the alerts begin with `variables`.
 */
export function checkDatabaseVariables(cluster: string, readings: readonly VariablesReading[]): DetailedCheckResult {
  const servers = readings.flatMap(({ node: { name }, variables }) =>
    variables.known ? [{ name, variables: variables.value }] : [],
  );
  const unread = readings.flatMap(({ node, variables }) => (variables.known ? [] : `${node.name}: ${variables.why}`));
  const [one, other] = servers;
  const found = checkResult(
    ...servers.map((server) => checkDurability(cluster, server)),
    one && other ? compareServers(cluster, one, other) : null,
  );
  return other === undefined ? { ...found, unknown: ["variables"], unknownReasons: unread } : found;
}

function checkDurability(cluster: string, server: Server): Alert | null {
  const names = Object.keys(durableSettings).filter((name) => server.variables[name]?.value !== durableSettings[name]);
  if (names.length === 0) return null;
  return createAlert(
    "variables unsafe",
    { node: server.name },
    {
      title: `${server.name} may lose acknowledged writes, because of ${nameSome(names)}`,
      ...suggestRepair(cluster, [server], names),
      diff: [
        formatHeading(`${server.name}: ${formatLegend()}`),
        ...names.flatMap((name) => formatMismatch(formatSetting(server, name), `${name} = ${durableSettings[name]}`)),
      ],
    },
  );
}

function compareServers(cluster: string, one: Server, other: Server): Alert | null {
  // While the servers run different versions of MariaDB, as during an upgrade, hundreds of defaults differ.
  if (one.variables["version"]?.value !== other.variables["version"]?.value) return null;
  const names = Object.keys({ ...one.variables, ...other.variables }).filter((name) => {
    const both = [one.variables[name], other.variables[name]];
    // MariaDB lowers some defaults, such as thread_cache_size, to the max_connections that it was started with.
    const origins = both.map((variable) => variable?.origin);
    const isComputed = origins.includes("AUTO") && origins.every((from) => from === "AUTO" || from === "COMPILE-TIME");
    const isExempt = isComputed || name in durableSettings || mayDiffer.some((pattern) => pattern.test(name));
    return both[0]?.value !== both[1]?.value && !isExempt;
  });
  if (names.length === 0) return null;
  return createAlert(
    "variables differ",
    {},
    {
      title: `a failover would change ${nameSome(names.toSorted())}`,
      ...suggestRepair(cluster, [one, other], names),
      diff: [formatHeading("MariaDB"), ...names.toSorted().flatMap((name) => formatDifference([one, other], name))],
    },
  );
}

/**
 * Formats one diff line per server for a variable. A value that somebody set with SET GLOBAL is marked as the wrong
 * one.
 */
function formatDifference(servers: readonly Server[], name: string): string[] {
  const nodes = servers.map((server) => server.name);
  const suspects = nodes.filter((_, at) => servers[at]?.variables[name]?.origin === "SQL");
  return servers.map((server) =>
    markLine(judgeNode(server.name, nodes, suspects), `${server.name}: ${formatSetting(server, name)}`),
  );
}

const formatSetting = ({ variables }: Server, name: string): string =>
  `${name} = ${variables[name] === undefined ? "(missing)" : variables[name].value.replaceAll("\n", " ") || "''"}`;

/**
 * Tells the operator how to correct these variables. A restart undoes a SET GLOBAL; a value from an option file that
 * the operator has added must be edited by hand.
 */
function suggestRepair(
  cluster: string,
  servers: readonly Server[],
  names: readonly string[],
): Pick<Alert, "text" | "next"> {
  const changed = servers.find(({ variables }) => names.some((name) => variables[name]?.origin === "SQL"));
  if (changed === undefined) {
    const next = { command: `/cluster plan ${cluster}`, label: "Compare the files" };
    return { text: "The value comes from a file in /etc/mysql. Correct it there, and restart that node.", next };
  }
  const text = `Somebody used SET GLOBAL on ${changed.name}. Restore the old value, or restart that node.`;
  return { text, next: findWayOut("stray", cluster, changed.name) };
}
