import { nodeBusyError, rejectStaleToken } from "../core/run/fencing-token.ts";
import type { OpsError } from "../core/util/errors.ts";
import { readShellFunctions } from "../core/cluster/node-program.ts";
import { includeScript, sh, type Script } from "../core/cluster/shell.ts";
import type { LastChange, FencingToken } from "../core/cluster/target.ts";
import type { Frame, ScriptPart } from "./frames.ts";
import { excerpt } from "./output.ts";

/** In memory: a disk that is full or broken must not keep Nonet from doing something about it. */
export const defaultLockFolder = "/run/nonet";

/** The lock that a script takes before its actions. */
export interface ChangeLock {
  /** The folder on the node with the lock and the last fencing token. */
  readonly folder: string;
  readonly fencingToken: FencingToken;
  /** Seconds to wait for another change. */
  readonly seconds: number;
}

/** Exit statuses of `lock_node`; any other means that it failed itself. */
const busyStatus = 75;
const rejectedStatus = 77;

const functions = readShellFunctions("cluster/machine/programs/lock_node.sh");

/**
 * Opens the lock in the script's own shell. All that it starts inherits it, so it is held until the last process of
 * the script has ended, even one that outlives a broken connection.
 */
export const openLock = ({ folder }: ChangeLock): Script => sh`mkdir -p ${folder} || exit 1
exec 9>>${`${folder}/lock`}`;

/** Waits for the lock, rejects a run that was replaced by a later one, and notes which run passed. */
export function lockScript({ folder, fencingToken, seconds }: ChangeLock): ScriptPart {
  const { run, epoch, storeId, actor } = fencingToken;
  return {
    script: sh`${includeScript(functions)}
lock_node ${folder} ${seconds} ${run} ${epoch} ${storeId} ${actor}`,
  };
}

/** Why the lock was not given; `undefined` when the script itself failed. */
export function lockError(
  node: string,
  { fencingToken, seconds }: ChangeLock,
  { status, output }: Frame,
): OpsError | undefined {
  // Another bot wrote it: nothing in it may reach a terminal as it is.
  const lastChange = parseClaim(excerpt(output, []));
  if (status === busyStatus) return nodeBusyError(node, lastChange, seconds);
  return status === rejectedStatus && lastChange !== undefined
    ? rejectStaleToken(node, fencingToken, lastChange)
    : undefined;
}

function parseClaim(output: string): LastChange | undefined {
  const [, run, epoch, storeId, seconds, actor] = /^(\S+) (\d+) (\S+) (-?\d+) ?(.*)$/m.exec(output) ?? [];
  if (run === undefined || storeId === undefined || actor === undefined) return undefined;
  return { run, epoch: Number(epoch), storeId, seconds: Number(seconds), actor };
}
