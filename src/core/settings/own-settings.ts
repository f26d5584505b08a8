import { z } from "zod";
import { roles } from "../cluster/roles.ts";
import { explainProtection, matchesName, type ProtectedNames } from "./setting-names.ts";

// What people add to the packages and settings that Nonet gives a node. These schemas also read stored blueprints, so they must
// not become stricter: a further refusal belongs to `findRefusedSettings`.

const Packages = z.array(z.string().regex(/^[a-z0-9][a-z0-9+.-]*[a-z0-9+]$/, "a package is named like htop"));

/** The key `packages` of a cluster. */
export const OwnPackages = z.partialRecord(z.enum(["all", ...roles]), Packages);

export const protectedVariables: ProtectedNames = {
  "no acknowledged write may be lost": [
    "sync_binlog",
    "innodb_flush_log_at_trx_commit",
    "innodb_flush_method",
    "innodb_doublewrite",
    "rpl_semi_sync*",
    "innodb_force_recovery",
    "default_storage_engine",
    "enforce_storage_engine",
    "relay_log*",
    "debug_no_sync",
  ],
  "both databases must have the same data": [
    "server_id",
    "gtid*",
    "log_bin*",
    "log_basename",
    "log_slave_updates",
    "binlog_format",
    "binlog_row_image",
    "binlog_do_db",
    "binlog_ignore_db",
    "replicate*",
    "slave_skip_errors",
    "slave_exec_mode",
    "slave_start",
    "auto_increment*",
    "wsrep*",
    "sql_log_bin",
    "master_info_file",
    "lower_case_table_names",
  ],
  "the other database and the backups need the binary log": [
    "binlog_expire_logs_seconds",
    "expire_logs_days",
    "max_binlog_total_size",
    "binlog_space_limit",
    "encrypt_binlog",
  ],
  "Pacemaker decides which database is active": [
    "read_only",
    "innodb_read_only",
    "event_scheduler",
    "init_file",
    "init_slave",
    "init_connect",
  ],
  "Nonet and the web servers must reach the database": [
    "bind_address",
    "port",
    "socket",
    "networking",
    "name_resolve",
    "user",
    "datadir",
    "pid_file",
    "unix_socket",
    "grant_tables",
    "plugin_load",
    "plugin_dir",
    "metadata_lock_info",
    "require_secure_transport",
  ],
  "Nonet sets it for the sites": ["max_connections", "slow_query_log*", "log_slow_query", "log_slow_query_file"],
};

const protectedDirectives: ProtectedNames = {
  "requests must go to another web server when one fails": [
    "proxy_next_upstream*",
    "proxy_connect_timeout",
    "proxy_http_version",
    "proxy_intercept_errors",
  ],
  "load balancers and web servers must trust only one another": [
    "proxy_ssl*",
    "proxy_set_header",
    "set_real_ip_from",
    "real_ip*",
    "ssl_certificate*",
    "ssl_verify_client",
  ],
  "sites must stay isolated from each other": [
    "disable_symlinks",
    "root",
    "fastcgi_param",
    "proxy_cache*",
    "fastcgi_cache*",
  ],
  "Nonet reads and shortens the logs": ["access_log", "error_log"],
  "Nonet could not compare that file": ["include"],
};

/** The variable that an option of MariaDB sets: `loose-skip-log-bin` sets `log_bin`. */
export const toVariable = (option: string): string =>
  option
    .toLowerCase()
    .replaceAll("-", "_")
    .replace(/^(?:(?:loose|skip|disable|enable|maximum|autoset)_)+/, "");

/** Refuses each protected name among the keys of a record. */
const refuseProtected =
  (explain: (key: string) => string | undefined) =>
  (settings: object, context: z.RefinementCtx): void => {
    for (const key of Object.keys(settings)) {
      const message = explain(key);
      if (message !== undefined) context.addIssue({ code: "custom", path: [key], message });
    }
  };

/** People copy a value together with the semicolon that ends its line. */
const PastedText = z.string().overwrite((text) => text.replace(/(?: *;)+\s*$/, ""));

/** The key `mariadb` of a cluster. MariaDB also takes the beginning of a name. */
export const DatabaseSettings = z
  .record(
    z.string().regex(/^[a-z][\w-]*$/i, "a setting is named like max_allowed_packet"),
    z.union([
      z.number(),
      z.boolean(),
      PastedText.regex(/^[^\p{C}"\\]*$/u, "a value is one line, without quotation marks and backslashes"),
    ]),
  )
  .superRefine(
    refuseProtected((key) => {
      const variable = toVariable(key);
      return explainProtection(
        protectedVariables,
        key,
        (name) => matchesName(name, variable) || name.startsWith(variable),
      );
    }),
  );
export type DatabaseSettings = z.infer<typeof DatabaseSettings>;

/** A word that cannot end a directive or begin a block. */
const word = String.raw`(?:[^\s\p{C};{}#"'\\]+|"[^\p{C}"\\]*"|'[^\p{C}'\\]*')`;
const Arguments = z.union([
  z.number(),
  z.boolean(),
  PastedText.regex(new RegExp(`^${word}(?: +${word})*$`, "u"), "a value is one line; ; { } and # need quotation marks"),
]);

const Directives = z
  .record(
    z.string().regex(/^[a-z][a-z0-9_]*$/, "a directive is named like keepalive_timeout"),
    z.union([Arguments, z.array(Arguments)]),
  )
  .superRefine(refuseProtected((key) => explainProtection(protectedDirectives, key)));
export type Directives = z.infer<typeof Directives>;

/** The key `nginx` of a cluster. */
export const NginxSettings = z.strictObject({
  lb: Directives.optional().describe("These directives apply on the load balancers."),
  web: Directives.optional().describe("These directives apply on the web servers."),
});
export type NginxSettings = z.infer<typeof NginxSettings>;
export type NginxRole = keyof NginxSettings;
