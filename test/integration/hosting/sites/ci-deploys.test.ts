// @module-tag ci
import { execFileSync, spawn, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from "vitest";
import { machineOwner } from "#config/state-dir.ts";
import { consoleCaller } from "#core/command/caller.ts";
import { formatCiCommand } from "#core/command/ci-deploy.ts";
import type { DemoEnvironment } from "#packages/demo/src/environment.ts";
import { createMachines, simulateNodes } from "#packages/demo/src/simulated-access.ts";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { openBotIn, type SimulatedBot } from "#test/harness/bot/simulated-bot.ts";
import { eventually } from "#test/harness/test-run/eventually.ts";
import { freePort } from "#test/harness/nodes/sshd.ts";
import { present } from "#test/harness/rendered-files.ts";

const owner = consoleCaller(machineOwner);
const toSite = (name: string, ref: string) => ({
  name,
  domains: [`${name}.example.org`],
  source: { git: "https://git.example.org/shop.git", ref },
  editable: true,
});
// Simulated repositories have failing code on the `broken` branches, and on `htaccess` code that waits for an approval of Apache.
const sites = [
  toSite("shop", "main"),
  toSite("blog", "broken"),
  toSite("club", "broken-outside"),
  toSite("wiki", "htaccess"),
  { name: "files", domains: ["files.example.org"] },
];

test("the manual has the line that the console shows", () => {
  const manual = readFileSync(join(import.meta.dirname, "../../../../docs/sites/deploy-on-push.md"), "utf8");
  expect(manual.replaceAll(/\\\n\s*/g, "")).toContain(formatCiCommand("prod", "shop"));
});

describe.runIf(["curl", "git", "nginx"].every(present))("curl in a CI job, through nginx", () => {
  let folder: string;
  let environment: DemoEnvironment;
  let simulated: SimulatedBot;
  let nginx: ChildProcess;
  let proxy: string;
  let botPort: number;
  let jobs = 0;

  const openBot = () =>
    openBotIn(environment, join(folder, "state"), { sites }, { http: { host: "127.0.0.1", port: botPort } });
  const git = (...args: string[]) =>
    execFileSync("git", ["-c", "user.name=t", "-c", "user.email=t@example.org", "-C", folder, ...args], {
      encoding: "utf8",
    }).trim();
  function commit(): string {
    git("commit", "--quiet", "--allow-empty", "-m", "Next");
    return git("rev-parse", "HEAD");
  }
  const readToken = async (site: string) =>
    (await simulated.bot.api.getSite({ cluster: "demo", site }, owner)).ci.token;
  async function listRuns(id: string) {
    const { runs, ended } = await simulated.bot.api.getOverview(owner);
    return [...runs, ...ended].filter(({ input }) => JSON.stringify(input).includes(id));
  }
  async function waitForQuestion(id: string): Promise<string> {
    await expect.poll(async () => (await listRuns(id))[0]?.state).toBe("waiting");
    return (await listRuns(id))[0]?.id ?? "";
  }

  /** Runs the line of the manual. A stand-in for `date` gives each job a second of its own. */
  async function startJob(site: string, { token = "", origin = proxy, second = (jobs += 1) } = {}) {
    const env = { PATH: process.env["PATH"], NONET_DEPLOY_TOKEN: token || (await readToken(site)) };
    const line = `date() { echo ${second}; }; ${formatCiCommand("demo", site, origin)}`;
    const child = spawn("sh", ["-c", line], { cwd: folder, env });
    const printed = { body: "", errors: "" };
    child.stdout.on("data", (chunk) => (printed.body += String(chunk)));
    child.stderr.on("data", (chunk) => (printed.errors += String(chunk)));
    return { printed, ended: once(child, "close").then(([status]) => ({ status: status as number, ...printed })) };
  }
  const runJob = async (...job: Parameters<typeof startJob>) => (await startJob(...job)).ended;
  const failsWith = (text: string) => ({ status: 22, body: expect.stringContaining(text) });

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), "nonet-ci-"));
    mkdirSync(join(folder, "state"), { mode: 0o700 });
    git("init", "--quiet");
    // The machines outlive a restart of the bot.
    environment = { ...(await openQuickEnvironment()), access: simulateNodes(0, createMachines()) };
    botPort = await freePort();
    simulated = await openBot();
    await simulated.type("/cluster build demo");

    const port = await freePort();
    proxy = `http://127.0.0.1:${port}`;
    const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((kind) => `${kind}_temp_path ${kind};`);
    const server = `listen 127.0.0.1:${port};
      location /push/ { proxy_pass http://127.0.0.1:${botPort}; }
      location /moved/ { return 302 /login; }
      location /login { return 200; }`;
    writeFileSync(
      join(folder, "nginx.conf"),
      `daemon off; master_process off; pid nginx.pid; events {} http { access_log off; ${temporary.join(" ")} server { ${server} } }`,
    );
    nginx = spawn("nginx", ["-p", folder, "-c", "nginx.conf", "-e", "error.log"], { stdio: "inherit" });
    await eventually(() => fetch(`${proxy}/login`));
  });
  afterAll(async () => {
    nginx.kill();
    await once(nginx, "exit");
    await simulated.close();
    await environment.remove();
    rmSync(folder, { recursive: true });
  });

  test("deploys the commit that it names, once for each request", async () => {
    const id = commit();
    const first = await runJob("shop", { second: 0 });
    expect(first).toMatchObject({ status: 0, body: expect.stringMatching(/^Run \w+ succeeded\. .* serve release/) });
    expect(await runJob("shop", { second: 0 })).toEqual(first);
    expect(await listRuns(id)).toMatchObject([{ playbook: "site push", actor: "nonet" }]);
    const { table } = await simulated.type("/site status demo");
    expect(table?.rows.find(([name]) => name === "shop")?.[3]).toContain(id.slice(0, 7));
    expect(await runJob("shop")).toMatchObject({ status: 0, body: expect.stringContaining("is already deployed") });
  });

  test("fails for a release that fails its test, and only a new job tries again", async () => {
    const id = commit();
    for (const second of [0, 0])
      expect(await runJob("blog", { second })).toMatchObject(failsWith("of the new release"));
    expect(await listRuns(id)).toHaveLength(1);
    await runJob("blog");
    expect(await listRuns(id)).toHaveLength(2);
  });

  test("fails for a first release that stays live although it fails, and for a rollback", async () => {
    await simulated.type("/site resume demo club");
    commit();
    expect(await runJob("club")).toMatchObject(failsWith("no release to roll back to"));
    expect(await runJob("club")).toMatchObject(failsWith("is already deployed, but club.example.org"));
    await simulated.type("/site deploy demo club main");
    commit();
    expect(await runJob("club")).toMatchObject(failsWith("so Nonet rolled back"));
  });

  test("fails for a cancelled run", async () => {
    const id = commit();
    const { ended } = await startJob("wiki");
    await simulated.bot.api.cancel(await waitForQuestion(id), owner);
    expect(await ended).toMatchObject(failsWith("was cancelled"));
  });

  test("fails for a lock, without its reason, and leaves no run behind", async () => {
    const id = commit();
    await simulated.type("/lock demo the invoices of blog");
    const locked = await runJob("shop");
    await simulated.type("/unlock demo");
    expect(locked).toMatchObject(failsWith("demo is locked, so nothing was deployed."));
    expect([locked.body.includes("blog"), await listRuns(id)]).toEqual([false, []]);
  });

  test("fails for a redirect of the proxy, and for a connection that breaks", async () => {
    expect((await runJob("shop", { origin: `${proxy}/moved` })).status).toBe(47);
    const port = await freePort();
    const breaking = createServer((socket) => socket.once("data", () => socket.end())).listen(port, "127.0.0.1");
    onTestFinished(() => void breaking.close());
    expect((await runJob("shop", { origin: `http://127.0.0.1:${port}` })).status).toBe(52);
  });

  test("needs the current token of that site, tells others nothing, and has refusals audited", async () => {
    const id = commit();
    const leaked = await readToken("shop");
    const refused = await runJob("blog", { token: leaked });
    expect(refused).toMatchObject(failsWith("This deploy token does not match any site here."));
    expect(await runJob("none", { token: leaked })).toEqual(refused);
    const rotated = JSON.stringify(await simulated.type("/site rotate-token demo shop"));
    expect(await runJob("shop", { token: leaked })).toEqual(refused);
    expect(await runJob("files")).toMatchObject(failsWith("files has no repository"));
    const token = await readToken("shop");
    const request = { method: "POST", headers: { authorization: `Bearer ${token}` }, body: "commit=main&request=1" };
    expect((await fetch(`${proxy}/push/demo/shop/ci`, request)).status).toBe(400);
    expect(await listRuns(id)).toEqual([]);
    expect((await runJob("shop")).status).toBe(0);

    const { data } = await simulated.type("/audit export");
    const { records } = data as { records: { kind: string; data: { site: string | null; reason: string } }[] };
    expect(records.filter(({ kind }) => kind === "push.denied").map(({ data: said }) => said)).toEqual(
      expect.arrayContaining(["blog", null, "shop"].map((site) => ({ site, reason: "no valid token", count: 1 }))),
    );
    expect([leaked, token].filter((one) => `${rotated}${JSON.stringify(records)}`.includes(one))).toEqual([]);
  });

  test("follows a long run across a restart of the bot", { tags: "full", timeout: 120_000 }, async () => {
    const id = commit();
    const { printed, ended } = await startJob("wiki");
    const runId = await waitForQuestion(id);
    await expect.poll(() => printed.errors, { timeout: 60_000 }).toContain("503");
    await simulated.close();
    await expect.poll(() => printed.errors).toContain("502");
    simulated = await openBot();
    await simulated.bot.api.answer(runId, owner, "yes");
    const body = expect.stringMatching(/it is waiting for a person's approval\.\n.*succeeded\./s);
    expect(await ended).toMatchObject({ status: 0, body });
    expect(await listRuns(id)).toHaveLength(1);
  });
});
