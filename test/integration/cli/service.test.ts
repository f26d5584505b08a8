import { existsSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { beforeEach, describe, expect, onTestFinished, test, vi } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { serviceError } from "#cli/service/host.ts";
import { installService, uninstallService } from "#cli/service/service.ts";
import { describeOutput } from "#cli/service/open-host.ts";
import { isServiceMeant } from "#cli/service/service-bot.ts";
import { goBack, update } from "#cli/service/update.ts";
import { openState } from "#store/state.ts";
import { freshDir, key } from "#test/harness/engine.ts";
import {
  createFakeHost,
  type FakeHost,
  openUsedFolder,
  settings,
  unit,
  writeInstallation,
} from "#test/harness/cli/service-host.ts";

let root: string;
let host: FakeHost;

beforeEach(() => {
  root = freshDir();
  host = createFakeHost(root);
});

const read = (file: string) => readFileSync(join(root, file), "utf8");
const modeOf = (file: string) => (statSync(join(root, file)).mode & 0o777).toString(8);

describe("nonet service install", () => {
  test("takes over configuration, extensions, secrets and store", async () => {
    const { stateDir, secret, env } = await openUsedFolder();
    const notes = await installService(host, env);
    expect(notes.join("\n")).toContain("nonet run '/cluster list'");
    expect(read("etc/nonet/nonet.yaml")).toBe(settings);
    expect(read("etc/nonet/mine/notes.txt")).toBe("kept");
    expect([read("etc/nonet/a.env"), modeOf("etc/nonet/a.env")]).toEqual(["APP_KEY=x\n", "600"]);
    expect([read("etc/nonet/linode-token"), read("etc/nonet/nonet-key")]).toEqual(["hush\n", `${key}\n`]);
    expect(read("etc/nonet/environment")).toBe('NONET_LOG_LEVEL="debug"\n');
    for (const name of ["linode-token", "nonet-key", "environment"]) expect(modeOf(`etc/nonet/${name}`)).toBe("600");
    expect(read("etc/systemd/system/nonet.service")).toBe(unit);
    expect(host.calls).toContain("systemctl enable nonet");
    expect(host.calls.at(-1)).toBe("systemctl restart nonet");
    const moved = await openState({ stateDir: host.paths.state, databaseUrl: null }, { NONET_KEY: key });
    expect((await moved.vault.botKey()).privateKey.reveal()).toBe(secret);
    await moved.close();
    // A second bot with the same store would work against the service.
    expect(existsSync(join(stateDir, "nonet.db"))).toBe(false);
  });

  test("remembers which folder it took over, whatever changes later", async () => {
    const { env } = await openUsedFolder();
    await installService(host, env);
    writeFileSync(join(host.paths.config, "nonet.yaml"), "people: []\n");
    expect(isServiceMeant({ NONET_CONFIG: env.NONET_CONFIG }, host.paths)).toBe(true);
  });

  test("run again changes nothing, and repairs what is missing", async () => {
    const { env } = await openUsedFolder();
    await installService(host, env);
    writeFileSync(join(root, "etc/nonet/nonet.yaml"), "clusters: []\n");
    writeFileSync(join(root, "etc/nonet/linode-token"), "newer\n");
    writeFileSync(host.paths.unit, `${unit}# by hand\n`);
    const notes = await installService(host, env);
    expect(notes.join("\n")).toMatch(
      /linode-token was not changed[^]*nonet.service was changed by hand, so it is not replaced/,
    );
    expect([read("etc/nonet/nonet.yaml"), read("etc/nonet/linode-token")]).toEqual(["clusters: []\n", "newer\n"]);
    expect(read("etc/systemd/system/nonet.service")).toContain("# by hand");
    await uninstallService(host);
    expect(readdirSync(join(root, "opt"))).toEqual([]);
    await installService(host, {});
    expect(read("etc/systemd/system/nonet.service")).toBe(unit);
    expect(read("etc/nonet/linode-token")).toBe("newer\n");
  });

  test("a bot that still runs has to be stopped first, then its store is taken over", async () => {
    const { stateDir, env } = await openUsedFolder();
    const running = await openState({ stateDir, databaseUrl: null }, { NONET_KEY: key });
    await expect(installService(host, env)).rejects.toThrow("already running");
    await running.close();
    expect((await installService(host, env)).join("\n")).toContain(`continues with the store of ${stateDir}`);
    expect(existsSync(join(host.paths.state, "nonet.db"))).toBe(true);
  });

  test("a mistake in the configuration is told before anything is changed", async () => {
    const { env } = await openUsedFolder();
    writeFileSync(env.NONET_CONFIG, "clusters: [{ nmae: prod }]\n");
    await expect(installService(host, env)).rejects.toThrow("nmae");
    await expect(installService(host, { NONET_CONFIG: join(root, "none.yaml") })).rejects.toThrow("There is no");
    expect([readdirSync(root), host.calls]).toEqual([[], []]);
  });

  test("a service that cannot start yet is installed all the same", async () => {
    host.onStart = () => {
      throw serviceError("The database is away.");
    };
    const state = expect.stringContaining("retries every few seconds");
    await expect(installService(host, (await openUsedFolder()).env)).rejects.toMatchObject({ state });
    expect(host.calls).toContain("systemctl enable nonet");
  });

  test("the unit of an earlier version is replaced, also by the next update", async () => {
    const { env } = await openUsedFolder();
    await installService(host, env);
    const earlier = "[Service]\nExecStart=/opt/nonet/node_modules/nonet/bin/nonet start\n";
    const ofRelease = join(root, "opt/nonet/node_modules/nonet/deploy/nonet.service");
    for (const file of [host.paths.unit, ofRelease]) writeFileSync(file, earlier);
    expect((await installService(host, env)).join("\n")).not.toContain("changed by hand");
    expect([read("etc/systemd/system/nonet.service"), readFileSync(ofRelease, "utf8")]).toEqual([unit, unit]);
  });
});

describe("nonet update", () => {
  const versionInUse = () => read("opt/nonet/node_modules/nonet/bin/nonet");
  /** What a version does to the store when it starts: raise its format. */
  const migrate = () => {
    const store = new DatabaseSync(join(host.paths.state, "nonet.db"));
    store.exec("pragma user_version = 99; create table newer (a)");
    store.close();
  };
  const openStore = () => openState({ stateDir: host.paths.state, databaseUrl: null }, { NONET_KEY: key });

  beforeEach(async () => {
    await installService(host, (await openUsedFolder()).env);
  });

  test("changes to another version, and --back returns to the one before, with its store", async () => {
    host.onStart = (version) => version === "2.0.0" && migrate();
    expect(await update(host, writeInstallation(freshDir(), "2.0.0"))).toEqual([expect.stringContaining("runs 2.0.0")]);
    expect(versionInUse()).toBe("2.0.0");
    expect((await goBack(host)).join("\n")).toMatch(/from before the update[^]*runs 1.0.0 again/);
    expect(versionInUse()).toBe("1.0.0");
    await (await openStore()).close();
    await expect(goBack(host)).rejects.toThrow("no earlier version");
  });

  test("--back leaves the new version running, with its store, if the old one does not start", async () => {
    await update(host, writeInstallation(freshDir(), "2.0.0"));
    migrate();
    host.onStart = (version) => {
      if (version === "1.0.0") throw serviceError("broken");
    };
    await expect(goBack(host)).rejects.toMatchObject({ code: "update_failed" });
    expect(versionInUse()).toBe("2.0.0");
    await expect(openStore()).rejects.toMatchObject({ code: "store_too_new" });

    host.onStart = () => undefined;
    await goBack(host);
    await (await openStore()).close();
  });

  test("tells two programs of one version apart by the commit", async () => {
    const folder = writeInstallation(freshDir(), "1.0.0");
    mkdirSync(join(folder, "node_modules/nonet/dist"), { recursive: true });
    writeFileSync(join(folder, "node_modules/nonet/dist/commit.txt"), "1a2b3c4d\n");
    expect(await update(host, folder)).toEqual([expect.stringContaining("runs 1.0.0 (commit 1a2b3c4d)")]);
  });

  test("keeps what happened since the update if both versions can read the store", async () => {
    await update(host, writeInstallation(freshDir(), "2.0.0"));
    const state = await openStore();
    await state.clusters.configure(Blueprint.parse({ name: "new", operators: ["198.18.0.1/32"] }));
    await state.close();
    await goBack(host);
    const kept = await openStore();
    expect(await kept.clusters.list()).toContain("new");
    await kept.close();
  });

  test("a broken package changes nothing, and the message says why in a line", async () => {
    const crash =
      "node:internal/modules\nError [ERR_MODULE_NOT_FOUND]: Cannot find package 'zod'\n    at resolve (a.js:1)\n";
    expect(describeOutput(crash)).toBe("Error [ERR_MODULE_NOT_FOUND]: Cannot find package 'zod'");
    const { run } = host;
    vi.spyOn(host, "run").mockImplementation((program, args) =>
      args[0] === "--version" ? Promise.reject(serviceError(describeOutput(crash))) : run(program, args),
    );
    const failed = update(host, writeInstallation(freshDir(), "2.0.0"));
    const state = "Nothing was changed: the service still runs 1.0.0.";
    await expect(failed).rejects.toMatchObject({ state, message: expect.stringContaining("zod") });
    expect(host.calls.at(-1)).not.toContain("systemctl");
  });

  test("a version that does not start is replaced by the old one, with its store", async () => {
    host.onStart = (version) => {
      if (version !== "2.0.0") return;
      migrate();
      throw serviceError("broken");
    };
    const failed = update(host, writeInstallation(freshDir(), "2.0.0"));
    await expect(failed).rejects.toMatchObject({
      code: "update_failed",
      state: expect.stringContaining("old version again"),
    });
    expect(versionInUse()).toBe("1.0.0");
    expect(readdirSync(join(root, "opt"))).toHaveLength(2);
    await (await openStore()).close();
  });

  test("only files, folders and git URLs are installed, and by default what was installed before", async () => {
    const install = vi.spyOn(host, "run");
    await expect(update(host, "nonet")).rejects.toThrow("is not a Nonet package");
    await expect(update(host, "nonet@latest")).rejects.toThrow("is not a Nonet package");
    expect(install).not.toHaveBeenCalled();
    const from = "git+https://git.example.org/nonet.git";
    await update(host, writeInstallation(freshDir(), "2.0.0", from));
    for (const times of [1, 2]) {
      await update(host, undefined);
      const packed = install.mock.calls.filter(([program, args]) => program === "npm" && args[0] === "pack");
      expect(packed.map(([, args]) => args[1])).toEqual(Array.from({ length: times }, () => from));
    }
  });

  test("runs no scripts of the packages that come with it", async () => {
    const archive = join(freshDir(), "nonet-2.0.0.tgz");
    writeFileSync(archive, "");
    for (const from of [archive, "git+https://git.example.org/nonet.git"]) {
      host.calls.length = 0;
      await update(host, from);
      const installed = host.calls.filter((call) => call.startsWith("npm install"));
      expect(installed).toEqual([expect.stringContaining(" --ignore-scripts ")]);
    }
  });
});

test("an update gets a folder of its own, also when the clock shows the time of the installation", async () => {
  vi.useFakeTimers({ toFake: ["Date"] });
  onTestFinished(() => void vi.useRealTimers());
  await installService(host, (await openUsedFolder()).env);
  await update(host, writeInstallation(freshDir(), "2.0.0"));
  expect(await goBack(host)).toContain("The service runs 1.0.0 again.");
});
