import { planStateReads } from "#core/cluster/state-reads.ts";
import { yieldToEventLoop } from "#core/util/event-loop.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Fact } from "#core/cluster/fact.ts";
import type { DesiredItem } from "#core/cluster/operation.ts";
import { scrub } from "#core/util/secret.ts";
import type { Script } from "#core/cluster/shell.ts";
import type { CallOptions, CheckOptions } from "#core/cluster/target.ts";
import type { Connection } from "./connection.ts";
import { scriptError } from "./script-errors.ts";
import { compileScript, newNonce, parseFactErrors, parseFrames, type Framing } from "./frames.ts";
import { excerpt } from "./output.ts";

/** Bytes of one answer; more than any node's facts need. */
const keep = 16 * 1024 * 1024;

/** Something that can be read: a name for errors, a script and what to make of its output. */
interface Question<T> extends Pick<Fact<T>, "stdin"> {
  readonly name: string;
  readonly code: "unreadable_fact" | "unreadable_state";
  readonly script: Script;
  readonly parse: (output: string) => T;
}

/** Reads facts in one round trip; without facts, in none. */
export function readFacts(
  connection: Connection,
  facts: readonly Fact<unknown>[],
  secrets: Iterable<string>,
  options: Required<CallOptions>,
): Promise<unknown[]> {
  const questions = facts.map((fact) => ({
    name: fact.title ?? fact.name,
    code: "unreadable_fact" as const,
    script: fact.script,
    ...(fact.stdin !== undefined && { stdin: fact.stdin }),
    parse: (output: string) => fact.parse(output),
  }));
  return ask(connection, "facts", questions, secrets, options);
}

/** Reads the state of all items in one round trip. */
export async function checkItems(
  connection: Connection,
  items: readonly DesiredItem[],
  secrets: Iterable<string>,
  { atOnce, ...options }: Required<CheckOptions>,
): Promise<(object | undefined)[]> {
  const { reads, orderStates } = planStateReads(items);
  const questions = reads.map((read) => ({ ...read, code: "unreadable_state" as const }));
  return orderStates(await ask(connection, atOnce ? "statesAtOnce" : "states", questions, secrets, options));
}

/** Its errors name no state, because a run also reads between its changes. */
async function ask<T>(
  connection: Connection,
  framing: Framing,
  questions: readonly Question<T>[],
  secrets: Iterable<string>,
  options: Required<CallOptions>,
): Promise<T[]> {
  if (questions.length === 0) return [];
  const { node } = connection;
  await yieldToEventLoop();
  const known = [...secrets];
  const nonce = newNonce();
  const script = compileScript(questions, nonce, framing);
  const result = await connection.run({ script, keep, reads: true }, options);
  await yieldToEventLoop();
  const answers = parseFrames(result.stdout, nonce);
  const complaints = parseFactErrors(result.stderr, nonce);
  const last = answers.at(-1);
  const isWhole = last?.index === questions.length - 1 && last.status !== undefined;
  if (result.exit.kind !== "exit" || (!isWhole && result.bytes <= keep)) {
    const doing = `the reading of ${questions[last?.index ?? 0]?.name ?? "facts"}`;
    const output = complaints.rest || (last?.output ?? result.stdout);
    throw scriptError(result.exit, { node, doing, output, secrets: known });
  }
  return questions.map((question, index) => {
    const answer = answers.find((frame) => frame.index === index);
    if (answer?.status === undefined || answer.truncated) throw tooLong(node, question);
    if (answer.status !== 0) {
      throw unreadable(node, question, answer.status, complaints.of.get(index) || answer.output, known);
    }
    return parsed(node, question, answer.output, known);
  });
}

function parsed<T>(node: string, question: Question<T>, output: string, known: readonly string[]): T {
  try {
    return question.parse(output);
  } catch (cause) {
    // The parser saw the output as it is: whatever it quotes must be cleaned here.
    const message = scrub(cause instanceof Error ? cause.message : String(cause), known);
    throw new OpsError({
      code: cause instanceof OpsError ? cause.code : question.code,
      node,
      message: cause instanceof OpsError ? message : `The answer about ${question.name} cannot be read: ${message}.`,
      hint:
        (cause instanceof OpsError ? cause.hint : undefined) ??
        "The node may run a version of the tool that Nonet does not know.",
    });
  }
}

function unreadable(
  node: string,
  question: Question<unknown>,
  status: number,
  output: string,
  known: readonly string[],
) {
  return new OpsError({
    code: question.code,
    node,
    message: `Reading ${question.name} failed (exit status ${status}).`,
    hint: "See the output for the reason, then run the command again.",
    output: excerpt(output, known),
  });
}

function tooLong(node: string, question: Question<unknown>) {
  return new OpsError({
    code: "output_too_long",
    node,
    message: `The answer about ${question.name} and what follows it is longer than ${keep / 1024 / 1024} MiB.`,
    hint: "Check the node: something on it has grown unusually large.",
  });
}
