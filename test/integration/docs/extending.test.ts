// @module-tag ci
import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import type { PlainCard } from "#core/cards/card.ts";
import { consoleCaller } from "#core/command/caller.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import { findDifferences } from "#core/cluster/converge.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import type { Clock } from "#core/run/services.ts";
import type { Target } from "#core/cluster/target.ts";
import { sweepIntervalMs } from "#engine/approvals/responses.ts";
import { systemClock } from "#engine/clock.ts";
import type { State } from "#store/state.ts";
import { openBot, type Bot, type NodeAccess } from "#bot/bot.ts";
import { machineOwner } from "#config/state-dir.ts";
import { loadConfig } from "#config/config.ts";
import type { DemoEnvironment } from "#packages/demo/src/environment.ts";
import { openRegistry } from "#config/registry/registry.ts";
import { liveConfig } from "#config/reload.ts";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { unitItem } from "#cluster/machine/ops/systemd.ts";
import { repository, writePage } from "#scripts/docs/page-files.ts";
import { toPlain } from "#core/util/text.ts";

const php = "php8.4-fpm.service";

let folder: string;
let environment: DemoEnvironment;
let bot: Bot;

/** Web servers on which PHP was restarted, in order. */
let restarts: string[];
/** What happens on a node right after PHP was restarted there, before the step knows of it. */
let afterRestart: (target: Target, changing: Parameters<Target["apply"]>[1]) => Promise<void>;
/** Waits pass at once. */
let hurry: boolean;
beforeEach(() => {
  restarts = [];
  afterRestart = () => Promise.resolve();
  hurry = false;
});

let offset = 0;
const clock: Clock = {
  now: () => Date.now() + offset,
  monotonic: () => Date.now() + offset,
  sleep: async (milliseconds, signal) => {
    // The engine's own loop would otherwise never rest.
    if (!hurry || milliseconds === sweepIntervalMs) return systemClock.sleep(milliseconds, signal);
    offset += milliseconds;
  },
};

let nodes: Awaited<ReturnType<NodeAccess>> | undefined;
let latest: State;

/** Simulated nodes that outlive the bot, as real ones do. */
const access: NodeAccess = async (state, current, ...parts) => {
  latest = state;
  const clusters = {
    ...state.clusters,
    blueprint: (name: string) => latest.clusters.blueprint(name),
    inventory: (name: string) => latest.clusters.inventory(name),
  };
  const { connect, ...rest } = (nodes ??= await environment.access({ ...state, clusters }, current, ...parts));
  const watched: typeof connect = (cluster, node) => {
    const target = connect(cluster, node);
    return {
      ...target,
      async apply(found, changing) {
        await target.apply(found, changing);
        if (!found.some(({ item }) => item.operation.name === "restart" && item.key === php)) return;
        restarts.push(node.name);
        await afterRestart(target, changing);
      },
    };
  };
  const reached = { ...rest, connect: watched, clock };
  return reached;
};

async function open(): Promise<Bot> {
  const config = {
    ...(await loadConfig({ NONET_CONFIG: join(folder, "nonet.yaml"), NONET_STATE_DIR: join(folder, "state") })),
    linodeToken: environment.token,
    linodeUrl: environment.apiUrl,
    fencing: environment.fencing,
    clusters: [
      Blueprint.parse({ name: "demo", operators: [`${environment.operator}/32`], nodes: { web: { count: 3 } } }),
    ],
  };
  return openBot(await liveConfig(() => Promise.resolve(config)), access);
}

interface Ended {
  readonly card: PlainCard;
  readonly result: PlainResult;
}

/** Types a command and says yes to its plan; returns the run. */
async function start(text: string): Promise<string> {
  const submitted = await bot.api.submit(text, consoleCaller(machineOwner));
  if (submitted.kind === "answer") throw new Error(`${text} started no run`);
  return submitted.runId;
}

function ended(runId: string, answerTo = (card: PlainCard) => card.question?.approveWith ?? ""): Promise<Ended> {
  return new Promise((resolve, reject) => {
    let answered = false;
    bot.api.follow(
      runId,
      (state) => {
        const { card, result } = toPlain(state);
        if (result !== null) resolve({ card, result });
        if (card.question === null || answered) return;
        answered = true;
        bot.api.answer(runId, consoleCaller(machineOwner), answerTo(card)).catch(reject);
      },
      consoleCaller(machineOwner),
    );
  });
}

const titles = ({ card }: Ended) => card.checklist.filter(({ state }) => state === "done").map(({ title }) => title);
const stepsOn = (node: string) =>
  ["Note when PHP was started", "Restart PHP", "Wait for the status page"].map((title) => `${title} on ${node}`);
const planned = ["Plan", "Approval", "Check the plan once more"];

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "nonet-page-"));
  await writePage(folder);
  environment = await openQuickEnvironment();
  bot = await open();
  const built = await ended(await start("/cluster build demo"));
  if (!built.result.ok) throw new Error(built.result.verdict);
}, 120_000);

afterAll(async () => {
  await bot.close();
  await environment.remove();
  await rm(folder, { recursive: true, force: true });
});

it("the page's files pass the compiler and the linter", { timeout: 180_000 }, async () => {
  const run = promisify(execFile);
  const bin = (name: string) => join(repository, "node_modules/.bin", name);
  await run(bin("tsc"), ["-p", "my-nonet"], { cwd: folder });
  const { stdout } = await run(bin("oxlint"), ["--type-aware", "--deny-warnings", "my-nonet"], { cwd: folder });
  expect(stdout).toMatch(/on 5 files/);
});

it("the command is found by its folder", () => {
  const commands = bot.api.commandsFor(consoleCaller(machineOwner));
  expect(commands.map(({ name }) => name)).toContain("web restart");
});

it("the command without steps answers at once", async () => {
  expect(await bot.api.submit("/web count demo", consoleCaller(machineOwner))).toMatchObject({
    kind: "answer",
    result: { ok: true, verdict: "demo has 3 web servers.", data: { count: 3 } },
  });
});

it("the playbooks are marked as those of an extension, and Nonet's own are not", async () => {
  const { playbooks } = await openRegistry(join(folder, "my-nonet"));
  const marked = playbooks.filter(({ isExtension }) => isExtension === true).map(({ name }) => name);
  expect(marked.toSorted()).toEqual(["db promote", "disk list", "web restart"]);
});

it("the run of the page that asks goes on with a yes, and not without", async () => {
  let asked: PlainCard | undefined;
  const refused = await ended(await start("/db promote demo"), (card) => {
    asked = card;
    return "no";
  });
  expect(refused.result).toMatchObject({ ok: false, verdict: "db2 was not promoted." });
  expect(asked?.facts).toContainEqual(["db1", "has not answered for 40 s"]);
  expect(asked?.question?.text).toContain("Make db2 the active database?");
  expect(asked?.question?.text).toMatch(/Expires at \d\d:\d\d UTC; then the site stays read-only\./);
  const approved = await ended(await start("/db promote demo"));
  expect(approved.result).toMatchObject({ ok: true, verdict: "db2 was promoted." });
});

it("the command that reads something new shows its simulated answers", async () => {
  const { result } = await ended(await start("/disk list demo"));
  expect(result).toMatchObject({ ok: true, table: { columns: ["node", "used"] } });
  expect(result.table?.rows).toContainEqual(["db1", "71 %"]);
  expect(result.table?.rows).toContainEqual(["web3", "12 %"]);
});

it("restarts PHP on one web server after the other, each proven before the next", async () => {
  const end = await ended(await start("/web restart demo"));
  expect(end.result).toMatchObject({
    ok: true,
    verdict: "Restarted PHP on 3 web servers of demo; all serve their page.",
  });
  expect(end.card.title).toBe("/web restart demo");
  expect(titles(end)).toEqual([...planned, ...stepsOn("web1"), ...stepsOn("web2"), ...stepsOn("web3")]);
  expect(restarts).toEqual(["web1", "web2", "web3"]);
});

it("goes on after a crash between the restart and the end of its step, and restarts nothing twice", async () => {
  const crashed = Promise.withResolvers<void>();
  afterRestart = ({ node }) => {
    if (node !== "web1") return Promise.resolve();
    crashed.resolve();
    return new Promise(() => undefined);
  };
  const runId = await start("/web restart demo");
  const answered = ended(runId);
  await Promise.race([crashed.promise, answered]);
  await bot.close();
  expect(restarts).toEqual(["web1"]);
  afterRestart = () => Promise.resolve();
  bot = await open();
  const end = await ended(runId);
  expect(end.result.ok).toBe(true);
  expect(end.card.facts).toContainEqual(["resumed", "1 time after an interruption"]);
  expect(restarts).toEqual(["web1", "web2", "web3"]);
});

it("stops at a web server that does not come back, says so, and leaves the others alone", async () => {
  afterRestart = async (target, changing) => {
    if (target.node !== "web2") return;
    hurry = true;
    await target.apply(await findDifferences(target, [unitItem(php, { running: false })], changing), changing);
  };
  const end = await ended(await start("/web restart demo"));
  expect(end.result.ok).toBe(false);
  expect(end.card.verdict).toMatch(/^web2: It does not serve the status page: /);
  expect(end.card.facts).toContainEqual(["state", expect.stringMatching(/Completed: web1\. Not changed: web3\./)]);
  expect(titles(end)).toEqual([...planned, ...stepsOn("web1"), ...stepsOn("web2").slice(0, 2)]);
  expect(restarts).toEqual(["web1", "web2"]);
});
