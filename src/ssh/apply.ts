import { OpsError } from "#core/util/errors.ts";
import { joinScripts, sh, type Action, type Script } from "#core/cluster/shell.ts";
import type { Difference, FencingToken, CallOptions } from "#core/cluster/target.ts";
import { pluralize } from "#core/util/format.ts";
import type { Connection } from "./connection.ts";
import { scriptError } from "./script-errors.ts";
import { actionPart, compileScript, newNonce, parseFrames, type Frame } from "./frames.ts";
import { lockScript, lockError, openLock, type ChangeLock } from "./change-lock.ts";
import { excerpt, secretsIn, type Output } from "./output.ts";

/** An action and whose it is: `file /etc/hosts`. */
export interface LabelledAction {
  readonly label: string;
  readonly action: Action;
  /** Whether it must outlast a power cut as soon as it is done. */
  readonly isDurable?: boolean;
  /** As its item or operation says. */
  readonly isOfOneSite?: boolean;
}

type Done = LabelledAction & { readonly action: Exclude<Action, { kind: "prove" }> };

/** What an operation wants done about each difference, in order. */
export function actionsFor(differences: readonly Difference[]): LabelledAction[] {
  return differences.flatMap(({ item, have, changes }) =>
    item.operation.apply(item.want, changes, have).map((action) => ({
      label: `${item.operation.name} ${item.key}`,
      action,
      isDurable: item.operation.isConfiguration === true,
      isOfOneSite: (item.isOfOneSite ?? item.operation.isOfOneSite) === true,
    })),
  );
}

/** Whose actions they are and how long they may take; `folder` is where the node keeps its change lock. */
export interface ApplyOptions extends Required<CallOptions> {
  readonly fencingToken: FencingToken;
  readonly folder: string;
}

/**
 * Carries out actions in order, all in one round trip except that a `prove` stands between two. What one round trip
 * does never overlaps with a conflicting one, and each checks again whether the run may still change the node.
 * @throws OpsError `action_failed`, `prove_failed`, `deadline`, `connection_lost`, `cancelled`, `node_busy`, `superseded`, `node_claimed`
 */
export async function applyActions(
  connection: Connection,
  actions: readonly LabelledAction[],
  secrets: Iterable<string>,
  { fencingToken, folder, ...options }: ApplyOptions,
): Promise<void> {
  const knownSecrets = [...secrets, ...actions.flatMap(({ action }) => secretsIn(sent(action)))];
  const until = performance.now() + options.deadlineMs;
  const remaining = () => ({ ...options, deadlineMs: Math.max(1, until - performance.now()) });
  const total = actions.length;
  const carryOut = (batch: readonly Done[], before: number) => {
    const left = remaining();
    // Half of the time at most goes into waiting, so that there is some left for the work.
    const seconds = Math.max(1, Math.floor(left.deadlineMs / 2000));
    const guard = { folder, fencingToken, seconds, isOfOneSite: batch.every(({ isOfOneSite }) => isOfOneSite) };
    return runBatch(connection, batch, { changeLock: guard, knownSecrets, total, before }, left);
  };
  let batch: Done[] = [];
  for (const [index, { action, ...rest }] of actions.entries()) {
    if (action.kind !== "prove") {
      batch.push({ ...rest, action });
      continue;
    }
    await carryOut(batch, index - batch.length);
    batch = [];
    try {
      await connection.prove(action.port, remaining());
    } catch (error) {
      throw error instanceof OpsError ? withState(error, tally(index, total)) : error;
    }
  }
  await carryOut(batch, total - batch.length);
}

/**
 * One script under the change lock whose standard input is a stream; everything else is as in `applyActions`.
 * @throws OpsError also what the input fails with
 */
export async function feedAction(
  connection: Connection,
  {
    label,
    script,
    input,
  }: { readonly label: string; readonly script: Script; readonly input: AsyncIterable<Uint8Array> },
  secrets: Iterable<string>,
  { fencingToken, folder, ...options }: ApplyOptions,
): Promise<void> {
  // A short wait, because the sender is blocked as well. What the run of a site streams is the data of that site.
  const guard = { folder, fencingToken, seconds: 30, isOfOneSite: true };
  const batch: Done[] = [{ label, action: { kind: "run", script } }];
  await runBatch(
    connection,
    batch,
    { changeLock: guard, knownSecrets: [...secrets], total: 1, before: 0, input },
    options,
  );
}

function sent(action: Action) {
  if (action.kind === "write") return action.content;
  return action.kind === "run" ? action.stdin : undefined;
}

interface Progress {
  readonly changeLock: ChangeLock;
  readonly knownSecrets: readonly string[];
  readonly total: number;
  /** Actions done before this batch. */
  readonly before: number;
  /** What the last action takes as its standard input. */
  readonly input?: AsyncIterable<Uint8Array>;
}

async function runBatch(
  connection: Connection,
  batch: readonly Done[],
  progress: Progress,
  options: Required<CallOptions>,
) {
  if (batch.length === 0) return;
  const { changeLock, input } = progress;
  const nonce = newNonce();
  const inherits = input === undefined ? {} : ({ inherits: true } as const);
  const parts = [lockScript(changeLock), ...batch.map(({ action }) => ({ ...actionPart(action), ...inherits }))];
  // A new file that has not reached the disk is empty after a power cut, for up to half a minute.
  const flush = batch.some(({ isDurable }) => isDurable) ? [sh`sync --file-system /etc`] : [];
  const script = joinScripts([openLock(changeLock), compileScript(parts, nonce, "actions"), ...flush]);
  const result = await connection.run({ script, ...(input === undefined ? {} : { stdin: input }) }, options);
  // The lock comes before the first action.
  const frames = parseFrames(result.stdout, nonce).map((frame) => ({ ...frame, index: frame.index - 1 }));
  const last = frames.at(-1);
  const complete = last?.index === batch.length - 1 && last.status !== undefined;
  if (complete && last.status === 0) return;
  throw failure(connection.node, batch, last, result, progress);
}

function failure(node: string, batch: readonly Done[], last: Frame | undefined, result: Output, progress: Progress) {
  const { changeLock, knownSecrets, total, before } = progress;
  const hasStarted = last !== undefined && (last.index >= 0 || last.status === 0);
  const current = batch[last?.index ?? 0];
  const doing = hasStarted ? describe(current) : "the wait for the change lock";
  const done = before + (hasStarted ? last.index + (last.status === 0 ? 1 : 0) : 0);
  const output = last?.output ?? result.stdout + result.stderr;
  if (last?.status === undefined || last.status === 0) {
    const state = `${tally(done, total)} ${hasStarted ? "The action that was running may be partly done." : ""}`;
    return scriptError(result.exit, { node, doing, state: state.trim(), output, secrets: knownSecrets });
  }
  const lockFailure = hasStarted ? undefined : lockError(node, changeLock, last);
  if (lockFailure !== undefined) return withState(lockFailure, tally(done, total));
  return new OpsError({
    code: "action_failed",
    node,
    message: `${doing} failed (exit status ${last.status}).`,
    state: tally(done, total),
    hint: "Fix the error below, then resume the run.",
    output: excerpt(output, knownSecrets),
  });
}

/** Names the action and how its script begins; never what was sent on standard input. */
function describe(labelled: LabelledAction | undefined): string {
  if (labelled === undefined) return "an action";
  const { label, action } = labelled;
  if (action.kind === "write") return `${label} (writing ${action.path})`;
  if (action.kind === "prove") return label;
  const [first = "", ...more] = action.script.trim().split("\n");
  // A script that begins with a function is shown by its name.
  const command = first.replace(/\(\) \{$/, "");
  return `${label} (${command.length > 100 || more.length > 0 ? `${command.slice(0, 100)} …` : command})`;
}

function tally(done: number, total: number): string {
  if (done === 0) return `None of ${pluralize(total, "action")} was done.`;
  return `${done} of ${pluralize(total, "action")} ${done === 1 ? "was" : "were"} done; the rest was not.`;
}

function withState(error: OpsError, state: string): OpsError {
  const { code, message, node, hint, output, cause } = error;
  return new OpsError({
    code,
    message,
    state,
    cause,
    ...(node === undefined ? {} : { node }),
    ...(hint === undefined ? {} : { hint }),
    ...(output === undefined ? {} : { output }),
  });
}
