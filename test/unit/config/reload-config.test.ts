import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { readConfig } from "#config/config.ts";
import { commands } from "#config/registry/registry.ts";
import { liveConfig, reload } from "#config/reload.ts";
import { runInEmptyFolder } from "#test/harness/test-run/empty-folder.ts";

runInEmptyFolder();

const before = `
people:
  - { name: alice, slack: U1, roles: [admin] }
  - { name: bob, slack: U2, roles: [viewer] }
roles:
  builder: [{ allow: [cluster build] }]
clusters:
  - { name: prod, operators: [198.51.100.7/32] }
`;
const after = `
people:
  - { name: bob, slack: U2, roles: [viewer, operator on staging] }
  - { name: carol, slack: U3 }
roles:
  builder: [{ allow: [cluster build], clusters: [staging] }]
channels:
  - { name: ops, slack: C1 }
notify:
  - { channel: ops, on: [failed] }
clusters:
  - { name: prod, operators: [198.51.100.7/32] }
  - { name: staging, operators: [198.51.100.7/32] }
`;

let path: string;
const open = () => liveConfig(() => readConfig({ NONET_CONFIG: path }, commands));
const log = () => {
  const lines: string[] = [];
  const note = (level: string) => (_context: object, message: string) => void lines.push(`${level} ${message}`);
  return { lines, info: note("info"), error: note("error") };
};

beforeEach(async () => {
  path = join(await mkdtemp(join(tmpdir(), "nonet-reload-")), "nonet.yaml");
  await writeFile(path, before);
});

it("applies a valid file, saves its blueprints, and lists the changes", async () => {
  const live = await open();
  const { lines, ...rest } = log();
  const saved: string[] = [];
  await writeFile(path, after);
  const text = await reload(
    live,
    async () => void saved.push(...live.current().clusters.map(({ name }) => name)),
    rest,
  );
  expect(text).toBe(
    "New configuration: people: alice removed, bob changed, and carol added; roles: builder changed; channels: ops added; clusters: staging added; notify: ops added.",
  );
  expect(lines).toEqual([`info ${text}`]);
  expect(saved).toEqual(["prod", "staging"]);
  expect(live.current().accessConfig.people.map(({ name }) => name)).toEqual(["bob", "carol"]);
  expect(await reload(live, async () => undefined, rest)).toBe("The configuration has not changed.");
  // A channel may have several entries.
  await writeFile(path, after.replace("on: [failed] }", "on: [failed] }\n  - { channel: ops, on: [glass] }"));
  expect(await reload(live, async () => undefined, rest)).toBe("New configuration: notify: ops changed.");
  await writeFile(path, after);
  expect(await reload(live, async () => undefined, rest)).toBe("New configuration: notify: ops changed.");
  await writeFile(path, `${after}extensions: ./other\n`);
  expect(await reload(live, async () => undefined, rest)).toBe(
    "New configuration: extensions: changes apply after a restart.",
  );
});

it.each([
  ["a mistake", "people: [{ name: alice, slack: U1, roles: [oprator] }]", "there is no role oprator"],
  ["no YAML", "people: [", "is not YAML"],
])("keeps everything as it was when the file has %s, and says so", async (_what, text, problem) => {
  const live = await open();
  const old = live.current();
  const { lines, ...rest } = log();
  await writeFile(path, text);
  const said = await reload(live, () => Promise.reject(new Error("nothing may be saved")), rest);
  expect(said).toMatch(/^The configuration was not reloaded; the old one still applies\. /);
  expect(said).toContain(problem);
  expect(lines).toEqual([`error ${said}`]);
  expect(live.current()).toBe(old);
});

it("says what is probably a mistake in the new file", async () => {
  const live = await open();
  await writeFile(path, after.replace("operator on staging", "operator on stagin"));
  expect(await reload(live, async () => undefined, log())).toMatch(
    /bob changed.*\n! .*person bob, line 3: `roles`: there is no cluster stagin; did you mean staging\?$/,
  );
});

it("says who still gets in by SFTP, and the command that ends it", async () => {
  const files = (...names: string[]) =>
    names.map((name) => `{ name: ${name}, key: ssh-ed25519 ${"A".repeat(68)}, from: [198.51.100.0/24] }`).join(", ");
  const write = (all: string, shop: string) =>
    writeFile(
      path,
      `clusters: [{ name: prod, operators: [198.51.100.7/32], files: [${all}], sites: [{ name: shop, domains: [shop.example.org], files: [${shop}] }] }]`,
    );
  await write(files("alice", "bob"), files("carol"));
  const live = await open();
  const say = () => reload(live, async () => undefined, log());
  await write(files("bob"), files("dave"));
  expect(await say()).toContain(
    "\n! The old SFTP permissions of alice and carol still apply until you run /cluster build prod",
  );
  // Other networks, another key or another site count as well.
  await write(files("bob").replace("198.51.100.0/24", "198.51.100.7/32"), files("dave"));
  expect(await say()).toContain("The old SFTP permissions of bob still apply");
  await write(files("bob", "erin").replace("198.51.100.0/24", "198.51.100.7/32"), files("dave"));
  expect(await say()).not.toContain("The old SFTP permissions");
});

it("removes a right even if the store cannot save", async () => {
  const live = await open();
  await writeFile(path, after);
  const said = await reload(live, () => Promise.reject(new Error("disk full")), log());
  expect(said).toMatch(/^The configuration was reloaded, but its blueprints could not be saved\..*disk full/);
  expect(live.current().accessConfig.people.map(({ name }) => name)).not.toContain("alice");
});

it("applies the file that was read last, also after a failure", async () => {
  const live = await open();
  await writeFile(path, "people: [");
  await expect(live.reload()).rejects.toThrow("not YAML");
  await writeFile(path, after);
  await Promise.all([live.reload(), live.reload()]);
  expect(live.current().clusters).toHaveLength(2);
});
