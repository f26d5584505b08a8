import { largestFiles } from "#cluster/machine/ops/facts/largest-files.ts";
import { checkDatabaseVariables } from "#cluster/database/checks/database-variables.ts";
import { databaseVariables } from "#cluster/database/ops/facts/database-variables.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { coarseMetrics, metrics, type MetricSample } from "#core/monitoring/metric-history.ts";
import { hourMs, minuteMs } from "#core/util/time-units.ts";
import { certificates } from "#cluster/machine/ops/facts/certificates.ts";
import { clockState } from "#cluster/machine/ops/facts/clock.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { firewallState } from "#cluster/firewall/ops/facts/firewall.ts";
import { hostState } from "#cluster/machine/ops/facts/host.ts";
import { nagiosState } from "#cluster/admin/ops/facts/nagios.ts";
import { restarts } from "#cluster/machine/ops/facts/restarts.ts";
import { rootKeysFact } from "#cluster/machine/ops/facts/root-keys.ts";
import { siteShares } from "#cluster/storage/ops/facts/site-shares.ts";
import { updates } from "#cluster/machine/ops/facts/updates.ts";
import { firewallRules } from "#cluster/firewall/desired/firewall.ts";
import {
  checkCertificates,
  checkSiteCertificates,
  checkStoredCertificates,
  watchedCertificates,
} from "#cluster/health/alerts/certificates.ts";
import { checkApiTokens, findApiTokens } from "#cluster/health/alerts/api-tokens.ts";
import { checkClocks } from "#cluster/machine/checks/clocks.ts";
import { checkClusterDisks } from "#cluster/health/alerts/disks.ts";
import { checkFirewall } from "#cluster/firewall/checks/firewall-alerts.ts";
import { checkHost, type PreviousHostState } from "#cluster/machine/checks/hosts.ts";
import { checkMaintenance } from "#cluster/health/alerts/maintenance.ts";
import { checkNagios } from "#cluster/admin/checks/nagios.ts";
import { checkRootKeys } from "#cluster/machine/checks/root-keys.ts";
import { checkSiteShares } from "#cluster/storage/checks/site-shares.ts";
import { checkPendingRestarts, checkUpdates } from "#cluster/machine/checks/updates.ts";
import type { MonitoredFeature } from "./monitored-feature.ts";
import { recordFreeSpace, type FreeSpace } from "./free-space.ts";
import { periodicCheck, type PeriodicCheck } from "#cluster/observation/periodic-check.ts";
import { checkTables } from "#cluster/database/checks/table-risks.ts";
import { tableRisks } from "#cluster/database/ops/facts/table-risks.ts";
import { checkRoom } from "#cluster/health/alerts/room.ts";
import { listRoomFacts, toRoomReading } from "#cluster/health/room.ts";

/** Changed firewall rules are urgent, and cheap to read. */
const firewall = periodicCheck({
  name: "firewall",
  everyMs: 5 * minuteMs,
  facts: (cluster, node) => [firewallState(firewallRules(cluster, node), cluster.blueprint.firewall?.chains)],
  evaluate: (readings, { cluster }) => ({
    results: readings.map(({ node, observed: [filter] }) => checkFirewall(cluster, node, filter)),
  }),
});

/** A key that an intruder or a former colleague left on a node. */
const rootKeys = periodicCheck({
  name: "root keys",
  everyMs: 5 * minuteMs,
  readExternal: ({ vault }, { blueprint }) => vault.botPublicKeys(blueprint.name),
  facts: () => [rootKeysFact],
  evaluate: (readings, { cluster: { blueprint }, external }) => ({
    results: external.known
      ? readings.map(({ node, observed: [keys] }) => checkRootKeys(node.name, keys, external.value, blueprint))
      : [{ alerts: [], unknown: ["root-key"] }],
  }),
});

/** A runaway log can fill a small disk within minutes. */
const disks = periodicCheck({
  name: "disks",
  everyMs: 2 * minuteMs,
  facts: () => [fileSystems, siteShares, largestFiles("/", true)],
  evaluate: (readings, { cluster, now, before }) => {
    // Only this check writes it.
    const free = recordFreeSpace((before ?? {}) as FreeSpace, readings, now);
    const results = [
      checkClusterDisks(
        cluster,
        readings.map(({ node, observed: [observed, , largest] }) => ({
          node,
          observed,
          series: free[node.name],
          largest: valueIfKnown(largest),
        })),
      ),
      ...readings.map(({ node, observed: [, shares] }) => checkSiteShares(node, shares)),
    ];
    const samples = readings.flatMap(({ node, observed: [found] }): MetricSample[] =>
      (valueIfKnown(found) ?? []).map(({ path, bytes }) => ({
        node: node.name,
        metric: metrics.diskUse(path),
        value: (100 * (bytes.total - bytes.free)) / bytes.total,
      })),
    );
    return { results, samples, keep: free };
  },
});

/** Data grows over weeks. */
const room = periodicCheck({
  name: "room",
  everyMs: 15 * minuteMs,
  readExternal: async ({ vault }, { blueprint }) => (await vault.backups.read(blueprint.name)) !== null,
  facts: (_cluster, node) => listRoomFacts(node),
  evaluate: (readings, { cluster, external }) => {
    const rooms = readings.map(({ node, observed }) => toRoomReading(node, observed));
    const databases = rooms.flatMap(({ files }) => Object.entries(files?.databases ?? {}));
    return {
      samples: databases.map(([node, value]) => ({ node, metric: coarseMetrics.databaseSize, value })),
      results: [external.known ? checkRoom(cluster, rooms, external.value) : { alerts: [], unknown: ["room"] }],
    };
  },
});

const hosts = periodicCheck({
  name: "machines",
  everyMs: minuteMs,
  facts: (_cluster, { role }) => (role === "db" ? ([hostState, databaseVariables] as const) : ([hostState] as const)),
  evaluate: (readings, { cluster, before }) => {
    // Only this check writes it.
    const last = (before ?? {}) as Readonly<Record<string, PreviousHostState>>;
    const results = readings.map(({ node, observed: [host] }) => checkHost(node.name, host, last[node.name] ?? null));
    const known = readings.flatMap(({ node: { name }, observed: [host] }) =>
      host.known ? [{ name, ...host.value }] : [],
    );
    const seen = known.map(({ name, uptimeSeconds, outOfMemory }) => [name, { uptimeSeconds, outOfMemory }] as const);
    const databases = readings.flatMap(({ node, observed: [, variables] }) => (variables ? { node, variables } : []));
    return {
      results: [...results, checkDatabaseVariables(cluster.blueprint.name, databases)],
      samples: known.map(({ name: node, load: value }) => ({ node, metric: "load", value })),
      keep: { ...last, ...Object.fromEntries(seen) },
    };
  },
});

const clocks = periodicCheck({
  name: "clocks",
  everyMs: 5 * minuteMs,
  facts: () => [clockState],
  evaluate: (readings) => {
    const all = readings.map(({ node: { name }, observed: [observed], ...times }) => ({ name, observed, ...times }));
    return { results: [checkClocks(all)] };
  },
});

/** Nagios runs its checks every 30 s. */
const nagios = periodicCheck({
  name: "nagios",
  everyMs: minuteMs,
  facts: (_cluster, { role }) => (role === "admin" ? [nagiosState] : null),
  evaluate: (readings, { cluster }) => ({
    results: readings.map(({ node, observed: [state] }) => checkNagios(node, cluster.nodes, state)),
  }),
});

/** It opens every table. Small tables without a key are left to inspections. */
const tables = periodicCheck({
  name: "tables",
  everyMs: hourMs,
  facts: (_cluster, { role }) => (role === "db" ? [tableRisks] : null),
  evaluate: (readings, { cluster }) => {
    const { alerts, unknown } = checkTables(
      cluster.blueprint.name,
      readings.map(({ observed: [risks] }) => risks),
    );
    return { results: [{ alerts: alerts.filter(({ severity }) => severity !== "info"), unknown }] };
  },
});

/** Nodes update their package lists once a day. */
const packages = periodicCheck({
  name: "updates",
  everyMs: 6 * hourMs,
  facts: () => [updates, restarts],
  evaluate: (readings) => ({
    results: readings.flatMap(({ node: { name }, observed: [pending, outdated] }) => [
      checkUpdates(name, pending),
      checkPendingRestarts(name, outdated),
    ]),
  }),
});

/** Certificates on the nodes and in the bot's store. */
const certificateExpiry = periodicCheck({
  name: "certificates",
  everyMs: 6 * hourMs,
  readExternal: async ({ vault }, { blueprint }) => vault.secrets(blueprint.name),
  facts: (cluster, { role }) => [certificates(watchedCertificates(cluster, role)), clockState],
  evaluate: (readings, { cluster, now, external }) => ({
    results: [
      ...readings.map(({ node: { name }, observed: [held, clock] }) =>
        checkCertificates({ name, clock: clock.known ? clock.value.at : undefined }, held, now),
      ),
      external.known
        ? checkStoredCertificates(cluster.blueprint, external.value, now)
        : { alerts: [], unknown: ["certificate store"] },
    ],
  }),
});

/** Nonet orders and renews certificates itself; people hear of it when something keeps it from that. */
const siteCertificate = periodicCheck({
  name: "site certificate",
  // Somebody may be waiting for it.
  everyMs: minuteMs,
  readExternal: async ({ vault: { sites } }, { blueprint: { name } }) => {
    const [certificates, problems] = await Promise.all([sites.list(name), sites.problems(name)]);
    return { certificates, problems };
  },
  evaluate: (_answers, { cluster, external }) => ({ results: [checkSiteCertificates(cluster.blueprint, external)] }),
});

/** Linode announces maintenance days ahead, except in emergencies. */
const maintenance = periodicCheck({
  name: "maintenance",
  everyMs: 15 * minuteMs,
  readExternal: ({ cloud }, _cluster, context) => cloud.maintenance(context),
  evaluate: (_answers, { cluster, now, external }) => ({ results: [checkMaintenance(cluster, external, now)] }),
});

/** Linode's API tokens end after six months, unless their owner chose otherwise. */
const apiTokens = periodicCheck({
  name: "API tokens",
  everyMs: 6 * hourMs,
  readExternal: async ({ cloud, vault }, _cluster, context) => findApiTokens(cloud, vault.fencing(), context),
  evaluate: (_answers, { cluster, now, external }) => ({
    results: [checkApiTokens(cluster.blueprint.name, external, now)],
  }),
});

const clusterChecks: readonly PeriodicCheck[] = [
  siteCertificate,
  firewall,
  rootKeys,
  disks,
  hosts,
  clocks,
  nagios,
  packages,
  certificateExpiry,
  maintenance,
  apiTokens,
  tables,
  room,
];

/** The checks of the cluster itself, then those of features. */
export const listPeriodicChecks = (features: readonly MonitoredFeature[]): readonly PeriodicCheck[] => [
  ...clusterChecks,
  ...features.flatMap(({ checks = [] }) => checks),
];
