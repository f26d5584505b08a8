import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { Environment } from "#config/config-schema.ts";
import { type Host, serviceError, servicePathsIn } from "./host.ts";

/** This computer. @throws OpsError `service_failed` if it cannot have the service, or this user may not change it. */
export function openHost(): Host {
  if (!existsSync("/run/systemd/system")) {
    throw serviceError("The service needs systemd, which is not running here.", "nonet start runs the bot without it.");
  }
  if (process.getuid?.() !== 0) throw serviceError("Only root may change the service.", "Put sudo before the command.");
  return { paths: servicePathsIn("/"), run: runProgram, say: console.log };
}

function runProgram(program: string, args: readonly string[]): Promise<string> {
  // Other programs get no secrets of Nonet, and `nonet run` must find the service and no bot of the current folder.
  const isOther = (name: string) => !(name in Environment.shape) || ["USER", "HTTPS_PROXY", "NO_PROXY"].includes(name);
  const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => isOther(name)));
  return new Promise((resolve, reject) => {
    execFile(program, args, { cwd: "/", env, maxBuffer: 2 ** 26 }, (error, stdout, stderr) => {
      if (error === null) return resolve(stdout);
      const said = describeOutput(`${stdout}${stderr}`) || error.message;
      reject(serviceError(`${[program, ...args].join(" ")} failed: ${said}`));
    });
  });
}

/** The end of what a program said; of one that crashed, the line before the stack trace, which says why. */
export function describeOutput(output: string): string {
  const [crash] = /^\w*Error\b.*(?=\n +at )/m.exec(output) ?? [];
  return crash ?? output.trim().split("\n").slice(-15).join("\n");
}
