import { checkAddressChange } from "#background/address-change/feature.ts";
import { offerExport } from "#background/region/export-check.ts";
import { comparisonCheck } from "#background/comparison/comparison-check.ts";
import type { CheckResult } from "#cluster/observation/alert.ts";
import { checkApiTokens } from "#cluster/health/alerts/api-tokens.ts";
import { checkCertificates, checkSiteCertificates } from "#cluster/health/alerts/certificates.ts";
import { checkClocks } from "#cluster/machine/checks/clocks.ts";
import { checkDatabaseVariables, durableSettings } from "#cluster/database/checks/database-variables.ts";
import { checkClusterDisks } from "#cluster/health/alerts/disks.ts";
import { checkDrift } from "#cluster/health/alerts/drift.ts";
import { checkFirewall } from "#cluster/firewall/checks/firewall-alerts.ts";
import { checkHost } from "#cluster/machine/checks/hosts.ts";
import { checkMaintenance } from "#cluster/health/alerts/maintenance.ts";
import { checkNagios } from "#cluster/admin/checks/nagios.ts";
import { checkRoom } from "#cluster/health/alerts/room.ts";
import { checkRootKeys } from "#cluster/machine/checks/root-keys.ts";
import { checkSiteShares } from "#cluster/storage/checks/site-shares.ts";
import { checkTables } from "#cluster/database/checks/table-risks.ts";
import { checkPendingRestarts, checkUpdates } from "#cluster/machine/checks/updates.ts";
import { checkValidity, compareSettings } from "#cluster/machine/checks/used-settings.ts";
import type { TableComparison } from "#cluster/database/checks/tables/comparison.ts";
import { firewallRules } from "#cluster/firewall/desired/firewall.ts";
import type { ClockState } from "#cluster/machine/ops/facts/clock.ts";
import type { FileSystem } from "#cluster/machine/ops/facts/file-systems.ts";
import type { HostState } from "#cluster/machine/ops/facts/host.ts";
import { itemStates } from "#cluster/machine/ops/facts/item-states.ts";
import type { NagiosCheck } from "#cluster/admin/ops/facts/nagios.ts";
import { connectionLimit } from "#cluster/database/ops/mariadb.ts";
import type { CloudNotification } from "#core/cluster/cloud-announcements.ts";
import { nodesWith } from "#core/cluster/cluster.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { sharedName } from "#core/cluster/site-certificates.ts";
import { dayMs, hourMs } from "#core/util/time-units.ts";
import { checkUnprotected } from "#features/backups/checks/alerts.ts";
import { checkMail } from "#features/hosting/mail/checks/alerts.ts";
import { describeOverload } from "#features/hosting/traffic/checks/load-alert.ts";
import { checkFailedReadings } from "#monitor/failed-readings.ts";
import { theNode } from "../fixtures/cluster.ts";
import { cluster, start as now, type Fault } from "./stage.ts";

const { blueprint } = cluster;
const { name } = blueprint;
const [db1, web1, web2] = [theNode(cluster, "db1"), theNode(cluster, "web1"), theNode(cluster, "web2")];
const gb = 1e9;

const know = <const T>(value: T) => ({ known: true, value }) as const;
const report =
  (...results: readonly Pick<CheckResult, "alerts">[]): Fault =>
  (stage) =>
    void (stage.found = results.flatMap(({ alerts }) => alerts));

const disk: FileSystem = {
  path: "/",
  device: "/dev/sda",
  bytes: { total: 50 * gb, free: 14 * gb },
  inodes: null,
  writable: "yes",
};
const setDisk = (patch: Partial<FileSystem>) =>
  report(checkClusterDisks(cluster, [{ node: web2, observed: know([{ ...disk, ...patch }]) }]));

function setHost(patch: Partial<HostState>): Fault {
  const before = { uptimeSeconds: 9000, outOfMemory: 0 };
  const host = {
    ...before,
    load: 1,
    processors: 1,
    memoryMb: { total: 1980, available: 900 },
    failed: [],
    kernel: "6.1",
  };
  return report(checkHost("web1", know({ ...host, ...patch }), before));
}

function setClocks(nodes: readonly string[], patch: Partial<ClockState>): Fault {
  const observed = know({ at: now, kept: true, follows: { source: "ntp", seconds: 0, heardAt: now }, ...patch });
  return report(checkClocks(nodes.map((node) => ({ name: node, observed, asked: now, answered: now }))));
}

function setNagios(patch: Partial<NagiosCheck>, { checking = true, nodes = [web1] } = {}): Fault {
  const flags = { checked: true, hard: true, silenced: false, flapping: false };
  const host: NagiosCheck = { ...flags, host: "web1", service: null, state: "ok", message: "", since: 0, last: 1 };
  const state = { now: 1, written: 1, checking, checks: [host, { ...host, ...patch }] };
  return report(checkNagios(theNode(cluster, "admin1"), nodes, know(state)));
}

/** Somebody inserts a rule on db1. */
export function addRule(rule: string, where: "running" | "saved" = "running"): Fault {
  const declared = firewallRules(cluster, db1);
  const changed = { ...declared, v4: declared.v4.replace(/^-A INPUT/m, `${rule}\n$&`) };
  return report(
    checkFirewall(cluster, db1, know({ declared, running: declared, saved: declared, others: [], [where]: changed })),
  );
}

/** A variable of MariaDB, with its value and origin on db1 and on db2. */
export function setVariable(variable: string, ...both: readonly (readonly [value: string, origin: string])[]): Fault {
  const usual = Object.fromEntries(
    Object.entries(durableSettings).map(([key, value]) => [key, { value, origin: "CONFIG" }]),
  );
  const readings = both.map(([value, origin], at) => ({
    node: { name: `db${at + 1}` },
    variables: know({ ...usual, [variable]: { value, origin } }),
  }));
  return report(checkDatabaseVariables(name, readings));
}

function setComparison(patch: Partial<TableComparison>): Fault {
  const last = { at: now, active: "db1", standby: "db2", identical: 40, different: [], uncompared: [], ...patch };
  return report(
    ...comparisonCheck.evaluate([], { cluster, now, before: null, external: know([last, undefined]) }).results,
  );
}

function announce(nodes: readonly string[], ...notifications: readonly CloudNotification[]): Fault {
  const work = { type: "reboot", started: false, at: now + 20 * hourMs, reason: "Host kernel upgrade" };
  const maintenance = nodes.map((node) => ({ ...work, nodeId: theNode(cluster, node).linodeId }));
  return report(checkMaintenance(cluster, know({ maintenance, notifications }), now));
}

function refuseCertificate(site: string, problem: string): Fault {
  const problems = new Map([[site, problem]]);
  return report(checkSiteCertificates(blueprint, know({ certificates: new Map(), problems })));
}

function fillWebServers(): Fault {
  const reading = {
    cluster,
    now,
    webs: [],
    uses: [],
    traffic: new Map(),
    advice: {
      direction: "larger",
      role: "web",
      kind: "servers",
      command: `/cluster scale ${blueprint.name} web 4`,
      size: "4 web servers",
      monthlyUsd: 24,
      factor: 2.2,
    } as const,
    hasProblem: false,
    turnsVisitorsAway: false,
    sitesInFile: [],
  };
  return report({
    alerts: [describeOverload(reading, [{ at: now, processors: true, database: false, workers: [] }]).alert],
  });
}

const table = {
  database: "site_shop",
  table: "orders",
  rows: 90_000,
  bytes: gb,
  hasKey: true,
  obstacle: null,
  idsLeft: null,
};
const compared = { name: "site_shop.orders", activeRows: 900, standbyRows: 897, isComplete: true, error: null };
const files = {
  copied: 20 * gb,
  databases: {},
  redoLog: gb,
  free: disk.bytes.free,
  leftovers: { reclone: 0, restore: 0 },
};
const limit = itemStates([desiredItem(connectionLimit, { connections: 300 })]);
const ownFile = { "/etc/nginx/conf.d/debug.conf": "3f2a91c0" };
const update = { name: "openssl", installed: "3.0.15-1", candidate: "3.0.17-1", security: true };
const timeouts = [{ node: "web2", why: "The deadline passed.", times: 3 }];
const mails = [{ site: "shop", state: "waiting" as const, count: 14, since: now - hourMs }];

/** What the periodic checks make of bad readings, by the kind of alert. */
export const periodicFaults = {
  "disk read-only": setDisk({ writable: "lost" }),
  "disk inodes": setDisk({ inodes: { total: 3_000_000, free: 200_000 } }),
  "disk space": setDisk({ bytes: { total: 50 * gb, free: gb } }),
  memory: setHost({ memoryMb: { total: 1980, available: 60 } }),
  query: setHost({ endedSession: { resource: "memory", user: "site_shop" } }),
  oom: setHost({ outOfMemory: 2 }),
  units: setHost({ failed: ["logrotate.service"] }),
  "clock bot": setClocks(["web1", "web2", "db1"], { at: now + 9000 }),
  "clock skew": setClocks(["web1"], { at: now + 9000 }),
  "clock source": setClocks(["web1"], { kept: false }),

  "nagios host": setNagios({ state: "critical", message: "PING CRITICAL - Packet loss = 100%" }),
  "nagios service": setNagios({ service: "Load", state: "warning", message: "load average: 6.1, 5.4, 4.9" }),
  "nagios down": setNagios({}, { checking: false }),
  "nagios unmonitored": setNagios({}, { nodes: [web1, web2] }),
  unchecked: report(checkFailedReadings(name, { disks: { at: now, keep: null, failed: timeouts } })),

  firewall: addRule("-A INPUT -p tcp -m tcp --dport 3306 -j ACCEPT"),
  drift: report(checkDrift(cluster, [{ node: db1, facts: [limit], observed: [know([{ connections: 50 }])] }], [])),
  "settings invalid": report({
    alerts: checkValidity(name, { node: web1, settings: { invalid: { nginx: 'unknown directive "gzipp"' } } }),
  }),
  "settings differ": report({
    alerts: compareSettings(
      name,
      "web",
      [web1, web2].map((node) => ({ node, settings: { file: node === web2 ? ownFile : {} } })),
      () => false,
    ),
  }),
  "variables unsafe": setVariable("sync_binlog", ["0", "SQL"], ["1", "CONFIG"]),
  "variables differ": setVariable("wait_timeout", ["28800", "COMPILE-TIME"], ["60", "SQL"]),
  "tables keyless": report(checkTables(name, [know([{ ...table, hasKey: false }])])),
  "tables ids": report(checkTables(name, [know([{ ...table, idsLeft: 4000 }])])),
  "comparison differs": setComparison({ different: [{ ...compared, verdict: "rows" }] }),
  "comparison incomplete": setComparison({ uncompared: [{ ...compared, verdict: "busy" }] }),
  "retired writes": report({ alerts: [offerExport(name, "us-ord")] }),
  "dns stale": report(
    checkAddressChange(cluster, { formerAddresses: ["203.0.113.7"], stale: ["shop.example.org"], unresolved: [] }),
  ),
  "root key": report(checkRootKeys("web1", know([{ key: web1.hostKey ?? "", comment: "dave@laptop" }]), [], blueprint)),

  room: report(
    checkRoom(
      cluster,
      nodesWith(cluster, "db").map((node) => ({ node, disk, files })),
      false,
    ),
  ),
  updates: report(
    ...cluster.nodes.map((node) => checkUpdates(node.name, know({ ageSeconds: 0, updates: [update], keptBack: 0 }))),
  ),
  restart: report(
    checkPendingRestarts("web1", know({ kernel: { running: "6.1.0-37", newest: "6.1.0-40" }, asked: [], units: [] })),
  ),
  certificate: report(
    checkCertificates(
      { name: "lb1" },
      know({ "site shop": [{ from: now - 82 * dayMs, until: now + 8 * dayMs }] }),
      now,
    ),
  ),
  token: report(checkApiTokens(name, know({ bot: { scopes: [], endsAt: now + 5 * dayMs }, fencing: null }), now)),
  "maintenance pair": announce(["db1", "db2"]),
  maintenance: announce(["db1"]),
  provider: announce([], {
    type: "payment_due",
    severity: "major",
    message: "You have an overdue balance",
    nodeId: null,
    region: null,
    at: null,
  }),
  "backup none": report(checkUnprotected(name, ["shop"])),

  "shared certificate": refuseCertificate(
    sharedName,
    "The certificate in sites.pem does not cover shop.example.org. Replace it and reload Nonet.",
  ),
  "site certificate": refuseCertificate("shop", "shop.example.org points to 203.0.113.9; point it to 198.18.0.10"),
  share: report(checkSiteShares(theNode(cluster, "nfs1"), know([{ site: "shop", usedMb: 5000, limitMb: 5000 }]))),
  mail: report({ alerts: checkMail(blueprint, [{ mails, refusal: "535 Authentication failed" }], now) }),
  load: fillWebServers(),
} satisfies Record<string, Fault>;
