// @module-tag ci
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { closeSync, openSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { beforeAll, describe, expect, test } from "vitest";
import { countStatuses, sendLoad, sendLoadFor, type Answer } from "../../../../../../harness/serving/load.ts";
import { canServe, closeAfterAll, startBusySites, type BusySites } from "./busy-sites.ts";

const workers = 2;

describe.runIf(canServe).each([12, 13])("the queue before PHP, on Debian %i", (debian) => {
  let sites: BusySites;
  beforeAll(async () => {
    sites = await startBusySites(debian, ["rush", "blog", "burst", "shop", "files", "stall", "stored"], workers, 2);
  });
  closeAfterAll(() => sites);
  const askAtOnce = (count: number, site: string, path: string) =>
    Promise.all(Array.from({ length: count }, () => sites.ask(site, path)));

  test.concurrent("lasting overload is refused, costs PHP nothing, spares other sites, and ends with the rush", async () => {
    let refusals = 0;
    const ofBlog: Promise<Answer>[] = [];
    const answers = await sendLoad(
      20,
      (sent) => refusals >= 80 || sent > 2000,
      async (number) => {
        if (number % 5 === 0) ofBlog.push(sites.ask("blog"), sites.ask("rush", "/style.css"));
        const answer = await sites.ask("rush", "/?ms=1000");
        if (answer.status === 503) refusals += 1;
        return answer;
      },
    );
    const counts = countStatuses(answers);
    expect(Object.keys(counts)).toEqual(["200", "503"]);
    expect(sites.listRuns("rush")).toHaveLength(counts[200] ?? 0);
    expect(answers.find(({ status }) => status === 503)?.headers).toMatchObject({
      "retry-after": "5",
      "x-nonet-busy": "1",
    });
    expect(countStatuses(await Promise.all(ofBlog))).toEqual({ 200: ofBlog.length });
    expect((await sites.ask("rush")).status).toBe(200);
    const logs = `${sites.balancer.folder}/traffic-logs`;
    const logged = readdirSync(logs).map((name) => readFileSync(`${logs}/${name}`, "utf8"));
    expect(logged.join("").match(/\tbusy\t/g)).toHaveLength(refusals);
  });

  test.concurrent("a burst is served, although it waits longer than overload may", async () => {
    expect(countStatuses(await askAtOnce(48, "burst", "/?ms=500"))).toEqual({ 200: 48 });
  });

  test.concurrent("a page with a header of 5 or 20 kB is served, and runs once", async () => {
    sites.putFile("shop", "fault.php", "header('X-Tags: ' . str_repeat('a', $_GET['bytes'] ?? 1));");
    for (const bytes of [5000, 20_000])
      expect((await sites.ask("shop", `/?bytes=${bytes}`)).headers["x-tags"]).toHaveLength(bytes);
    expect(sites.listRuns("shop")).toHaveLength(2);
  });

  test("downloads that PHP hands to nginx hold no worker, and fill no disk", { tags: "full" }, async () => {
    sites.putFile("files", "get.php", "<?php header('X-Accel-Redirect: /large.zip');");
    for (const { root } of sites.webs)
      execFileSync("truncate", ["-s300M", `${root}/srv/www/sites/files/files/site/large.zip`]);
    const begin = async () => {
      const request = get(`http://127.0.0.1:${sites.balancer.http}/get.php`, {
        headers: { host: "files.example.org" },
        agent: false,
      });
      return ((await once(request, "response")) as [IncomingMessage])[0];
    };
    const downloads = await Promise.all(Array.from({ length: 2 * workers }, begin));
    expect((await sites.ask("files")).status).toBe(200);
    const pid = readFileSync(`${sites.balancer.folder}/nginx.pid`, "utf8").trim();
    const listSizes = `stat -Lc %s /proc/$(pgrep -P ${pid} -f worker)/fd/* 2>/dev/null | sort -n | tail -1`;
    const measureBufferMb = () => Math.round(Number(execFileSync("sh", ["-c", listSizes])) / 2 ** 20);
    await expect.poll(measureBufferMb).toBe(100);
    expect(await downloads[0]?.reduce((bytes: number, chunk: Buffer) => bytes + chunk.length, 0)).toBe(300 * 2 ** 20);
    expect(measureBufferMb()).toBe(100);
    for (const download of downloads) download.destroy();
  });

  test("the usual visitors outlast a stall of the database", { tags: "full" }, async () => {
    const answers = await sendLoadFor(13, 10, (number) => {
      if (number === 120) sites.putFile("stall", "back", "");
      return sites.ask("stall", number < 50 ? "/" : "/?until=back");
    });
    expect(countStatuses(answers)).toEqual({ 200: 130 });
  });

  test("nobody is refused while the storage stands still", debian === 13 ? {} : { tags: "full" }, async () => {
    // Opening a pipe without a reader waits, as opening a file on that storage does.
    const probes = sites.webs.map(({ root }) => `${root}/srv/www/.nonet-probe`);
    for (const probe of probes) rmSync(probe, { force: true });
    execFileSync("mkfifo", probes);
    const answers = await sendLoadFor(6, 20, (number) => {
      if (number === 110) sites.putFile("stored", "back", "");
      return sites.ask("stored", "/?until=back");
    });
    for (const probe of probes) {
      closeSync(openSync(probe, "r+"));
      rmSync(probe);
    }
    expect(countStatuses(answers)).toEqual({ 200: 120 });
  });

  test("a killed process of nginx keeps no worker", async () => {
    const waiting: Promise<Answer>[] = [];
    while (waiting.length < 2 * workers) {
      waiting.push(sites.ask("shop", "/?until=killed"));
      await expect
        .poll(() => sites.listRuns("shop").filter((run) => run.endsWith("killed")))
        .toHaveLength(waiting.length);
    }
    const master = readFileSync(`${sites.web1.root}/run/nginx.pid`, "utf8").trim();
    for (const pid of readFileSync(`/proc/${master}/task/${master}/children`, "utf8").trim().split(" "))
      process.kill(Number(pid), "SIGKILL");
    sites.putFile("shop", "killed", "");
    await Promise.all(waiting);
    expect(countStatuses(await askAtOnce(8, "shop", "/"))).toEqual({ 200: 8 });
  });
});
