import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { readConfig } from "#config/config.ts";
import { runInEmptyFolder } from "#test/harness/test-run/empty-folder.ts";

runInEmptyFolder();

const dir = mkdtempSync(join(tmpdir(), "nonet-config-"));

function configOf(yaml: string, env: Record<string, string> = {}) {
  const path = join(dir, "nonet.yaml");
  writeFileSync(path, yaml);
  return readConfig({ NONET_CONFIG: path, ...env }, []);
}

test("HTTP is off by default, and listens on this machine only", async () => {
  expect((await configOf("clusters: []")).http).toBeNull();
  expect((await configOf("http: {}")).http).toEqual({ host: "127.0.0.1", port: 9322 });
  expect((await configOf("http: { host: '::1', port: 8080 }")).http).toEqual({ host: "::1", port: 8080 });
  await expect(configOf("http: { port: 99999, hots: x }")).rejects.toThrow(/`http.port` must.*\n.*`hots`/);
});

test("nodes fence with their own token, by default at the bot's API address", async () => {
  const fencing = async (env: Record<string, string>) => (await configOf("", env)).fencing;
  expect(await fencing({ LINODE_TOKEN: "t" })).toBeNull();
  const given = await fencing({ LINODE_FENCE_TOKEN: "f", LINODE_API_URL: "http://127.0.0.1:8518" });
  expect(given).toMatchObject({ url: "http://127.0.0.1:8518" });
  expect(given?.token.reveal()).toBe("f");
  const elsewhere = { LINODE_FENCE_TOKEN: "f", LINODE_FENCE_URL: "http://198.18.254.1:8518" };
  expect(await fencing(elsewhere)).toMatchObject({ url: "http://198.18.254.1:8518" });
  await expect(fencing({ LINODE_FENCE_TOKEN: "f", LINODE_FENCE_URL: "file:///etc" })).rejects.toThrow(
    "LINODE_FENCE_URL",
  );
});

test.each(["LINODE_API_URL", "LINODE_FENCE_URL"])(
  "%s over plain HTTP is warned about where others can listen",
  async (name) => {
    const read = (url: string) => configOf("clusters: []", { [name]: url, LINODE_FENCE_TOKEN: "f" });
    for (const host of ["api.linode.com", "8.8.8.8", "[2600:3c00::1]", "[64:ff9b::808:808]", "localhost.example.org"])
      expect((await read(`http://${host}`)).warnings.join()).toContain(`\`${name}\`: plain HTTP exposes the tokens`);
    for (const host of ["localhost", "127.0.0.1:8518", "[::1]", "10.1.2.3", "[fd00::1]", "198.18.254.1"])
      expect(await read(`http://${host}`)).toMatchObject({ fencing: { url: `http://${host}` }, warnings: [] });
    expect((await read("https://api.linode.com")).warnings).toEqual([]);
  },
);

test("a new installation says whether the way to its database is encrypted; one from before goes on, and is told", async () => {
  const state = mkdtempSync(join(dir, "state-"));
  const read = (url: string) => configOf("", { DATABASE_URL: url, NONET_STATE_DIR: state });
  const problem = "`DATABASE_URL`: anyone on the network path to db.example.org can read and change the store";
  const open = "postgres://nonet:hidden@db.example.org/nonet";
  await expect(read(open)).rejects.toThrow(problem);
  for (const url of [
    `${open}?sslmode=verify-full`,
    `${open}?sslmode=disable`,
    "postgres:///n",
    "postgres://127.0.0.1/n",
  ])
    expect((await read(url)).warnings.join("\n")).not.toContain("DATABASE_URL");
  writeFileSync(join(state, "nonet.home"), "from before");
  const { warnings, databaseUrl } = await read(open);
  expect(warnings.join("\n")).toContain(problem);
  expect(warnings.join("\n")).not.toContain("hidden");
  expect(databaseUrl?.reveal()).toBe(open);
});

test("the token can be a systemd credential; an environment variable takes precedence", async () => {
  writeFileSync(join(dir, "linode-token"), "from-systemd\n");
  const token = async (env: Record<string, string>) => (await configOf("", env)).linodeToken?.reveal();
  expect(await token({})).toBeUndefined();
  expect(await token({ CREDENTIALS_DIRECTORY: dir })).toBe("from-systemd");
  expect(await token({ CREDENTIALS_DIRECTORY: dir, LINODE_TOKEN: "from-env" })).toBe("from-env");
  expect(await token({ CREDENTIALS_DIRECTORY: dir, LINODE_TOKEN: "" })).toBe("from-systemd");
  expect(await token({ CREDENTIALS_DIRECTORY: "/nonexistent" })).toBeUndefined();
});
