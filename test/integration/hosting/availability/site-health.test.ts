// @module-tag ci
import { expect, test } from "vitest";
import { freshDir, never } from "#test/harness/engine.ts";
import { aSite } from "#test/harness/fixtures/cluster.ts";
import { parseAlertKey, findScope } from "#core/monitoring/alert-kinds.ts";
import { toPlain } from "#core/util/text.ts";
import { checkSiteHealth } from "#features/hosting/availability/checks/site-alerts.ts";
import type { WatchedNodes } from "#test/harness/bot/monitored-nodes.ts";
import type { NodeLoad } from "#cluster/machine/ops/facts/load.ts";
import type { NagiosState } from "#cluster/admin/ops/facts/nagios.ts";
import { confirmedEjections } from "#features/hosting/availability/ops/facts/ejections.ts";
import { latestChecks } from "#features/hosting/availability/ops/facts/recorded-spans.ts";
import { siteProgress, visitorErrors } from "#features/hosting/availability/ops/facts/visitor-errors.ts";
import { flagNames } from "#features/hosting/traffic/ops/flag-files.ts";
import { proveHealthy } from "#features/nights/checks/proofs.ts";
import { openWatched } from "#test/integration/monitor/monitored-bot.ts";

/** shop has answered before; the others are new. */
async function openSites(others = ["blog"], change = async (): Promise<void> => undefined) {
  const blueprint = { sites: ["shop", ...others].map((name) => aSite(name)) };
  const watched = await openWatched({ stateDir: freshDir(), databaseUrl: null }, { blueprint, change });
  const { services, clock, rounds } = watched;
  const { name } = watched.cluster.blueprint;
  await services.availability.addSpans(name, [
    { id: "1", site: "shop", from: 0, to: clock.now(), state: "up", detail: "", intervalMs: 10_000 },
  ]);
  return {
    ...watched,
    name,
    status: () => watched.result(`/cluster status ${name}`),
    listCards: async () => (await watched.engine.notices.open()).filter(({ key }) => !key.includes("backup")),
    listOpen: () =>
      rounds
        .at(-1)
        ?.open.map(({ key }) => key)
        .filter((key) => findScope(parseAlertKey(key)) === "visitors"),
  };
}

test("a site whose pages hang is down for status, alerts and nights, although all units run", async () => {
  const { nodes, look, status, listOpen, rounds, services, cluster } = await openSites();
  expect(await status()).toMatchObject({ ok: true, data: { visitors: "up" } });
  expect(new Set(nodes.trips.values())).toEqual(new Set([1]));

  nodes.failures.set("shop", "no answer");
  expect(await status()).toMatchObject({
    ok: false,
    data: { sites: [{ site: "shop", state: "down" }, { state: "up" }] },
  });
  const context = { services, signal: never, shutdownSignal: never, report: () => undefined };
  expect(await proveHealthy(context, cluster)).toMatchObject({
    code: "in_doubt",
    why: expect.stringContaining("shop"),
  });
  await look();
  expect(rounds.at(-1)).toMatchObject({
    siteHealth: expect.arrayContaining([expect.objectContaining({ site: "shop", state: "down" })]),
    open: [{ key: "site shop down", severity: "critical", told: true }],
  });
  nodes.heal();
  expect(await status()).toMatchObject({ ok: true, next: [] });
  await look();
  expect(listOpen()).toEqual([]);
});

test("an alert about errors names the page and the last change", async () => {
  const { nodes, look, listOpen, engine, failover, name, services, rounds } = await openSites();
  await engine.finished((await engine.start(failover, { cluster: name }, "alice")).runId, never);
  nodes.tell("lb1", "visitor errors", () =>
    visitorErrors([]).parse("shop 1,99/200,99/200,99/200 0,99/99,99/99,99/99 500 /pay.php\n"),
  );
  await look(2);
  expect(listOpen()).toEqual(["site shop errors"]);
  const { alerts } = await checkSiteHealth(services, name, rounds.at(-1)?.siteHealth ?? null);
  expect(toPlain(alerts)).toMatchObject([
    { text: expect.stringContaining("/pay.php"), facts: [["last change", expect.stringContaining("failover")]] },
  ]);
});

test.each([
  ["status 500", "errors"],
  ["no answer", "errors"],
  ["status 502", "up"],
])("one web server with %s has one alert after two rounds", async (failure, visitors) => {
  const { nodes, look, listOpen, status } = await openSites();
  nodes.failures.set("shop web2", failure).set("blog web2", failure);
  await look(2);
  expect(listOpen()).toEqual(["pages web2"]);
  expect(await status()).toMatchObject({ ok: false, data: { visitors } });
});

test("a paused site, empty ones and a single failed check raise nothing", async () => {
  const { nodes, look, listOpen, status } = await openSites(["blog", "wiki", "news"]);
  nodes.failures.set("shop", "status 500").set("blog", "status 403").set("wiki", "status 502");
  nodes.tell("lb1", "balancer gates", () => ({ [flagNames.pause("shop")]: 1 }));
  nodes.tell<object[]>("admin1", "latest checks", (checks) =>
    checks.with(3, { site: "news", state: "down", detail: "status 500" }),
  );
  await look(2);
  expect(listOpen()).toEqual([]);
  expect(await status()).toMatchObject({
    ok: true,
    data: { sites: ["paused", "empty", "empty", "up"].map((state) => ({ state })) },
  });
});

test("without admin1 another node asks, and without any evidence an alert stays", async () => {
  const { nodes, look, listOpen, status, cluster } = await openSites();
  nodes.dead.add("admin1");
  nodes.machines.set("admin1", "offline");
  nodes.failures.set("shop", "status 403");
  await look(3);
  expect(await status()).toMatchObject({
    data: { sites: [{ state: "down", probe: { by: "web1" } }, { state: "up" }] },
  });

  nodes.heal();
  nodes.tell("admin1", "latest checks", () => latestChecks.parse('100\nopen 0 ["1","shop",0,60000,"up","",10000]\n'));
  for (const { name } of cluster.nodes) nodes.hide(name, "site probes");
  await look(2);
  expect(listOpen()).toEqual(["site shop down"]);
  expect(await status()).toMatchObject({ ok: false, data: { visitors: "unknown" } });
});

test("status names a balancer that leaves out a web server, and offers the build", async () => {
  const { nodes, status, name } = await openSites();
  nodes.tell<string[]>("lb1", "used servers", (used) => used.slice(1));
  expect(await status()).toMatchObject({ ok: false, next: [{ command: `/cluster build ${name}` }] });
});

test("a run hides a short outage, and no lasting one", async () => {
  const begun = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<void>();
  const { nodes, look, listOpen, engine, failover, name } = await openSites([], () => (begun.resolve(), ended.promise));
  await engine.start(failover, { cluster: name }, "alice");
  await begun.promise;
  nodes.failures.set("shop", "status 502");
  await look(2);
  const early = listOpen();
  await look(3);
  ended.resolve();
  expect([early, listOpen()]).toEqual([[], ["site shop down"]]);
});

test("200 sites cost one round trip per node, and one of them that is down is found in one round", async () => {
  const { nodes, look, listOpen } = await openSites(Array.from({ length: 199 }, (_, index) => `site${index}`));
  await look();
  expect(new Set(nodes.trips.values())).toEqual(new Set([1]));
  nodes.failures.set("site150", "status 500");
  await look();
  expect(listOpen()).toEqual(["site site150 down"]);
});

function overloadShop(nodes: WatchedNodes, slices = "80/100,80/100,80/100"): void {
  nodes.failures.set("shop", "turned away");
  nodes.tell("lb1", "visitor errors", () => visitorErrors([]).parse(`shop busy ${slices}`));
  nodes.tell("lb1", "site progress", () => siteProgress([]).parse("shop 1 1"));
}

test("a lasting overload is one card with its share and what helps, and forbids all at night but adding a node", async () => {
  const { nodes, look, listOpen, listCards, status, services, cluster, rounds } = await openSites();
  overloadShop(nodes, "80/100,0/20,0/20");
  await look(2);
  expect(await status()).toMatchObject({ ok: false, data: { visitors: "overloaded" } });
  expect(listOpen()).toEqual([]);

  overloadShop(nodes);
  await look(2);
  expect(listOpen()).toEqual(["site shop overloaded"]);

  for (const web of ["web1", "web2"]) nodes.tell<NodeLoad>(web, "load", (load) => ({ ...load, busy: { shop: 100 } }));
  nodes.tell<NagiosState>("admin1", "nagios checks", ({ now }) => {
    const check = { checked: true, hard: true, silenced: false, flapping: false, message: "", since: 0, last: now };
    const hosts = cluster.nodes.map(({ name }) => ({ ...check, host: name, service: null, state: "ok" as const }));
    const site = { ...check, host: "web1", service: "Site", state: "critical" as const };
    return { now, written: now, checking: true, checks: [...hosts, site] };
  });
  await look(24);
  expect(rounds.at(-1)?.open.map(({ key }) => key)).toEqual(expect.arrayContaining(["load", "nagios web1 Site"]));
  const cards = await listCards();
  expect(cards).toMatchObject([{ severity: "critical", title: expect.stringContaining("80 %") }]);
  expect(JSON.stringify(cards)).toContain("/cluster scale");
  const context = { services, signal: never, shutdownSignal: never, report: () => undefined };
  expect(await proveHealthy(context, cluster, true)).toMatchObject({ isProven: true });
  expect(await proveHealthy(context, cluster)).toMatchObject({ isProven: false });

  nodes.tell("lb1", "site progress", () => siteProgress([]).parse("shop 0 1"));
  await look(2);
  expect(listOpen()).toEqual(["site shop down"]);
  expect(await proveHealthy(context, cluster, true)).toMatchObject({ isProven: false });
});

test("an overload covers its errors and unlucky web servers, and outlasts rounds without the balancer", async () => {
  const { nodes, look, listOpen, listCards } = await openSites();
  nodes.failures.set("shop web2", "turned away");
  nodes.tell("lb1", "visitor errors", () =>
    visitorErrors([]).parse("shop 1,9/90,9/90,9/90 0,9/9,9/9,9/9 504 /\nshop busy 9/99,9/99,9/99"),
  );
  await look(2);
  expect(listOpen()).toEqual(["site shop overloaded"]);
  nodes.hide("lb1", "visitor errors");
  await look(2);
  expect(await listCards()).toMatchObject([{ severity: "warning", key: expect.stringContaining("overloaded") }]);
  nodes.heal();
  await look(2);
  expect(await listCards()).toEqual([]);
});

test("a web server that the active balancer keeps ejected is one card that says why, until it is back", async () => {
  const { nodes, look, listOpen, listCards, status } = await openSites();
  const eject = (lb: string, failedTrials: number) => {
    const lines = ["shop", "blog"].map((site) => `${site} web2 errors 1798720000 100 ${failedTrials} 500 0 /cart\n`);
    nodes.tell(lb, "ejections", () => confirmedEjections.parse(`HTTP/1.1 200 OK\r\n\r\n${lines.join("")}`));
  };
  eject("lb1", 0);
  eject("lb2", 3);
  await look(2);
  expect(listOpen()).toEqual([]);

  eject("lb1", 3);
  nodes.failures.set("shop web2", "status 500");
  await look(2);
  expect(listOpen()).toEqual(["pages web2"]);
  expect(JSON.stringify(await listCards())).toContain("/cart");
  const site = { state: "up", servers: [{ node: "web2", ejectedAt: 1_798_720_000_000 }] };
  expect(await status()).toMatchObject({ ok: false, data: { sites: [site, site] } });
  nodes.heal();
  await look(2);
  expect(await listCards()).toEqual([]);
});

const manyNames = Array.from({ length: 49 }, (_, index) => `site${index}`);

test("without admin1's checks, a round requests ten of many sites, and not always the same", async () => {
  const { nodes, look, rounds } = await openSites(manyNames);
  nodes.hide("admin1", "latest checks");
  const asked = new Set<string>();
  for (let round = 0; round < 8; round += 1) {
    await look();
    const known = rounds.at(-1)?.siteHealth?.filter(({ state }) => state === "up") ?? [];
    expect(known).toHaveLength(10);
    for (const { site } of known) asked.add(site);
  }
  expect(asked.size).toBeGreaterThan(10);
});

test("among many sites, an old check that passed does not end an outage", async () => {
  const { nodes, look, listOpen } = await openSites(manyNames);
  nodes.failures.set("shop", "status 500");
  await look();
  nodes.tell("admin1", "latest checks", (checks: object[]) => checks.map((one) => ({ ...one, state: "up" })));
  for (let round = 0; round < 6; round += 1) await look();
  expect(listOpen()).toEqual(["site shop down"]);
});
