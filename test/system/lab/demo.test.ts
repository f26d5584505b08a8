// @module-tag full
import { testStorageFaults } from "./storage-faults.ts";
import { spawn, type ChildProcess } from "node:child_process";
import { on, once } from "node:events";
import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterAll, beforeAll, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { openHarness } from "../../harness/lab/cluster.ts";
import { parseFault } from "../../harness/lab/faults/fault.ts";
import { playRound } from "../../harness/lab/faults/round.ts";
import { shareProcessor } from "../../harness/lab/stage.ts";
import { startWriters } from "../../harness/lab/writers.ts";
import { findLabObstacle } from "../../../packages/lab/src/host-check.ts";
import { buildIt } from "../../harness/two-chats/session.ts";
import { openTeam, teamEnvironment, teamFile, type Team } from "../../harness/two-chats/people.ts";
import { host } from "../../harness/lab/own-lab.ts";
import { maskEnvFile } from "../../harness/test-run/own-settings.ts";

const reason = await findLabObstacle();
if (reason !== null) console.log(`lab tests are skipped: ${reason}`);

const longestSilenceMs = 600_000;

/** The demo as a person starts it, with a team in two chats: nine real machines, one life after another. */
describe.skipIf(reason !== null)("npm run demo", () => {
  let folder: string;
  let env: NodeJS.ProcessEnv;
  let team: Team;
  let demo: ChildProcess | undefined;
  const said: string[] = [];
  /** Undefined until the first test begins. Without a cluster, the others would only wait for as long as they may. */
  let isBuilt: boolean | undefined;

  beforeEach(({ skip }) => skip(isBuilt === false, "the demo was not built"));

  /** Starts the demo and waits for a line, as long as its build makes progress. */
  const demoUntil = async (pattern: RegExp): Promise<void> => {
    const child = spawn(process.execPath, ["src/main.ts", "demo", "--real"], {
      env,
      stdio: ["pipe", "pipe", "inherit"],
    });
    demo = child;
    const output = createInterface({ input: child.stdout });
    // Further lines may say why a build failed.
    output.on("line", (line) => said.push(line));
    const silence = setTimeout(() => output.close(), longestSilenceMs);
    try {
      for await (const [line] of on(output, "line", { close: ["close"] }) as AsyncIterable<[string]>) {
        if (pattern.test(line)) return;
        if (/runs on 9 nodes|^✗/.test(line)) break;
        silence.refresh();
      }
    } finally {
      clearTimeout(silence);
    }
    // A machine that hangs is gone when somebody reads the result, so the message holds what it showed.
    throw new Error(`The demo failed, ended or fell silent before it said ${pattern}.\n${await describeMachines()}`);
  };
  const nonet = async (...args: string[]): Promise<Record<string, unknown>> => {
    const child = spawn(process.execPath, ["src/main.ts", "run", "--json", "--yes", ...args], { env });
    const output = (await child.stdout.toArray()).join("");
    return JSON.parse(output.trim().split("\n").at(-1) ?? "");
  };
  /** Storage nodes are slow on a busy computer, and one that does not tell in time is unknown until the next look. */
  const untilConsistent = (): Promise<void> =>
    expect
      .poll(() => nonet("/cluster status demo"), { timeout: 180_000, interval: 1000 })
      .toMatchObject({ ok: true, verdict: "consistent" });
  const lab = (...args: string[]): Promise<string> =>
    host(
      "env",
      ...Object.entries(env).map(([name, value]) => `${name}=${value ?? ""}`),
      process.execPath,
      "packages/lab/src/main.ts",
      ...args,
    );

  /** What the demo said last, and what each machine shows. */
  const describeMachines = async (): Promise<string> => {
    const look =
      "uptime; free -m | tail -2; ip -br address; systemctl --failed --no-legend; ps -eo stat,comm | grep ^D | sort | uniq -c; " +
      "command -v crm_mon >/dev/null && { crm_mon -1 | tail -20; journalctl --no-pager --lines 15 -u corosync -u pacemaker; }; true";
    const names = ["lb1", "lb2", "web1", "web2", "db1", "db2", "nfs1", "nfs2"];
    const blamed = names.filter((name) => said.some((line) => line.includes("✗") && line.includes(name)));
    const nodes = (blamed.length === 0 ? names : blamed).map(async (name) => {
      const shown = (await lab("console", name)).trimEnd().split("\n").slice(-40);
      const told = await lab("exec", name, "--", "sh", "-c", look).catch((error: unknown) => String(error).slice(-400));
      return [`== ${name}: last lines of its console`, ...shown, "-- inside", told].join("\n");
    });
    return [...(await Promise.all(nodes)), "== The demo said", ...said.slice(-25)].join("\n");
  };

  beforeAll(async () => {
    folder = await mkdtemp("/var/tmp/demo-");
    const taken = (await host("ip", "route")).includes("198.18.0.0/16");
    team = await openTeam();
    const config = join(folder, "config", "nonet.yaml");
    await mkdir(join(folder, "config"));
    // The team's checks every 3 s would leave emulated machines no time for anything else.
    await writeFile(config, JSON.stringify({ ...teamFile, watch: {} }));
    // Left by a demo whose machines are gone; this one must not carry on with it.
    await mkdir(join(folder, "nonet-demo"));
    await writeFile(join(folder, "nonet-demo", "nonet.db"), "an earlier cluster");
    env = {
      ...maskEnvFile(),
      ...process.env,
      ...teamEnvironment(team),
      NONET_CONFIG: config,
      NONET_STATE_DIR: join(folder, "nonet"),
      NONET_LAB_DIR: join(folder, "lab"),
      LAB_NET: taken ? "198.19" : "198.18",
      LAB_API_PORT: "18520",
    };
  });

  afterAll(async () => {
    demo?.kill("SIGKILL");
    await lab("down");
    await team.close();
    await rm(folder, { recursive: true });
  });

  // Emulated machines take four times as long where the memory of the computer is slow, as on a crowded host.
  it("builds and proves nine machines, carrying on where a kill -9 stopped it", { timeout: 1_800_000 }, async () => {
    isBuilt = false;
    await demoUntil(/✓ Role on lb1 /);
    demo?.kill("SIGKILL");
    await demoUntil(/demo runs on 9 nodes; all checks passed/);
    const machines = JSON.parse(await lab("list", "--json")) as { label: string }[];
    expect(machines.map(({ label }) => label).toSorted()).toEqual(
      ["admin1", "db1", "db2", "lb1", "lb2", "nfs1", "nfs2", "web1", "web2"].map((name) => `demo-${name}`),
    );
    isBuilt = true;
  });

  // Everything on all nodes is looked at, as a second build would; that one ends with the proof of the first once more.
  it("would change nothing the second time", async () => {
    expect(await nonet("/cluster plan demo")).toMatchObject({ ok: true, creates: 0, changes: 0 });
  });

  it("says that all is well, and which node is not", async () => {
    await untilConsistent();
    await lab("fault", "web1", "poweroff");
    await expect
      .poll(() => nonet("/cluster status demo"), { timeout: 180_000 })
      .toMatchObject({ ok: false, verdict: expect.stringContaining("web1 is unreachable") });
  });

  // What never comes would otherwise be waited for as long as a whole build may take.
  it("brings it back when one asks in Slack and another approves in Discord", { timeout: 600_000 }, async () => {
    await buildIt(team);
    // The card of the first build has the same verdict.
    const readSlack = () => JSON.stringify(team.slackCard("started by alice")?.blocks);
    const readDiscord = () => JSON.stringify(team.discordCard("started by alice")?.wire.components);
    await team.slack.until(() => /[✓❌] \/cluster build/u.test(readSlack()));
    expect(readSlack()).toContain("demo runs on 9 nodes; all checks passed");
    await expect.poll(readDiscord, { timeout: 60_000 }).toContain("demo runs on 9 nodes; all checks passed");
    await untilConsistent();
    expect(team.slack.problems).toEqual([]);
    expect(team.discord.problems).toEqual([]);
  });

  it(
    "loses no write when the standby database falls behind and the active one dies",
    { timeout: 600_000 },
    async () => {
      const harness = await openHarness(join(folder, "nonet-demo"), env);
      onTestFinished(await shareProcessor(harness));
      const writers = await startWriters(harness);
      const faults = ["standby-db:cut-replication", "active-db:power@15"].map(parseFault);
      const round = await playRound({ harness, writers }, { faults, hold: 15 });
      await writers.stop();
      expect(round).toMatchObject({ status: "consistent", skipped: [], lost: { rows: 0, files: 0 } });
      expect(round.acknowledged?.rows).toBeGreaterThan(0);
    },
  );

  it("takes a node back that hears of its own fencing while it runs", { timeout: 300_000 }, async () => {
    const harness = await openHarness(join(folder, "nonet-demo"), env);
    const active = await harness.active("db");
    const standby = await harness.standby("db");
    const countRestarts = async () =>
      Number(await lab("exec", standby.name, "--", "systemctl", "show", "-P", "NRestarts", "pacemaker"));
    const before = await countRestarts();
    await lab("exec", active.name, "--", "stonith_admin", "--confirm", standby.name);
    await expect.poll(countRestarts, { timeout: 60_000, interval: 1000 }).toBeGreaterThan(before);
    await untilConsistent();
  });

  testStorageFaults(() => openHarness(join(folder, "nonet-demo"), env));

  it(
    "serves the content from the other storage node when the active one loses power",
    { timeout: 300_000 },
    async () => {
      const serves = async (node: string) =>
        (await lab("exec", node, "--", "sh", "-c", "findmnt --noheadings /srv/nfs || true")).includes("/dev/drbd");
      const [active, other] = (await serves("nfs1")) ? ["nfs1", "nfs2"] : ["nfs2", "nfs1"];
      await lab("fault", active, "poweroff");
      await expect.poll(() => serves(other), { timeout: 240_000, interval: 1000 }).toBe(true);
      const read = "timeout 200 cat /srv/www/nonet-status.txt";
      expect(await lab("exec", "web1", "--", "sh", "-c", read)).toContain("file of demo on the storage");
      await lab("fault", active, "heal");
    },
  );

  it("says by itself that a balancer is cut off, and when it is back", { timeout: 600_000 }, async () => {
    await lab("fault", "lb1", "isolate");
    const cut = Date.now();
    await team.slack.until(() => team.slackCard("lb1 is isolated") !== undefined);
    await team.discord.until(() => team.discordCard("lb1 is isolated") !== undefined);
    console.log(`told in both chats after ${Math.round((Date.now() - cut) / 1000)} s`);
    expect(JSON.stringify(team.slackCard("lb1 is isolated")?.blocks)).toContain("lb2");
    await lab("fault", "lb1", "heal");
    // The storage is still recovering. Its card names lb1 too, and either card may be continued in a newer one.
    const readCards = () => team.slack.messages("C0OPS").map(({ blocks }) => JSON.stringify(blocks));
    await expect
      .poll(readCards, { timeout: 480_000, interval: 1000 })
      .toContainEqual(expect.stringMatching(/✓ demo: lb1 is back.*lasted/u));
  });

  it("takes everything down when the person leaves", async () => {
    demo?.stdin?.end("exit\n");
    const [code] = (await once(demo as ChildProcess, "exit")) as [number];
    expect(code).toBe(0);
    expect(await readdir(folder)).toEqual(["config"]);
  });
});
