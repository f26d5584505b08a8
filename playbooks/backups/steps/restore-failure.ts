import { OpsError, toFailure } from "#core/util/errors.ts";
import { formatUnixSeconds } from "./format-time.ts";

interface RestoreAdvice {
  /** What state things are in, as a sentence. */
  readonly state: string;
  /** The same restore, to another time. */
  readonly formatCommand: (time: string) => string;
}

/**
 * Replaces the failure of a node's restore program with the cause in its last line. If the backups lack that time, the code is
 * `no_restore_point`, and the nearest ones are offered.
 */
export function explainRestoreFailure(error: unknown, { state, formatCommand }: RestoreAdvice): unknown {
  const { code, node, output = "" } = toFailure(error);
  const lines = output.trim().split("\n");
  const message = lines.at(-1) ?? "";
  if (code !== "action_failed" || message === "") return error;

  const cause = { message, state, ...(node !== undefined && { node }) };
  const nearest = /^nearest: ([\d ]+)$/m.exec(output)?.[1]?.split(" ");
  if (nearest === undefined) {
    const hint = "Fix the cause, then run the same command again.";
    return new OpsError({ ...cause, code, hint, ...(lines.length > 1 && { output }) });
  }

  const times = nearest.map((second) => formatUnixSeconds(Number(second)));
  const next = times.map((time) => ({ command: formatCommand(time), label: `Restore to ${time}` }));
  return new OpsError({ ...cause, code: "no_restore_point", hint: "Choose a time that can be restored.", next });
}

export const lacksRestorePoint = (error: unknown): boolean => toFailure(error).code === "no_restore_point";
