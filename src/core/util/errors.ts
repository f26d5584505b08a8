import type { SuggestedCommand } from "../command/action.ts";
import { joinText, plainText, type Text } from "./text.ts";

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
  readonly message: Text;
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
  /** Only set where the message has spans. */
  declare readonly richMessage: Text | undefined;
  readonly node: string | undefined;
  readonly hint: string | undefined;
  readonly state: string | undefined;
  readonly output: string | undefined;
  /** These two are only set where they are given: the subclass of an extension may have anything by these names. */
  declare readonly next: readonly SuggestedCommand[] | undefined;
  declare readonly fields: readonly RefusedField[] | undefined;

  constructor(parts: OpsErrorOptions & Pick<Failure, "richMessage">) {
    super(plainText(parts.message), { cause: parts.cause });
    const message = readMessage(parts);
    if (typeof message !== "string") this.richMessage = message;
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
export interface Failure extends Omit<OpsErrorOptions, "cause" | "message"> {
  readonly message: string;
  /** The same with its spans, for cards. */
  readonly richMessage?: Text;
}

/** The message with its spans. Code that rewords a failure replaces only `message`, and the new words count then. */
const readMessage = ({ message, richMessage }: Pick<Failure, "richMessage"> & { readonly message: Text }): Text =>
  richMessage !== undefined && plainText(richMessage) === message ? richMessage : message;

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
    const { code, message, richMessage, node, hint, state, output, next, fields } = thrown;
    return {
      code,
      message,
      ...(richMessage === undefined ? {} : { richMessage }),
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
export const composeFailureSummary = (failure: Failure): Text => joinText([failure.node, readMessage(failure)], ": ");

/** A whole failure for a card: node, message, state, hint. */
export const composeFailure = (failure: Failure): Text =>
  joinText([composeFailureSummary(failure), failure.state, failure.hint]);

/** `composeFailureSummary` as plain text. */
export const summarizeFailure = (failure: Failure): string => plainText(composeFailureSummary(failure));

/** `composeFailure` as plain text. */
export const describeFailure = (failure: Failure): string => plainText(composeFailure(failure));
