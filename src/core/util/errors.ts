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
  readonly hint?: Text;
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
  /** These two are only set where the message or the hint has spans. */
  declare readonly richMessage: Text | undefined;
  declare readonly richHint: Text | undefined;
  readonly node: string | undefined;
  readonly hint: string | undefined;
  readonly state: string | undefined;
  readonly output: string | undefined;
  /** These two are only set where they are given: the subclass of an extension may have anything by these names. */
  declare readonly next: readonly SuggestedCommand[] | undefined;
  declare readonly fields: readonly RefusedField[] | undefined;

  constructor(parts: OpsErrorOptions & Pick<Failure, "richMessage" | "richHint">) {
    super(plainText(parts.message), { cause: parts.cause });
    const message = withSpans(parts.message, parts.richMessage);
    const hint = parts.hint && withSpans(parts.hint, parts.richHint);
    if (typeof message === "object") this.richMessage = message;
    if (typeof hint === "object") this.richHint = hint;
    this.name = "OpsError";
    this.code = parts.code;
    this.node = parts.node;
    this.hint = hint && plainText(hint);
    this.state = parts.state;
    this.output = parts.output;
    if (parts.next !== undefined) this.next = parts.next;
    if (parts.fields !== undefined) this.fields = parts.fields;
  }
}

/** An `OpsError` as plain JSON, as stored in the journal. */
export interface Failure extends Omit<OpsErrorOptions, "cause" | "message" | "hint"> {
  readonly message: string;
  readonly hint?: string;
  /** The same two with their spans, for cards. */
  readonly richMessage?: Text;
  readonly richHint?: Text;
}

/** Code that rewords a failure replaces only `message` or `hint`. The new words count then, without spans. */
const withSpans = (words: Text, rich: Text | undefined): Text =>
  rich !== undefined && plainText(rich) === words ? rich : words;

/** What to do about a failure, for a card. */
export const composeHint = ({ hint, richHint }: Failure): Text | undefined => hint && withSpans(hint, richHint);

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
    const { code, message, richMessage, node, hint, richHint, state, output, next, fields } = thrown;
    return {
      code,
      message,
      ...(richMessage === undefined ? {} : { richMessage }),
      ...(node === undefined ? {} : { node }),
      ...(hint === undefined ? {} : { hint }),
      ...(richHint === undefined ? {} : { richHint }),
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
export const composeFailureSummary = (failure: Failure): Text =>
  joinText([failure.node, withSpans(failure.message, failure.richMessage)], ": ");

/** A whole failure for a card: node, message, state, hint. */
export const composeFailure = (failure: Failure): Text =>
  joinText([composeFailureSummary(failure), failure.state, composeHint(failure)]);

/** `composeFailureSummary` as plain text. */
export const summarizeFailure = (failure: Failure): string => plainText(composeFailureSummary(failure));

/** `composeFailure` as plain text. */
export const describeFailure = (failure: Failure): string => plainText(composeFailure(failure));
