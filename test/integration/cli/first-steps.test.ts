// @module-tag full
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cpSync, existsSync, mkdirSync, symlinkSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { freePort } from "#packages/fake-authority/src/free-port.ts";
import packageJson from "../../../package.json" with { type: "json" };
import { freshDir } from "#test/harness/engine.ts";
import { noPty, openPty } from "#test/harness/cli/terminal.ts";
import { openTeam, teamEnvironment, teamFile } from "#test/harness/two-chats/people.ts";

const repository = join(import.meta.dirname, "../../..");
const home = freshDir();
const root = join(home, "lib/node_modules/nonet");
const env = { PATH: `${home}/bin:${dirname(process.execPath)}:/usr/bin:/bin`, HOME: home };

// As npm installs it: the files of the package, and beside them nothing but its dependencies.
const words = ["pack", "--dry-run", "--json", "--ignore-scripts", "--offline"];
// Before version 11, npm runs `prepare` all the same, and may print its name.
const listed = execFileSync("npm", [...words, "--foreground-scripts=false"], { cwd: repository, encoding: "utf8" });
const [{ files }] = JSON.parse(listed);
const paths: string[] = files.map(({ path }: { path: string }) => path);
for (const path of paths) cpSync(join(repository, path), join(root, path));
for (const name of Object.keys(packageJson.dependencies)) {
  mkdirSync(dirname(join(root, "node_modules", name)), { recursive: true });
  symlinkSync(join(repository, "node_modules", name), join(root, "node_modules", name));
}
mkdirSync(join(home, "bin"));
symlinkSync(join(root, "bin/nonet"), join(home, "bin/nonet"));

function run(command: string, cwd = freshDir()): string {
  const { stdout, stderr } = spawnSync("sh", ["-c", command], { cwd, env, encoding: "utf8" });
  return `${stdout}${stderr}`.replaceAll(/\s+/g, " ");
}

test("the package has the library with its types, and no tests", () => {
  expect(paths).toEqual(expect.arrayContaining(["dist/src/nonet.js", "dist/src/nonet.d.ts", "nonet.schema.json"]));
  expect(paths.filter((path) => /(^|\/)test\//.test(path))).toEqual([]);
});

test("messages name commands as they were typed, and pages that are there", () => {
  const cwd = freshDir();
  expect(run("nonet /cluster build")).toContain("nonet init");
  symlinkSync(repository, join(cwd, "clone"));
  symlinkSync(repository, join(cwd, "my clone"));
  for (const typed of ["clone/bin/nonet", "'my clone/bin/nonet'"]) {
    expect(run(`${typed} /cluster build`, cwd)).toContain(`${typed} init`);
  }
  writeFileSync(join(cwd, "nonet.yaml"), "clusters: 3\n");
  const [, page = ""] = / (\S+configuration\.md) explains/.exec(run("nonet doctor", cwd)) ?? [];
  expect([page, existsSync(page)]).toEqual([join(root, "docs/reference/configuration.md"), true]);
});

test("/nonet COMMAND works outside of Slack too", () => {
  expect(run("nonet run '/nonet help'")).toContain("/cluster build");
});

test("the package says where it is connected, and serves the web console", async () => {
  const team = await openTeam();
  const cwd = freshDir();
  const port = await freePort();
  writeFileSync(join(cwd, "nonet.yaml"), JSON.stringify({ ...teamFile, web: { port } }));
  const bot = spawn("nonet", ["start"], { cwd, env: { ...env, ...teamEnvironment(team) } });
  onTestFinished(async () => {
    if (bot.kill()) await once(bot, "exit");
    await team.close();
  });
  let said = "";
  bot.stdout.on("data", (part) => (said += part));
  await expect.poll(() => said).toMatch(/Connected to Slack\. Type \/\S+ \S+ in #ops\./);
  await expect.poll(() => said).toContain("Connected to Discord");
  for (const path of ["/", "/assets/lit-html/lit-html.js", "/assets/page/main.ts"]) {
    expect([path, (await fetch(`http://127.0.0.1:${port}${path}`)).status]).toEqual([path, 200]);
  }
});

test.skipIf(noPty !== null)("over SSH the demo names a tunnel, draws, and ends with its terminal", async () => {
  const variables = { ...env, SSH_CONNECTION: "192.0.2.1 50000 203.0.113.7 2222", SUDO_USER: "ann" };
  const pty = openPty(
    ["env", "-C", home, ...Object.entries(variables).map((pair) => pair.join("=")), "nonet", "demo"],
    200,
  );
  onTestFinished(() => pty.close());
  let shown = "";
  await pty.until((screen) => (shown = screen.join("\n")).includes("nonet>"));
  // Another demo on this machine may have the usual ports.
  const tunnel = /ssh -N -L (\d+):127\.0\.0\.1:\1 -L (\d+):127\.0\.0\.1:\2 -p 2222 ann@203\.0\.113\.7/;
  expect(shown).toMatch(tunnel);
  const port = tunnel.exec(shown)?.[1];
  expect(shown).not.toContain("Audit head");
  const url = `http://127.0.0.1:${port}`;
  for (const path of ["/", "/demo/app.js", "/demo/style.css", "/open/slack", "/open/discord", "/discord/page/app.js"])
    expect([path, (await fetch(url + path)).status]).toEqual([path, 200]);
  const visitor = { who: "U0VISITOR", at: "C0OPS" };
  const act = (deed: object) => {
    const headers = { "content-type": "application/json" };
    return fetch(`${url}/page/act`, { method: "POST", headers, body: JSON.stringify({ ...visitor, ...deed }) });
  };
  const read = async () => (await fetch(`${url}/page/frames?${new URLSearchParams(visitor).toString()}`)).text();
  pty.type("/cluster build\n");
  await pty.until((screen) => screen.join("\n").includes("Type yes"));
  pty.type("yes\n");
  await expect.poll(async () => (await fetch(`${url}/demo/view`)).json()).toMatchObject({ isBuilt: true });
  await act({ do: "type", text: "/cluster status", thread: null });
  await expect.poll(read).toContain("<img");
  await pty.close();
  await expect.poll(() => read().catch(() => "ended")).toBe("ended");
});
