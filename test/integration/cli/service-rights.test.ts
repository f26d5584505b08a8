import { chmodSync, mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { checkService } from "#cli/service/check.ts";
import { installService } from "#cli/service/service.ts";
import { freshDir } from "#test/harness/engine.ts";
import { createFakeHost, type FakeHost, openUsedFolder } from "#test/harness/cli/service-host.ts";

let root: string;
let host: FakeHost;

beforeEach(() => {
  root = freshDir();
  host = createFakeHost(root);
});

const modeOf = (file: string) => (statSync(join(root, file)).mode & 0o777).toString(8);

describe("nonet service install", () => {
  test.each([0o022, 0o027, 0o077])("lets the service read what it needs, with any umask: %o", async (mask) => {
    const { folder, env } = await openUsedFolder();
    chmodSync(join(folder, "mine/notes.txt"), 0o600);
    chmodSync(join(folder, "mine/commands"), 0o700);
    const listModes = () => {
      const all = readdirSync(host.paths.config, { recursive: true, encoding: "utf8" }).toSorted();
      return Object.fromEntries(all.map((name) => [name, modeOf(join("etc/nonet", name))]));
    };
    const before = process.umask(mask);
    onTestFinished(() => void process.umask(before));
    await installService(host, env);
    const open = "644";
    const secret = "600";
    const modes = {
      "taken-over": open,
      "a.env": secret,
      environment: secret,
      "linode-token": secret,
      "nonet-key": secret,
      "nonet.yaml": open,
      mine: "755",
      "mine/commands": "755",
      "mine/notes.txt": open,
      "mine/playbooks": "755",
    };
    expect([listModes(), modeOf("etc/nonet"), modeOf("var/lib/nonet")]).toEqual([modes, "755", "700"]);
    expect(modeOf("etc/systemd/system/nonet.service")).toBe(open);
    expect(host.calls).toContain(`chown nonet: ${join(host.paths.config, "a.env")}`);
    // By hand: what the service cannot read, and secrets that everybody can.
    for (const name of Object.keys(modes))
      chmodSync(join(host.paths.config, name), name.startsWith("mine") ? 0o700 : 0o640);
    for (const name of ["a.env", "linode-token"]) chmodSync(join(host.paths.config, name), 0o644);
    chmodSync(host.paths.config, 0o700);
    await installService(host, env);
    expect({ ...listModes(), "mine/notes.txt": open }).toEqual(modes);
    expect([modeOf("etc/nonet"), host.calls.at(-1)]).toEqual(["755", "systemctl start nonet"]);
  });

  test("run again leaves stricter rights with which the service can read its configuration", async () => {
    const { env } = await openUsedFolder();
    await installService(host, env);
    const file = join(host.paths.config, "nonet.yaml");
    const group = statSync(file).gid;
    vi.spyOn(host, "run").mockImplementation((program, args) =>
      Promise.resolve(program === "id" ? String(args[0] === "-g" ? group : 990) : ""),
    );
    chmodSync(file, 0o640);
    await installService(host, env);
    expect(modeOf("etc/nonet/nonet.yaml")).toBe("640");
  });
});

describe("nonet doctor says of the service", () => {
  /** `shown` is what `systemctl show` prints, one answer after the other. */
  const check = async (mode: number, ...shown: string[]) => {
    const file = join(host.paths.config, "nonet.yaml");
    mkdirSync(host.paths.config, { recursive: true });
    writeFileSync(file, "people: []\n");
    chmodSync(file, mode);
    const run = (program: string) => Promise.resolve(program === "id" ? "990" : (shown.shift() ?? ""));
    return checkService({ ...host, run }, AbortSignal.timeout(10_000));
  };

  test("that it runs, as soon as a crash and the next start are over", async () => {
    const status = "StatusText=Ready for commands.\n";
    const answers = [`ActiveState=activating\n${status}`, "ActiveState=activating\n", `ActiveState=active\n${status}`];
    expect(await check(0o644, ...answers)).toBe("it runs");
  });

  test.each([
    [
      "what keeps it from starting",
      "activating",
      "Does not start, and retries every few seconds: the database is away.",
    ],
    ["that a reload was refused", "active", "The configuration was not reloaded."],
  ])("%s", async (_, state, text) => {
    await expect(check(0o644, `ActiveState=${state}\nStatusText=${text}\n`)).rejects.toThrow(text);
  });

  test("that it was stopped, or cannot read its configuration", async () => {
    await expect(check(0o644, "ActiveState=inactive\nStatusText=\n")).rejects.toThrow(
      "The service is not running (inactive).",
    );
    await expect(check(0o600)).rejects.toThrow(/The user nonet cannot read .*nonet.yaml, so the next start fails/);
  });
});
