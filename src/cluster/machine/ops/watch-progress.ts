import { sendPython } from "../../../core/cluster/node-program.ts";
import { sh, type Script } from "../../../core/cluster/shell.ts";
import { dayMs } from "../../../core/util/time-units.ts";

const program = sendPython("cluster/machine/programs/watch_progress.py");

/** Deadline of a call whose script is watched. A node that dies is noticed by its connection. */
export const watchedDeadlineMs = 7 * dayMs;

/**
 * Lets a script run for as long as it makes progress; after `idleSeconds` without any, it fails with status 124. It runs in a
 * shell of its own, with the same input and output, and has ended when all its processes have.
 */
export const watchProgress = (script: Script, idleSeconds = 900): Script => sh`watch_progress() {
  ${program} "$@"
}
watch_progress ${idleSeconds} sh -c ${script}`;
