import { cp, mkdir, readFile, rm, writeFile } from "node:fs/promises";
import { dirname, join, relative, resolve } from "node:path";
import { expect } from "vitest";
import packageJson from "../../../package.json" with { type: "json" };
import { startLab } from "#packages/lab/src/daemon.ts";
import { runInside } from "#packages/lab/src/guest.ts";
import { probeAbilities } from "#packages/lab/src/host-check.ts";
import { ensureHostPackages } from "#packages/lab/src/host-packages.ts";
import { ensureImage } from "#packages/lab/src/images.ts";
import { paths, readMachine } from "#packages/lab/src/lab.ts";
import { realMachines } from "#packages/lab/src/machines.ts";
import { usualSystem } from "#packages/lab/src/recipe.ts";
import { teardown } from "#packages/lab/src/teardown.ts";
import { host, keyPair, machine, ownSettings, sshdAnswers } from "#test/harness/lab/own-lab.ts";
import type { StandaloneScenario } from "../scenario.ts";
import { playParts } from "../shared/parts.ts";

const repository = resolve(import.meta.dirname, "../../..");

/** Writes what npm installs for the package of this checkout, without a registry. */
async function installPackage(folder: string): Promise<void> {
  const modules = join(folder, "node_modules");
  await mkdir(join(modules, "nonet"), { recursive: true });
  const installed = Object.keys(packageJson.dependencies);
  const selector = installed.map((name) => `:path(node_modules/${name})`).join(", ");
  const listed = await host("npm", "query", "--prefix", repository, `${selector}, :is(${selector}) *`);
  const dependencies = (JSON.parse(listed) as { path: string }[]).map(({ path }) => path);
  for (const path of dependencies) {
    await cp(path, join(modules, relative(join(repository, "node_modules"), path)), {
      recursive: true,
      verbatimSymlinks: true,
    });
  }
  await host("npm", "pack", repository, "--pack-destination", folder);
  await host("sh", "-c", `tar -xzf '${folder}'/nonet-*.tgz -C '${modules}/nonet' --strip-components=1`);
}

async function play(): Promise<void> {
  /** Runs a shell command as root on the machine and returns what it printed. */
  const inside = async (command: string): Promise<string> => {
    const record = await readMachine(settings.stateDir, 20);
    if (record === null) throw new Error("the machine is not on record");
    const { code, stdout, stderr } = await runInside(settings.stateDir, record, [
      "sh",
      "-c",
      `PATH=/root/node/bin:$PATH; ${command}`,
    ]);
    return `${stdout}${stderr}exit code ${code}`;
  };
  const changeVersion = async (version: string): Promise<void> => {
    const file = join(root, "srv/nonet/node_modules/nonet/package.json");
    await writeFile(file, (await readFile(file, "utf8")).replace(/"version": "[^"]+"/, `"version": "${version}"`));
  };

  const settings = await ownSettings();
  await ensureHostPackages(console.log);
  const image = await ensureImage(settings, usualSystem, console.log);
  const abilities = await probeAbilities(settings, image, console.log);
  const running = await startLab(settings, abilities);
  await using stack = new AsyncDisposableStack();
  stack.defer(async () => {
    await running.close();
    await teardown(settings.stateDir, { keepDaemon: true });
    await rm(dirname(settings.stateDir), { recursive: true });
  });
  const folder = dirname(settings.stateDir);
  const server = machine(settings.net, 20, "lb", await keyPair(folder, "login"), await keyPair(folder, "host"));
  await realMachines({ settings, lab: running.lab, abilities }).boot(server);
  const root = join(paths.machine(settings.stateDir, server.id), "root");
  await Promise.all([installPackage(join(root, "srv/nonet")), sshdAnswers(`${settings.net}.130.20`)]);
  // As a version manager keeps it, where the service can neither find nor read it.
  await cp(process.execPath, join(root, "root/node/bin/node"));
  const files = {
    "nonet.yaml": "clusters: [{ name: prod, operators: [198.51.100.7/32] }]\n",
    ".env": "LINODE_TOKEN=none\nLINODE_API_URL=http://127.0.0.1:9\n",
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(root, "srv/nonet", name), text);

  await playParts({
    "is installed, runs commands, is updated, and goes back, also by itself": async () => {
      const installed = await inside("cd /srv/nonet && node_modules/nonet/bin/nonet service install");
      expect(installed).toMatch(/Nonet runs as a service[^]*exit code 0$/);
      expect(await inside("systemctl is-active nonet; systemctl is-enabled nonet")).toContain("active\nenabled\n");
      expect(await inside("cd / && nonet run '/cluster list'")).toMatch(/prod +not built[^]*exit code 0$/);
      // The API is a closed port, so only the first check matters.
      expect(await inside("cd / && nonet doctor | sed 1q")).toContain("1 cluster, people: 0; store in /var/lib/nonet");

      await changeVersion("99.0.0");
      expect(await inside("nonet update /srv/nonet && nonet --version")).toMatch(
        /runs 99.0.0[^]*\n99.0.0 \(commit [0-9a-f]{8}\)\nexit code 0$/,
      );
      await changeVersion("99.1.0");
      const start = join(root, "srv/nonet/node_modules/nonet/dist/chunks/start.js");
      await writeFile(start, `throw new Error("broken on purpose");\n${await readFile(start, "utf8")}`);
      expect(await inside("nonet update /srv/nonet")).toMatch(
        /broken on purpose[^]*runs the old version again[^]*exit code 1$/,
      );
      expect(await inside("nonet --version")).toContain("99.0.0");

      expect(await inside("nonet update --back && nonet --version")).not.toContain("99.0.0");
      expect(await inside("cd / && nonet run '/audit verify'")).toMatch(/unbroken[^]*exit code 0$/);
    },
  });
}

/** The package on a Debian machine with its own systemd. */
export const serviceUpdate: StandaloneScenario = {
  name: "service-update",
  happens: "the package runs as a service on a machine of the lab, and is updated",
  holds: "the update is rolled back on request, and automatically if the new version is broken",
  minutes: 1.5,
  needs: "nothing",
  run: "on request",
  play,
};
