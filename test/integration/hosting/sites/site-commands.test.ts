// @module-tag full
import { expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { sitePassword, sitePushSecret, siteSecret } from "#core/cluster/secrets.ts";
import { builtStage, titles } from "#test/integration/main/cluster-harness.ts";

const keeper = { name: "alice", key: `ssh-ed25519 ${"A".repeat(68)}`, from: ["198.51.100.0/24"] };
const shop = {
  name: "shop",
  domains: ["shop.example.org"],
  source: { git: "git@git.example.org:shop.git" },
  files: [keeper],
  commands: {
    "clear-cache": { run: ["php", "clear.php"], risk: "reversible" },
    restart: { run: ["php", "restart.php"], risk: "outage" },
    fails: ["php", "broken.php"],
  },
  migrate: [["php", "migrate.php"]],
};
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [shop] }));
const ended = async (text: string) => (await harness.type(text)).result;
const listSites = async () => (await ended("/site status demo")).table?.rows.map(([name]) => name) ?? [];

test("a site is added in chat, served, and says which record it needs", async () => {
  const planned = await harness.type("/site add demo blog Blog.example.org wordpress");
  expect(JSON.stringify(planned.asked[0])).toContain("starting with https://wordpress.org/latest.tar.gz");
  expect(planned.result).toMatchObject({ ok: true, verdict: "demo serves blog at https://blog.example.org" });
  expect(planned.result.text).toContain("Browsers do not trust its certificate");
  expect(titles(planned)).toEqual(expect.arrayContaining(["Set up blog on db1", "Set up blog on web2"]));
  expect(await listSites()).toEqual(["shop", "blog"]);
});

test("what chat added outlives a restart", async () => {
  await harness.close();
  await harness.reopen();
  expect(await listSites()).toEqual(["shop", "blog"]);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
});

test.each([
  ["/site add demo news shop.example.org", "shop.example.org is already a domain of another site"],
  ["/site add demo shop other.example.org", "A site named shop already exists"],
  [
    "/site add demo news news.example.org php http://example.org/site.zip",
    "a site comes from a git repository or an archive",
  ],
  ["/site add demo news not_a_domain", "domain"],
  ["/site run demo shop gone", "Its commands: clear-cache, fails, restart"],
  ["/site deploy demo blog", "blog has no repository"],
  ["/site import demo shop ../../etc/passwd", "an archive is an address"],
])("%s makes no run", async (text, reason) => {
  expect(await harness.refuse(text)).toContain(reason);
});

test.each([
  [true, "tonight", undefined],
  [false, "main", expect.stringContaining("02:00")],
])("with a branch “tonight” (%s), the plan deploys %s, and says when", async (exists, ref, starts) => {
  harness.script().facts = { "repository ref": exists };
  const runId = await harness.start("/site deploy demo shop tonight");
  const question = (await harness.finishRun(runId, ["no"])).asked[0]?.question;
  expect(question?.effect).toContain(`${ref} of ${shop.source.git}`);
  expect(new Map(question?.fields).get("Starts")).toEqual(starts);
  expect(question?.notes.includes("“tonight”")).toBe(exists);
});

test("commands that the configuration names run once, and show what they said", async () => {
  const cleared = await harness.type("/site run demo shop clear-cache");
  expect(cleared.result).toMatchObject({ ok: true, text: "php: done" });
  expect([cleared.result.next, titles(cleared)]).toEqual([[], expect.not.arrayContaining(["Name the copy"])]);
  expect(await ended("/site run demo shop fails")).toMatchObject({
    ok: false,
    verdict: "The command “fails” failed in shop",
  });
  expect(JSON.stringify((await harness.type("/site run demo shop restart")).asked[0])).toContain(
    "as nobody else has permission",
  );
});

test("people take a site along by SFTP, and the plan says who can", async () => {
  const { asked, result } = await harness.type("/site export demo shop");
  expect(JSON.stringify(asked[0])).toContain(
    "For 30 days, alice can download it by SFTP. It includes all passwords and keys in the site's settings, such as its .env.",
  );
  const { text = "", data } = result;
  expect(text).toBe(`Download it with: sftp -P 2022 site-shop@198.18.128.10:export/${(data as { file: string }).file}`);
});

const versionOf = (result: { data?: unknown }) => (result.data as { version: string }).version;

test("an import says what it would bring, switches when that answers, and can be undone", async () => {
  const { asked, result, card } = await harness.type("/site import demo blog old.zip");
  expect(card.nextStep).toBe("No action is needed.");
  expect(JSON.stringify(asked[0])).toMatch(
    /The files come from site\. The database comes from database\.sql\. The imported database has 14 tables\. Its table posts has 212 rows; the live one has 1\. .*The current site stays live until the new one answers/,
  );
  expect(result).toMatchObject({ ok: true, verdict: "Imported old.zip into blog" });
  const [back] = result.next ?? [];
  expect(back).toMatchObject({
    label: "Undo",
    command: expect.stringMatching(/ blog \d{14}$/),
  });
  const undone = await harness.type(back?.command ?? "");
  expect(JSON.stringify(undone.asked[0])).toContain(
    "lacks the writes made since that time to the tables orders (grown by 3 rows) and sessions",
  );
  expect(undone.result.ok).toBe(true);
  expect(back?.command).toContain(versionOf(undone.result));
  const again = await harness.type(back?.command ?? "");
  expect((await harness.readFailure(again.runId))?.message).toContain("has gone live already");
});

test.each([
  ["old.zip", ["rows", "files"]],
  ["old.zip only=database", ["rows"]],
  ["old.zip only=files", ["files"]],
  ["old.sql.gz", ["rows"]],
])("an import of %s and its undo declare the loss of %j, and of nothing else", async (words, kinds) => {
  const imported = await harness.type(`/site import demo blog ${words}`);
  expect((await harness.readPlan(imported.runId))?.losses).toEqual(kinds.map((kind) => ({ kind, site: "blog" })));
  const undone = await harness.type(imported.result.next?.find(({ label }) => label === "Undo")?.command ?? "");
  const since = expect.any(Number);
  expect((await harness.readPlan(undone.runId))?.losses).toEqual(kinds.map((kind) => ({ kind, site: "blog", since })));
  expect(undone.result.ok).toBe(true);
});

test("a test copy loses nothing, and each half of it can go live once", async () => {
  const { runId, result } = await harness.type("/site copy demo blog");
  expect((await harness.readPlan(runId))?.losses ?? []).toEqual([]);
  const command = result.next?.find(({ label }) => label === "Only the files")?.command ?? "";
  const files = await harness.type(command);
  expect((await harness.readPlan(files.runId))?.losses).toMatchObject([{ kind: "files" }]);
  expect((await harness.readFailure((await harness.type(command)).runId))?.message).toContain("has only the database");
  const rest = await harness.type(`/site import demo blog ${versionOf(result)}`);
  expect((await harness.readPlan(rest.runId))?.losses).toMatchObject([{ kind: "rows" }]);
});

test("an archive that cannot be used changes nothing, also when its page fails", async () => {
  const refused = await harness.type("/site import demo blog damaged.zip");
  expect(JSON.stringify(refused.card)).toContain("damaged.zip is damaged, or not all of it has arrived");
  expect([refused.asked, harness.script().changes]).toEqual([[], []]);
  harness.script().facts = { "site answer": { status: 500, complaint: "PHP Fatal error" } };
  const failed = await harness.type("/site import demo blog old.zip");
  expect(JSON.stringify(failed.card)).toContain("No visitor has seen it");
  const installer = "https://blog.example.org/wp-admin/install.php";
  harness.script().facts = { "site answer": { status: 302, complaint: null, location: installer } };
  const empty = await harness.type("/site import demo blog old.zip");
  expect(JSON.stringify(empty.card)).toContain("cannot find its tables");
  expect(harness.script().changes.filter((change) => /^\S+ blog$/.test(change))).toEqual([]);
});

test.each([
  ["https://old.example.org/b.zip?signature=s3cret", "https://old.example.org/b.zip"],
  ["https://cloud.example.org/index.php/s/s3cretToken/download", "https://cloud.example.org/index.php/s"],
])("what lets everybody fetch an archive is in no card and not in the audit log: %s", async (address, name) => {
  const { card, result, asked } = await harness.type(`/site import demo blog ${address}`);
  expect(result).toMatchObject({ ok: true, verdict: `Imported ${name} into blog` });
  const { result: audit } = await harness.ask("/audit export");
  expect(JSON.stringify(audit)).toContain("site import");
  expect(JSON.stringify([card, result, asked, audit])).not.toContain("s3cret");
});

test.each([
  ["two.zip", "mysql/a.sql\nmysql/b.sql"],
  ["account.zip", "a.example/httpdocs\nb.example/httpdocs"],
])("people choose between things of %s that fit equally well", async (archive, text) => {
  const { asked, result } = await harness.type(`/site import demo blog ${archive}`);
  expect(asked).toEqual([]);
  expect(result).toMatchObject({ ok: false, text });
  expect((await ended(result.next?.[1]?.command ?? "")).verdict).toBe(`Imported ${archive} into blog`);
});

test("the address that a site had before can be changed in its data", async () => {
  const moved = await harness.type("/site import demo blog moved.zip");
  const { next = [] } = moved.result;
  expect(JSON.stringify(moved.asked[0])).toContain("Its data refers to old.example.org, not blog.example.org: links");
  expect(next.map(({ label }) => label)).toEqual(["Replace old.example.org in its data", "Undo"]);
  const changed = await harness.type(next[0]?.command ?? "");
  expect(JSON.stringify(changed.asked[0])).toContain("Replaces old.example.org with blog.example.org in its data");
  expect(changed.result.next).toHaveLength(1);
});

test("a site waits for a look before visitors get it", async () => {
  const waits = await ended("/site import demo blog old.zip preview");
  expect(waits.text).toMatch(/Open https:\/\/blog\.example\.org\/\.nonet\/preview\/[0-9a-f]{32} /);
  const switched = await ended(waits.next?.[0]?.command ?? "");
  expect(switched).toMatchObject({ ok: true, data: { version: versionOf(waits) } });
  expect(await ended("/site import demo blog 20200101000000").catch(String)).toMatchObject({ ok: false });
});

test("the plan of an import says what becomes of every file of the archive", async () => {
  const { asked } = await harness.type("/site import demo blog account.zip pages=a.example/httpdocs");
  expect(JSON.stringify(asked)).toContain(
    "The archive has 3113 files (4 kB): 3072 copied to the site (1 kB), 1 loaded as the database (500 B), 40 left out (2 kB). " +
      "Left out: mail/ (40 files, 2 kB), which lies outside the folder of the site.",
  );
});

const holm = { path: "holm", app: "wordpress", files: 3072, bytes: 71e6, into: null };
const dump = { path: "holm.sql", name: "holm", tables: 15, rows: { posts: 201 }, prefix: "wp_", bytes: 1e15 };
test.each([
  [{ site: holm, database: null, free: 17e6 }, "on the storage for the import: 142 MB required, 17 MB free", "nfs 1GB"],
  [{ site: null, database: dump, free: 17e6 }, "on the databases for the import: 2500.0 TB required,", "db PLAN"],
  // A dump alone goes on with the files of today.
  [{ database: { ...dump, bytes: 1 }, site: null, free: 17e6, copied: 71e6 }, "71 MB required, 17 MB free", "nfs 1GB"],
])("room is looked for before anything is copied: %j", async (given, reason, size) => {
  const found = { choices: [], leftOut: [], domain: null, notes: [], refusal: null, now: null, copied: 0, ...given };
  harness.script().facts = { "site look": { state: "done", found } };
  const { card, asked } = await harness.type("/site import demo blog old.zip");
  expect(JSON.stringify(card)).toContain(reason);
  expect(JSON.stringify(card)).toContain(`/cluster scale demo ${size}`);
  expect([asked, harness.script().changes]).toEqual([[], []]);
});

test("a site whose first page takes too long is visited again, before anything is undone", async () => {
  const visits = (slow: number) => {
    let seen = 0;
    harness.script().skipWaits = true;
    harness.script().factsByNode = {
      admin1: {
        get "site answer"() {
          return { status: (seen += 1) > slow ? 200 : 0, complaint: null };
        },
      },
    };
  };
  visits(20);
  expect(await ended("/site import demo blog old.zip")).toMatchObject({
    ok: true,
    verdict: "Imported old.zip into blog",
  });
  visits(Infinity);
  const slow = await ended("/site import demo blog old.zip");
  expect(slow.verdict).toBe("Imported old.zip into blog, but blog.example.org did not answer in time");
  expect(slow.next?.map(({ label }) => label)).toEqual(["Check it again", "Undo"]);
});

test("a copy begins anew when its connection to the database breaks", async () => {
  const output = "mariadb-dump: Got error: 2026: TLS/SSL error: Connection reset by peer when trying to connect";
  let tries = 0;
  harness.script().afterChange = (_target, changed) =>
    changed.some((key) => key.endsWith(".tar.gz")) && (tries += 1) === 1
      ? Promise.reject(new OpsError({ code: "command_failed", message: "It ended with status 2.", output }))
      : Promise.resolve();
  const exported = await harness.type("/site export demo shop");
  expect(exported.result.ok).toBe(true);
  expect(titles(exported)).toContain("Wait for the database on web1");
});

test.each([
  ["/site add demo news news.example.org wordpress", "demo serves news at https://news.example.org", 16],
  ["/site import demo news old.zip", "Imported old.zip into news", 5],
  ["/site remove demo news", "Removed news from demo", 10],
])("%s goes on where the bot was killed", async (text, verdict, changes) => {
  // A new bot for each of the first changes; the command must have that many.
  const runId = await harness.start(text);
  let finished = harness.finishRun(runId);
  let killed = 0;
  for (; killed < changes; killed += 1) {
    const crashed = Promise.withResolvers<"crashed">();
    harness.script().afterChange = () => {
      crashed.resolve("crashed");
      return new Promise(() => undefined);
    };
    const ended = await Promise.race([crashed.promise, finished.then(() => "finished" as const)]);
    if (ended === "finished") break;
    await harness.close();
    harness.script().afterChange = () => Promise.resolve();
    await harness.reopen();
    finished = harness.finishRun(runId);
  }
  expect((await finished).result).toMatchObject({ ok: true, verdict });
  expect(killed).toBe(changes);
});

test("a site is removed with a copy that brings it back, and the next one of its name has other passwords", async () => {
  const readSecrets = async () => {
    const secrets = await harness.vault().secrets("demo");
    const derived = [sitePassword, siteSecret, sitePushSecret].map((make) => make(secrets, "blog").reveal());
    return [...derived, (await harness.vault().deployKey("demo", "blog")).publicKey];
  };
  const before = await readSecrets();
  const removed = await ended("/site remove demo blog");
  expect(removed).toMatchObject({ ok: true, verdict: "Removed blog from demo" });
  const { copy } = removed.data as { copy: string };
  expect(removed.text).toContain(`run /site import demo blog ${copy}`);
  expect(await listSites()).toEqual(["shop"]);
  expect((await ended("/site add demo blog blog.example.org wordpress")).ok).toBe(true);
  const after = await readSecrets();
  expect((await ended(`/site import demo blog ${copy}`)).ok).toBe(true);
  expect(new Set([...before, ...after]).size).toBe(8);
});

test("a site from chat that the configuration describes, too, exists once, and the configuration can protect it", async () => {
  const blog = { name: "blog", domains: ["journal.example.org"], editable: false };
  await harness.close();
  await harness.reopen((blueprint) => Blueprint.parse({ ...blueprint, sites: [shop, blog] }));
  expect(await listSites()).toEqual(["shop", "blog"]);
  expect(JSON.stringify(await ended("/site status demo blog"))).toContain("journal.example.org");
  expect(await harness.refuse("/site remove demo blog")).toContain("nonet.yaml");
});
