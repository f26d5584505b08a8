import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout } from "node:timers/promises";
import { onNode } from "#test/harness/lab/on-nodes.ts";
import { prefer } from "#test/harness/lab/prefer.ts";
import { countFailed, startVisitors, type Visits } from "#test/harness/lab/visitors.ts";
import { ownFiles } from "#features/hosting/sites/ops/site-folders.ts";
import { openLabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { report } from "#test/harness/lab/open-lab.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";
const turns = 3;
const turnMs = 45_000;
const names = ["calm", "greedy", "other"];

/** A page as sites have them: a query, and a file on the storage. */
const calmPage = `<?php
$database = new mysqli(getenv('DB_HOST'), getenv('DB_USERNAME'), getenv('DB_PASSWORD'), getenv('DB_DATABASE'));
$database->query('CREATE TABLE IF NOT EXISTS visits (id INT AUTO_INCREMENT PRIMARY KEY, at DATETIME)');
$database->query('INSERT INTO visits (at) VALUES (NOW())');
echo $database->query('SELECT COUNT(*) FROM visits')->fetch_row()[0], ' ', filesize(__FILE__);
`;
/** Processes, connections, memory and processor that a site can take, for eight seconds. */
const greedyPage = `<?php
ini_set('memory_limit', '-1');
$end = microtime(true) + 8;
$connections = $memory = [];
while (microtime(true) < $end) {
    try {
        $connections[] = new mysqli(getenv('DB_HOST'), getenv('DB_USERNAME'), getenv('DB_PASSWORD'));
    } catch (mysqli_sql_exception) {
    }
    if (count($memory) < 300) $memory[] = str_repeat(chr(count($memory)), 1 << 20);
    for ($i = 0; $i < 100000; $i++) $sum = md5((string) $i);
}
echo count($connections), ' connections';
`;

async function play({ positionals }: Input): Promise<void> {
  const perSecond = Number(positionals[0] ?? 2);
  const sites = names.map((name) => ({
    name,
    domains: [`${name}.example.org`],
    ...(name === "greedy" && { server: "apache" }),
  }));
  await using lab = await openLabInUse({ sites });
  const { stateDir, webs, address } = lab;
  const intruder = await readFile(join(import.meta.dirname, "../../harness/lab/intruder.php"), "utf8");

  const put = (name: string, file: string, text: string): Promise<string> =>
    onNode(
      stateDir,
      webs[0] ?? "",
      ["sh", "-euc", `cd ${ownFiles({ name })}; cat >${file}; chown site-${name}: ${file}`],
      text,
    );
  for (const name of names) await put(name, "index.php", calmPage);
  // As the home page, health checks would ask for it in the quiet times too.
  await put("greedy", "take.php", greedyPage);

  /** What code of each site gets of the others on the first web server; the second time, each has left there what it can. */
  async function intrude(name: string): Promise<readonly string[]> {
    await put(name, "intruder.php", intruder);
    const others = names.filter((other) => other !== name).join(",");
    const page = `http://${name}.example.org/intruder.php?others=${others}`;
    const ask = ["curl", "-s", "--connect-to", "::127.0.0.1:80", page];
    const { got } = JSON.parse(await onNode(stateDir, webs[0] ?? "", ask)) as { got: string[] };
    return got.map((one) => `${name}: ${one}`);
  }
  for (const name of names) await intrude(name);
  const found: string[] = [];
  for (const name of names) found.push(...(await intrude(name)));

  // The intruder has left a link to a file of the calm site, and the owner of a site with Apache may ask it to follow links.
  await put("calm", ".env", "of the calm site");
  await put(
    "greedy",
    ".htaccess",
    "Options FollowSymLinks\nRewriteEngine On\nRewriteRule ^linked$ calm.txt\nRewriteRule ^own$ own.html\n",
  );
  await put("greedy", "own.html", "of its own");
  const askApache = (path: string): Promise<string> =>
    onNode(stateDir, webs[0] ?? "", [
      "curl",
      "-s",
      "--connect-to",
      "::127.0.0.1:80",
      `http://greedy.example.org${path}`,
    ]);
  if ((await askApache("/own")) !== "of its own") throw new Error("The greedy site does not follow its .htaccess.");
  if ((await askApache("/linked")).includes("of the calm site")) found.push("greedy: a file of calm, through Apache");
  report(found.length === 0 ? "No site got anything of the others." : `Found: ${found.join(", ")}`);

  // Until its share is full, or a tenth of what the storage has is left.
  const fill = `cd ${ownFiles({ name: "greedy" })}; while [ $(df --output=pcent . | tail -1 | tr -d ' %') -lt 90 ]; do head -c 10M /dev/zero >>taken || break; done; true`;
  await onNode(stateDir, webs[0] ?? "", [
    "/usr/lib/nonet/in_site",
    "greedy",
    "300",
    ownFiles({ name: "greedy" }),
    "sh",
    "-c",
    fill,
  ]);

  const restore = await prefer(stateDir, ["lb1", "lb2", ...webs]);
  const urls = [`https://${address}/`];
  const measure = async (): Promise<Visits> => {
    const stop = startVisitors(urls, perSecond, { host: "calm.example.org" });
    await setTimeout(turnMs);
    return stop();
  };
  await measure();
  const quiet: Visits[] = [];
  const crowded: Visits[] = [];
  for (let turn = 0; turn < turns; turn += 1) {
    quiet.push(await measure());
    const stop = startVisitors([`https://${address}/take.php`], 3, { host: "greedy.example.org" });
    // Until all that it can get is taken.
    await setTimeout(5000);
    crowded.push(await measure());
    await stop();
    report(JSON.stringify({ quiet: quiet.at(-1), crowded: crowded.at(-1) }));
  }
  await restore();
  await onNode(stateDir, webs[0] ?? "", ["rm", "-f", `${ownFiles({ name: "greedy" })}/taken`]);

  const middle = (visits: readonly Visits[]): number =>
    visits.map(({ p95Ms }) => p95Ms).toSorted((a, b) => a - b)[Math.floor(visits.length / 2)] ?? 0;
  const ratio = Math.round((middle(crowded) / middle(quiet)) * 100) / 100;
  const failed = [...quiet, ...crowded].reduce((sum, visits) => sum + countFailed(visits), 0);
  const p95Ms = { quiet: middle(quiet), crowded: middle(crowded), ratio };
  const weights = await onNode(stateDir, webs[0] ?? "", [
    "find",
    "/sys/fs/cgroup",
    "-maxdepth",
    "3",
    "-name",
    "cpu.weight",
  ]);
  const hasShares = weights.includes("sites-greedy.slice");
  if (!hasShares) report("The sites' shares of the processor have no effect in this lab, so the ratio is not judged.");
  console.log(JSON.stringify({ trial: "neighbours", found, p95Ms, hasShares, failed, at: new Date().toISOString() }));
  if (found.length > 0) throw new Error("A site got something of another.");
  if (failed > 0) throw new Error(`${failed} requests have failed.`);
  if (hasShares && ratio > 2) throw new Error(`Visitors waited ${ratio} times as long.`);
}

/**
 * `npm run trial -- neighbours [REQUESTS-A-SECOND]`: three sites of different owners on the demo in the lab, the greedy one with Apache.
 * Code of each looks for the others. Then one takes all the processes, connections, memory and disk that it can get, in turns with
 * quiet times, while people visit another. A line of JSON says what was found, and how long visitors waited.
 * The trial fails if something was found, if a request failed, or if visitors waited more than twice as long. That last figure is
 * judged only where the sites' shares of the processor take effect, which needs version 2 of control groups.
 * Where a lab runs, it goes on there.
 */
export const neighbours: StandaloneScenario = {
  name: "neighbours",
  happens: "one of three sites tries to access the others, and uses all the resources that it can get",
  holds: "the site finds nothing, and the other sites are served",
  minutes: 12,
  needs: "lab",
  run: "by name",
  play,
};
