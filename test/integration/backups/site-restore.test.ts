// @module-tag full
import { beforeEach, expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { formatMoment, ownZone } from "#core/util/moment.ts";
import { restoredData } from "#features/backups/ops/restored-databases.ts";
import { aBackupAccess } from "#test/harness/backups/backup-access.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";

const blog = { name: "blog", domains: ["blog.example.org"], app: "wordpress" };
const shop = {
  name: "shop",
  domains: ["shop.example.org"],
  source: { git: "git@git.example.org:shop.git" },
  migrate: [["php", "migrate.php"]],
};
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [blog, shop] }));
const now = Math.floor(Date.now() / 1000);
const month = 30 * 86_400;
/** What nodes have noted: of a month, and of the hour to come. */
const complete = { at: now, problem: null, since: now - month, until: now + 3600 };
const calm = () => {
  harness.resetScript();
  harness.script().facts = { "backup notes": { logs: complete, files: complete } };
};
beforeEach(async () => {
  calm();
  await harness.vault().backups.save("demo", aBackupAccess);
});

type Finished = Awaited<ReturnType<typeof harness.type>>;
const question = ({ asked: [card] }: Finished) => card?.question?.text ?? "";
/** What was changed on databases beside their own data. */
const secondServers = () => harness.script().changes.filter((change) => change.endsWith(restoredData));
const bothTimes = [`db2 ${restoredData}`, `db2 ${restoredData}`];

test("a site comes back beside the one of today, and its plan repeats the moment", async () => {
  const restored = await harness.type("/site restore blog 2 hours ago");
  expect(question(restored)).toMatch(
    /^Restores blog as it was on \w+, \d+ \w+ \d{4}, \d\d:\d\d:\d\d \(.+\), 2 h ago, as a preview\..* The replacement data lacks the writes made since that time to the tables orders \(grown by 3 rows\) and sessions\./,
  );
  expect(question(restored)).toContain("The live site stays as it is until you choose “Go live”");
  expect(restored.result).toMatchObject({
    ok: true,
    verdict: expect.stringMatching(
      /^The backup of \d{4}-.* is ready as a preview of blog; the live site is unchanged$/,
    ),
    next: [{ label: "Go live" }, { label: "Only the database" }, { label: "Only the files" }],
  });
  expect(restored.card.nextStep).toMatch(/: look at the preview\. If it is right, make it live with \/site import /);
  expect(secondServers()).toEqual(bothTimes);
  expect(titles(restored)).toContain("Delete the temporary copy");
  const switched = await harness.type(restored.result.next?.[0]?.command ?? "");
  expect(switched.result.ok).toBe(true);
});

test("it takes the place of the one of today after one more backup, with the approval of an import", async () => {
  const replaced = await harness.type("/site restore demo blog 2 hours ago replace");
  expect(question(replaced)).toContain("as nobody else has permission");
  expect(replaced.asked[0]?.question?.explanation).toContain("The current state is backed up first.");
  expect(replaced.result).toMatchObject({ ok: true, next: [{ label: "Undo" }] });
  expect(replaced.result.verdict).toMatch(/^Restored blog from the backup of \d{4}-.*$/);
  expect(replaced.card.nextStep).toBe("No action is needed.");
  expect(replaced.card.actions.map(({ label }) => label)).toContain("Undo");
  // A terminal has no buttons.
  expect(replaced.card.text).toContain(`${replaced.result.next?.[0]?.command} brings it back.`);
});

test("only a table comes back, into the data and among the files of today", async () => {
  const restored = await harness.type("/site restore blog 2 hours ago table=wp_posts");
  expect(question(restored)).toContain("Restores the table wp_posts of blog as it was");
  expect(question(restored)).toContain(
    "Going live replaces only the table wp_posts; everything else keeps its current data.",
  );
  expect(titles(restored)).toEqual(expect.arrayContaining(["Copy the current data", "Restore the table wp_posts"]));
  expect(titles(restored)).not.toContain("Restore the files");
  expect(restored.result.ok).toBe(true);
});

test.each([
  ["table=wp_posts", [{ kind: "rows", table: "wp_posts" }]],
  ["folder=uploads", [{ kind: "files", folder: "uploads" }]],
  ["only=database", [{ kind: "rows" }]],
  ["only=files", [{ kind: "files" }]],
])("a restore with %s loses that part alone: at once, after a preview, and in its undo", async (option, parts) => {
  const losses = parts.map((part) => ({ ...part, site: "blog", since: expect.any(Number) }));
  const preview = await harness.type(`/site restore blog 2 hours ago ${option}`);
  expect((await harness.readPlan(preview.runId))?.losses ?? []).toEqual([]);
  const replaced = await harness.type(`/site restore blog 2 hours ago replace ${option}`);
  const undone = await harness.type(replaced.result.next?.at(-1)?.command ?? "");
  const later = await harness.type(preview.result.next?.[0]?.command ?? "");
  for (const { runId, result } of [replaced, undone, later])
    expect([result.ok, (await harness.readPlan(runId))?.losses]).toEqual([true, losses]);
});

test("only= beside a table is refused before there is a run", async () => {
  expect(await harness.refuse("/site restore blog 2 hours ago table=wp_posts only=files")).toContain(
    "cannot be combined",
  );
});

test("only a folder comes back, and the database stays the one of today", async () => {
  const restored = await harness.type("/site restore blog 2 hours ago folder=wp-content/uploads");
  expect(titles(restored)).toContain("Restore wp-content/uploads");
  expect(secondServers()).toEqual([]);
  expect(restored.result.ok).toBe(true);
});

test("the second server is ended, too, when the database cannot come back or the run is cancelled", async () => {
  const mistyped = await harness.type("/site restore blog 2 hours ago table=wp_post");
  expect(mistyped.result.verdict).toContain("The site had no table wp_post at that time.");
  expect(mistyped.result.verdict).toContain("It had wp_posts.");
  expect(secondServers()).toEqual(bothTimes);
  calm();
  const id = await harness.start("/site restore blog 2 hours ago");
  harness.script().afterChange = async (_target, changed) => {
    if (changed.includes(restoredData) && secondServers().length === 1) await harness.ask(`/runs cancel ${id}`);
  };
  const { card } = await harness.finishRun(id);
  expect(card.verdict).toContain("cancelled it");
  expect(secondServers()).toEqual(bothTimes);
});

const note = (since: string, until: string) => ({
  at: Date.parse(until) / 1000,
  problem: "The bucket is full.",
  since: Date.parse(since) / 1000,
  until: Date.parse(until) / 1000,
});
const notes = { logs: note("2026-12-01T00:00:00Z", "2026-12-02T00:00:00Z") };

test.each([
  ["blog 2099-01-01 18:00 UTC", "is in the future"],
  ["gone 10:32", "demo has no site gone"],
])("/site restore %s makes no run", async (text, reason) => {
  expect(await harness.refuse(`/site restore ${text}`)).toContain(reason);
});

test.each([
  ["blog 2026-11-30 18:00 UTC", {}, "The earliest is from 2026-12-01 00:00:00 +00:00"],
  ["blog 2026-12-01 18:00 UTC", { files: undefined }, "There is no complete backup of the files yet"],
  ["shop before the last release", {}, "shop has no release"],
])("/site restore %s is refused before anything changes", async (text, more, reason) => {
  harness.script().facts = { "backup notes": { ...notes, files: notes.logs, ...more } };
  const { card, asked } = await harness.type(`/site restore ${text}`);
  expect(JSON.stringify(card)).toContain(reason);
  expect([asked, harness.script().changes]).toEqual([[], []]);
});

test("a moment before a gap is restored, and one in it is refused with the restore points on both sides", async () => {
  const stretches = [
    [now - month, now - 3 * 3600],
    [now - 3600, complete.until],
  ];
  harness.script().facts = { "backup notes": { logs: { ...complete, since: now - 3600, stretches }, files: complete } };
  expect((await harness.type("/site restore blog 4 hours ago")).result.ok).toBe(true);
  const { card } = await harness.type("/site restore blog 2 hours ago");
  const [before, after] = [3, 1].map((hours) => formatMoment({ at: (now - hours * 3600) * 1000, zone: ownZone() }));
  expect(JSON.stringify(card)).toContain(`The nearest restore points are ${before} and ${after}.`);
});

const someFiles = {
  backup: now - 7800,
  uncertain: { count: 3, paths: ["index.php", "style.css"] },
  leftOut: { count: 1, paths: ["uploads/shell.php"] },
};

test("the plan names the files that cannot come back exactly", async () => {
  const sentence =
    /3 files .* backup of \d{4}-.*: index\.php, style\.css,? and 1 more\..* left out: uploads\/shell\.php\./;
  harness.script().facts = { ...harness.script().facts, "inexact files": someFiles };
  expect(question(await harness.type("/site restore blog 2 hours ago"))).toMatch(sentence);
});

test("a restored site that fails its test gets advice for a restore", async () => {
  harness.script().facts = { ...harness.script().facts, "site answer": { status: 500, complaint: null } };
  const { card } = await harness.type("/site restore blog 2 hours ago replace");
  expect(card.verdict).toContain("of the restored site");
  expect(card.nextStep).toContain("restore another time");
  expect(JSON.stringify(card)).not.toContain("archive");
});

test("a moment after the last backup waits for one more, and says why there is none", async () => {
  harness.script().facts = { "backup notes": { ...notes, files: notes.logs } };
  const { card, asked } = await harness.type("/site restore blog 2026-12-02 18:00 UTC");
  expect(JSON.stringify(asked[0])).toContain(
    "The last backup is from 2026-12-02 00:00:00 +00:00, so another one is made first",
  );
  expect(JSON.stringify(card)).toContain("Could not back up the databases. The bucket is full.");
});

test("a moment that the backups have only after one more is worth the wait", async () => {
  const late = { ...complete, until: now - month + 60 };
  harness.script().facts = { "backup notes": { logs: late, files: late } };
  harness.script().afterChange = (_target, changed) => {
    if (changed.includes("files")) harness.script().facts = { "backup notes": { logs: complete, files: complete } };
    else if (changed.includes("logs")) harness.script().facts = { "backup notes": { logs: complete, files: late } };
    return Promise.resolve();
  };
  expect((await harness.type("/site restore blog 2 hours ago")).result.ok).toBe(true);
  expect(harness.script().changes.slice(0, 4).toSorted()).toEqual(["db1 logs", "db2 logs", "nfs1 files", "nfs2 files"]);
});

test("a cluster without backups says how it gets them", async () => {
  await harness.vault().backups.save("demo", null);
  expect(await harness.refuse("/site restore blog 10:32")).toContain("/backup enable demo");
});

test("the moment before the last release is the second in which that began", async () => {
  const { result } = await harness.type("/site deploy demo shop");
  const { release } = result.data as { release: string };
  const restored = await harness.type("/site restore shop before the last release");
  const at = Date.parse(release.replace(/^(.{10})-(..)(..)(..)$/, "$1T$2:$3:$4Z"));
  expect(restored.result.verdict).toContain(`backup of ${formatMoment({ at, zone: ownZone() })} is ready`);
  await harness.type("/site deploy demo shop");
  await harness.type("/site rollback demo shop");
  const { card } = await harness.type("/site restore shop before the last release");
  expect(JSON.stringify(card)).toContain("is ambiguous");
});

test("the card of a deploy that failed leads there where no copy could be made before", async () => {
  harness.script().afterChange = (target, changed) =>
    changed.some((key) => key.includes("/before-"))
      ? Promise.reject(new OpsError({ code: "action_failed", node: target.node, message: "No space left on device." }))
      : Promise.resolve();
  const { result } = await harness.type("/site deploy demo shop broken");
  const back = result.next?.find(({ isOptional }) => isOptional);
  expect(back?.command).toMatch(/^\/site restore demo shop \d{4}-\d\d-\d\d [\d:]{8} [+-][\d:]{5}$/);
  calm();
  expect((await harness.type(back?.command ?? "")).result.ok).toBe(true);
});
