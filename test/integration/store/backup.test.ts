import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, test } from "vitest";
import { appendToChain, openAuditChain } from "#engine/journal/audit-chain.ts";
import { openState } from "#store/state.ts";
import { freshDir, key } from "#test/harness/engine.ts";
import { maskEnvFile } from "#test/harness/test-run/own-settings.ts";

const repository = resolve(import.meta.dirname, "../../..");

/** Runs `nonet backup FILE`, after a shell command that may set limits. */
const backUp = (stateDir: string, file: string, { before = ":", env = {} } = {}) =>
  new Promise<{ code: number; output: string }>((done) => {
    const command = `${before}; exec "$0" src/main.ts backup "$1"`;
    const options = {
      cwd: repository,
      env: { ...maskEnvFile(), ...process.env, NONET_CONFIG: "/dev/null", NONET_STATE_DIR: stateDir, ...env },
    };
    execFile("sh", ["-c", command, process.execPath, file], options, (error, stdout, stderr) =>
      done({ code: Number(error?.code ?? 0), output: stdout + stderr }),
    );
  });

const openStore = (stateDir: string) => openState({ stateDir, databaseUrl: null }, { NONET_KEY: key });

/** A store in use, with secrets and audit records; `file` is a place for its copy. */
async function openUsedStore() {
  const stateDir = freshDir();
  const state = await openStore(stateDir);
  const record = (command: string) => {
    const entry = { kind: "command", actor: "alice", cluster: null, data: { command } } as const;
    return state.store.transaction((sql) => appendToChain(sql, [entry], "2026-01-01T00:00:00.000Z"));
  };
  for (const command of ["one", "two", "three"]) await record(command);
  return { stateDir, state, record, file: join(freshDir(), "copy.db") };
}

test("a copy of a store in use is one private file, and a bot works with it", async () => {
  const { stateDir, state, record, file } = await openUsedStore();
  const { privateKey } = await state.vault.botKey();
  expect(await backUp(stateDir, file)).toMatchObject({
    code: 0,
    output: expect.stringContaining("is a copy of the store"),
  });
  expect((statSync(file).mode & 0o777).toString(8)).toBe("600");
  expect(readdirSync(dirname(file))).toEqual(["copy.db"]);
  await record("after the copy");
  await state.close();

  const restored = freshDir();
  copyFileSync(file, join(restored, "nonet.db"));
  const copy = await openStore(restored);
  expect(await openAuditChain(copy.store).verify()).toMatchObject({ ok: true, head: { seq: 3 } });
  expect((await copy.vault.botKey()).privateKey.reveal()).toBe(privateKey.reveal());
  await copy.close();
});

test("an existing file is never replaced", async () => {
  const { stateDir, state, file } = await openUsedStore();
  writeFileSync(file, "precious");
  expect(await backUp(stateDir, file)).toEqual({ code: 1, output: expect.stringContaining("already exists") });
  expect(readFileSync(file, "utf8")).toBe("precious");
  await state.close();
});

test("nothing is left of a copy for which there is no room", async () => {
  const { stateDir, state, file } = await openUsedStore();
  // In blocks of 512 bytes. What a shell and Node print goes through pipes.
  const failed = await backUp(stateDir, file, { before: "trap '' XFSZ; ulimit -f 100" });
  expect(failed).toEqual({ code: 1, output: expect.stringMatching(/The copy of .* failed: .*no copy was made/) });
  expect(readdirSync(dirname(file))).toEqual([]);
  await state.close();
});

test("a copy with a broken audit log is refused", async () => {
  const { stateDir, state, file } = await openUsedStore();
  const raw = new DatabaseSync(join(stateDir, "nonet.db"));
  raw.exec("update audit_head set hash = 'other'");
  raw.close();
  expect(await backUp(stateDir, file)).toEqual({ code: 1, output: expect.stringContaining("audit log") });
  expect(existsSync(file)).toBe(false);
  await state.close();
});

test("nothing is left of a copy that is interrupted", async () => {
  const { stateDir, state, file } = await openUsedStore();
  const program = `import { copySqlite } from "./src/store/sql/backup.ts";
    setInterval(() => undefined, 1000);
    await copySqlite(process.argv[1], process.argv[2], () => new Promise(() => console.log("copied")));`;
  const args = ["--input-type=module-typescript", "-e", program, join(stateDir, "nonet.db"), file];
  const child = spawn(process.execPath, args, { cwd: repository, stdio: ["ignore", "pipe", "inherit"] });
  const exited = once(child, "exit");
  await once(child.stdout, "data");
  expect(existsSync(file)).toBe(true);
  child.kill("SIGINT");
  expect(await exited).toEqual([null, "SIGINT"]);
  expect(readdirSync(dirname(file))).toEqual([]);
  await state.close();
});

test("PostgreSQL has its own program", async () => {
  const file = join(freshDir(), "copy.dump");
  const refused = await backUp(freshDir(), file, {
    env: { DATABASE_URL: "postgres://nonet:hidden@127.0.0.1:9/nonet" },
  });
  expect(refused).toEqual({ code: 1, output: expect.stringContaining("pg_dump --format=custom") });
  expect(refused.output).not.toContain("hidden");
});
