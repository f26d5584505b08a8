import { allFollowed } from "#features/hosting/sites/ops/facts/unfollowed-lines.ts";
import { readState } from "./changes.ts";
import { type DesiredItem } from "#core/cluster/operation.ts";
import { livenessPath } from "#cluster/nginx/desired/nginx.ts";
import { lacksFloatingAddress, nodesWith, type Node } from "#core/cluster/cluster.ts";
import { notObserved } from "#core/cluster/fact.ts";
import type { ProbeName } from "#core/cluster/outage.ts";
import type { ProbeMeasurement } from "#cluster/outage/ops/outage-probe.ts";
import type { NagiosCheck, NagiosState } from "#cluster/admin/ops/facts/nagios.ts";
import type { SiteRequest } from "#features/hosting/sites/ops/facts/site-answer.ts";
import type { BatchQuery } from "#core/cluster/batch-facts.ts";
import type { ArchiveRequest } from "#features/hosting/import/ops/facts/archive-inspection.ts";
import type { TrafficQuery } from "#features/hosting/traffic/ops/facts/site-logs.ts";
import { balancerConfPath } from "#cluster/balancer/ops/facts/nginx-upstreams.ts";
import type { NewestBackups } from "#features/backups/ops/facts/newest-backups.ts";
import { trialName } from "#roles/trial-machine.ts";
import { machineFacts } from "./machine-facts.ts";
import { listeningOn, scanPorts, sourceFor, type ScanTarget } from "./ports.ts";
import type { ProbeQuery } from "#features/hosting/availability/ops/facts/site-probes.ts";
import { checkSites, measureSites, probeSites } from "./availability.ts";
import { backupFacts } from "./backups.ts";
import { clusterFacts, type SimulatedFact } from "./cluster-facts.ts";
import {
  activeNodeOf,
  isRunning,
  statesOf,
  textOf,
  statesOfRole,
  type SimulatedCluster,
  readFromStorage,
} from "./cluster-state.ts";
import { readFlags } from "./gates.ts";
import { listUpstreams, listUsedServers, requestPages } from "./requests.ts";
import {
  copiesOf,
  findPreviewKey,
  listDatabases,
  listFilledDatabases,
  readArchive,
  readRules,
  readStoredContent,
  releaseAnswer,
  releasesOf,
  taskResult,
  versionsOf,
} from "./sites.ts";
import type { CommitQuery } from "#features/hosting/sites/ops/facts/repository-ref.ts";
import type { ReleaseQuery } from "#features/hosting/sites/ops/facts/unfollowed-in-release.ts";
import type { HostQuery } from "#features/hosting/sites/ops/facts/git-host-keys.ts";
import { listHostKeys, lookUpCommit } from "./repositories.ts";
import { readLoad } from "./load.ts";
import { sampleAnswers, trafficAt } from "./traffic.ts";
import { programAnswers } from "./site-commands.ts";
import { usageFacts } from "./usage.ts";
import { readRestoredBackupStart, readRestoredPoint } from "./restore.ts";

/** Route servers open no session until an address is shared. */
const hasBgpSessions = (simulated: SimulatedCluster, node: string): boolean =>
  isRunning(simulated, node, "frr") && !lacksFloatingAddress(simulated.cluster);

const secondsNow = (): number => Math.floor(Date.now() / 1000);

/** What the first machine is asked before there is a cluster. */
export const newMachineAnswers: Readonly<Record<string, () => unknown>> = {
  ready: () => true,
  "image problems": () => [],
  "machine set-up": () => ["a simulated system"],
};

/** All facts that simulated nodes support, by name. */
export const simulatedAnswers: Readonly<Record<string, SimulatedFact>> = {
  ...Object.fromEntries([...clusterFacts, ...machineFacts, ...usageFacts]),
  ...backupFacts,
  together: (simulated, node, query) =>
    (query as readonly BatchQuery[]).map(({ name, query: own, simulate }) => {
      if (simulate !== undefined) return { known: true, value: simulate(node.name) };
      const answer = simulatedAnswers[name];
      if (answer === undefined) return notObserved(`simulated nodes do not support ${name}`);
      return { known: true, value: answer(simulated, node, own) };
    }),
  ...newMachineAnswers,
  "item states": (simulated, node, query) =>
    (query as readonly DesiredItem[]).map(
      (item) =>
        readState(simulated.states.get(node.name) ?? new Map(), item) ?? readFromStorage(simulated, node, item) ?? null,
    ),
  "unit states": (simulated, node, query) =>
    Object.fromEntries(
      (query as readonly string[]).map((unit) => [unit, isRunning(simulated, node.name, unit) ? "active" : "inactive"]),
    ),
  "unit start": (simulated, node, query) => {
    if (!isRunning(simulated, node.name, String(query))) return null;
    const restart = statesOf(simulated, node.name, "restart").find(({ unit }) => unit === query);
    // After a restart, any later time than the stored one will do.
    const started = restart === undefined ? performance.timeOrigin : Date.parse(String(restart["before"])) + 1000;
    return new Date(started).toISOString().replace("T", " ").replace("Z", " UTC");
  },
  "listening ports": (simulated, node) => listeningOn(simulated, node),
  "port scan": (simulated, node, query) =>
    scanPorts(simulated, query as readonly ScanTarget[], (address) =>
      sourceFor(node, address, simulated.cluster.blueprint.network.vlan),
    ),
  "used servers": listUpstreams,
  "balancer configuration": (simulated, node) => textOf(simulated, node.name, balancerConfPath),
  "BGP sessions": (simulated, node) => (hasBgpSessions(simulated, node.name) ? 4 : 0),
  "BGP neighbours": (simulated, node) => {
    const state = hasBgpSessions(simulated, node.name) ? "Established" : "Active";
    return Array.from({ length: 4 }, () => ({ state, holdSeconds: 6, lastError: null }));
  },
  // Load balancers keep a connection open to each server they use.
  connections: (simulated, node, query) =>
    (query as readonly number[]).includes(443)
      ? nodesWith(simulated.cluster, "lb").flatMap((lb) =>
          listUsedServers(simulated, lb).includes(node.privateIp ?? "") ? [lb.privateIp ?? ""] : [],
        )
      : [],
  "recorded spans": measureSites,
  "latest checks": checkSites,
  "site probes": (simulated, node, query) => probeSites(simulated, node, query as ProbeQuery),
  "left out": () => null,
  "site files since": () => ({ count: 0, isPartial: false }),
  "balancer gates": (simulated, node) => readFlags(simulated, node.name),
  "http get": (simulated, node, query) => requestPages(simulated, node, query as { url: string; times: number }),
  "site copies": (simulated, _node, query) => copiesOf(simulated, String(query)),
  "site writes": () => [
    { name: "orders", more: 3 },
    { name: "sessions", more: null },
  ],
  "preview key": (simulated, _node, query) => findPreviewKey(simulated, query as { site: string; version: string }),
  "site versions": (simulated, _node, query) => versionsOf(simulated, String(query)),
  "site databases": (simulated, _node, query) => listDatabases(simulated, String(query)),
  "stored content": (simulated, _node, query) => readStoredContent(simulated, String(query)),
  "filled databases": (simulated, _node, query) => listFilledDatabases(simulated, String(query)),
  "remaining databases": () => [],
  "site look": (_simulated, _node, query) => readArchive(query as ArchiveRequest),
  "newest backups": (): NewestBackups => ({ databases: secondsNow(), files: secondsNow() }),
  "restored point": readRestoredPoint,
  "restored backup start": readRestoredBackupStart,
  "database then": () => "0",
  "restored tables": () => ["wp_options", "wp_posts"],
  "site task": (simulated, node, query) => taskResult(simulated, node.name, String(query)),
  ...programAnswers,
  "domain addresses": (simulated) => [simulated.cluster.floating.lb.address],
  "mail records": () => [],
  "database answer": () => true,
  "skipped jobs": () => [],
  "unfollowed in release": (simulated, _node, query) => readRules(simulated, query as ReleaseQuery),
  "unfollowed lines": () => allFollowed,
  "repository ref": ({ cluster }, _node, ref) => cluster.blueprint.sites.some(({ source }) => source?.ref === ref),
  "git host keys": (_simulated, _node, query) => listHostKeys(query as HostQuery),
  "repository commit": (simulated, _node, query) => lookUpCommit(simulated, query as CommitQuery),
  "site releases": (simulated, _node, query) => releasesOf(simulated, String(query)),
  "releases of sites": (simulated, _node, query) =>
    (query as readonly string[]).map((site) => releasesOf(simulated, site)),
  "served releases": (simulated) =>
    Object.fromEntries(
      simulated.cluster.blueprint.sites.flatMap(({ name }) => {
        const { current } = releasesOf(simulated, name);
        return current === null ? [] : [[name, current]];
      }),
    ),
  load: readLoad,
  "visitor errors": sampleAnswers,
  "site traffic": (simulated, node, query) => trafficAt(simulated, node, query as TrafficQuery),
  "site answer": (simulated, node, query) => {
    const { at, ...asked } = query as SiteRequest;
    // What was restored is what people have.
    const isTrial = node.name === trialName;
    const question = { ...asked, at: isTrial ? { address: simulated.cluster.floating.lb.address } : at };
    const [visitor = node] = isTrial ? nodesWith(simulated.cluster, "admin") : [];
    return releaseAnswer(
      simulated,
      question,
      (url) => requestPages(simulated, visitor, { url, times: 1 })[0]?.status ?? 0,
    );
  },
  "open work": () => [],
  "position reached": () => true,
  "database canary": (simulated) => {
    const rows = statesOfRole(simulated, "web", "database row");
    // The last web server writes it; rows of others are from before a scaling.
    return rows.findLast(({ row }) => row === "canary")?.["text"] ?? "";
  },
  // Files on the shared storage: every web server can read those of the others.
  notes: (simulated, _node, query) =>
    Object.fromEntries(
      nodesWith(simulated.cluster, "web").flatMap((web) =>
        (query as readonly string[]).flatMap((path) => {
          const text = textOf(simulated, web.name, path);
          return text === "" ? [] : [[path, text.trim()]];
        }),
      ),
    ),
  outage: (simulated, node, query) => outageAt(simulated, node, String(query)),
  "nagios checks": (simulated): NagiosState => {
    const now = secondsNow();
    if (!isRunning(simulated, "admin1", "nagios4")) return { now, written: null, checking: false, checks: [] };
    const well = { service: null, checked: true, hard: true, silenced: false, flapping: false } as const;
    const watched = textOf(simulated, "admin1", "/etc/nagios4/nonet.cfg");
    const hosts = [...watched.matchAll(/^define host \{\n[^}]*? host_name (\S+)/gm)].map(([, host = ""]) => host);
    const ping = (host: string) => (simulated.cutOff?.has(host) === true ? "critical" : "ok");
    const checks = hosts.map((host): NagiosCheck => ({
      host,
      ...well,
      state: ping(host),
      message: "simulated",
      since: 0,
      last: now,
    }));
    return { now, written: now, checking: true, checks };
  },
};

/** Simulated changes take no time, so the only outage to be seen is one that still lasts. */
function outageAt(simulated: SimulatedCluster, node: Node, id: string): ProbeMeasurement | null {
  const found = statesOf(simulated, node.name, "outage meter").find((state) => state["id"] === id);
  if (found === undefined) return null;
  const names = (found["probes"] as string[]).flatMap((probe): ProbeName[] =>
    probe.startsWith("page=") ? ["page"] : probe.startsWith("site=") ? ["write", "read"] : ["file"],
  );
  const now = Date.now();
  const calm = {
    from: now,
    to: now,
    asked: 20,
    failed: 0,
    longestGapMs: 0,
    gapCount: 0,
    gaps: [],
    isOpen: false,
    whys: [],
  };
  const rows = names.includes("write") ? { acknowledged: calm.asked, lost: 0, duplicated: 0 } : null;
  const url = `http://${simulated.cluster.floating.lb.address}${livenessPath}`;
  const status = requestPages(simulated, node, { url, times: 1 })[0]?.status ?? 0;
  const failing = { ...calm, failed: 1, isOpen: true, whys: [{ count: 1, why: `status ${status}` }] };
  // Until the balancers are set up, there is no page to lose.
  const isDown = status !== 200 && activeNodeOf(simulated, "lb") !== undefined;
  const probes = names.map((name) => ({ name, ...(name === "page" && isDown ? failing : calm) }));
  return { to: now, heldUpMs: 0, probes, rows };
}
