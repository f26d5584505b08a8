import { execFileSync } from "node:child_process";
import { Agent } from "node:http";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { runDifferentialTrial } from "#test/harness/serving/differential/trial.ts";
import { askPage, sendLoadFor, type Answer } from "#test/harness/serving/load.ts";
import { startStack } from "#test/harness/serving/stack.ts";
import { ownFiles } from "#features/hosting/sites/ops/site-folders.ts";
import { reportedFaults as serverFaults, type ReportedFault } from "./reported-faults/faults.ts";
import { cacheAndDiskFaults } from "./reported-faults/cache-and-disk-faults.ts";
import { sessionAndServiceFaults } from "./reported-faults/session-and-service-faults.ts";
import type { Input, StandaloneScenario } from "../scenario.ts";
const perSecond = 40;
/** The count ends before the first ejection does. `bench serve relapse` measures what the returns cost. */
const seconds = { before: 5, toNotice: 10, counted: 20 };
const totalSeconds = seconds.before + seconds.toNotice + seconds.counted;

const countSuffering = (answers: readonly Answer[]): number =>
  answers.filter(({ status, body, ms }) => status !== 200 || body.length !== 1000 || ms > 1000).length;

const options = {
  "caches-and-disks": { type: "boolean" },
  "sessions-and-services": { type: "boolean" },
  differential: { type: "boolean" },
  seeds: { type: "string" },
  seed: { type: "string" },
  release: { type: "string" },
  patience: { type: "string" },
  server: { type: "string" },
  htaccess: { type: "string" },
} as const;

async function play({ values, positionals: named }: Input<typeof options>): Promise<void> {
  if (values.differential === true) {
    if (!(await runDifferentialTrial(values))) throw new Error("The servers differ in a way that is not intended.");
    return;
  }
  let known = serverFaults;
  if (values["caches-and-disks"] === true) known = cacheAndDiskFaults;
  if (values["sessions-and-services"] === true) known = sessionAndServiceFaults;
  const faults = known.filter(({ name }) => named.length === 0 || named.includes(name));
  if (faults.length < named.length) throw new Error(`The faults are ${known.map(({ name }) => name).join(", ")}.`);

  const names = ["neighbour", ...faults.map(({ name }) => name)];
  const stack = await startStack(
    aCluster({ sites: names.map((name) => ({ name, domains: [`${name}.example.org`], phpWorkers: 10 })) }),
  );
  for (const name of names) {
    stack.putFile(
      name,
      "index.php",
      "<?php eval(file_get_contents(__DIR__ . '/fault.php')); echo str_repeat('a', 1000);",
    );
    stack.putFile(name, "style.css", "a".repeat(1000));
    stack.putFile(name, "fault.php", "");
  }

  const agent = new Agent({ keepAlive: true });
  async function ask(site: string, number: number): Promise<Answer> {
    const file = "/style.css";
    const product = `/product/${number}`;
    const path = ["/", file, product, file, "/", file, product, file, "/", "/checkout"][number % 10];
    const question = {
      agent,
      headers: { host: `${site}.example.org` },
      method: path === "/checkout" ? "POST" : "GET",
      patienceMs: 5000,
    };
    const answer = await askPage(`http://127.0.0.1:${stack.balancer.http}${path}`, question);
    // The front controller answers for a missing file, with a page.
    return path === file && answer.headers["content-type"] !== "text/css" ? { ...answer, body: "" } : answer;
  }

  function begin({ name, scope, php, shell, signal }: ReportedFault): void {
    for (const web of stack.webs.slice(scope === "site" ? 0 : 1)) {
      if (shell !== undefined) execFileSync("sh", ["-c", shell], { cwd: web.root + ownFiles({ name }) });
      if (php !== undefined) web.putFile(name, "fault.php", php);
      if (signal !== undefined) web.signal(name, signal);
    }
  }

  const ofNeighbour = sendLoadFor(totalSeconds, perSecond, (number) => ask("neighbour", number));
  async function playFault(fault: ReportedFault): Promise<boolean> {
    const answers = await sendLoadFor(totalSeconds, perSecond, (number) => {
      if (number === seconds.before * perSecond) begin(fault);
      return ask(fault.name, number);
    });
    const counted = fault.scope === "site" ? await ofNeighbour : answers.slice(-seconds.counted * perSecond);
    const suffered = countSuffering(counted);
    const ok = countSuffering(await ofNeighbour) === 0 && suffered <= counted.length / 100;
    const ejections = (await stack.listEjections()).filter((line) => line.startsWith(`${fault.name} `));
    console.log(
      JSON.stringify({ trial: "reported-faults", fault: fault.name, ok, suffered, of: counted.length, ejections }),
    );
    return ok;
  }
  try {
    const passed = (await Promise.all(faults.map(playFault))).filter(Boolean);
    if (passed.length < 0.8 * faults.length)
      throw new Error(`Only ${passed.length} of ${faults.length} faults passed.`);
  } finally {
    agent.destroy();
    await stack.close();
  }
}

/**
 * `npm run trial -- reported-faults [--caches-and-disks | --sessions-and-services] [NAME…]`: ten ways for one web server or one site
 * to go bad, all at once and each on a site of its own.
 * Eight must pass: a wrong page with the usual status goes unnoticed. Each option plays another ten, mostly of that subject.
 * It needs root, nginx and PHP, but no lab.
 *
 * `--differential [--seeds 200] [--seed N] [--release COMMIT] [--patience SECONDS]` instead compares Nonet with one plain nginx,
 * and a site with `server: apache` with one plain Apache; `--server nginx` or `apache` plays only one of them.
 * `--htaccess FOLDER` adds sites: each subfolder has the `.htaccess` and other files of one, and in `paths` what else to ask for.
 * `--release plain` compares that with another plain one, which tests the comparison.
 */
export const reportedFaults: StandaloneScenario<typeof options> = {
  name: "reported-faults",
  happens: "web servers and sites fail in ten ways at the same time",
  holds: "in eight of the ten cases, visitors are barely affected",
  minutes: 1,
  needs: "nothing",
  run: "by name",
  options,
  play,
};

export const plainServer: typeof reportedFaults = {
  ...reportedFaults,
  name: "plain-server",
  happens: "the same requests go to Nonet and to plain nginx",
  holds: "the responses differ only as intended",
  minutes: 2,
  run: "on request",
  args: ["--differential", "--seeds", "50"],
};
