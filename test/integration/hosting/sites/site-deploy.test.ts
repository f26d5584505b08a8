// @module-tag ci
import { beforeAll, describe, expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { builtStage, titles } from "#test/integration/main/cluster-harness.ts";

const shop = { name: "shop", domains: ["shop.example.org"], source: { git: "git@git.example.org:shop.git" } };
const crm = {
  name: "crm",
  domains: ["crm.example.org"],
  source: { git: "git@git.example.org:crm.git" },
  migrate: [["php", "migrate.php"]],
  commands: { tidy: ["php", "tidy.php"] },
};
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites: [shop, crm] }));

/** A release is called after the second in which it was begun; on real machines none is over that soon. */
const deploy = async (ref: string, site = "shop") => {
  const second = () => Math.floor(Date.now() / 1000);
  const now = second();
  await expect.poll(second, { interval: 20 }).toBeGreaterThan(now);
  return harness.type(`/site deploy demo ${site} ${ref}`);
};
const sites = async () => (await harness.type("/site status demo")).result;
const current = async () => (await sites()).table?.rows.find(([name]) => name === "shop")?.[3];

test("a site is there before it has code, and says with which key its repository can be read", async () => {
  const result = await sites();
  expect(result).toMatchObject({ ok: true, verdict: "consistent" });
  expect(result.text).toContain("shop was never deployed");
  expect(result.text).toMatch(/Deploy key of shop: ssh-ed25519 AAAA/);
});

test("a release is built once, tried unseen, and served by all web servers", async () => {
  const done = await deploy("");
  expect(done.result).toMatchObject({
    ok: true,
    verdict: expect.stringMatching(/^web1 and web2 serve release \S+ of shop$/),
  });
  expect(titles(done)).toEqual(
    expect.arrayContaining(["Test the release on web2", "Visit shop.example.org on admin1"]),
  );
  expect(await current()).toContain("main");
});

describe("afterwards", { tags: "full" }, () => {
  // `npm run test:rest` leaves the tests above out.
  beforeAll(async () => {
    if (!(await current())?.includes("main")) await harness.type("/site deploy demo shop");
    await harness.type("/site resume demo shop");
  });

  test("a site whose page fails later is named, with what its cluster lacks", async () => {
    const script = Object.assign(harness.script(), { facts: { "site answer": { status: 500, complaint: null } } });
    const failing = "degraded: shop.example.org answers with status 500";
    expect(await sites()).toMatchObject({ verdict: failing, next: [{ command: "/site logs demo shop errors" }] });
    script.factsByNode = { db1: { "database state": null } };
    const { verdict, next } = await sites();
    expect(verdict).toContain(`${failing}; no database accepts writes`);
    expect(next).toMatchObject([{ command: "/node rejoin demo db1" }]);
  });

  test("a release whose page fails is never seen by a visitor", async () => {
    harness.resetScript();
    const failed = await deploy("broken");
    expect(failed.result.ok).toBe(false);
    expect(failed.result.verdict).toContain("/ of the new release answered with status 500: PHP Fatal error");
    expect(await current()).toContain("main");
    expect(harness.script().changes).not.toContain("web1 shop");
  });

  test("visitors get the release before, when the new one fails for them alone", async () => {
    const failed = await deploy("broken-outside");
    expect(failed.result.ok).toBe(false);
    expect(failed.result.verdict).toContain("so Nonet rolled back to release");
    expect(await current()).toContain("main");
  });

  test("visitors get no mixture: a web server that answers, but cannot take a release, stops the deploy", async () => {
    harness.script().afterChange = (target, changed) =>
      target.node === "web2" && changed.some((key) => key.startsWith("shop "))
        ? Promise.reject(new OpsError({ code: "action_failed", node: "web2", message: "No space left on device." }))
        : Promise.resolve();
    const failed = await deploy("v1");
    expect(failed.result).toMatchObject({ ok: false, verdict: expect.stringContaining("No space left on device") });
    harness.resetScript();
    expect(await current()).toContain("main");
  });

  test("without a copy of what it could delete, new code runs only if two people want that", async () => {
    harness.script().afterChange = (target, changed) =>
      changed.some((key) => key.includes("/before-"))
        ? Promise.reject(
            new OpsError({ code: "action_failed", node: target.node, message: "No space left on device." }),
          )
        : Promise.resolve();
    const refused = await harness.type("/site deploy demo crm", ["yes", "no"]);
    expect(refused.asked).toHaveLength(2);
    expect(JSON.stringify(refused.asked[1])).toMatch(/No space left on device.*"approveWith":"demo"/);
    expect(refused.result).toMatchObject({ ok: false, verdict: expect.stringContaining("its new code did not run") });
    expect(titles(refused)).toContain("Delete the release that failed");
    expect(titles(refused)).not.toContain("Run php migrate.php");
    const { table, text } = await sites();
    expect(table?.rows.find(([name]) => name === "crm")?.[2]).toBe("none");
    expect(text).not.toContain("Other releases of crm");
    const accepted = await deploy("", "crm");
    harness.resetScript();
    expect([accepted.asked.length, accepted.result.ok]).toEqual([2, true]);
    expect(titles(accepted)).toContain("Run php migrate.php");
  });

  test("the data of a site are copied before a release changes them, and a rollback says so", async () => {
    const deployed = await deploy("v2", "crm");
    const order = titles(deployed);
    const places = ["Copy the database of crm", "Run php migrate.php", "Test the release on web1"].map((title) =>
      order.indexOf(title),
    );
    expect(places).toEqual(places.toSorted((a, b) => a - b));
    expect(places).not.toContain(-1);
    expect(deployed.result.text).toMatch(/\/site import demo crm before-\S+\.sql\.gz$/);
    const back = await harness.type("/site rollback demo crm");
    expect(JSON.stringify(back.asked[0])).toMatch(/changed the database, and the rollback does not undo that/);
  });

  test("what a command without a risk has deleted comes back by one more command", async () => {
    const tidied = await harness.type("/site run demo crm tidy");
    const order = titles(tidied).map((title) => title.replace(/ on \w+$/, ""));
    const wanted = ["Copy the database of crm", "Copy the files of crm", "Run “tidy”"];
    expect([...new Set(order)].filter((title) => wanted.includes(title))).toEqual(wanted);
    const back = await harness.type(tidied.result.next?.[0]?.command ?? "");
    expect(JSON.stringify(back.asked[0])).toContain("The files are restored from the same copy.");
    expect(back.result.ok).toBe(true);
  });

  test("an earlier release comes back", async () => {
    expect((await deploy("v2")).result.ok).toBe(true);
    expect(await current()).toContain("v2");
    const { result } = await harness.type("/site status demo");
    const [, first = ""] = /(\S+) \(\w+ main\)/.exec(result.text ?? "") ?? [];
    const back = await harness.type(`/site rollback demo shop ${first}`);
    expect(back.result.ok).toBe(true);
    expect(await current()).toContain("main");
  });

  test("a site that does not exist makes no run", async () => {
    expect(await harness.refuse("/site deploy demo blog")).toContain("demo has no site blog");
  });

  test("a release that does not exist is refused before anything changes, and is no incident", async () => {
    const listNotices = async () => (await harness.ask("/notices list")).result.data;
    const before = await listNotices();
    const refused = await harness.type("/site rollback demo shop 2020-01-01-000000");
    expect(refused.result.ok).toBe(false);
    expect(JSON.stringify(refused.card)).toContain("shop has no release 2020-01-01-000000");
    expect(await listNotices()).toEqual(before);
  });

  test("a web server that is new serves the current release before balancers use it", async () => {
    harness.resetScript();
    expect((await harness.type("/cluster scale demo web 3")).result.ok).toBe(true);
    const { changes } = harness.script();
    expect(changes.indexOf("web3 nonet-releases.timer")).toBeGreaterThan(0);
    expect(changes.indexOf("web3 nonet-releases.timer")).toBeLessThan(changes.indexOf("lb1 /etc/nginx/nginx.conf"));
  });

  test("a deploy goes on where the bot was killed, whichever change it was at", async () => {
    // It is built, unpacked on each web server, chosen, and served by each.
    for (const last of [1, 2, 3, 4, 5, 6]) {
      const crashed = Promise.withResolvers<void>();
      let changes = 0;
      harness.script().afterChange = () => {
        if ((changes += 1) < last) return Promise.resolve();
        crashed.resolve();
        return new Promise(() => undefined);
      };
      const runId = await harness.start(`/site deploy demo shop v${last + 10}`);
      const finished = harness.finishRun(runId);
      await Promise.race([crashed.promise, finished]);
      await harness.close();
      harness.script().afterChange = () => Promise.resolve();
      await harness.reopen();
      expect((await harness.finishRun(runId)).result).toMatchObject({ ok: true });
      expect(await current()).toContain(`v${last + 10}`);
    }
  });

  test("a cluster without sites says where to describe them", async () => {
    await harness.close();
    await harness.reopen((blueprint) => ({ ...blueprint, sites: [] }));
    expect((await sites()).text).toContain("demo has no sites: add one with /site add");
  });

  test("a new site gets its DNS record where the zone is at Linode, and is served when that fails", async () => {
    harness.resetScript();
    await harness.send("POST", "/domains", { domain: "example.org", type: "master", soa_email: "ops@example.org" });
    harness.script().facts = { "domain addresses": [] };
    const added = await harness.type("/site add demo news news.example.org");
    expect(JSON.stringify(added.asked[0])).toContain("Adds a DNS record for 198.18.128.10 at Linode.");
    expect(added.result.text).toContain("Added a DNS record for news.example.org");
    // No label of a name is longer than 63 letters, but Linode takes 100 in all.
    const long = `${"a".repeat(60)}.${"b".repeat(60)}.example.org`;
    const { result } = await harness.type(`/site add demo long ${long}`);
    expect(result).toMatchObject({ ok: true, text: expect.stringContaining(`${long} needs an A record`) });
  });

  test("names are taken only in the zones that the cluster may use", async () => {
    for (const domain of ["example.com", "example.net"])
      await harness.send("POST", "/domains", { domain, type: "master", soa_email: "ops@example.com" });
    await harness.close();
    await harness.reopen((blueprint) => ({ ...blueprint, zones: ["example.com"] }));
    harness.script().facts = { "domain addresses": [] };
    for (const [name, domain, isWritten] of [
      ["one", "one.example.net", false],
      ["two", "example.com.example.net", false],
      ["three", "three.example.com", true],
    ] as const) {
      const added = await harness.type(`/site add demo ${name} ${domain}`);
      expect(JSON.stringify(added.asked[0]).includes("Adds a DNS record")).toBe(isWritten);
      expect(added.result.text).toContain(
        isWritten ? `Added a DNS record for ${domain}` : `${domain} needs an A record`,
      );
    }
  });

  test("mail that would move with a domain is named first, and no record is written that takes it away", async () => {
    const records = [
      { name: "old.example.org", type: "MX", value: "10 old.example.org" },
      { name: "old.example.org", type: "A", value: "203.0.113.5" },
    ];
    harness.script().facts = { "domain addresses": ["203.0.113.5"], "mail records": records };
    const wanted = "mail.old.example.org A 203.0.113.5; old.example.org MX 10 mail.old.example.org";
    const added = await harness.type("/site add demo old old.example.org");
    expect(JSON.stringify(added.asked[0])).toContain(wanted);
    expect(JSON.stringify(added.asked[0])).not.toContain("Adds a DNS record");
    expect(added.result.text).toMatch(
      /old\.example\.org needs an A record with 198\.18\.128\.10.* Before you point old/,
    );
    expect(added.result.text).toContain(wanted);
    expect((await harness.type("/site import demo old old.zip")).result.text).toContain(wanted);
    expect((await sites()).text ?? "").not.toContain(wanted);
    // What keeps a certificate away names the record that it takes.
    const certificates = { directory: "https://localhost:1/dir" };
    await harness.close();
    await harness.reopen((blueprint) => Blueprint.parse({ ...blueprint, certificates }));
    await harness.vault().sites.saveProblems("demo", new Map([["old", "old.example.org does not lead here yet"]]));
    expect((await sites()).text).toContain(wanted);
  });
});
