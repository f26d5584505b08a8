/** Asks for the approvals of one command that was typed in a shell. No way of leaving keeps a run waiting that it has started. */
import { createInterface } from "node:readline/promises";
import type { PlainCard } from "#core/cards/card.ts";
import { describeFailure, toFailure } from "#core/util/errors.ts";
import { toTerminalText } from "#render/text-width.ts";
import { request, submit, type CommandOutcome } from "./client.ts";
import { liveCard, type Screen } from "./live-card.ts";
import { describeLeftRun } from "./prompt.ts";
import type { CardResponse, ConsoleUser } from "./protocol.ts";

/** Ctrl-C, a closed terminal, and `kill`. */
const endingSignals = ["SIGINT", "SIGHUP", "SIGTERM"] as const;

/**
 * Runs a command, draws its card, and asks what its run asks. A signal rejects the open question; before the run has begun, it cancels
 * the run. After that it ends only this process, and the run goes on. Only the answer `no` rejects a run that this command did not start.
 * @throws OpsError the bot's rejection, or `bot_gone`
 */
export async function submitInTerminal(
  socket: string,
  text: string,
  user: ConsoleUser,
  screen: Screen,
): Promise<CommandOutcome> {
  let live = liveCard(screen);
  let latest: CardResponse | undefined;
  let openQuestion: AbortController | undefined;
  let questions = Promise.resolve();
  let hasAsked = false;
  let interruption: NodeJS.Signals | undefined;

  const stopListening = () => endingSignals.forEach((signal) => process.off(signal, onSignal));
  function onSignal(signal: NodeJS.Signals): void {
    if (openQuestion !== undefined && latest?.isOwn === true) return openQuestion.abort();
    if (interruption !== undefined) return leave(signal);
    interruption = signal;
    if (latest !== undefined) cancelOrLeave(latest, signal);
  }
  function cancelOrLeave({ runId, isOwn }: CardResponse, signal: NodeJS.Signals): void {
    if (isOwn !== true || hasAsked) return leave(signal);
    request(socket, { kind: "withdraw", runId, ...user }).then(
      (response) => (response.kind === "withdrawn" && response.isCancelled) || leave(signal),
      () => leave(signal),
    );
  }
  function leave(signal: NodeJS.Signals): void {
    stopListening();
    if (latest !== undefined) screen.write(`\n${describeLeftRun(latest.card)}\n`);
    process.kill(process.pid, signal);
  }

  async function ask(card: PlainCard, closed: AbortSignal): Promise<void> {
    if (closed.aborted || latest === undefined) return;
    hasAsked = true;
    const { signal: left } = (openQuestion = new AbortController());
    // A card that is redrawn shows only what fits on the screen, so the whole plan is printed, and stays.
    if (screen.isTTY) live.end(card);
    else live.show(card);
    const { runId, needsOther = false, isOwn = false } = latest;
    const decide = async (word: string) => {
      const response = await request(socket, { kind: "decide", runId, word, ...user });
      return { isOpen: response.kind === "decided" && response.isOpen === true };
    };
    try {
      if (interruption !== undefined) openQuestion.abort();
      const word = card.question?.approveWith ?? "yes";
      await answerQuestion({ word, needsOther, isOwn, decide, closed, left, screen });
    } finally {
      openQuestion = undefined;
      if (screen.isTTY) live = liveCard(screen);
      if (latest.card.question === null) live.show(latest.card);
    }
  }

  for (const signal of endingSignals) process.on(signal, onSignal);
  // Writing to a terminal that was closed fails, and the rejection is still to be sent.
  process.stdout.on("error", () => undefined);
  try {
    const outcome = await submit(socket, text, user, {
      card(card, response) {
        const isFirst = latest === undefined;
        latest = response;
        if (openQuestion === undefined) live.show(card);
        if (isFirst && interruption !== undefined) cancelOrLeave(response, interruption);
      },
      ask: (card, closed) => (questions = questions.then(() => ask(card, closed))).then(() => null),
    });
    await questions;
    live.end(outcome.card);
    return outcome;
  } finally {
    await questions.catch(() => undefined);
    live.end(null);
    stopListening();
  }
}

interface Question {
  /** The text that approves. */
  readonly word: string;
  /** Whether only the approval of another person counts. */
  readonly needsOther: boolean;
  /** Whether this command has started the run, and does not only follow it. */
  readonly isOwn: boolean;
  readonly decide: (word: string) => Promise<{ readonly isOpen: boolean }>;
  /** Aborted once it is decided, by whomever, or has expired. */
  readonly closed: AbortSignal;
  /** Aborted by a signal to this process. */
  readonly left: AbortSignal;
  readonly screen: Screen;
}

/** The emergency approval by the requester alone, with its reason. */
const breakGlass = /^break-glass(\s|$)/;
const closingCode = /\s+\d{3}[ -]?\d{3}$/;

function formatPrompt({ word, isOwn }: Question, needsOther: boolean): string {
  const waiting = "Waiting for the approval of another person.";
  if (!isOwn)
    return `${needsOther ? waiting : `“${word}” approves this.`} “no” rejects it, and Ctrl-C leaves it open.\n  Your answer: `;
  return needsOther
    ? `${waiting} To reject it, type no or press Ctrl-C: `
    : `Only “${word}” approves this; anything else rejects it.\n  Your answer: `;
}

/** Resolves once the question is closed, or the input has ended. */
async function answerQuestion(question: Question): Promise<void> {
  const { word, isOwn, decide, closed, screen } = question;
  const read = (prompt: string) => readLine(`\n  ${prompt}`, AbortSignal.any([closed, question.left]));
  let { needsOther } = question;

  while (!closed.aborted) {
    const answer = await read(formatPrompt(question, needsOther));
    if (closed.aborted || (answer === null && !isOwn)) return;
    // A stray key must not withdraw what others are about to approve.
    if (needsOther && answer !== null && answer !== "no" && !breakGlass.test(answer)) continue;

    const approves = answer !== null && (answer.replace(closingCode, "") === word || breakGlass.test(answer));
    try {
      const verdict = approves ? await approve(answer, decide, read) : "rejected";
      if (verdict === "rejected" && !isOwn && answer !== "no") continue;
      if (verdict === "rejected" && !closed.aborted) await decide("no");
      if (verdict !== "voted") return;
      needsOther = true;
    } catch (error) {
      const failure = toFailure(error);
      if (failure.code === "approval_closed") return;
      if (!approves || failure.code === "bot_gone") throw error;
      screen.write(`  ${toTerminalText(describeFailure(failure))}\n`);
    }
  }
}

/** Sends an approval, and asks for a one-time code if the bot wants one. `voted`: a second person is still needed. */
async function approve(
  answer: string,
  decide: Question["decide"],
  read: (prompt: string) => Promise<string | null>,
): Promise<"approved" | "voted" | "rejected"> {
  const send = async (text: string) => ((await decide(text)).isOpen ? "voted" : "approved");
  try {
    return await send(answer);
  } catch (error) {
    if (toFailure(error).code !== "needs_code") throw error;
    const code = await read("Your one-time code: ");
    return code === null || code === "" ? "rejected" : send(`${answer} ${code}`);
  }
}

/** `null` for Ctrl-C, the end of the input, or an aborted signal. */
async function readLine(prompt: string, signal: AbortSignal): Promise<string | null> {
  if (signal.aborted || !process.stdin.readable) return null;
  const lastBreak = prompt.lastIndexOf("\n") + 1;
  process.stdout.write(prompt.slice(0, lastBreak));
  const ended = new AbortController();
  // Not as a terminal: the system edits the line, and Ctrl-C stays a signal.
  const reader = createInterface({ input: process.stdin, output: process.stdout, terminal: false });
  for (const event of ["close", "error"]) reader.on(event, () => ended.abort());
  try {
    return (await reader.question(prompt.slice(lastBreak), { signal: AbortSignal.any([signal, ended.signal]) })).trim();
  } catch {
    process.stdout.write("\n");
    return null;
  } finally {
    reader.close();
  }
}
