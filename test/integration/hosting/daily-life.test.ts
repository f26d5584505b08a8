// @module-tag full
import { formatUtcTime } from "#core/util/format.ts";
import { activeFlags } from "#features/hosting/traffic/ops/flag-files.ts";
import { type Traffic, noTraffic } from "#features/hosting/traffic/ops/facts/site-logs.ts";
import { OpsError } from "#core/util/errors.ts";
import { Blueprint } from "#core/cluster/blueprint.ts";
import { describe, expect, test } from "vitest";
import { never } from "#test/harness/engine.ts";
import { builtStage, titles } from "../main/cluster-harness.ts";

const sites = [{ name: "shop", domains: ["shop.example.org"], app: "wordpress" }];
const mail = { relay: "smtp.example.net", user: "nonet", spf: "spf.example.net" };
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites, mail }));
const { type, script } = harness;

const minute = Math.floor(Date.now() / 60_000) * 60_000;
/** Ten requests of 100 ms and so many of 2.1 s, in this minute. */
const visits = (slow: number, errors = 0) => [{ at: minute, requests: 10 + slow, errors, steps: { 25: 10, 42: slow } }];
const page = (path: string, count: number, seconds: number, since: number | null = null) => ({
  ...{ path, count, seconds, since, waited: since === null ? 0 : seconds - count / 2 },
});
/** What each balancer has logged of the shop. */
const log = (lb1: Partial<Traffic>, lb2: Partial<Traffic> = {}) => {
  const of = (traffic: Partial<Traffic>) => ({ "site traffic": { shop: { ...noTraffic, ...traffic } } });
  script().factsByNode = { lb1: of(lb1), lb2: of(lb2) };
};
const readGates = async (lb: string) => (await (await harness.node(lb)).read([activeFlags], { signal: never }))[0];

describe("logs", () => {
  test("the slow page comes first, although another one takes more time in all, and both balancers count", async () => {
    log(
      { minutes: visits(2), pages: [page("/", 5000, 500), page("/search", 2, 4, minute)] },
      { minutes: visits(2), pages: [page("/search", 2, 8, minute - 60_000)] },
    );
    script().facts = {
      "PHP log": { messages: [], places: [{ script: "index.php", place: "curl_exec() pay.php:12", count: 2 }] },
    };
    const { result } = await type("/site logs shop slow since 2 hours ago");
    expect(result.verdict).toMatch(/^Visitors of shop waited longest for \/search since .*: 3\.0 s on average$/);
    expect(result.table?.rows[0]).toEqual(["/search", "4", "3.0 s", "12.0 s", formatUtcTime(minute - 60_000)]);
    expect(result.text).toContain(
      "After 2 s, PHP was still running curl_exec() at pay.php:12 in 4 requests for index.php.",
    );
  });

  test("errors name the message behind them and the crawler, but no whole address and no key", async () => {
    const path = `/reset/${"a1".repeat(20)}`;
    const errors = [{ path, status: 500, count: 3, clients: { "203.0.113.77": 3 }, since: minute }];
    log({ minutes: visits(290, 3), errors, clients: { GPTBot: 200 } });
    const message = "PHP Fatal error: no order for ann@example.net from 203.0.113.77, password=hunter22";
    script().facts = { "PHP log": { messages: [{ path, message, count: 3 }], places: [] } };
    const { result } = await type("/site logs shop");
    expect(result.verdict).toContain("3 of 300 requests to shop failed");
    expect(result.table?.rows).toEqual([
      ["/reset/…", "500", "3", formatUtcTime(minute), "1 client from 203.0.113.0/24"],
    ]);
    expect(result.text).toContain(
      "(6×): PHP Fatal error: no order for a…@example.net from 203.0.113.0/24, password=••••",
    );
    expect(result.text).toContain("the crawler GPTBot makes 67 % of the requests");
  });

  test("requests that were turned away are counted, and a sample is called an estimate", async () => {
    log({ minutes: visits(0), turnedAway: 30, oneIn: 5 }, { turnedAway: 10 });
    const { result } = await type("/site logs shop");
    expect(result.data).toMatchObject({ turnedAway: 40, isEstimate: true });
    expect(result.text).toMatch(/80 %.*estimates/s);
  });

  test("slow queries of both databases are added up", async () => {
    script().facts = {
      "slow queries": [{ query: "SELECT * FROM orders WHERE id = ?", count: 2, seconds: 5, rows: 900, since: minute }],
    };
    const { result } = await type("/site logs shop database");
    expect(result.verdict).toContain("4 queries of shop took a second or more");
    expect(result.text).toContain(
      "Query 1: SELECT * FROM orders WHERE id = ?\nThere was no deploy, rollback or failover in this period.",
    );
  });

  test.for([
    ["/site logs shoe", "demo has no site shoe"],
    ["/site logs shop slow since 2099-01-01 10:00", "is in the future"],
    ["/site logs shop slow since 40 days ago", "Logs are kept for 30 days"],
  ])("%s is refused", async ([text = "", why]) => {
    expect(await harness.refuse(text)).toContain(why);
  });

  test("the status of one site has its last ten minutes, a picture, its storage and its mail", async () => {
    log({ minutes: visits(2, 1), visitors: 7 });
    const usage = { files: 3e6, archives: 0, releases: 0, versions: 0, copies: 9e6 };
    script().facts = { "site usage": usage };
    const { result } = await type("/site status shop");
    expect(result.verdict).toBe("shop had 12 requests in the last ten minutes, of which 1 failed");
    expect(result.table?.rows.map((row) => row[1])).toEqual(["12", "7", "1", "0", "95 ms", "2.1 s"]);
    expect(result.drawing).toMatchObject({
      kind: "traffic",
      today: expect.arrayContaining([{ requests: 12, errors: 1, p95Ms: 2100 }]),
    });
    expect(result.text).toContain("Storage: 12 MB of the cluster's 268 MB (files 3 MB, copies 9 MB).");
    expect(result.text).toContain("Mail: from wordpress@shop.example.org, 200 an hour at most.");
  });

  test("the storage of a site that cannot be summed up is that of its quota", async () => {
    script().facts = { "site usage": null, "site shares": [{ site: "shop", usedMb: 100, limitMb: null }] };
    expect((await type("/site status shop")).result.text).toContain("Storage: 105 MB");
  });
});

describe("gates", () => {
  test("a pause is on both balancers until its end, and the status says so", async () => {
    const { result } = await type("/site pause shop 30m New shelves");
    const { until } = result.data as { until: string };
    for (const lb of ["lb1", "lb2"])
      expect(await readGates(lb)).toMatchObject({ "pause.shop.html": Date.parse(until) });
    expect((await type("/site status demo")).result.text).toContain("shop is paused until");
    await type("/site resume shop");
    expect(await readGates("lb2")).not.toHaveProperty(["pause.shop.html"]);
  });

  test("whoever floods is slowed down without being named, and nobody otherwise", async () => {
    log({ minutes: visits(990), clients: { "203.0.113.77": 200 } });
    expect((await type("/site throttle shop")).result.verdict).toContain("No address and no crawler has made a third");
    log({ minutes: visits(990), clients: { "203.0.113.77": 600 } });
    const run = await type("/site throttle shop 1h");
    expect(JSON.stringify(run)).toContain("one client from 203.0.113.0/24 makes 60 %");
    expect(JSON.stringify(run)).not.toContain("113.77");
    expect(await readGates("lb1")).toHaveProperty(["throttle.203.0.113.77"]);
    await type("/site throttle shop off");
    expect(await readGates("lb1")).not.toHaveProperty(["throttle.203.0.113.77"]);
  });

  test("only the approved client is slowed down, also when another one overtakes it", async () => {
    const overtaken = { minutes: visits(1990), clients: { "203.0.113.77": 600, "198.51.100.9": 1200 } };
    log({ minutes: visits(990), clients: { "203.0.113.77": 600 } });
    // The plan reads the log of lb1 twice: before and after its approval.
    const planned = script().factsByNode["lb1"];
    let reads = 0;
    script().factsByNode = {
      ...script().factsByNode,
      lb1: {
        get "site traffic"() {
          reads += 1;
          return reads <= 2 ? planned?.["site traffic"] : { shop: { ...noTraffic, ...overtaken } };
        },
      },
    };
    expect((await type("/site throttle shop 1h")).result.ok).toBe(true);
    expect(reads).toBeGreaterThan(2);
    for (const lb of ["lb1", "lb2"]) {
      expect(await readGates(lb)).toHaveProperty(["throttle.203.0.113.77"]);
      expect(await readGates(lb)).not.toHaveProperty(["throttle.198.51.100.9"]);
    }
    await type("/site throttle shop off");
  });
});

describe("mail", () => {
  test("the test names the relay's answer and the missing records", async () => {
    const { result } = await type("/mail test ops@example.org");
    expect(result.verdict).toBe("The mail to ops@example.org was sent: the relay says “250 Queued”");
    expect(result.text).toContain('SPF: shop.example.org TXT "v=spf1 include:spf.example.net ?all"');
    script().facts = { "mail outcome": { ok: false, said: "535 5.7.8 Bad credentials" } };
    expect((await type("/mail test ops@example.org")).result).toMatchObject({
      ok: false,
      verdict: expect.stringContaining("rejects the user name or the password"),
    });
  });

  test("in a zone at Linode, missing records are written once, after an approval", async () => {
    const zone = await harness.send("POST", "/domains", {
      domain: "example.org",
      type: "master",
      soa_email: "ops@example.org",
    });
    expect(zone.id).toBeDefined();
    const first = await type("/mail test ops@example.org shop");
    expect(first.asked).toHaveLength(1);
    expect(first.result.text).toContain('Added at Linode: _dmarc.shop.example.org TXT "v=DMARC1; p=none"');
    const second = await type("/mail test ops@example.org shop");
    expect([second.asked, second.result.manualStep]).toEqual([[], "check the inbox and the spam folder."]);
  });

  test("held mails are counted before they are sent, on the web servers that have some", async () => {
    expect((await type("/mail send shop")).result.verdict).toContain("shop has no held mails");
    script().factsByNode = { web2: { "mail count": 800 } };
    const { result, asked } = await type("/mail send shop");
    expect(JSON.stringify(asked)).toContain("Sends 800 held mails of shop.");
    expect([result.ok, script().changes]).toEqual([true, expect.arrayContaining(["web2 shop held"])]);
  });

  test("web servers that stop answering after the plan are named, and without any the command fails", async () => {
    const loseConnections = (...nodes: string[]) => {
      const lost = new OpsError({ code: "connection_lost", message: "The connection was lost." });
      script().afterChange = ({ node }) => (nodes.includes(node) ? Promise.reject(lost) : Promise.resolve());
    };
    script().facts = { "mail count": 3 };
    loseConnections("web1", "web2");
    for (const command of ["/mail delete shop refused", "/mail send shop deleted"]) {
      const { result } = await type(command);
      expect(result).toMatchObject({ ok: false, verdict: expect.stringContaining("web1 and web2 did not answer") });
    }

    loseConnections("web1");
    const { result } = await type("/mail delete shop held");
    expect(result).toMatchObject({ ok: true, text: expect.stringContaining("web1 did not answer") });
  });

  test("the list has the relay's reply for each recipient", async () => {
    const refused = { state: "refused", at: minute, to: ["vera@else.test"], subject: "Hi", text: "" };
    script().facts = { "queued mails": [{ ...refused, reply: "550 No such user" }, refused] };
    const { result } = await type("/mail list shop");
    expect(JSON.stringify(result)).toContain("To v…@else.test, refused: “550 No such user”");
  });

  test("a web server hands its mails over before it is deleted or rebuilt", async () => {
    await type("/cluster scale demo web 3");
    const removal = titles(await type("/cluster scale demo web 2"));
    expect(removal.filter((title) => /Hand over|Delete web3/.test(title))).toEqual([
      "Hand over the mail queue on web3",
      "Delete web3",
    ]);
    const rebuild = titles(await type("/node replace demo web2"));
    expect(rebuild.filter((title) => /Hand over|Shut down/.test(title))).toEqual([
      "Hand over the mail queue on web2",
      "Shut down web2",
    ]);
  });
});

describe("changes", () => {
  test("a site from chat gets jobs and a domain on its nodes; one from nonet.yaml does not", async () => {
    await type("/site add demo blog blog.example.org");
    harness.resetScript();
    const { result } = await type(
      `/site change blog domains=blog.example.org,www.blog.example.org cron="*/5 * * * * php send.php"`,
    );
    expect(result.verdict).toBe("blog has been updated");
    expect(script().changes).toEqual(
      expect.arrayContaining(["web2 /etc/cron.d/nonet-site-blog", "lb1 /etc/nginx/traffic/sites/blog.domains"]),
    );
    const pasted = "# m h\r\n0\t3 * * *\tphp night.php\r\n\r\n0 4 * * * php morning.php\r\n";
    expect(JSON.stringify((await type(`/site change blog cron="${pasted}"`)).asked)).toMatch(
      /0 3 \* \* \* php night\.php\W.*0 4 \* \* \* php morning\.php/,
    );
    script().changes.length = 0;
    const { asked } = await type("/site change blog proxies=cloudflare,203.0.113.0/24");
    expect(JSON.stringify(asked)).toContain(
      "cloudflare and 203.0.113.0/24 will be trusted to report any visitor's IP address",
    );
    expect(script().changes).toContain("lb2 /etc/nginx/traffic/sites/blog.proxies");
    script().facts = { "domain addresses": ["104.16.0.1", "2606:4700::1"] };
    const proxied = await type("/site change blog domains=blog.example.org");
    expect(proxied.result.text?.split("\n")).toEqual([
      expect.stringMatching(/^blog\.example\.org points to a proxy, which must forward to [\d.]+\.$/),
      expect.stringMatching(/^www\.blog\.example\.org: stop the proxy from forwarding to [\d.]+\.$/),
    ]);
    script().facts = { "domain addresses": ["104.16.0.1", "198.51.100.1"] };
    const half = await type("/site change blog domains=www.blog.example.org");
    expect(half.result.text).toMatch(/^Added a DNS record for www\.blog\.example\.org at Linode; [^.]*\.\n/);
    expect(half.result.text).toContain("\nblog.example.org: stop the proxy from forwarding");
    harness.resetScript();
    expect(await harness.refuse("/site change blog domains=shop.example.org")).toContain(
      "already a domain of another site",
    );
    expect(await harness.refuse(`/site change blog php="memory_limit = 256MB"`)).toContain("write 256M");
  });

  test("a domain at Cloudflare gets the offer to trust it, and no advice to change its DNS", async () => {
    script().facts = { "domain addresses": ["104.16.0.1", "2606:4700::1"] };
    const added = await type("/site add demo news news.example.org");
    expect(added.result.text).toContain("news.example.org points to Cloudflare, which must forward to");
    expect(added.result.text).toContain("run /site change demo news proxies=cloudflare.");
    expect(JSON.stringify(added)).not.toMatch(/DNS does not point|Adde?[ds] a DNS record/);

    const other = await type("/site change news domains=news.example.org proxies=203.0.113.0/24");
    expect(other.result.text).toContain("run /site change demo news proxies=203.0.113.0/24,cloudflare.");
    const trusted = await type("/site change demo news domains=news.example.org proxies=203.0.113.0/24,cloudflare");
    expect(trusted.result.text).not.toContain("points to Cloudflare");
    harness.resetScript();
  });

  test("workers that were set in chat outlive a restart, until the file names others", async () => {
    await type("/site workers shop 30");
    const planOf = async (phpWorkers?: number) => {
      await harness.close();
      await harness.reopen((blueprint) =>
        Blueprint.parse({ ...blueprint, mail, sites: [{ ...sites[0], phpWorkers }] }),
      );
      await type("/cluster build demo");
      return (await type("/site workers shop 30")).asked[0]?.question?.changes.join("\n");
    };
    expect(await planOf()).toBeUndefined();
    expect(await planOf(12)).toContain("12");
  });

  test("a copy has a password and a database of its own, and the switch names what the live site would lose", async () => {
    const { result, card } = await type("/site copy shop");
    const { password, version } = result.data as { password: string; version: string };
    expect(JSON.stringify(card)).toContain("https://shop.example.org/.nonet/copy");
    expect(JSON.stringify(card)).not.toContain(password);
    expect(result.confidential).toBe(`Password: ${password}`);
    // What the program that loaded its database has said.
    expect(result.text).toContain("copy_live_database: done");
    script().facts = { "site files since": { count: 2, isPartial: false } };
    const { asked } = await type(result.next?.find(({ label }) => label === "Go live")?.command ?? "");
    expect(JSON.stringify(asked)).toMatch(
      new RegExp(`version ${version}.*orders \\(grown by 3 rows\\).*The replacement data lacks 2 files`),
    );
  });
});
