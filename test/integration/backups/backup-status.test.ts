// @module-tag full
import { expect, test } from "vitest";
import { findCommand, readOptions } from "#core/command/parser.ts";
import { openRegistry } from "#config/registry/registry.ts";
import {
  backupCareSnapshot,
  backupTestSnapshot,
  type BackupAccess,
  type BackupTest,
} from "#core/cluster/backup-access.ts";
import { siteDatesKind } from "#core/cluster/site-dates.ts";
import { Secret } from "#core/util/secret.ts";
import { toPlain } from "#core/util/text.ts";
import type { BackupNotes } from "#features/backups/ops/facts/backup-notes.ts";
import { aSite } from "#test/harness/fixtures/cluster.ts";
import { freshDir } from "#test/harness/engine.ts";
import { carol, openWatched } from "../monitor/monitored-bot.ts";
import { Blueprint } from "#core/cluster/cluster.ts";

const bucket = (name: string) => ({ bucket: name, accessKey: "key", secretKey: new Secret("secret"), keyId: 1 });
const access: BackupAccess = {
  ...{ endpoint: "https://us-east-1.linodeobjects.com", region: "us-east", lock: "GOVERNANCE" },
  buckets: { databases: bucket("a"), files: bucket("b"), bot: bucket("c") },
  ...{ nodePassword: new Secret("node"), sheetPassword: new Secret("sheet") },
};

const { commands } = await openRegistry(null);
/** Whether people could give a command as it is offered. */
function isComplete(text: string): boolean {
  const parsed = findCommand(text, commands);
  return parsed.command.input.safeParse(readOptions(parsed, ["demo"])).success;
}

/** A cluster that hosts `shop`. `store` says what its nodes noted so many minutes ago. */
async function openShop() {
  const location = { stateDir: freshDir(), databaseUrl: null };
  const watched = await openWatched(location, { blueprint: { sites: [aSite("shop")] } });
  const { nodes, services, clock } = watched;
  const tell = (node: string, notes: () => BackupNotes) => nodes.tell(node, "backup notes", notes);
  return {
    ...watched,
    enable: () => services.vault.backups.save("demo", access),
    store(minutes: number, problem: string | null = null) {
      const until = Math.floor(clock.now() / 1000) - minutes * 60;
      const note = { at: until, problem: null, until, since: until - 86_400 };
      tell("db2", () => ({ copies: note, logs: note }));
      tell("nfs1", () => ({ files: { ...note, problem } }));
    },
    /** Looks until each check had its turn, and says what is open then. */
    async open() {
      await watched.look(2);
      clock.pass(5 * 60_000);
      await watched.look(20);
      return watched.rounds.at(-1)?.open.flatMap(({ key, title }) => (key.startsWith("backup") ? [title] : []));
    },
  };
}

test("sites without backups are a quiet notice, and each status says what to do", async () => {
  const shop = await openShop();
  expect(await shop.result("/backup status demo")).toMatchObject({
    ...{ ok: false, verdict: "The site of demo has no backups.", data: { enabled: false } },
    next: [{ command: "/backup enable demo" }],
  });
  expect(await shop.result("/cluster status demo")).toMatchObject({
    ok: true,
    text: "Missing before production: watchdog, network, certificates, backups, sheet, mail. Run nonet doctor to see what to do.\nLast proven failover: lb, db, and nfs never.",
  });
  const undelete = await shop.result("/backup undelete demo");
  expect(undelete).toMatchObject({ ok: true, verdict: "Nobody has deleted backups of demo" });
  expect(undelete?.next ?? []).toEqual([]);
  expect(await shop.open()).toEqual(["its sites have no backups"]);
  expect(await shop.open()).toEqual(["its sites have no backups"]);
  expect(shop.titles().filter((title) => title?.includes("backups"))).toEqual(["demo: its sites have no backups"]);
  expect((await shop.api.getLastStatus("demo", carol))?.backups).toBeNull();
});

test("the notice ends once backups are declined, without a build", async () => {
  const shop = await openShop();
  expect(await shop.open()).toEqual(["its sites have no backups"]);
  const { clusters } = shop.services;
  await clusters.configure(Blueprint.parse({ ...(await clusters.blueprint("demo")), declined: ["backups"] }));
  await shop.open();
  expect(await shop.open()).toEqual([]);
});

test("says up to when sites can be restored, and what is wrong once a pair falls behind", async () => {
  const shop = await openShop();
  const { clock, services, rounds } = shop;
  await shop.enable();
  shop.store(4);
  const tried: BackupTest = {
    ...{ at: Math.floor(clock.now() / 1000), seconds: 600, problem: null },
    sites: [{ name: "shop", problem: null, since: null, proven: Math.floor(clock.now() / 1000) - 3 * 3600 }],
  };
  await services.snapshots.keep("demo", backupTestSnapshot, tried);
  expect(await shop.result("/backup status demo")).toMatchObject({
    ok: true,
    table: {
      columns: ["site", "saved", "tried"],
      rows: [
        ["shop", "4 min ago", "3 h ago"],
        ["Nonet itself", "–", ""],
      ],
    },
    text: expect.stringContaining("Nobody has confirmed saving the recovery sheet."),
    data: { enabled: true, recoverySheet: null, sites: [{ name: "shop", problem: null }], problems: [] },
  });
  expect(await shop.result("/site status demo")).toMatchObject({
    table: {
      columns: expect.arrayContaining(["saved", "restore tried"]),
      rows: [expect.arrayContaining(["4 min ago", "3 h ago"])],
    },
  });
  expect(await shop.open()).toEqual([]);
  const { backups } = rounds.at(-1) ?? {};
  expect(backups).toMatchObject({ ok: true, recoveryPoints: { bot: null }, proven: expect.any(Number) });

  clock.pass(45 * 60_000);
  shop.store(50, "The bucket is full.");
  // Once is not enough: machines that were off go on within minutes.
  expect(await shop.open()).toEqual([]);
  expect(await shop.open()).toEqual(["the backup of the databases is late", "the backup of the files is late"]);
  const late = await shop.result("/backup status demo");
  expect(late).toMatchObject({
    ok: false,
    text: expect.stringContaining("nfs1 reported: The bucket is full."),
    next: [{ command: "/backup enable demo" }, { command: "/backup test demo" }],
  });
  expect(toPlain((await shop.api.getLastStatus("demo", carol))?.backups)).toMatchObject({
    ok: false,
    text: expect.stringMatching(
      /^the backup of the databases is late; the backup of the files is late; everything up to/,
    ),
  });
});

test("a site that was added after the last backup has none yet, on every screen", async () => {
  const shop = await openShop();
  const readListed = async () => (await shop.api.getOverview(carol)).sites.get("demo")?.[0]?.backedUpAt;
  await shop.enable();
  shop.store(10);
  await shop.services.snapshots.keep("demo", siteDatesKind, { shop: { addedAt: shop.clock.now() } });
  await shop.open();
  expect(await readListed()).toBeNull();
  expect((await shop.result("/site status demo"))?.data).toMatchObject({ sites: [{ recoveryPoint: null }] });
  expect((await shop.result("/backup status demo"))?.data).toMatchObject({
    recoveryPoint: expect.any(String),
    sites: [{ recoveryPoint: null }],
  });

  shop.store(1);
  await shop.open();
  expect(await readListed()).toEqual(expect.any(Number));
});

test("names each gap to the second, and counts what is older than the kept days", async () => {
  const shop = await openShop();
  await shop.enable();
  const now = Math.floor(shop.clock.now() / 1000);
  const [old, first, before, after] = [now - 90 * 86_400, now - 86_400, now - 7200, now - 6900];
  const note = { at: now, problem: null, until: now };
  const stretches: [number, number][] = [
    [old, old],
    [first - 60, before],
    [after, now],
  ];
  shop.nodes.tell("db2", "backup notes", () => ({ logs: { ...note, since: after, stretches } }));
  const ofFiles = [
    [old - 300, old + 600],
    [first, now],
  ];
  shop.nodes.tell("nfs1", "backup notes", () => ({ files: { ...note, since: old - 300, stretches: ofFiles } }));
  const show = (at: number) => `${new Date(at * 1000).toISOString().slice(0, 19).replace("T", " ")} UTC`;
  const result = await shop.result("/backup status demo");
  expect(result?.text).toContain(
    [
      `Databases: any second since ${show(first - 60)}, except for 1 gap.`,
      `Gap: nothing between ${show(before)} and ${show(after)} can be restored.`,
      `Files: every 15 minutes since ${show(first)}.`,
      `Before that: 1 older restore point, the earliest at ${show(old)}.`,
    ].join("\n"),
  );
  const until = new Date(before * 1000).toISOString();
  expect(result?.data).toMatchObject({ stretches: { databases: [{}, { until }, {}], files: [{}, {}] } });
});

const care = { problem: null, deletions: [], deletedSince: null, damage: [], locked: null, until: null, bytes: {} };
const said = ["Something is wrong."];

test.each([
  ["backup databases", 300, null, {}],
  ["backup files", 300, "The key of the bucket does not exist any more.", {}],
  ["backup deletions", 1, null, { deletions: said }],
  ["backup damage", 1, null, { damage: said }],
  ["backup care", 1, null, { problem: "Linode refuses a key.", locked: 0 }],
])("%s is a notice whose command leads on", async (key, minutes, problem, more) => {
  const shop = await openShop();
  await shop.enable();
  const at = Math.floor(shop.clock.now() / 1000);
  await shop.services.snapshots.keep("demo", backupCareSnapshot, { ...care, at, ...more });
  shop.store(minutes, problem);
  await shop.open();
  await shop.open();
  const [notice] = (await shop.engine.notices.open()).filter((one) => one.key === `watch:demo ${key}`);
  const offered = notice?.next.map(({ command }) => command).filter((text) => !text.startsWith("/notices")) ?? [];
  expect(offered.map((text) => [text, isComplete(text)])).toEqual([[expect.any(String), true]]);
  const { ok, next = [] } = (await shop.result("/backup status demo")) ?? { ok: true };
  expect(ok).toBe(false);
  expect(next.map(({ command }) => isComplete(command))).not.toContain(false);
  expect(next.length).toBeGreaterThan(0);
});
