import { parseSize } from "./nginx-values.ts";
import { protectedVariables, toVariable, type DatabaseSettings } from "./own-settings.ts";
import {
  explainProtection,
  isAmong,
  listNames,
  matchesName,
  toProblems,
  type ProtectedNames,
  type SettingProblem,
} from "./setting-names.ts";

const refusedVariables: ProtectedNames = {
  "no acknowledged write may be lost": listNames(
    "init_rpl_role tc_heuristic_recover slave_parallel_mode sync_frm debug*",
  ),
  "both databases must have the same data": listNames(`
    slave_run_triggers_for_rbr slave_type_conversions slave_ddl_exec_mode secure_timestamp binlog_alter_two_phase
    max_binlog_stmt_cache_size binlog_checksum slave_sql_verify_checksum`),
  "the standby must apply everything that the active database has written": listNames(`
    slave_max_statement_time slave_max_allowed_packet master_retry_count read_binlog_speed_limit`),
  "replication would leave transactions open, whose locks block a failover": listNames("autocommit completion_type"),
  "Pacemaker decides which database is active": listNames("transaction_read_only tx_read_only"),
  "Nonet and the web servers must reach the database": listNames(`
    ssl* proxy_protocol_networks default_password_lifetime max_password_errors old_passwords`),
  "Nonet reads this table of information_schema": listNames("innodb_trx innodb_lock_waits"),
  "Nonet sets it for the sites": listNames("max_user_connections log_output"),
  "a new node could not start with the files that Debian installs": listNames(`
    innodb_page_size innodb_data_file_path innodb_data_home_dir innodb_log_group_home_dir innodb_undo_directory
    aria_block_size aria_log_dir_path basedir chroot ignore_builtin_innodb bootstrap help`),
  "new nodes and restores would lack the key": listNames("innodb_encrypt* aria_encrypt* encrypt_tmp* *key_management*"),
};

const on = ["on", "true", "1"];
const off = ["off", "false", "0"];

/** The refused variables that Nonet leaves at MariaDB's default, and how that is written. People may spell it out. */
const defaultValues = new Map<string, readonly string[]>([
  ["autocommit", on],
  ["binlog_alter_two_phase", off],
  ["binlog_checksum", ["crc32"]],
  ["completion_type", ["no_chain", "0"]],
  ["default_password_lifetime", ["0"]],
  ["innodb_page_size", ["16k", "16384"]],
  ["old_passwords", off],
  ["read_binlog_speed_limit", ["0"]],
  ["secure_timestamp", ["no"]],
  ["slave_ddl_exec_mode", ["idempotent"]],
  ["slave_max_allowed_packet", ["1g", "1073741824"]],
  ["slave_max_statement_time", ["0"]],
  ["slave_run_triggers_for_rbr", ["no"]],
  ["slave_sql_verify_checksum", on],
  ["sync_frm", on],
]);

/** Only under the full name: `skip_` and the like change what a value means. */
function findDefaults(key: string): readonly string[] {
  const name = key.toLowerCase().replaceAll("-", "_");
  return defaultValues.get(name.replace(/^loose_/, "")) ?? [];
}

/** Options of MySQL and of earlier versions, which MariaDB 10.11 accepts with a warning that they do nothing. */
const ignoredVariables = listNames(`
  innodb_adaptive_max_sleep_delay innodb_background_scrub_* innodb_buffer_pool_instances innodb_commit_concurrency
  innodb_concurrency_tickets innodb_file_format innodb_force_load_corrupted innodb_idle_flush_pct innodb_large_prefix
  innodb_lock_schedule_algorithm innodb_locks_unsafe_for_binlog innodb_log_checksums innodb_log_compressed_pages
  innodb_log_files_in_group innodb_log_optimize_ddl innodb_lru_flush_size innodb_page_cleaners
  innodb_purge_rseg_truncate_frequency innodb_replication_delay innodb_rollback_segments innodb_scrub_log*
  innodb_stats_sample_pages innodb_sync_array_size innodb_thread_concurrency innodb_thread_sleep_delay innodb_undo_logs
  bdb binlog_max_flush_queue_time binlog_order_commits binlog_rows_query_log_events default_authentication_plugin
  disconnect_slave_event_count end_markers_in_json log_raw log_throttle_queries_not_using_indexes master_info_repository
  max_long_data_size multi_range_count optimizer_trace_features optimizer_trace_limit optimizer_trace_offset
  rpl_stop_slave_timeout server_id_bits show_compatibility_56 slave_allow_batching slave_checkpoint_*
  slave_pending_jobs_size_max slave_rows_search_algorithms sporadic_binlog_dump_fail super_large_pages
  thread_concurrency timed_mutexes validate_user_plugins`);

/** Variables with two names. */
const aliases = new Map([
  ["log_slow_query_time", "long_query_time"],
  ["tmp_memory_table_size", "tmp_table_size"],
  ["table_cache", "table_open_cache"],
]);

/** The variable behind an option. Those of a plugin, InnoDB among them, may have `plugin_` in front. */
function resolveVariable(option: string): string {
  const variable = toVariable(toVariable(option).replace(/^plugin_(?!load|dir|maturity)/, ""));
  return aliases.get(variable) ?? variable;
}

/** MariaDB also takes the beginning of a name. */
export const setsVariable = (option: string, variable: string): boolean => variable.startsWith(resolveVariable(option));

const isNamedZone = (zone: string): boolean => !/^(?:[+-]|system$)/i.test(zone);

/** `default_time_zone`, unless it is an offset or that of the system. */
export function findNamedZone(settings: DatabaseSettings = {}): string | undefined {
  const zones = Object.entries(settings).filter(([key]) => setsVariable(key, "default_time_zone"));
  return zones.map(([, value]) => String(value)).find(isNamedZone);
}

/** Debian 13 has no old names such as US/Eastern. */
const zoneName =
  /^(?:UTC$|GMT$|(?:Africa|America|Antarctica|Arctic|Asia|Atlantic|Australia|Etc|Europe|Indian|Pacific)\/)/i;

function isTimeZone(zone: string): boolean {
  if (!isNamedZone(zone)) return /^(?:system|[+-](?:0?\d|1[0-2]):[0-5]\d|\+13:00)$/i.test(zone);
  try {
    new Date(0).toLocaleString("en", { timeZone: zone });
    return zoneName.test(zone);
  } catch {
    return false;
  }
}

/** Folders that every node has, and in which MariaDB may write. */
const commonFolder = /^\/(?:tmp|var\/tmp|dev\/shm|var\/lib\/mysql)\/?$/;

function isOnEveryNode(variable: string, path: string): boolean {
  const isLog = /log|_file_path$/.test(variable);
  return commonFolder.test(isLog ? path.replace(/[^/]+$/, "") : path);
}

/** Replication and mariadb-backup open their sessions themselves, and cannot lift these limits. */
const lowestLimits = {
  max_allowed_packet: "1M",
  max_join_size: "1000000",
  max_session_mem_used: "16M",
  slave_transaction_retries: "10",
  tmp_disk_table_size: "16M",
};

function explainValue(key: string, value: string): string | undefined {
  const variable = resolveVariable(key);
  if (setsVariable(key, "default_time_zone") && !isTimeZone(value))
    return `MariaDB would not start with the time zone ${value}; write one like Europe/Berlin, UTC or +01:00`;
  if (/^\.{0,2}\//.test(value) && !isOnEveryNode(variable, value))
    return `a new node would not have ${value}; use /var/tmp or /var/lib/mysql`;
  if (/^y(?:es)?$/i.test(value) && variable !== "updatable_views_with_limit")
    return `MariaDB reads ${value} as off; write true`;
  const [, least] = Object.entries(lowestLimits).find(([name]) => setsVariable(key, name)) ?? [];
  if ((parseSize(value.replace(/b$/i, "")) ?? Infinity) < (parseSize(least) ?? 0))
    return `${value} is too low for replication and backups; write at least ${least}`;
  if (setsVariable(key, "plugin_load_add") && /password_/.test(value))
    return "this plugin would reject the passwords that Nonet generates; remove it";
  return undefined;
}

function explainName(key: string, value: string): string | undefined {
  const defaults = findDefaults(key);
  if (defaults.includes(value.toLowerCase())) return undefined;
  if (/^(?:loose[-_])?maximum[-_]/i.test(key))
    return `${key} cannot be set, because it would limit Nonet's own sessions, too`;

  const matches = (pattern: string) => matchesName(pattern, resolveVariable(key)) || setsVariable(key, pattern);
  const subject = defaults.length === 0 ? key : `${key}: ${value}`;
  const refusal =
    explainProtection(protectedVariables, subject, matches) ?? explainProtection(refusedVariables, subject, matches);
  return refusal === undefined || defaults.length === 0
    ? refusal
    : `${refusal}; remove it, or write ${defaults[0]?.toUpperCase()}`;
}

/** Settings of MariaDB that would have no effect, or harm the cluster. */
export function findDatabaseProblems(settings: DatabaseSettings = {}): SettingProblem[] {
  const keys = Object.keys(settings).toSorted();
  return Object.entries(settings).flatMap(([key, value]) => {
    const path = ["mariadb", key];
    const variable = resolveVariable(key);
    if (isAmong(ignoredVariables, variable)) {
      const message = `MariaDB ignores ${key}, which belongs to MySQL or to an earlier version; remove it`;
      return [{ path, message, isHarmless: true }];
    }
    const twin = keys.find((other) => other < key && resolveVariable(other) === variable);
    return toProblems(path, {
      harm: explainName(key, String(value)) ?? explainValue(key, String(value)),
      noEffect: twin && `${twin} sets the same variable; remove one of them`,
    });
  });
}
