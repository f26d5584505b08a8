import { chmodSync, mkdtempSync, rmSync } from "node:fs";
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
  return () => rmSync(folder, { recursive: true, force: true });
}
