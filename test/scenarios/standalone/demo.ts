import { listStorageFaults } from "./demo/storage-faults.ts";
import { spawn, type ChildProcess } from "node:child_process";
import { on, once } from "node:events";
import { mkdir, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { expect } from "vitest";
import { openHarness } from "#test/harness/lab/cluster.ts";
import { buildIt } from "#test/harness/two-chats/session.ts";
import { openTeam, teamEnvironment, teamFile } from "#test/harness/two-chats/people.ts";
import { host } from "#test/harness/lab/own-lab.ts";
import dropOwnSettings, { maskEnvFile } from "#test/harness/test-run/own-settings.ts";
import { retryAssertion } from "#test/harness/poll-until.ts";
import type { StandaloneScenario } from "../scenario.ts";
import { playParts } from "../shared/parts.ts";

const longestSilenceMs = 600_000;

async function play(): Promise<void> {
  let demo: ChildProcess | undefined;
  const said: string[] = [];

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
    retryAssertion(180, async () =>
      expect(await nonet("/cluster status demo")).toMatchObject({ ok: true, verdict: "consistent" }),
    );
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

  dropOwnSettings();
  const folder = await mkdtemp("/var/tmp/demo-");
  const taken = (await host("ip", "route")).includes("198.18.0.0/16");
  const team = await openTeam();
  const config = join(folder, "config", "nonet.yaml");
  await mkdir(join(folder, "config"));
  // The team's checks every 3 s would leave emulated machines no time for anything else.
  await writeFile(config, JSON.stringify({ ...teamFile, watch: {} }));
  // Left by a demo whose machines are gone; this one must not carry on with it.
  await mkdir(join(folder, "nonet-demo"));
  await writeFile(join(folder, "nonet-demo", "nonet.db"), "an earlier cluster");
  const env = {
    ...maskEnvFile(),
    ...process.env,
    ...teamEnvironment(team),
    NONET_CONFIG: config,
    NONET_STATE_DIR: join(folder, "nonet"),
    NONET_LAB_DIR: join(folder, "lab"),
    LAB_NET: taken ? "198.19" : "198.18",
    LAB_API_PORT: "18520",
  };
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => {
    demo?.kill("SIGKILL");
    await lab("down");
    await team.close();
    await rm(folder, { recursive: true });
  });

  // The build goes on where a kill -9 stopped it. Without a cluster, the parts would only wait.
  await demoUntil(/✓ Role on lb1 /);
  demo?.kill("SIGKILL");
  await demoUntil(/demo runs on 9 nodes; all checks passed/);
  const machines = JSON.parse(await lab("list", "--json")) as { label: string }[];
  expect(machines.map(({ label }) => label).toSorted()).toEqual(
    ["admin1", "db1", "db2", "lb1", "lb2", "nfs1", "nfs2", "web1", "web2"].map((name) => `demo-${name}`),
  );

  await playParts({
    // Everything on all nodes is looked at, as a second build would; that one ends with the proof of the first once more.
    "would change nothing the second time": async () => {
      expect(await nonet("/cluster plan demo")).toMatchObject({ ok: true, creates: 0, changes: 0 });
    },

    "says that all is well, and which node is not": async () => {
      await untilConsistent();
      await lab("fault", "web1", "poweroff");
      await retryAssertion(180, async () =>
        expect(await nonet("/cluster status demo")).toMatchObject({
          ok: false,
          verdict: expect.stringContaining("web1 is unreachable"),
        }),
      );
    },

    "brings it back when one asks in Slack and another approves in Discord": async () => {
      await buildIt(team);
      // The card of the first build has the same verdict.
      const readSlack = () => JSON.stringify(team.slackCard("started by alice")?.blocks);
      const readDiscord = () => JSON.stringify(team.discordCard("started by alice")?.wire.components);
      await team.slack.until(() => /[✓❌] \/cluster build/u.test(readSlack()));
      expect(readSlack()).toContain("demo runs on 9 nodes; all checks passed");
      await retryAssertion(60, async () => expect(readDiscord()).toContain("demo runs on 9 nodes; all checks passed"));
      await untilConsistent();
      expect(team.slack.problems).toEqual([]);
      expect(team.discord.problems).toEqual([]);
    },

    "takes a node back that hears of its own fencing while it runs": async () => {
      const harness = await openHarness(join(folder, "nonet-demo"), env);
      const active = await harness.active("db");
      const standby = await harness.standby("db");
      const countRestarts = async () =>
        Number(await lab("exec", standby.name, "--", "systemctl", "show", "-P", "NRestarts", "pacemaker"));
      const before = await countRestarts();
      await lab("exec", active.name, "--", "stonith_admin", "--confirm", standby.name);
      await retryAssertion(60, async () => expect(await countRestarts()).toBeGreaterThan(before));
      await untilConsistent();
    },

    ...listStorageFaults(() => openHarness(join(folder, "nonet-demo"), env)),

    "says by itself that a balancer is cut off, and when it is back": async () => {
      await lab("fault", "lb1", "isolate");
      const cut = Date.now();
      await team.slack.until(() => team.slackCard("lb1 is isolated") !== undefined);
      await team.discord.until(() => team.discordCard("lb1 is isolated") !== undefined);
      console.log(`told in both chats after ${Math.round((Date.now() - cut) / 1000)} s`);
      expect(JSON.stringify(team.slackCard("lb1 is isolated")?.blocks)).toContain("lb2");
      await lab("fault", "lb1", "heal");
      // The storage is still recovering. Its card names lb1 too, and either card may be continued in a newer one.
      const readCards = () => team.slack.messages("C0OPS").map(({ blocks }) => JSON.stringify(blocks));
      await retryAssertion(480, async () =>
        expect(readCards()).toContainEqual(expect.stringMatching(/✓ demo: lb1 is back.*lasted/u)),
      );
    },

    "takes everything down when the person leaves": async () => {
      demo?.stdin?.end("exit\n");
      const [code] = (await once(demo as ChildProcess, "exit")) as [number];
      expect(code).toBe(0);
      expect(await readdir(folder)).toEqual(["config"]);
    },
  });
}

/** The demo as a person starts it, with a team in two chats: nine real machines, one life after another. */
export const demo: StandaloneScenario = {
  name: "demo",
  happens: "`npm run demo` builds nine machines, and a team handles faults in two chats",
  holds: "each fault is reported and repaired; no file is lost",
  minutes: 30,
  needs: "nothing",
  run: "on request",
  play,
};
