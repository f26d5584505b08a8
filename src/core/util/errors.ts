import type { SuggestedCommand } from "../command/action.ts";

/** An option of a command, or a field of a form, whose value was refused. */
export interface RefusedField {
  readonly name: string;
  /** What is wrong with this value. Without it, the message and the hint of the error say so. */
  readonly problem?: string;
}

/** Arguments of `OpsError`. */
export interface OpsErrorOptions {
  /** Stable and machine-readable: `host_key_changed`, `not_converged`, `cloud_unauthorized`. */
  readonly code: string;
  /** One sentence: what failed and why. */
  readonly message: string;
  /** The node it failed on. */
  readonly node?: string;
  /** What to do next, one sentence. */
  readonly hint?: string;
  /** What was changed and what was not, one sentence. */
  readonly state?: string;
  /** The last lines of the failed command's output, without secrets. */
  readonly output?: string;
  /** Commands that lead on, offered as buttons. */
  readonly next?: readonly SuggestedCommand[];
  /** The input that caused the error. A form shows the error at these fields. */
  readonly fields?: readonly RefusedField[];
  readonly cause?: unknown;
}

/** An error with everything an operator needs: what failed, where, the state things are in, and the next step. */
export class OpsError extends Error {
  readonly code: string;
  readonly node: string | undefined;
  readonly hint: string | undefined;
  readonly state: string | undefined;
  readonly output: string | undefined;
  /** These two are only set where they are given: the subclass of an extension may have anything by these names. */
  declare readonly next: readonly SuggestedCommand[] | undefined;
  declare readonly fields: readonly RefusedField[] | undefined;

  constructor(parts: OpsErrorOptions) {
    super(parts.message, { cause: parts.cause });
    this.name = "OpsError";
    this.code = parts.code;
    this.node = parts.node;
    this.hint = parts.hint;
    this.state = parts.state;
    this.output = parts.output;
    if (parts.next !== undefined) this.next = parts.next;
    if (parts.fields !== undefined) this.fields = parts.fields;
  }
}

/** An `OpsError` as plain JSON, as stored in the journal. */
export type Failure = Omit<OpsErrorOptions, "cause">;

/** Whether a node did not answer at all, or no longer: it may be off, and what it did is not known. */
export const isUnreachable = ({ code }: Pick<Failure, "code">): boolean =>
  ["unreachable", "connection_lost", "deadline"].includes(code);

/** Whether the same request may work a moment later, although nobody has changed anything. */
export const mayPass = (failure: Pick<Failure, "code">): boolean =>
  isUnreachable(failure) || ["cloud_down", "cloud_limited", "cloud_maintenance"].includes(failure.code);

const isCommandList = (next: unknown): next is readonly SuggestedCommand[] =>
  Array.isArray(next) && next.every((each) => "command" in Object(each) && "label" in Object(each));

const isFieldList = (fields: unknown): fields is readonly RefusedField[] =>
  Array.isArray(fields) && fields.every((each) => "name" in Object(each));

/** Converts anything thrown into a failure. Whatever is neither `OpsError` nor a cancellation is reported as a bug. */
export function toFailure(thrown: unknown): Failure {
  if (thrown instanceof OpsError) {
    const { code, message, node, hint, state, output, next, fields } = thrown;
    return {
      code,
      message,
      ...(node === undefined ? {} : { node }),
      ...(hint === undefined ? {} : { hint }),
      ...(state === undefined ? {} : { state }),
      ...(output === undefined ? {} : { output }),
      ...(isCommandList(next) ? { next } : {}),
      ...(isFieldList(fields) ? { fields } : {}),
    };
  }
  const error = thrown instanceof Error ? thrown : new Error(String(thrown));
  if (error.name === "AbortError") return { code: "cancelled", message: "Cancelled." };
  return {
    code: "internal",
    message: `Internal error: ${error.message}`,
    hint: "This is a bug in Nonet. Please report it with the log of this run.",
    ...(error.stack === undefined ? {} : { output: error.stack }),
  };
}

/** Runs code that reads one option or field. An `OpsError` that it throws is about that field. */
export function readField<T>(name: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof OpsError)) throw error;
    throw new OpsError({ ...toFailure(error), fields: [{ name }], cause: error });
  }
}

/** What failed, and on which node; cards show state, next step and output on their own. */
export const summarizeFailure = ({ node, message }: Failure): string =>
  node === undefined ? message : `${node}: ${message}`;

/** Formats a failure as text: node, message, state, hint. */
export function describeFailure(failure: Failure): string {
  return [summarizeFailure(failure), failure.state, failure.hint].filter((part) => part !== undefined).join(" ");
}
