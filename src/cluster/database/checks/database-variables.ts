import { formatHeading, formatLegend, formatMismatch, judgeNode, markLine } from "../../../core/cards/diff-hunks.ts";
import { identifyAlert } from "../../../core/monitoring/alert-kinds.ts";
import type { Node } from "../../../core/cluster/cluster.ts";
import type { Observed } from "../../../core/cluster/fact.ts";
import { nameSome } from "../../../core/util/format.ts";
import type { DatabaseVariables } from "../ops/facts/database-variables.ts";
import { findWayOut } from "../../observation/ways-out.ts";
import { checkResult, type Alert, type DetailedCheckResult } from "../../observation/alert.ts";

/** What the guarantee against lost writes rests on. */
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

/** All that may differ between the two databases. */
const mayDiffer: readonly RegExp[] = [
  // Which server it is.
  /^(hostname|server_id|server_uid|auto_increment_offset|gtid_domain_id|report_host|wsrep_node_name)$/,
  // Files that are named after it.
  /^(general_log_file|pid_file|relay_log_basename|relay_log_index|relay_log)$/,
  // Its role and position.
  /^(read_only|event_scheduler|rpl_semi_sync_master_(enabled|timeout|wait_no_slave))$/,
  /^gtid_(binlog_pos|binlog_state|current_pos|slave_pos)$/,
  // The libraries of its machine, which are newer on a rebuilt one.
  /^version_/,
  // The memory of its machine.
  /^innodb_buffer_pool_(chunk_)?size|^innodb_log_file_size|^table_(open|definition)_cache/,
  // How it applies transactions and limits temporary tables, which changes with its next start.
  /^slave_parallel_(threads|workers|mode)$|^innodb_temp_data_file_path$/,
  // Filters have an alert of their own, and no card may show a password.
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

/** Whether the two databases would behave alike, and keep what they acknowledge. The keys begin with `variables`. */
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
  return {
    ...identifyAlert("variables unsafe", { node: server.name }),
    severity: "critical",
    title: `${server.name} may lose acknowledged writes, because of ${nameSome(names)}`,
    ...suggestRepair(cluster, [server], names),
    diff: [
      formatHeading(`${server.name}: ${formatLegend()}`),
      ...names.flatMap((name) => formatMismatch(formatSetting(server, name), `${name} = ${durableSettings[name]}`)),
    ],
  };
}

function compareServers(cluster: string, one: Server, other: Server): Alert | null {
  // During an upgrade, hundreds of defaults differ.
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
  return {
    ...identifyAlert("variables differ", {}),
    severity: "warning",
    title: `a failover would change ${nameSome(names.toSorted())}`,
    ...suggestRepair(cluster, [one, other], names),
    diff: [formatHeading("MariaDB"), ...names.toSorted().flatMap((name) => formatDifference([one, other], name))],
  };
}

/** The value that somebody set at run time is the wrong one. */
function formatDifference(servers: readonly Server[], name: string): string[] {
  const nodes = servers.map((server) => server.name);
  const suspects = nodes.filter((_, at) => servers[at]?.variables[name]?.origin === "SQL");
  return servers.map((server) =>
    markLine(judgeNode(server.name, nodes, suspects), `${server.name}: ${formatSetting(server, name)}`),
  );
}

const formatSetting = ({ variables }: Server, name: string): string =>
  `${name} = ${variables[name] === undefined ? "(missing)" : variables[name].value.replaceAll("\n", " ") || "''"}`;

/** A restart ends what was set at run time. Files of people's own are theirs to edit. */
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
  const text = `Somebody used SET GLOBAL on ${changed.name}. Set it back, or restart that node.`;
  return { text, next: findWayOut("stray", cluster, changed.name) };
}
