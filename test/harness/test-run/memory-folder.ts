import { existsSync, statfsSync } from "node:fs";
import { tmpdir } from "node:os";

const memory = "/dev/shm";

/** A container has 64 MB there unless it is told otherwise. */
function hasRoom(): boolean {
  if (!existsSync(memory)) return false;
  const { bavail, bsize } = statfsSync(memory);
  return bavail * bsize > 4e9;
}

/** A folder in memory, if there is room, for files that must survive the end of a process but not of the machine. */
export const inMemory = hasRoom() ? memory : tmpdir();
