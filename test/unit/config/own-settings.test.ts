import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { runInEmptyFolder } from "#test/harness/test-run/empty-folder.ts";
import { readConfig } from "#config/config.ts";
import { findRefusedSettings } from "#core/cluster/refused-settings.ts";
import { sftpUserExample } from "#core/settings/sftp-user.ts";

runInEmptyFolder();

const { key } = sftpUserExample;

/** Reads a file whose cluster has this text from line 4 on. */
async function read(text: string, { isInstalled = false } = {}) {
  const folder = await mkdtemp(join(tmpdir(), "nonet-config-"));
  const env = { NONET_CONFIG: join(folder, "nonet.yaml"), NONET_STATE_DIR: folder };
  await writeFile(env.NONET_CONFIG, `clusters:\n  - name: prod\n    operators: [198.51.100.7/32]\n    ${text}\n`);
  if (isInstalled) await writeFile(join(folder, "nonet.home"), "id");
  return readConfig(env, []);
}

test.each([
  ["mariadb: { plugin_innodb_flush_log_at_trx_commit: 0 }", "acknowledged write"],
  ["mariadb: { plugin_innodb_doublewrite: false }", "acknowledged write"],
  ["mariadb: { loose-skip-plugin-innodb-doublew: true }", "acknowledged write"],
  ["mariadb: { transaction_read_only: true }", "Pacemaker"],
  ["mariadb: { skip_ssl: true }", "reach the database"],
  ["mariadb: { proxy_protocol_networks: '*' }", "reach the database"],
  ["mariadb: { slave_max_statement_time: 3 }", "standby"],
  ["mariadb: { slave_run_triggers_for_rbr: ENFORCE }", "same data"],
  ["mariadb: { slave_type_conversions: ALL_LOSSY }", "same data"],
  ["mariadb: { innodb_log_group_home_dir: /var/tmp }", "new node"],
  ["mariadb: { tmpdir: /mnt/fast }", "new node"],
  ["mariadb: { maximum-max-join-size: 1 }", "own sessions"],
  ["mariadb: { max_allowed_packet: 128 }", "1M"],
  ["mariadb: { max_join_size: 1 }", "replication"],
  ["mariadb: { init_rpl_role: SLAVE }", "acknowledged"],
  ["mariadb: { binlog_alter_two_phase: true }", "same data"],
  ["mariadb: { binlog_checksum: NONE }", "same data.*write CRC32"],
  ["mariadb: { slave_sql_verify_checksum: 0 }", "same data"],
  ["mariadb: { skip_slave_sql_verify_checksum: 1 }", "same data"],
  ["mariadb: { enable_binlog_alter_two_phase: OFF }", "same data"],
  ["mariadb: { slave_parallel_mode: optimistic }", "acknowledged"],
  ["mariadb: { max_binlog_stmt_cache_size: 64K }", "same data"],
  ["mariadb: { slave_transaction_retries: 0 }", "at least 10"],
  ["mariadb: { autocommit: false }", "failover"],
  ["mariadb: { plugin_load_add: simple_password_check }", "passwords"],
  ["mariadb: { local_infile: yes }", "write true"],
  ["mariadb: { default_time_zone: Europe/Berlinn }", "not start"],
  ["mariadb: { default_time_zone: US/Eastern }", "not start"],
  ["mariadb: { default_time_zone: +14:00 }", "not start"],
  ["nginx: { web: { expires: 30d } }", "private"],
  ["nginx: { web: { proxy_hide_header: Vary } }", "private"],
  ["nginx: { lb: { expires: max } }", "private"],
  ["nginx: { web: { fastcgi_hide_header: [X-Powered-By, cache-control] } }", "private"],
  ["nginx: { lb: { proxy_hide_header: Vary } }", "private"],
  [`nginx: { web: { add_header: 'Cache-Control "public, no-transform"' } }`, "private"],
  ["nginx: { lb: { worker_connections: 4096 } }", "http block"],
  ["nginx: { lb: { limit_req: zone=a } }", "rate limits"],
  ["nginx: { lb: { limit_req_dry_run: true } }", "rate limits"],
  ["nginx: { lb: { ssl_protocols: [] } }", "empty list"],
  ["nginx: { lb: { ssl_dhparam: /etc/nginx/dh.pem } }", "new node"],
  ["nginx: { lb: { error_page: 404 /404.html } }", "nginx.web"],
  ["nginx: { web: { deny: 203.0.113.7 } }", "nginx.lb"],
  ["nginx: { web: { error_page: 500 502 /50x.html } }", "another web server"],
  ["packages: { all: [ufw] }", "firewall"],
  ["packages: { web: [php8.2.+] }", "pattern"],
  [`rootKeys: [${key.slice(0, -4)}]`, "is truncated"],
  [`rootKeys: [${key.slice(0, 32)}\n      ${key.slice(32)}]`, "is truncated"],
])("%s is refused, and an installation that has it starts with a notice", async (text, reason) => {
  const problem = new RegExp(`line 4: .*${reason}`);
  await expect(read(text)).rejects.toThrow(problem);
  expect((await read(text, { isInstalled: true })).warnings).toEqual([expect.stringMatching(problem)]);
});

test.each([
  ["mariadb: { max-allowed-packet: 1G, max_allowed_packet: 16M }", "same variable"],
  ["mariadb: { innodb_buffer_pool_instances: 8 }", "ignores"],
  ["mariadb: { loose-innodb-thread-concurrency: 8 }", "ignores"],
  ["mariadb: { master_info_repository: TABLE }", "ignores"],
  ["nginx: { lb: { fastcgi_read_timeout: 120 } }", "nginx.web"],
  ["nginx: { lb: { allow: 203.0.113.7 } }", "deny: all"],
  ["nginx: { lb: { proxy_read_timeout: 90 }, web: { fastcgi_read_timeout: 2m } }", "higher limit"],
  ["nginx: { web: { server_tokens: off } }", "nginx.lb"],
  ["nginx: { web: { uwsgi_read_timeout: 90 } }", "that module"],
  ["nginx: { lb: { gzip: off } }", "nginx.web"],
])("%s does nothing, and gets a warning also in a new installation", async (text, reason) => {
  const { warnings, clusters } = await read(text);
  expect(warnings).toEqual([expect.stringMatching(`line 4: .*${reason}`)]);
  expect(clusters.map(findRefusedSettings)).toEqual([[]]);
});

test.each([
  ["nginx: { lb: { client_max_body_size: 100m; } }", { nginx: { lb: { client_max_body_size: "100m" } } }],
  ['nginx: { lb: { client_max_body_size: "100m;" } }', { nginx: { lb: { client_max_body_size: "100m" } } }],
  [`nginx: { lb: { add_header: 'A "b;";' } }`, { nginx: { lb: { add_header: 'A "b;"' } } }],
  ["mariadb: { max_allowed_packet: 128M; }", { mariadb: { max_allowed_packet: "128M" } }],
  ["mariadb: { max_join_size: 18446744073709551615 }", { mariadb: { max_join_size: "18446744073709551615" } }],
  ["mariadb: { default_time_zone: Europe/Berlin }", { mariadb: { default_time_zone: "Europe/Berlin" } }],
  ["mariadb: { default_time_zone: +01:00, tmpdir: /var/tmp }", { mariadb: { default_time_zone: "+01:00" } }],
  ["mariadb: { optimizer_trace: enabled=on }", { mariadb: { optimizer_trace: "enabled=on" } }],
  ["nginx: { web: { expires: -1, add_header: Cache-Control no-store } }", { nginx: { web: { expires: -1 } } }],
  ["packages: { all: [g++] }", { packages: { all: ["g++"] } }],
  [`rootKeys:\n      - |\n        ${key} alice`, { rootKeys: [`${key} alice`] }],
  [
    "firewall: { open: [{ role: db, port: 53/udp, from: 198.51.100.7 }] }",
    { firewall: { open: [{ port: 53, protocol: "udp", from: ["198.51.100.7/32"] }] } },
  ],
  [
    "firewall: { open: [{ role: db, port: 9104/tcp, protocol: TCP, from: [everybody] }] }",
    { firewall: { open: [{ port: 9104, protocol: "tcp", from: ["0.0.0.0/0", "::/0"] }] } },
  ],
  [
    "nginx: { lb: { client_max_body_size: 256m } }\n    sites: [{ name: shop, domains: [shop.example.org], php: { post_max_size: 256M } }]",
    { sites: [{ php: { post_max_size: "256M" } }] },
  ],
])("%s is read as it is meant", async (text, cluster) => {
  expect(await read(text)).toMatchObject({ clusters: [cluster], warnings: [] });
});

test.each([
  "binlog_checksum: CRC32",
  "slave_sql_verify_checksum: 1",
  "loose-slave-sql-verify-checksum: true",
  "binlog_alter_two_phase: OFF",
  "binlog_alter_two_phase: false",
  "autocommit: ON, innodb_page_size: 16K",
])("MariaDB's default %s is accepted in a new installation", async (setting) => {
  const { warnings, clusters } = await read(`mariadb: { ${setting} }`);
  expect([warnings, clusters.map(findRefusedSettings)]).toEqual([[], [[]]]);
});

test.each([
  ["nginx: { lb: { add_header: A b, add_header: C d } }", "as a list"],
  [`rootKeys: ${key} alice`, "between [ and ]"],
  [`rootKeys: ['from="198.51.100.7",no-agent-forwarding ${key}']`, "options like from="],
  ["mariadb:\n      skip-external-locking:", "write true"],
  ["packages: { all: htop vim }", "[htop, vim]"],
  ["firewall: { open: [{ role: db, port: 53/udp, protocol: tcp, from: everybody }] }", "firewall.open.port"],
  ["storageMb: *size", "Unresolved alias"],
])("%s is refused with a hint", async (text, hint) => {
  await expect(read(text)).rejects.toMatchObject({ code: "bad_config", message: expect.stringContaining(hint) });
});

test("a huge file is refused with the limit", async () => {
  await expect(read("#".repeat(1024 ** 2))).rejects.toThrow("is larger than 1 MB");
});

test("of many unknown keys, the first ones and their number are told", async () => {
  const keys = Array.from({ length: 500 }, (_, at) => `key${at}: 1`).join("\n    ");
  await expect(read(keys)).rejects.toThrow(/500 problems.*and 480 more$/s);
});

test("of many problems, the first ones and their number are told", async () => {
  const message = await read(`packages: { all: [${"A,".repeat(500)}] }`).then(() => "", String);
  expect(message).toContain("500 problems");
  expect(message.split("\n")).toHaveLength(22);
});
