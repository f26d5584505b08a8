import { connect, type Socket } from "node:net";
import { formatCommandLine } from "#core/command/command-line.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { OpsError, toFailure, type Failure } from "#core/util/errors.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import { receive, send, type CardResponse, type Request, type Response, type ConsoleUser } from "./protocol.ts";

/** The result of a command. `runId` is `null` when it started no run. */
export interface CommandOutcome {
  readonly card: PlainCard;
  readonly result: PlainResult;
  readonly runId: string | null;
}

/** Shows the progress of a command and answers its questions. */
export interface ProgressHandler {
  card(card: PlainCard, response: CardResponse): void;
  /**
   * Asks the user a run's question. Resolves with the typed answer, or with `null` to leave the question open. `closed` is
   * aborted when the question was answered elsewhere or has expired.
   */
  ask(card: PlainCard, closed: AbortSignal): Promise<string | null>;
  /** Says why an answer does not count; the question is asked again. Without it, the command ends with that error. */
  explain?(failure: Failure): void;
}

/** Errors after which the same question can be answered again. */
const retryable: ReadonlySet<string> = new Set(["unclear_answer", "needs_typed_name", "needs_code", "wrong_code"]);

/** Connects to the running bot; `undefined` when none is running. */
export async function connectConsole(path: string): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect(path);
    socket.once("connect", () => resolve(socket));
    socket.once("error", () => resolve(undefined));
  });
}

/**
 * Sends a request and passes on each response until the handler calls `resolve`.
 * @throws OpsError when the bot rejects the request, or `bot_gone` when the connection is lost.
 */
async function exchange<T>(
  path: string,
  message: Request,
  onResponse: (response: Response, resolve: (value: T) => void, reject: (error: unknown) => void) => void,
  signal?: AbortSignal,
): Promise<{ readonly value: T; readonly socket: Socket }> {
  const socket = await connectConsole(path);
  if (socket === undefined) throw connectionLost();
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  socket.once("close", () => reject(connectionLost()));
  signal?.addEventListener("abort", () => reject(signal.reason));
  receive(socket, (received) => {
    const response = received as Response;
    if (response.kind === "failure") reject(new OpsError(response.failure));
    else onResponse(response, resolve, reject);
  });
  send(socket, message);
  try {
    return { value: await promise, socket };
  } catch (error) {
    socket.destroy();
    throw error;
  }
}

/**
 * Runs a command and follows it to its end, or until the signal is aborted.
 * @throws OpsError the bot's rejection, or `bot_gone`
 */
export async function submit(
  path: string,
  text: string,
  user: string | ConsoleUser,
  onProgress: ProgressHandler,
  signal?: AbortSignal,
): Promise<CommandOutcome> {
  let question: string | null = null;
  let closed = new AbortController();
  try {
    const { value, socket } = await exchange<CommandOutcome>(
      path,
      { kind: "submit", text, ...toConsoleUser(user) },
      (response, resolve, reject) => {
        if (response.kind === "end") resolve(response);
        if (response.kind !== "card") return;
        const { card, runId } = response;
        const id = card.question?.id ?? null;
        const isNew = id !== question;
        question = id;
        if (isNew) closed.abort();
        onProgress.card(card, response);
        if (!isNew || question === null) return;
        closed = new AbortController();
        const decide = (word: string) => request(path, { kind: "decide", runId, word, ...toConsoleUser(user) });
        askUntilAnswered(card, closed.signal, onProgress, decide).catch(reject);
      },
      signal,
    );
    socket.destroy();
    return value;
  } finally {
    closed.abort();
  }
}

async function askUntilAnswered(
  card: PlainCard,
  closed: AbortSignal,
  onProgress: ProgressHandler,
  decide: (word: string) => Promise<unknown>,
): Promise<void> {
  for (;;) {
    const word = await onProgress.ask(card, closed);
    if (word === null) return;
    try {
      await decide(word);
      return;
    } catch (error) {
      const failure = toFailure(error);
      if (onProgress.explain === undefined || !retryable.has(failure.code)) throw error;
      onProgress.explain(failure);
    }
  }
}

const toConsoleUser = (user: string | ConsoleUser): ConsoleUser => (typeof user === "string" ? { user } : user);

/** Passes on notices about other people's runs. Returns a function that stops it. */
export async function followNotices(
  path: string,
  user: string | ConsoleUser,
  onNotice: (line: string) => void,
): Promise<() => void> {
  const { socket } = await exchange<void>(path, { kind: "listen", ...toConsoleUser(user) }, (response, resolve) => {
    if (response.kind === "listening") resolve();
    else if (response.kind === "notice") onNotice(response.line);
  });
  return () => socket.destroy();
}

/** Sends a request that has a single response. */
export async function request(path: string, message: Request): Promise<Response> {
  const { value, socket } = await exchange<Response>(path, message, (response, resolve) => resolve(response));
  socket.destroy();
  return value;
}

const connectionLost = () =>
  new OpsError({
    code: "bot_gone",
    message: "The connection to the bot was lost.",
    state: "Its runs are stored and continue when it starts again.",
    hint: `Start it with ${formatCommandLine("start")}, then run the same command again.`,
  });
