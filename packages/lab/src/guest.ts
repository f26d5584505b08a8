import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { initPidOf } from "./container.ts";
import { paths, type MachineRecord } from "./lab.ts";
import { isAlive } from "./process.ts";
import { readProcessor, runInVm } from "./qmp.ts";
import { attempt, LabError, type Outcome } from "./shell.ts";
import { runInUml } from "./uml/agent.ts";
import { sockets } from "./vm.ts";

/** What a machine has printed on its console since it was last booted, without colours; empty when it never was. */
export async function readConsole(stateDir: string, id: number): Promise<string> {
  const text = await readFile(join(paths.machine(stateDir, id), "console.log"), "utf8").catch(() => "");
  return stripVTControlCharacters(text).replaceAll("\r", "");
}

const path = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";

/**
 * Runs a command as root inside a machine without SSH, so that it works past any firewall.
 * Throws `LabError` when the machine is off or cannot take commands yet.
 */
export async function runInside(
  stateDir: string,
  record: MachineRecord,
  command: readonly string[],
  input = "",
): Promise<Outcome> {
  const { machine, kind, process } = record;
  if (process === null || !isAlive(process)) throw new LabError(`${machine.label} is off; boot it first.`);
  if (kind === "uml") return runInUml(paths.machine(stateDir, machine.id), process, [path, ...command], input);
  if (kind === "vm") {
    const socket = (name: string): string => join(paths.machine(stateDir, machine.id), name);
    return runInVm(socket(sockets.agent), ["/usr/bin/env", path, ...command], input).catch(async (error: unknown) => {
      const processor = await readProcessor(socket(sockets.control));
      throw new LabError(`${error instanceof Error ? error.message : String(error)} QEMU says: ${processor}.`);
    });
  }
  const leader = await initPidOf(process);
  if (leader === null) throw new LabError(`${machine.label} is still starting; try again in a second.`);
  const into = ["--target", String(leader.pid), "--mount", "--uts", "--ipc", "--net", "--pid", "--cgroup", "--root"];
  // A shutdown stops all processes for a moment. If nsenter were the command's parent, it would stop with it and never go on, and
  // the machine could not end. `timeout` without a limit only waits.
  const parent = ["/usr/bin/timeout", "--foreground", "0"];
  const environment = ["/usr/bin/env", "-i", path, "HOME=/root", "LC_ALL=C.UTF-8"];
  return attempt("nsenter", [...into, "--no-fork", "--", ...parent, ...environment, ...command], { input });
}
