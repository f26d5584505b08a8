// @module-tag full
import { expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { restoredData } from "#features/backups/ops/restored-databases.ts";
import { storeBackups } from "#test/harness/backups/backed-up-cluster.ts";
import { builtStage } from "../main/cluster-harness.ts";

const names = ["blog", "news", "shop", "wiki"];
const sites = names.map((name) => ({ name, domains: [`${name}.example.org`], app: "php" }));
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites }));

test("sites whose live data do not come back are paused and named, and the others are served", async () => {
  await harness.type("/backup enable demo");
  await harness.close();
  await storeBackups(harness.environment, harness.stateDir);
  await harness.reopen();
  await harness.type("/cluster destroy demo");
  harness.resetScript();
  const differs = "The loaded database differs from its source: table `t` has other values.";
  const equal = "Definitions and checksums of all rows were compared with the source and are equal";
  const databases = [
    { name: "site_blog", isEqual: false, message: differs, unknownEvents: [] },
    { name: "site_news", isEqual: true, message: `${equal}, with these exceptions. One.`, unknownEvents: ["tidy"] },
    { name: "site_shop", isEqual: true, message: `${equal}.`, unknownEvents: [] },
    { name: "site_shop_20261222041530", isEqual: false, message: differs, unknownEvents: [] },
  ];
  const events = ["site_wiki", "site_wiki_archive", "site_wikis", "site_news"].map((database) => ({
    database,
    name: "e",
  }));
  harness.script().factsByNode = {
    db1: { "enabled events": events },
    db2: { "load report": { id: "x", at: 1, databases }, "enabled events": events },
    nfs1: { "damaged files": { wiki: "A file is damaged." } },
  };

  const { result } = await harness.type("/cluster restore demo");
  expect(result).toMatchObject({ ok: false, next: [{ command: "/backup status demo" }] });
  expect(result.verdict).toMatch(
    /with its other sites as .* But: Data of blog, shop, and wiki could not be restored\.$/,
  );
  const served = [expect.stringMatching(/UTC$/), "answered with status 200"];
  expect(result.table?.rows).toEqual([
    ["blog", "not restored", "paused"],
    ["news", ...served],
    ["shop", ...served],
    ["wiki", "not restored", "paused"],
  ]);
  expect(result.text?.split("\n").slice(0, 4)).toEqual([
    `blog: Database site_blog was left empty. ${differs} The site is paused, with its jobs, workers and events. Restore it to an earlier time with /site restore demo blog TIME replace, then run /site resume demo blog.`,
    expect.stringMatching(/^news: One\. These events of site_news are disabled, .*: tidy\. Enable/),
    expect.stringMatching(
      /^shop: Database site_shop_20261222041530 was left empty\. .* This database does not serve visitors/,
    ),
    expect.stringMatching(/^wiki: A file is damaged\. The site is paused, /),
  ]);
  const gates = harness.script().changes.filter((change) => change.includes(" pause."));
  expect(gates.toSorted()).toEqual(["lb1", "lb2"].flatMap((lb) => [`${lb} pause.blog.html`, `${lb} pause.wiki.html`]));

  const order = /event_scheduler|held-|cron\.d|site_\w+\.e$| storage$/;
  const changes = harness.script().changes.filter((change) => order.test(change));
  expect(changes.map((change) => change.replace(/^\w+ /, ""))).toEqual([
    "event_scheduler",
    "storage",
    ...names.map((name) => `${name} held-restore`),
    ...changes.filter((change) => /^web\d+ \/etc\/cron\.d/.test(change)).map((change) => change.replace(/^\w+ /, "")),
    ...["blog held-failure", "wiki held-failure", "site_wiki.e", "site_wiki_archive.e", "event_scheduler"],
    ...["news held-restore", "shop held-restore"],
  ]);

  harness.resetScript();
  harness.script().facts = {
    "failure holds": [{ site: "wiki", reason: "failure", events: events.slice(0, 1) }],
    "waiting events": events.slice(0, 1),
  };
  expect((await harness.type("/site resume demo wiki")).result.text).toContain("events run again");
  const resumed = harness.script().changes.filter((change) => order.test(change));
  expect(resumed.map((change) => change.replace(/^\w+ /, ""))).toEqual([
    "site_wiki.e",
    "wiki held-restore",
    "wiki held-failure",
  ]);
  harness.resetScript();
});

test("a time that the backups lack is refused once, and the last restore point is restored on the same machines", async () => {
  await harness.type("/cluster destroy demo");
  const output = "nearest: 1798000000\nThere is a gap.";
  const refusal = new OpsError({ code: "action_failed", node: "db1", message: "python3 failed.", output });
  harness.script().afterChange = (_, changed) =>
    changed.includes(restoredData) ? Promise.reject(refusal) : Promise.resolve();
  const { result, card } = await harness.type("/cluster restore demo");
  expect(result.verdict.match(/There is a gap/g)).toHaveLength(1);
  expect(JSON.stringify(card)).not.toContain("python3");
  expect(harness.script().changes.filter((change) => change.endsWith(" storage"))).toEqual([]);

  const { id } = await harness.machine("db1");
  harness.resetScript();
  const offered = await harness.type(result.next?.[0]?.command ?? "");
  expect(offered.result).toMatchObject({ ok: true, data: { until: 1_798_000_000 } });
  // Nobody has ended its pause since its restore failed.
  expect(offered.result.text).toContain("blog is still paused");
  expect(offered.result.text).not.toContain("wiki is still paused");
  expect(await harness.machine("db1")).toMatchObject({ id });
});
