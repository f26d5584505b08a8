import { type DrbdState } from "#cluster/storage/ops/facts/drbd.ts";
import { arpReplies } from "#cluster/pair/ops/facts/arp.ts";
import { type Interfaces } from "#cluster/machine/ops/facts/address.ts";
import { expect, test, vi } from "vitest";
import { freshDir } from "#test/harness/engine.ts";
import { features } from "#bot/features.ts";
import { durableSettings } from "#cluster/database/checks/database-variables.ts";
import type { DatabaseVariables } from "#cluster/database/ops/facts/database-variables.ts";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { FirewallState } from "#cluster/firewall/ops/facts/firewall.ts";
import type { PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { listPeriodicChecks } from "#monitor/periodic-checks.ts";
import { failOver, openWatched } from "./monitored-bot.ts";
import { mariadbConf } from "#cluster/database/desired/server-options.ts";

/** Each round has one of the checks that are due. */
const rounds = listPeriodicChecks(features).length;

async function watch() {
  const watched = await openWatched({ stateDir: freshDir(), databaseUrl: null });
  const listCards = () =>
    watched.notifier.messages.flatMap(({ runId, cards }) => (runId === null ? cards.slice(-1) : []));
  async function findCard(words: string) {
    const find = () => listCards().find((card) => JSON.stringify(card).includes(words));
    await watched.notifier.waitUntil(() => find() !== undefined);
    return find();
  }
  const listOpen = () => watched.rounds.at(-1)?.open.map(({ key }) => key);
  /** Five minutes later, each check that is due has its turn. */
  async function lookAgain() {
    watched.clock.pass(5 * 60_000);
    await watched.look(rounds);
  }
  return { ...watched, findCard, listOpen, lookAgain };
}

const withVariable = (name: string, value: string, origin: string) => (all: DatabaseVariables) => ({
  ...all,
  [name]: { value, origin },
});

test("a standby with a replication filter is named with its filter, also after that is gone", async () => {
  const { nodes, look, findCard, listOpen, result } = await watch();
  const filters = ["replicate_wild_ignore_table = pub.t"];
  nodes.tell<DatabaseState>("db2", "database state", (state) => ({ ...state, source: { ...state.source, filters } }));
  await look(2);
  const card = await findCard("db2 cannot take over, because it may lack rows");
  expect(card?.facts).toContainEqual(["error", "it has the replication filter replicate_wild_ignore_table = pub.t"]);
  expect(card?.nextStep).toContain("/repair standby demo");
  nodes.tell<DatabaseState>("db2", "database state", (state) => ({ ...state, wasFiltered: true }));
  await look(2);
  expect(listOpen()).toEqual(["database filtered db2"]);
  expect(await result("/inspect replication demo")).toMatchObject({ ok: false });
});

test("settings that differ between the databases are shown as a diff, and status is not healthy meanwhile", async () => {
  const { nodes, look, findCard, result } = await watch();
  nodes.tell("db1", "database variables", withVariable("time_zone", "+02:00", "SQL"));
  nodes.tell("db2", "database variables", withVariable("time_zone", "SYSTEM", "COMPILE-TIME"));
  await look(rounds);
  const diff = ["  # MariaDB", "- db1: time_zone = +02:00", "+ db2: time_zone = SYSTEM"];
  const card = await findCard("A failover would change time_zone");
  expect(card).toMatchObject({ diff, nextStep: expect.stringContaining("/node reboot demo db1") });
  expect(await result("/inspect replication demo")).toMatchObject({ ok: false, diff });
  expect((await result("/cluster status demo"))?.brief?.verdict).toBe(
    "demo is serving visitors and all 9 nodes are up, but an alert is open: a failover would change time_zone.",
  );
});

test("a newer OpenSSL on a rebuilt database is no alert", async () => {
  const { nodes, look, listOpen } = await watch();
  nodes.tell("db1", "database variables", withVariable("version_ssl_library", "OpenSSL 3.5.6", "COMPILE-TIME"));
  nodes.tell("db2", "database variables", withVariable("version_ssl_library", "OpenSSL 3.5.9", "COMPILE-TIME"));
  await look(rounds);
  expect(listOpen()).toEqual([]);
});

test("a setting that the guarantee rests on is critical, also where both databases have it", async () => {
  const { nodes, look, rounds: seen } = await watch();
  for (const db of ["db1", "db2"]) nodes.tell(db, "database variables", withVariable("sync_binlog", "0", "CONFIG"));
  await look(rounds);
  expect(seen.at(-1)?.open).toMatchObject([
    { key: "variables unsafe db1", severity: "critical" },
    { key: "variables unsafe db2", severity: "critical" },
  ]);
  const declared = mariadbConf({ index: 1, os: "debian12" }).split("\n");
  for (const [name, value] of Object.entries(durableSettings)) expect(declared).toContain(`${name} = ${value}`);
});

test("a constraint that keeps the standby from taking over is named in the second round", async () => {
  const { nodes, look, findCard } = await watch();
  const bans = [{ id: "cli-ban-vip-on-lb2", resource: "vip", node: "lb2" }];
  for (const lb of ["lb1", "lb2"]) nodes.tell<PairStatus>(lb, "pacemaker status", (status) => ({ ...status, bans }));
  await look(2);
  const card = await findCard("lb2 cannot take over");
  expect(card?.facts).toContainEqual(["error", "the constraint cli-ban-vip-on-lb2 keeps vip off it"]);
  expect(card?.actions[0]?.label).toBe("Rejoin lb2");
});

test("a disk that was disconnected by hand makes one alert", async () => {
  const { nodes, look, listOpen } = await watch();
  nodes.tell<DrbdState>("nfs1", "drbd state", (state) => ({
    ...state,
    connection: "WFConnection",
    peerDisk: "Outdated",
  }));
  nodes.tell<DrbdState>("nfs2", "drbd state", (state) => ({ ...state, connection: "StandAlone", disk: "Outdated" }));
  for (const nfs of ["nfs1", "nfs2"])
    nodes.tell<PairStatus>(nfs, "pacemaker status", (status) => ({ ...status, promotable: ["nfs1"] }));
  await look(4);
  expect(listOpen()).toEqual(["storage apart nfs2"]);
});

test("rules that nothing would load are no firewall at boot, and only a build mends that", async () => {
  const { nodes, result } = await watch();
  nodes.tell<FirewallState>("db2", "packet filter", (state) => ({ ...state, lacksLoader: true }));
  nodes.dead.add("web1");
  nodes.machines.set("web1", "offline");
  const found = await result("/inspect iptables demo db2");
  expect(found?.verdict).toContain("db2: no firewall after the next restart");
  // The step for what the card is about comes first.
  expect(found?.next?.map(({ command }) => command)).toEqual(["/cluster build demo", "/node rejoin demo web1"]);
});

test("the alert of a takeover stays while the old node is off, and says what is true once it is back", async () => {
  const watched = await watch();
  const { nodes, look, clock, findCard, listOpen } = watched;
  await look();
  failOver(watched);
  nodes.dead.add("db1");
  nodes.machines.set("db1", "offline");
  await look(2);
  const card = await findCard("db1 is offline at Linode");
  expect(card?.facts).toContainEqual(["as a result", "the active database changed from db1 to db2"]);
  expect(watched.titles()).toEqual(["demo: db1 is offline at Linode"]);
  clock.pass(25 * 3_600_000);
  await look(2);
  expect(listOpen()).toContain("moved db");
});

test("an open card says what is true now, without counting as a repetition", async () => {
  const watched = await watch();
  const { nodes, look, findCard } = watched;
  await look();
  failOver(watched);
  nodes.dead.add("db1");
  nodes.machines.set("db1", "offline");
  await look(2);
  await findCard("db1 is offline at Linode");
  nodes.dead.clear();
  nodes.machines.clear();
  await look(3);
  const card = await findCard("Find out why db1 failed");
  expect(card?.facts.map(([name]) => name)).not.toContain("occurred");
  await look(18);
  expect(await findCard("demo: db1 is back, after")).toMatchObject({ state: "done" });
});

test("what differs from the last build is noticed without a command, and shown as a diff", async () => {
  const { nodes, look, findCard } = await watch();
  nodes.append("lb2", "/etc/nginx/nginx.conf", "oops;");
  nodes.trips.clear();
  await look(rounds);
  expect(nodes.trips.get("lb2")).toBe(rounds);
  const card = await findCard("lb2 differs from the last build in /etc/nginx/nginx.conf");
  expect(card?.diff).toEqual(expect.arrayContaining(["  # lb2: /etc/nginx/nginx.conf", "- oops;"]));
  expect(card?.nextStep).toContain("/cluster build demo");
});

test("a port that is open to the internet is critical, and the title says which", async () => {
  const { nodes, look, findCard } = await watch();
  const opened = (rules: string) => rules.replace(/^(?=-A )/m, "-A INPUT -p tcp -m tcp --dport 3306 -j ACCEPT\n");
  nodes.tell<FirewallState>("db1", "packet filter", (state) => ({
    ...state,
    running: { ...state.running, v4: opened(state.running.v4) },
  }));
  await look(rounds);
  const card = await findCard("demo: db1's database is open to the internet");
  expect(card?.facts).toContainEqual(["severity", "critical"]);
});

test("after a power cut, status begins with the site, then the cause and its risk, and lists the consequences below", async () => {
  const watched = await watch();
  failOver(watched);
  watched.nodes.tell<Interfaces>("db2", "interfaces", (own) => ({
    ...own,
    addresses: [...own.addresses, { nic: "eth1", address: "10.10.0.20" }],
  }));
  // The simulated pair still has its address on db1.
  for (const node of ["lb1", "lb2", "db2"]) watched.nodes.hide(node, arpReplies([]).name);
  watched.nodes.dead.add("db1");
  watched.nodes.machines.set("db1", "offline");
  const status = await watched.result("/cluster status demo");
  expect(status?.brief?.verdict).toMatch(/^The site is up\. demo is degraded: db1 is offline at Linode\. db2 /);
  expect(status?.text).toContain("db1 is unreachable");
});

test("monitoring goes on while nonet.yaml asks for a web server that is not built", async () => {
  const { state, cluster, nodes, look, listOpen } = await watch();
  const { blueprint } = cluster;
  await state.clusters.markApplied(blueprint);
  await state.clusters.configure({
    ...blueprint,
    nodes: { ...blueprint.nodes, web: { ...blueprint.nodes.web, count: 3 } },
  });
  nodes.dead.add("web1");
  await look(2);
  expect(listOpen()).toEqual(["node web1 gone"]);
});

test("checks that keep failing on a node make one alert, and status is not healthy until they pass", async () => {
  const { nodes, look, lookAgain, findCard, listOpen, result } = await watch();
  for (const fact of ["item states", "packet filter"]) nodes.hide("nfs1", fact);
  await look(rounds);
  await lookAgain();
  expect(listOpen()).toEqual([]);
  await lookAgain();
  expect(listOpen()).toEqual(["unchecked"]);
  const card = await findCard("Nonet cannot check firewall and drift on nfs1");
  expect(card?.facts).toContainEqual(["drift on nfs1", "it cannot be read"]);
  expect((await result("/cluster status demo"))?.brief?.verdict).toContain("but an alert is open: Nonet cannot check");
  nodes.dead.add("nfs1");
  await lookAgain();
  expect(listOpen()).toContain("unchecked");
  nodes.heal();
  await look();
  await lookAgain();
  expect(listOpen()).toEqual([]);
});

test("a check that the bot cannot prepare is reported too", async () => {
  const { services, lookAgain, listOpen, findCard } = await watch();
  vi.spyOn(services.vault, "secrets").mockRejectedValue(new Error("the secrets cannot be decrypted"));
  for (let time = 0; time < 3; time += 1) await lookAgain();
  expect(listOpen()).toEqual(["unchecked"]);
  expect(JSON.stringify(await findCard("Nonet cannot check drift"))).toContain("the secrets cannot be decrypted");
});

test("a rare check that failed is repeated after minutes", async () => {
  const { nodes, lookAgain, listOpen } = await watch();
  nodes.hide("lb1", "certificates");
  for (let time = 0; time < 3; time += 1) await lookAgain();
  expect(listOpen()).toEqual(["unchecked"]);
});

test("a check that fails beside a known fault makes no second alert", async () => {
  const { nodes, lookAgain, listOpen } = await watch();
  nodes.tell<DatabaseState>("db2", "database state", (state) => ({ ...state, wasFiltered: true }));
  nodes.hide("db2", "database variables");
  for (let time = 0; time < 4; time += 1) await lookAgain();
  expect(listOpen()).toEqual(["database filtered db2"]);
});
