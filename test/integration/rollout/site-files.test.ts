// @module-tag ci
import { rmSync } from "node:fs";
import { afterAll, expect, test } from "vitest";
import type { NodeAccess } from "#bot/bot.ts";
import { stateName } from "#sim/cluster-state.ts";
import { freshDir } from "#test/harness/engine.ts";
import { loadVersion } from "#test/harness/update/old-version.ts";
import { createSite, openSite } from "#test/harness/update/site.ts";

const folder = freshDir();
afterAll(() => rmSync(folder, { recursive: true }));

const listSites = (count: number) =>
  Array.from({ length: count }, (_, at) => ({ name: `shop${at}`, domains: [`shop${at}.example.org`], editable: true }));

/** A built cluster. `type` tells how often a command has called nodes, and how many items it has read there. */
async function openCluster(count: number) {
  const cost = { trips: 0, items: 0 };
  const wrap =
    (access: NodeAccess): NodeAccess =>
    async (...parameters) => {
      const reached = await access(...parameters);
      const connect: typeof reached.connect = (cluster, node) => {
        const target = reached.connect(cluster, node);
        const note = <T>(answer: T, items = 0): T => {
          Object.assign(cost, { trips: cost.trips + 1, items: cost.items + items });
          return answer;
        };
        return {
          ...target,
          check: (items, options) => note(target.check(items, options), items.length),
          apply: (differences, options) => note(target.apply(differences, options)),
          read: (facts, options) => note(target.read(facts, options)),
        };
      };
      return { ...reached, connect };
    };
  const site = createSite(folder);
  const bot = await openSite(await loadVersion(), site, { sites: listSites(count) }, { wrap });
  const type = async (command: string) => {
    Object.assign(cost, { trips: 0, items: 0 });
    const { result } = await bot.type(command);
    expect(result, command).toMatchObject({ ok: true });
    return { ...cost };
  };
  const listFiles = (text: string) =>
    [...site.machines.states.values()]
      .filter((states) => states.has(stateName("file", "/etc/nginx/storage.conf")))
      .flatMap((states) => [...states.keys()])
      .filter((name) => name.startsWith(stateName("file", "/etc/")) && name.includes(text));
  const readPlan = async () => (await bot.type("/cluster plan demo")).result.verdict;
  return { bot, type, listFiles, readPlan, [Symbol.asyncDispose]: () => bot.close() };
}

test("a command for a site costs the same beside 5 and 50 sites, and a build at most ten times as much", async () => {
  const measure = async (count: number) => {
    await using cluster = await openCluster(count);
    const build = await cluster.type("/cluster build demo");
    const add = await cluster.type("/site add demo news news.example.org");
    const change = await cluster.type('/site change demo shop1 php="memory_limit = 256M"');
    const workers = await cluster.type("/site workers demo shop1 7");
    const remove = await cluster.type("/site remove demo shop2");
    expect(await cluster.readPlan()).toMatch(/^No changes/);
    return { build, remove, ofSites: { add, change, workers } };
  };
  const [few, many] = [await measure(5), await measure(50)];
  expect(many.ofSites).toEqual(few.ofSites);
  // The steps of both databases run at once, and each makes sure of the drop on the active one. If both find it due, it is applied and checked twice.
  expect(Math.abs(many.remove.trips - few.remove.trips)).toBeLessThanOrEqual(2);
  expect(Math.abs(many.remove.items - few.remove.items)).toBeLessThanOrEqual(1);
  expect(many.build.items).toBeLessThan(10 * few.build.items);
}, 300_000);

test("a build deletes from web servers the configuration of a site that has left nonet.yaml, and keeps what its data needs", async () => {
  await using cluster = await openCluster(2);
  await cluster.type("/cluster build demo");
  await cluster.bot.restart({ sites: listSites(1) });
  await cluster.type("/cluster build demo");
  expect(new Set(cluster.listFiles("shop1"))).toEqual(
    new Set(["/etc/nonet/sites/shop1", "/etc/nonet/php/shop1/site.ini"].map((path) => stateName("file", path))),
  );
  expect(await cluster.readPlan()).toMatch(/^No changes/);
}, 300_000);
