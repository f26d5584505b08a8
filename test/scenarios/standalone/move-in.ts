import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { onNode } from "#test/harness/lab/on-nodes.ts";
import { prefer } from "#test/harness/lab/prefer.ts";
import { countFailed, startVisitors } from "#test/harness/lab/visitors.ts";
import { toFailure } from "#core/util/errors.ts";
import { ownFiles } from "#features/hosting/sites/ops/site-folders.ts";
import { waysOut } from "../shared/old-site/exports.ts";
import { account, countProgram, openOldSite, readCounts } from "../shared/old-site/old-site.ts";
import { playPanelArchives } from "./panel-archives/play.ts";
import { typeKilled } from "../shared/kills.ts";
import { openLabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { report } from "#test/harness/lab/open-lab.ts";
import { serveSites } from "../shared/server.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";

const options = { panels: { type: "boolean" } } as const;

async function play({ values, positionals }: Input<typeof options>): Promise<void> {
  /** A new one, for which there is no certificate yet. */
  const domain = `holm-${Date.now().toString(36)}.example.org`;
  const address = `https://${domain}`;
  await using lab = await openLabInUse();
  const { type, stateDir, webs, harness } = lab;
  const folder = join(lab.folder, "sites");
  mkdirSync(folder);
  const server = await serveSites(folder, lab.operator);
  for (const web of webs)
    await onNode(stateDir, web, ["sh", "-c", "cat >>/etc/ssl/certs/ca-certificates.crt"], server.certificate);
  if (values.panels === true) {
    await playPanelArchives(lab, server, positionals);
    server.close();
    return;
  }

  const perSecond = Number(positionals[0] ?? 0.5);
  if (!lab.isNew) await type("/site remove demo holm");
  // What was there before each move stays beside it.
  await type("/cluster scale demo nfs 1GB");

  // Each node has a processor at Linode; here, pages would wait because other nodes work.
  const restore = await prefer(stateDir, ["lb1", "lb2", ...webs]);
  report("Making the old site.");
  const old = await openOldSite(mkdtempSync(join(lab.folder, "old-")), address, new URL(server.url).host);
  const expected = await old.count();
  report(JSON.stringify(expected));

  /** What is not as it should be. */
  const faults: string[] = [];
  const demand = (isRight: boolean, fault: string): void => {
    if (isRight) return;
    faults.push(fault);
    report(`Wrong: ${fault}`);
  };
  const typeWell = async (text: string) => {
    const typed = await type(text);
    demand(typed.ok, typed.said);
    return typed;
  };

  /** What a page of the site says of its edition, and whether it reaches other machines. */
  async function reach(cookie = ""): Promise<string> {
    const answer = await fetch(`${address}/reach.php`, { headers: { cookie }, signal: AbortSignal.timeout(60_000) });
    const { edition, isReached } = (await answer.json()) as { edition: number; isReached: boolean };
    return `edition ${edition}, ${isReached ? "reaches others" : "reaches nobody"}`;
  }

  /** Signs in as people do; returns where that leads. */
  async function signIn(): Promise<string> {
    const answer = await fetch(`${address}/wp-login.php`, {
      method: "POST",
      redirect: "manual",
      headers: { cookie: "wordpress_test_cookie=WP%20Cookie%20check" },
      body: new URLSearchParams({ ...account, testcookie: "1" }),
      signal: AbortSignal.timeout(60_000),
    });
    const isKnown = answer.headers.getSetCookie().some((cookie) => cookie.startsWith("wordpress_logged_in_"));
    return isKnown ? (answer.headers.get("location") ?? "") : `refused with status ${answer.status}`;
  }

  /** What the site has now that is not as in the old one. */
  async function compare(lacks: readonly string[]): Promise<string[]> {
    const words = [
      "/usr/lib/nonet/in_site",
      "holm",
      "900",
      ownFiles({ name: "holm" }),
      "php",
      "-ddisplay_errors=stderr",
    ];
    const found = readCounts(await onNode(stateDir, webs[0] ?? "", words, countProgram));
    return Object.entries(expected)
      .filter(([kind, counted]) =>
        lacks.includes(kind) ? found[kind]?.[0] !== 0 : !isDeepStrictEqual(found[kind], counted),
      )
      .map(([kind, counted]) => `${kind}: ${found[kind]?.join(" ")} instead of ${counted.join(" ")}`);
  }

  let edition = 0;
  const pages = ["/"];
  /** Brings the site in from an export, while people visit it. */
  async function moveIn(way: keyof typeof waysOut, act: (command: string) => Promise<object | void>): Promise<object> {
    const { archive, pack, lacks } = waysOut[way];
    edition += 1;
    await old.publish(edition);
    await pack(old, join(server.root, archive), mkdtempSync(join(lab.folder, "export-")));
    const urls = pages.map((path) => `${address}${path}`);
    const stop = startVisitors(urls, perSecond);
    const begun = performance.now();
    const more = await act(`/site import demo holm ${server.url}/${archive}`).catch(noteError(way));
    const seconds = Math.round((performance.now() - begun) / 1000);
    const { failures, failedAt, ...visits } = await stop();
    // Without a database there is no page: that is the power cut's.
    const isWell = way === "plugin" || countFailed({ failures }) === 0;
    demand(isWell, `${way}: visitors met ${JSON.stringify({ failures, failedAt })}`);
    await check(way, lacks).catch(noteError(way));
    const result = { way, seconds, ...visits, failures, failedAt, ...more };
    report(JSON.stringify(result));
    return result;
  }

  const noteError = (way: string) => (error: unknown) => demand(false, `${way}: ${toFailure(error).message}`);

  /** Looks whether everything is there. */
  async function check(way: string, lacks: readonly string[] = []): Promise<void> {
    const differs = await compare(lacks);
    demand(differs.length === 0, `${way}: ${differs.join(", ")}`);
    const now = await reach();
    demand(now === `edition ${edition}, reaches others`, `${way}: ${now}`);
    const entered = await signIn();
    demand(entered === `${address}/wp-admin/`, `${way}: signing in leads to ${entered}`);
  }

  const begin = join(lab.folder, "index.html");
  writeFileSync(begin, "<!doctype html><title>Soon</title><p>Here will be a bakery.</p>\n");
  execFileSync("tar", ["-czf", join(server.root, "soon.tar.gz"), "-C", lab.folder, "index.html"]);
  await typeWell(`/site add demo holm ${domain} wordpress ${server.url}/soon.tar.gz`);
  await typeWell("/site resume demo holm");

  const moves = [];
  moves.push(await moveIn("panel", async (command) => void (await typeWell(command))));
  // From here on, all versions have them.
  pages.push("/2016/brotchen-des-tages-1-suses-ol/", "/wp-includes/images/blank.gif");

  moves.push(
    await moveIn("phpMyAdmin", async (command) => {
      const { data } = await typeWell(`${command} preview`);
      const { version, address: link } = data as { version: string; address: string };
      const [cookie = ""] = (await fetch(link, { redirect: "manual" })).headers.getSetCookie();
      const seen = { withLink: await reach(cookie.split(";")[0]), others: await reach() };
      demand(seen.withLink === `edition ${edition}, reaches nobody`, `preview: who has the link gets ${seen.withLink}`);
      demand(seen.others === `edition ${edition - 1}, reaches others`, `preview: others get ${seen.others}`);
      await typeWell(`/site import demo holm ${version}`);
      return seen;
    }),
  );

  moves.push(
    await moveIn("plugin", async (command) => {
      const active = await harness.active("db");
      const count = `mariadb -Ne "SHOW DATABASES LIKE 'site_holm_%'" | wc -l`;
      const before = (await onNode(stateDir, active.name, ["sh", "-c", count])).trim();
      const brought = type(command);
      // The new database is there, and the dump is being loaded.
      const loading = `until [ "$(${count})" -gt ${before} ]; do sleep 0.2; done`;
      await Promise.race([onNode(stateDir, active.name, ["timeout", "3600", "sh", "-c", loading]), brought]);
      await harness.inject(`${active.name}:power`);
      const { said, ok } = await brought;
      await harness.takenOver("db", active);
      await harness.heal(active);
      // Who is told that it failed gives the same command again.
      if (!ok) await typeWell(command);
      return { said };
    }),
  );

  moves.push(
    await moveIn("plain", async (command) => {
      let killed: Awaited<ReturnType<typeof typeKilled>> | undefined;
      await lab.restart(async () => {
        killed = await typeKilled(harness.socket, command);
      });
      if (killed?.result.ok !== true) await typeWell(command);
      return { killedIn: killed?.steps, said: killed?.result.verdict };
    }),
  );

  console.log(JSON.stringify({ trial: "move-in", site: expected, moves, faults, at: new Date().toISOString() }));
  await restore();
  await old.close();
  server.close();
  if (faults.length > 0) throw new Error(faults.join("\n"));
}

/**
 * `npm run trial -- move-in [REQUESTS-A-SECOND]`: a WordPress with 200 posts moves to the demo in the lab four times, from four kinds of
 * exports, while people visit it. The second one waits as a preview first, the active database loses its power in the middle of the third,
 * and the bot is killed in each step of the fourth. A line of JSON says what differs from the old site, and what visitors met; the trial
 * fails if something does. Where a lab runs, it goes on there.
 *
 * `--panels [NAME…]` instead imports ten small archives with the habits of cPanel and Plesk, each into a site of its own.
 */
export const moveIn: StandaloneScenario<typeof options> = {
  name: "move-in",
  happens: "a WordPress site with 200 posts is imported from four kinds of export",
  holds: "the imported site matches the old one, and visitors are served",
  minutes: 25,
  needs: "lab",
  run: "by name",
  options,
  play,
};
