import { mkdirSync, realpathSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { servicePathsIn } from "#cli/service/host.ts";
import { refuseSecondBot, findServiceBot, readServiceVariables, rememberTakenOver } from "#cli/service/service-bot.ts";
import { freshDir } from "#test/harness/engine.ts";

const before = process.cwd();
let paths: ReturnType<typeof servicePathsIn>;
/** A folder that the service has taken over, though its `nonet.yaml` has changed since. */
let old: string;

const write = (file: string, text: string) => {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
};
const beUser = (uid: number) => vi.spyOn(process, "getuid").mockReturnValue(uid);

beforeEach(() => {
  paths = servicePathsIn(freshDir());
  write(paths.unit, "");
  write(join(paths.state, "nonet.db"), "");
  write(join(paths.config, "nonet.yaml"), "people: []\n");
  old = realpathSync(freshDir());
  write(join(old, "nonet.yaml"), "clusters: []\n");
  rememberTakenOver(paths, join(old, "nonet.yaml"));
  beUser(0);
});
afterEach(() => {
  process.chdir(before);
  vi.restoreAllMocks();
});

describe("a command goes to the service", () => {
  test.each([
    ["in a folder without nonet.yaml", () => freshDir()],
    ["in the folder that it was installed from", () => old],
    ["in the folder of its own configuration", () => paths.config],
  ])("%s", (_, folder) => {
    process.chdir(folder());
    expect(findServiceBot({}, paths)).toBe(paths);
    expect(() => refuseSecondBot({}, paths)).toThrow("A second instance would conflict with it");
    beUser(1000);
    expect(() => findServiceBot({}, paths)).toThrow("Only root can use the Nonet service");
  });

  test("though the old folder names a state folder in .env, or a shell names that of the service", () => {
    process.chdir(old);
    write(join(old, ".env"), "NONET_STATE_DIR=/srv/state\n");
    expect(findServiceBot({ NONET_STATE_DIR: "/srv/state" }, paths)).toBe(paths);
    expect(findServiceBot({ NONET_STATE_DIR: paths.state }, paths)).toBe(paths);
    expect(findServiceBot({ NONET_CONFIG: join(paths.config, "nonet.yaml") }, paths)).toBe(paths);
  });
});

test("another bot beside the service says which one it is", () => {
  const said = vi.spyOn(console, "error").mockReturnValue();
  process.chdir(freshDir());
  write("nonet.yaml", "clusters: [{ name: mine, operators: [198.51.100.7/32] }]\n");
  refuseSecondBot({}, paths);
  expect(findServiceBot({}, paths)).toBeNull();
  expect(said).toHaveBeenCalledExactlyOnceWith(expect.stringMatching(/nonet\.yaml, not the Nonet service/));
  process.chdir(old);
  expect(findServiceBot({ NONET_STATE_DIR: "/srv/second" }, paths)).toBeNull();
});

test("systemd starts the service wherever its unit says", () => {
  process.chdir(old);
  expect(() => refuseSecondBot({ INVOCATION_ID: "5f0c8e" }, paths)).not.toThrow();
});

test("what checks the service reads its variables, and not those of the folder", () => {
  process.chdir(old);
  write(join(paths.config, "environment"), 'NONET_LOG_LEVEL="debug"\n');
  const env = readServiceVariables({ PATH: "/bin", LINODE_TOKEN: "old", NONET_NEW_KEY: "next" }, paths);
  expect(env).toEqual({
    ...{ PATH: "/bin", NONET_NEW_KEY: "next", NONET_LOG_LEVEL: "debug" },
    ...{ NONET_CONFIG: join(paths.config, "nonet.yaml"), NONET_STATE_DIR: paths.state },
    CREDENTIALS_DIRECTORY: paths.config,
  });
});

test.each([
  ["abc#def # ghi ", "abc#def # ghi"],
  [String.raw`"a\"b\\c\n#"`, String.raw`a"b\c\n#`],
  [String.raw`'a\b'`, String.raw`a\b`],
])("it reads the value %s as systemd does", (written, value) => {
  write(join(paths.config, "environment"), `MAIL_PASSWORD=${written}\n# MAIL_PASSWORD=old\n`);
  expect(readServiceVariables({}, paths)).toMatchObject({ MAIL_PASSWORD: value });
});
