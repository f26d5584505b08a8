import { describe, expect, it } from "vitest";
import type { BackupTest } from "#core/cluster/backup-access.ts";
import { notObserved } from "#core/cluster/fact.ts";
import { checkBackups, checkUnprotected, type WatchedBackups } from "#features/backups/checks/alerts.ts";
import { judgeBackups, summarizeBackups, type NodeNotes } from "#features/backups/checks/backups.ts";
import type { BackupNote, BackupNotes } from "#features/backups/ops/facts/backup-notes.ts";
import { aCluster, aSite } from "#test/harness/fixtures/cluster.ts";
import { plainText, toPlain } from "#core/util/text.ts";

const cluster = aCluster({ sites: [aSite("shop"), aSite("blog")] });
const now = Date.parse("2026-12-22T12:00:00Z");
const [minute, hour, day] = [60, 3600, 86_400];
const ago = (seconds: number) => now / 1000 - seconds;
const note = (seconds: number, more: Partial<BackupNote> = {}): BackupNote => ({
  ...{ at: ago(seconds), problem: null, until: ago(seconds), since: ago(30 * day) },
  ...more,
});

/** As it usually is: db2 and nfs1 do the work, and their peers did so earlier. */
const usual: Readonly<Record<string, BackupNotes | null>> = {
  db1: { copies: note(9 * day), logs: note(9 * day) },
  db2: { copies: note(10 * hour), logs: note(3 * minute) },
  nfs1: { files: note(8 * minute) },
  nfs2: {},
};
const proven: BackupTest = {
  ...{ at: ago(2 * day), seconds: 700, problem: null },
  sites: ["shop", "blog"].map((name) => ({ name, problem: null, since: null, proven: ago(2 * day) })),
};

const care = {
  ...{ at: ago(hour), problem: null, deletions: [], deletedSince: null, damage: [] },
  locked: ago(hour),
  until: null,
  bytes: {},
};

/** `null` for a node that does not answer. */
function watch(
  notes: Readonly<Record<string, BackupNotes | null>>,
  more: Partial<WatchedBackups> = {},
): WatchedBackups {
  const told = Object.entries({ ...usual, ...notes }).map(([name, value]): NodeNotes => {
    const observed = value === null ? notObserved("no connection") : { known: true as const, value };
    return { node: { name, role: name.startsWith("db") ? "db" : "nfs" }, observed };
  });
  const records = { care, siteDates: {}, test: proven, sheet: { at: ago(day), by: "alice", word: "abcdef" }, ...more };
  const state = judgeBackups(cluster, told, records, undefined);
  return {
    cluster: "prod",
    state,
    now,
    watchedMs: 1.5 * day * 1000,
    gapsKnownUntil: null,
    retentionDays: 30,
    ...records,
  };
}
const found = (backups: WatchedBackups) =>
  checkBackups(backups).alerts.map(({ severity, title }) => `${severity}: ${title}`);

it("is quiet while one node of each pair does its work", () => {
  const backups = watch({});
  expect(checkBackups(backups)).toMatchObject({ alerts: [], unknown: [] });
  expect(plainText(summarizeBackups(backups.state))).toBe(
    "everything up to 2026-12-22 11:52 UTC can be restored, verified by a test restore as of 2026-12-20 12:00 UTC",
  );
  expect(found(watch({ db1: null, nfs2: null }))).toEqual([]);
});

it("gives a site no backup and no restore test from before it was added, also under a name that was used before", () => {
  const listSites = (addedAt: number) => watch({}, { siteDates: { blog: { addedAt } } }).state.sites;
  const shop = { name: "shop", recoveryPoint: ago(8 * minute) * 1000, proven: ago(2 * day) * 1000 };
  expect(listSites(now - 5000)).toMatchObject([shop, { name: "blog", recoveryPoint: null, proven: null }]);
  expect(listSites(ago(hour) * 1000)).toMatchObject([shop, { recoveryPoint: shop.recoveryPoint, proven: null }]);
});

describe("a gap", () => {
  const withGap = (age: number, more: Partial<WatchedBackups> = {}) => {
    const logs = note(minute, {
      stretches: [
        [ago(60 * day), ago(age)],
        [ago(age - minute), ago(minute)],
      ],
    });
    return checkBackups(watch({ db2: { ...usual["db2"], logs } }, more)).alerts.map(({ key }) => key);
  };

  it("raises an alert although a full backup has ended it", () => expect(withGap(hour)).toEqual(["backup gap"]));
  it("raises none while the peer may close it", () => expect(withGap(10 * minute)).toEqual([]));
  it("raises none before the retained days", () => expect(withGap(31 * day)).toEqual([]));
  it("raises none once it is known", () => expect(withGap(hour, { gapsKnownUntil: now - 1000 })).toEqual([]));

  it("takes back the recovery point that was reported before", () => {
    const logs = note(minute, { code: "gap", problem: "A gap.", until: ago(hour) });
    const { state } = watch({ db1: { logs: note(6 * minute) }, db2: { logs } });
    expect(state.recoveryPoint).toBe(ago(hour) * 1000);
  });
});

describe("late backups", () => {
  const failed = (seconds: number, problem: string) => ({ at: ago(minute), problem, until: ago(seconds) });
  it.each([
    ["a failover", { db2: { ...usual["db2"], logs: note(14 * minute) }, nfs1: { files: note(44 * minute) } }, []],
    [
      "20 minutes wake nobody",
      { db2: { ...usual["db2"], logs: note(20 * minute) } },
      ["info: the backup of the databases is late"],
    ],
    ["five hours", { nfs1: { files: note(5 * hour) } }, ["warning: the backup of the files is late"]],
    [
      "the first one fails",
      { nfs1: { files: note(minute, { until: null, problem: "The bucket is full." }) } },
      ["warning: there is no backup of the files yet"],
    ],
    ["the first one is under way", { db1: {}, db2: { logs: note(minute) } }, []],
    [
      "one night without a copy",
      { db2: { ...usual["db2"], copies: note(0, failed(30 * hour, "The bucket is full.")) } },
      ["info: last night's full backup of the databases is missing"],
    ],
  ])("%s", (_, notes, expected) => expect(found(watch(notes, { watchedMs: 20 * hour * 1000 }))).toEqual(expected));

  it("say what the node noted, and what leads on", () => {
    const late = watch({ db2: { ...usual["db2"], logs: note(0, failed(20 * minute, "The bucket is full.")) } });
    expect(toPlain(checkBackups(late).alerts)).toMatchObject([
      {
        text: "Changes since 2026-12-22 11:40 UTC are not backed up. db2 reported: The bucket is full.",
        next: { command: "/backup status prod" },
      },
    ]);
  });

  it("are unknown while the node is silent that may have gone on", () => {
    const silent = checkBackups(watch({ db2: null, nfs1: null, nfs2: null }));
    expect(silent).toMatchObject({ alerts: [], unknown: ["backup databases", "backup files", "backup copies"] });
    const logs = note(0, failed(9 * day, "The key of the bucket does not exist any more."));
    // It would not have tried if the other one did its work.
    const tried = watch({ db2: null, db1: { ...usual["db1"], logs } });
    expect(found(tried)).toContain("warning: the backup of the databases is late");
  });
});

it.each([
  [
    { deletions: ["12 objects of the databases were deleted at 03:12 UTC."] },
    ["critical: someone is deleting backups"],
  ],
  [{ damage: ["The copy of 2026-12-20 cannot be read."] }, ["warning: backups are damaged"]],
  [{ problem: "Linode refuses a key." }, ["info: Nonet cannot maintain the backups"]],
  [{ problem: "Linode refuses a key.", locked: ago(30 * day) }, ["warning: Nonet cannot maintain the backups"]],
  [{ problem: "Linode refuses a key.", locked: ago(34.5 * day) }, ["critical: Nonet cannot maintain the backups"]],
  // It was off until an hour ago.
  [{ at: ago(30 * day), locked: ago(30 * day) }, []],
])("what the bot found in the buckets: %j", (more, expected) =>
  expect(found(watch({}, { care: { ...care, ...more }, watchedMs: hour * 1000 }))).toEqual(expected),
);

it("wants a restore each two weeks, and says which site did not come back", () => {
  const old = { ...proven, sites: proven.sites.map((site) => ({ ...site, proven: ago(15 * day) })) };
  expect(found(watch({}, { test: old }))).toEqual(["warning: no restore has succeeded for two weeks"]);
  // Since the bot is back, it had no time to try.
  expect(found(watch({}, { test: old, watchedMs: hour * 1000 }))).toEqual([]);
  const [shop] = proven.sites;
  const added = { ...proven, sites: shop === undefined ? [] : [shop] };
  expect(found(watch({}, { test: added, watchedMs: 99 * day * 1000 }))).toEqual([]);
  const broken = {
    ...proven,
    sites: [{ name: "shop", problem: "3 rows are missing.", since: ago(day), proven: null }],
  };
  expect(checkBackups(watch({}, { test: broken })).alerts).toMatchObject([
    { title: "shop failed the restore test", text: "shop: 3 rows are missing." },
  ]);
});

it("asks for the recovery sheet after a day", () => {
  expect(found(watch({}, { sheet: null }))).toEqual(["warning: nobody has confirmed saving the recovery sheet"]);
  expect(found(watch({}, { sheet: null, watchedMs: 23 * hour * 1000 }))).toEqual([]);
});

it("says quietly that sites have no backups", () => {
  expect(checkUnprotected("prod", []).alerts).toEqual([]);
  expect(checkUnprotected("prod", ["shop"]).alerts).toMatchObject([
    { severity: "info", next: { command: "/backup enable prod" } },
  ]);
});

it("counts no recovery point of buckets that were left behind", () => {
  const restartedAt = now - minute * 1000;
  const { state } = watch({}, { restartedAt });
  expect(state).toMatchObject({ recoveryPoint: null, proven: null, copies: { until: null }, files: { until: null } });
  const renewed = { db2: { copies: note(30), logs: note(20) }, nfs1: { files: note(10) } };
  expect(watch(renewed, { restartedAt }).state).toMatchObject({ recoveryPoint: now - 20_000, proven: null });
});
