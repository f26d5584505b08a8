import { chmodSync, existsSync, lstatSync, mkdirSync, readFileSync, readlinkSync, rmSync } from "node:fs";
import { symlinkSync, writeFileSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { type Host, serviceError } from "./host.ts";
import { ownPackage, packageIn, programIn } from "./releases.ts";
import { briefStopPath } from "#config/state-dir.ts";

/** The unit of a version of Nonet. */
const unitFileIn = (release: string): string => join(packageIn(release), "deploy/nonet.service");
const unitIn = (release: string): string => readFileSync(unitFileIn(release), "utf8");

/** Gives a release that is there the unit of the program that runs, which may be newer. */
export async function renewUnit(host: Host, release: string): Promise<string[]> {
  const old = unitIn(release);
  const unit = readFileSync(join(ownPackage, "deploy/nonet.service"), "utf8");
  const notes = await installUnit(host, unit, old);
  // The next update has to know the unit as one that nobody changed.
  if (unit !== old) writeFileSync(unitFileIn(release), unit);
  return notes;
}

/** Installs the unit of the version `next`; that of the version `before` may be replaced. */
export const installUnitOf = (host: Host, next: string, before: string): Promise<string[]> =>
  installUnit(host, unitIn(next), unitIn(before));

/** Replaces the unit `before`. One that people changed stays. Returns what people should know. */
async function installUnit({ paths, run }: Host, unit: string, before: string): Promise<string[]> {
  const installed = existsSync(paths.unit) ? readFileSync(paths.unit, "utf8") : null;
  // systemd complains about a unit that only root can read.
  if (installed !== null) chmodSync(paths.unit, 0o644);
  if (installed === unit) return [];
  if (installed !== null && installed !== before) {
    return [
      `${paths.unit} was changed by hand, so it is not replaced. To get new versions of it, move your changes to systemctl edit nonet.`,
    ];
  }
  mkdirSync(dirname(paths.unit), { recursive: true });
  writeFileSync(paths.unit, unit);
  chmodSync(paths.unit, 0o644);
  await run("systemctl", ["daemon-reload"]);
  return [];
}

/** Starts or restarts the service, and waits until it is ready. @throws OpsError `service_failed` with what it said last */
export async function startService({ run }: Host, action: "start" | "restart"): Promise<void> {
  try {
    await run("systemctl", [action, "nonet"]);
  } catch {
    const said = await run("journalctl", ["--unit=nonet", "--lines=30", "--output=cat"]);
    const failures = said.split("\n").filter((line) => line.startsWith("✗"));
    throw serviceError(
      `The service did not start. ${failures.at(-1) ?? said}`,
      "journalctl -u nonet -o cat shows the full log.",
    );
  }
}

/** Stops the service in order to start it again soon, so that it does not tell the channels. */
export async function stopServiceBriefly({ paths, run }: Host): Promise<void> {
  const mark = briefStopPath(paths.state);
  // Root must follow no link in the service's folder. Without the mark, the channels only get a notice too many.
  await writeFile(mark, "", { flag: "wx" }).catch(() => undefined);
  await run("systemctl", ["stop", "nonet"]).finally(() => rmSync(mark, { force: true }));
}

/** Makes `nonet` the command of the service's version, unless another program has this name. */
export function linkCommand({ paths }: Host): void {
  const program = programIn(paths.program);
  const existing = lstatSync(paths.command, { throwIfNoEntry: false });
  if (existing !== undefined) {
    const target = existing.isSymbolicLink() ? readlinkSync(paths.command) : "";
    if (target === program || !target.endsWith("/nonet/bin/nonet")) return;
    rmSync(paths.command);
  }
  mkdirSync(dirname(paths.command), { recursive: true });
  symlinkSync(program, paths.command);
}
