import { OpsError } from "#core/util/errors.ts";
import { excerpt, type ExitReason } from "./output.ts";

/** What was going on when something stopped, in the words of an error. */
export interface FailureContext {
  readonly node: string;
  /** What was running: `file /etc/hosts`. */
  readonly doing: string;
  /** In which condition things are left. */
  readonly state?: string;
  readonly output: string;
  readonly secrets: Iterable<string>;
}

/** A script that did not run to its own end, as an error. */
export function scriptError(exit: ExitReason, context: FailureContext): OpsError {
  const { node, doing, state } = context;
  const output = excerpt(context.output, context.secrets);
  return new OpsError({
    ...describeExit(exit, doing),
    node,
    ...(state !== undefined && { state }),
    ...(output === "" ? {} : { output }),
  });
}

function describeExit(exit: ExitReason, doing: string) {
  const kinds = {
    exit: {
      code: "shell_failed",
      message: `The shell on the node exited during ${doing}.`,
      hint: "Look at the output; if it is empty, check the node's disk space and memory.",
    },
    cancelled: { code: "cancelled", message: `The command was cancelled during ${doing}.` },
    deadline: {
      code: "deadline",
      message: `The time limit was reached during ${doing}, so it was stopped.`,
      hint: "Check the output to see what it was waiting for; running the command again is safe.",
    },
    lost: {
      code: "connection_lost",
      message: `The SSH connection broke during ${doing}.`,
      hint: "Check that the node is up; running the command again is safe.",
    },
    signal: {
      code: "killed",
      message: `The node killed the shell (signal ${exit.kind === "signal" ? exit.name : ""}) during ${doing}.`,
      hint: "Look at the node's journal: it may have run out of memory.",
    },
  };
  return kinds[exit.kind];
}
