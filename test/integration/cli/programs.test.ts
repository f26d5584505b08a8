// @module-tag ci
import { execFile, execFileSync } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import packageJson from "../../../package.json" with { type: "json" };
import { commands } from "#config/registry/registry.ts";
import { compileCache } from "#test/harness/test-run/compile-cache.ts";
import { programs } from "#cli/programs.ts";
import { openState } from "#store/state.ts";

const repository = join(import.meta.dirname, "../../..");
const main = join(repository, "src/main.ts");

/** Runs `nonet ARGS` in an empty folder. */
function run(args: readonly string[], env: Record<string, string> = {}) {
  const cwd = mkdtempSync(join(tmpdir(), "programs-"));
  const closed = "http://127.0.0.1:9";
  const settings = { ...compileCache, HOME: cwd, NONET_STATE_DIR: join(cwd, "state"), LINODE_API_URL: closed, ...env };
  return new Promise<{ code: number; out: string; err: string }>((resolve) => {
    const child = execFile(process.execPath, [main, ...args], { cwd, env: settings }, (_error, out, err) =>
      resolve({ code: child.exitCode ?? -1, out, err }),
    );
  });
}

test("all programs have help with examples", async () => {
  const overview = await run(["--help"]);
  expect(overview.code).toBe(0);
  expect(await run(["help"])).toEqual(overview);
  for (const [name, { summary, examples }] of Object.entries(programs)) {
    expect(overview.out).toContain(`  ${name} `);
    expect(overview.out).toContain(summary);
    expect(Object.keys(examples)).not.toEqual([]);
  }
  const help = await run(["demo", "--help"]);
  expect(help.code).toBe(0);
  expect(help.out).toContain("bin/nonet demo --real");
  expect(await run(["help", "demo"])).toEqual(help);
});

test("the version names that of the package and the commit, in the terminal and in chat", async () => {
  const { version } = packageJson;
  const commit = execFileSync("git", ["rev-parse", "--short=8", "HEAD"], { cwd: repository, encoding: "utf8" }).trim();
  const env = { PATH: process.env["PATH"] ?? "" };
  expect(await run(["--version"], env)).toEqual({ code: 0, out: `${version} (commit ${commit})\n`, err: "" });
  const { out } = await run(["run", "/nonet version", "--json"], env);
  expect(JSON.parse(out)).toMatchObject({ ok: true, verdict: `Nonet ${version} (commit ${commit})`, version, commit });
});

test.each([
  [["dmeo"], "There is no program or command “dmeo”. Did you mean demo?"],
  [["constructor"], "There is no program or command “constructor”."],
  [["clustr", "status"], "There is no program or command “clustr”. Did you mean cluster?"],
  [["run"], "No command was given."],
  [["help", "docter"], "There is no program or command “docter”. Did you mean doctor?"],
  [["demo", "--simulatd"], "bin/nonet demo has no option --simulatd. Did you mean --simulated?"],
  [["doctor", "now"], "npm run doctor takes only options, not “now”."],
  [["demo", "--picture"], "Option '--picture <value>' argument missing."],
  [["demo", "--once=yes"], "Option '--once' does not take an argument."],
])("wrong usage is explained: %j", async (args, message) => {
  const { code, err } = await run(args);
  expect(err).toContain(message);
  expect(code).toBe(2);
});

test("a slash command needs no quotes, slash or program, and is explained without a bot", async () => {
  const { code, out } = await run(["cluster", "list", "--json"]);
  expect(JSON.parse(out)).toMatchObject({
    ok: true,
    table: { columns: ["cluster", "nodes", "health", "checked"] },
    clusters: [],
  });
  expect(code).toBe(0);
  const help = await run(["cluster", "scale", "--help"]);
  expect(help.out).toContain("/cluster scale prod web 4");
  expect(await run(["run", "/cluster scale", "--help"])).toEqual(help);
  expect(await run(["help", "cluster", "scale"])).toEqual(help);
});

test("a program with the name of a command is told from it by the next word", { tags: "full" }, async () => {
  const words = commands.map(({ name }) => name.split(" ", 1)[0]);
  expect(
    Object.keys(programs)
      .filter((name) => words.includes(name))
      .toSorted(),
  ).toEqual(["backup", "service"]);
  expect((await run(["service", "restart", "--help"])).out).toContain("/service restart");
  expect((await run(["service", "--help"])).out).toContain("install");
  expect((await run(["backup", "status", "--help"])).out).toContain("/backup status");
  expect((await run(["help", "backup", "status"])).out).toContain("/backup status");
  const file = join(mkdtempSync(join(tmpdir(), "programs-")), "copy.db");
  expect((await run(["backup", file])).err).toContain("cannot be opened");
  expect((await run(["backup", "--help"])).out).toContain("copies the store");
});

test("an empty variable counts as not set", async () => {
  const empty = { DATABASE_URL: "", LINODE_FENCE_TOKEN: "", XDG_CACHE_HOME: "", HTTPS_PROXY: "", NONET_CONFIG: "" };
  const { out } = await run(["doctor"], empty);
  expect(out).toContain("✓ configuration");
});

test("a store is encrypted with another key of one's own", async () => {
  const stateDir = mkdtempSync(join(tmpdir(), "programs-"));
  const old = "ab".repeat(32);
  const next = "cd".repeat(32);
  const readKey = async (key: string) => {
    const state = await openState({ stateDir, databaseUrl: null }, { NONET_KEY: key });
    const { publicKey } = await state.vault.botKey();
    await state.close();
    return publicKey;
  };
  const before = await readKey(old);
  const { code, err } = await run(["rekey"], { NONET_STATE_DIR: stateDir, NONET_KEY: old, NONET_NEW_KEY: next });
  expect([code, err]).toEqual([0, ""]);
  expect(await readKey(next)).toBe(before);
  await expect(readKey(old)).rejects.toMatchObject({ code: "wrong_key" });
});
