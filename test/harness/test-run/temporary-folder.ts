import { chmodSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { inMemory } from "./memory-folder.ts";

/**
 * Gives all tests of a run one folder for what they keep for a while, and removes it at the end. In memory, no commit of a
 * store waits for a disk. Sockets need short paths.
 */
export default function setup(): () => void {
  const folder = mkdtempSync(join(inMemory, "nonet-"));
  // Some servers run as users of their own.
  chmodSync(folder, 0o1777);
  process.env["TMPDIR"] = folder;
  preferSystemPython(join(folder, "bin"));
  return () => rmSync(folder, { recursive: true, force: true });
}

/** Nodes run Debian's Python. A version manager in its place adds 130 ms to each of thousands of starts. */
function preferSystemPython(folder: string): void {
  if (!existsSync("/etc/debian_version") || !existsSync("/usr/bin/python3")) return;
  mkdirSync(folder);
  symlinkSync("/usr/bin/python3", join(folder, "python3"));
  process.env["PATH"] = `${folder}:${process.env["PATH"]}`;
}
