import { setTimeout as sleep } from "node:timers/promises";
import { formatCommandLine } from "#core/command/command-line.ts";
import { OpsError } from "#core/util/errors.ts";
import { slackErrorCode } from "../errors.ts";
import {
  explainClose,
  openSocketConnection,
  type SocketConnection,
  type SocketConnectionOptions,
} from "./socket-connection.ts";

/** Connections kept open. Slack allows ten, sends each event over one of them, and closes each every few hours. */
const connectionCount = 2;
/** Milliseconds between attempts, doubled each time up to the longest; each is shortened at random by up to a half. */
const backoffMs = { first: 500, longest: 30_000 };
/** Milliseconds after which a connection counts as stable. */
const stableMs = 30_000;

export interface SocketOptions extends SocketConnectionOptions {
  /** Milliseconds by a clock that never jumps. */
  readonly monotonic: () => number;
}

/** The Socket Mode connections, which are reopened until they are closed. */
export class Sockets {
  readonly connections = new Set<SocketConnection>();
  readonly closing = new AbortController();
  /** Resolves when one is open, or after a first failed attempt. */
  readonly ready = Promise.withResolvers<void>();
  readonly #options: SocketOptions;
  readonly #keepers: readonly Promise<void>[];
  /** Why the last connection failed; empty while one works. */
  #reason = "the first connection is being opened";
  /** When the last connection was lost, in milliseconds since 1970; `null` while one is open. */
  #downSince: number | null = null;
  /** Connections of other processes. */
  #foreign = 0;

  constructor(options: SocketOptions) {
    this.#options = options;
    this.#keepers = Array.from({ length: connectionCount }, () => keepOpen(options, this));
  }

  async close(): Promise<void> {
    this.closing.abort();
    for (const connection of this.connections) connection.close();
    await Promise.all(this.#keepers);
  }

  /** @throws OpsError `slack_deaf` when none is open. */
  check(): void {
    if (this.connections.size > 0) return;
    throw new OpsError({
      code: "slack_deaf",
      message: `No connection to Slack is open: ${this.#reason}.`,
      state: "Commands and clicks in Slack are lost; runs continue.",
      hint: `Nonet keeps trying to reconnect. ${formatCommandLine("doctor")} checks the Slack app.`,
    });
  }

  opened(connection: SocketConnection): void {
    this.connections.add(connection);
    void connection.closed.then(() => this.#closed(connection));
    this.ready.resolve();
    this.#reason = "";
    const { log, monotonic } = this.#options;
    if (this.#downSince !== null) {
      const seconds = Math.round((monotonic() - this.#downSince) / 1000);
      log.warn({ seconds }, "reconnected to Slack; commands and clicks during the outage were lost");
    }
    this.#downSince = null;
    const foreign = connection.connections - Math.max(connectionCount, this.connections.size);
    if (foreign > 0 && foreign !== this.#foreign) {
      const suspects = "another instance of this bot, its previous process, or a stranger who has the token";
      log.warn({ connections: connection.connections }, `another client uses this app token: ${suspects}`);
    }
    this.#foreign = foreign;
  }

  /** Logs each reason once until a connection works again. */
  lost(reason: string): void {
    if (this.closing.signal.aborted) return;
    if (reason !== this.#reason) {
      this.#options.log.warn({ reason }, "a connection to Slack was lost or could not be opened");
    }
    this.#reason = reason;
    this.ready.resolve();
  }

  #closed(connection: SocketConnection): void {
    this.connections.delete(connection);
    if (this.connections.size === 0 && !this.closing.signal.aborted) this.#downSince ??= this.#options.monotonic();
  }
}

/** Keeps one connection open. When Slack announces its close, the next one is opened first, so that no event is lost. */
async function keepOpen(options: SocketOptions, sockets: Sockets): Promise<void> {
  const { signal } = sockets.closing;
  let failures = 0;
  let previous: SocketConnection | undefined;
  while (!signal.aborted) {
    const startedAt = options.monotonic();
    try {
      const connection = await openSocketConnection(options);
      sockets.opened(connection);
      previous?.close();
      previous = connection;
      // `close` may have been called while it was being opened.
      if (signal.aborted) break;
      const reason = await connection.leaving;
      if (reason !== "warning" && reason !== "refresh_requested") sockets.lost(explainClose(reason));
    } catch (error) {
      sockets.lost(explainError(error));
    }
    failures = options.monotonic() - startedAt < stableMs ? failures + 1 : 0;
    if (failures > 0) await pause(failures, signal);
  }
  previous?.close();
}

/** Resolves early when the sockets are being closed. */
async function pause(failures: number, signal: AbortSignal): Promise<void> {
  const longest = Math.min(backoffMs.longest, backoffMs.first * 2 ** (failures - 1));
  await sleep(longest * (1 - Math.random() / 2), undefined, { signal }).catch(() => undefined);
}

/** Explains why a connection could not be opened. */
function explainError(error: unknown): string {
  const code = slackErrorCode(error);
  if (code === undefined) return error instanceof Error ? error.message : String(error);
  const hints: Readonly<Record<string, string>> = {
    not_allowed_token_type: "it must be an app-level token, xapp-…",
    missing_scope: "the app-level token needs the scope connections:write",
    invalid_auth: "the app-level token is wrong or was revoked",
    not_authed: "the app-level token is missing",
  };
  return `Slack rejected the app-level token (${code}${hints[code] === undefined ? "" : `: ${hints[code]}`})`;
}
