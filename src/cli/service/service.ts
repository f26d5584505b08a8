import { existsSync, lstatSync, mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { type Host, type ServicePaths, serviceUser } from "./host.ts";
import { openHost } from "./open-host.ts";
import { findRelease, installOwn, letAllRead, nameRelease, switchTo } from "./releases.ts";
import { findSettings, takeOver } from "./take-over.ts";
import { linkCommand, renewUnit, startService } from "./unit.ts";

/** `nonet service install` and `nonet service uninstall`. */
export async function main([action = "", ...others]: readonly string[]): Promise<number> {
  if (!["install", "uninstall"].includes(action) || others.length > 0) {
    throw new OpsError({ code: "bad_usage", message: "Specify install or uninstall." });
  }
  const lines =
    action === "install" ? await installService(openHost(), process.env) : await uninstallService(openHost());
  console.log(lines.join("\n"));
  return 0;
}

/**
 * Sets the service up with the configuration of this folder, and starts it. Run again, it repairs what is missing and leaves
 * the rest as it is. Returns what people should know.
 */
export async function installService(host: Host, env: NodeJS.ProcessEnv): Promise<string[]> {
  const { paths, run } = host;
  const settings = await findSettings(host, env);
  const notes: string[] = [];
  await createUser(host);
  mkdirSync(paths.state, { recursive: true, mode: 0o700 });
  await run("chown", ["-R", `${serviceUser}:`, paths.state]);
  notes.push(...(await takeOver(host, settings, env)));
  const installed = findRelease(host);
  const release = installed ?? nameRelease(host);
  if (installed === null) {
    await installOwn(host, release);
    switchTo(host, release);
  } else {
    await letAllRead(host, release);
  }
  notes.push(...(await renewUnit(host, release)));
  linkCommand(host);
  await run("systemctl", ["enable", "nonet"]);
  await startService(host, installed === null ? "restart" : "start").catch((cause: unknown) => {
    const state = "The service is installed, and retries every few seconds until it can start.";
    throw new OpsError({ ...toFailure(cause), state, cause });
  });
  return [...notes, ...describeService(host)];
}

const describeService = ({ paths }: Host): string[] => [
  "Nonet runs as a service.",
  "  systemctl status nonet            its state",
  "  journalctl -u nonet -o cat        its log",
  "  nonet run '/cluster list'         a command, as root",
  `  systemctl reload nonet            after changes in ${paths.config}/nonet.yaml`,
  `Keep a copy of the key in another place: ${findKey(paths)}. Without it, the secrets in the store are lost.`,
];

const findKey = ({ config, state }: ServicePaths): string =>
  [join(config, "nonet-key"), join(state, "nonet.key")].find((file) => existsSync(file)) ?? "NONET_KEY";

async function createUser({ paths, run }: Host): Promise<void> {
  const exists = await run("getent", ["passwd", serviceUser]).then(
    () => true,
    () => false,
  );
  if (exists) return;
  await run("useradd", ["--system", "--home-dir", paths.state, "--shell", "/usr/sbin/nologin", serviceUser]);
}

/** Removes the service and its program. Store, configuration and secrets stay. */
export async function uninstallService(host: Host): Promise<string[]> {
  const { paths, run } = host;
  if (existsSync(paths.unit)) await run("systemctl", ["disable", "--now", "nonet"]);
  rmSync(paths.unit, { force: true });
  await run("systemctl", ["daemon-reload"]);
  for (let release = findRelease(host); release !== null; release = findRelease(host)) {
    rmSync(paths.program);
    rmSync(release, { recursive: true });
  }
  if (lstatSync(paths.command, { throwIfNoEntry: false })?.isSymbolicLink() === true && !existsSync(paths.command)) {
    rmSync(paths.command);
  }
  return [
    `The service was removed. ${paths.state} and ${paths.config} are kept, with the store, the key and the configuration.`,
  ];
}
