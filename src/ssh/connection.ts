import PQueue from "p-queue";
import { OpsError, toFailure } from "#core/util/errors.ts";
import type { CallOptions } from "#core/cluster/target.ts";
import { runOnLink, streamFromLink } from "./channel.ts";
import type { SshEndpoint } from "./endpoint.ts";
import { cancelledError } from "./connection-errors.ts";
import { openLink, type Link } from "./link.ts";
import { readOnLink } from "./read-shell.ts";
import type { Output } from "./output.ts";
import { defaultTiming, toConnectError, retryConnect, type Timing } from "./retry.ts";
import { pingOver } from "./ping.ts";
import { NotStartedError } from "./shell.ts";
import { takeSlot } from "#core/util/take-slot.ts";

/** One line of the account of what was exchanged with nodes. */
export interface RoundTrip {
  readonly node: string;
  readonly port: number;
  /** `connect`: a new connection was opened. `run`: a script was sent and its output came back. */
  readonly kind: "connect" | "run";
  /** Bytes of output that came back. */
  readonly bytes: number;
  readonly milliseconds: number;
  /** The code of the error that a try to connect ended with; `null` when all went well. */
  readonly failed: string | null;
}

/** What to send to a node. */
export type ScriptRequest = {
  readonly script: string;
  /** Bytes of output that are kept per stream; default 1 MiB. */
  readonly keep?: number;
} & (
  | { readonly stdin?: string | Uint8Array | AsyncIterable<Uint8Array>; readonly reads?: never }
  /** It only reads, and is given nothing but the script: when the connection breaks it is simply done again, once. */
  | { readonly reads: true; readonly stdin?: never }
);

/** The way to a node; opens a connection when one is needed and keeps it warm. */
export interface Connection {
  readonly node: string;
  /** The port in use; changes when another was proven. */
  readonly port: number;
  /**
   * Runs a script. The ending of the output says whether it ran to its end.
   * @throws OpsError when the node could not be reached or the call was cancelled before anything was sent
   */
  run(request: ScriptRequest, options: Required<CallOptions>): Promise<Output>;
  /**
   * Runs a script and gives what it prints as it comes; returns its other stream and how it ended.
   * @throws OpsError when the node could not be reached
   */
  stream(script: string, options: Required<CallOptions>): AsyncGenerator<Uint8Array, Output>;
  /** Resolves once the node has answered, for which it starts no process. @throws OpsError when it does not */
  pulse(options: Required<CallOptions>): Promise<void>;
  /** Opens a new connection over a port and, when that works, uses it from now on. @throws OpsError `prove_failed` */
  prove(port: number, options: Required<CallOptions>): Promise<void>;
  close(): void;
}

/** sshd allows ten sessions per connection (`MaxSessions`); a few stay free. */
const sessions = 8;
const mebibyte = 1024 * 1024;

/** A `Connection` that opens links as they are needed. */
export class PersistentConnection implements Connection {
  readonly node: string;
  /** With the port that answered last. */
  #door: SshEndpoint;
  /** All ports on which sshd may listen. */
  readonly #ports: Set<number>;
  readonly #onRoundTrip: (trip: RoundTrip) => void;
  readonly #timing: Timing;
  readonly #closed = new AbortController();
  readonly #slots = new PQueue({ concurrency: sessions });
  /** The ends of the sessions that are in use. */
  readonly #sessionEnds = new Set<Promise<void>>();
  #link: Link | undefined;
  /** The tries to connect that are under way, by port. */
  readonly #tries = new Map<number, Promise<Link>>();
  /** Resolves once sshd has answered on the link, or that is gone. After a login it is silent until PAM has opened the session. */
  #firstAnswer: Promise<void> = Promise.resolve();
  /** Whether the last try to connect got no answer. */
  #wasUnreachable = false;

  /**
   * @param door how to get in; its port is the first that is tried
   * @param otherPorts tried as well once that one has not answered (a move of sshd may have been cut short)
   */
  constructor(
    endpoint: SshEndpoint,
    otherPorts: readonly number[],
    onRoundTrip: (trip: RoundTrip) => void,
    timing: Timing = defaultTiming,
  ) {
    this.node = endpoint.node;
    this.#door = endpoint;
    this.#ports = new Set([endpoint.port, ...otherPorts]);
    this.#onRoundTrip = onRoundTrip;
    this.#timing = timing;
  }

  get port(): number {
    return this.#door.port;
  }

  async run(request: ScriptRequest, options: Required<CallOptions>): Promise<Output> {
    const silence = new AbortController();
    const signal = AbortSignal.any([this.#limit(options), silence.signal]);
    if (options.silenceMs < options.deadlineMs) void this.#listen(options.silenceMs, signal, silence);
    const release = await this.#takeSession(signal);
    try {
      for (let tries = 1; ; tries++) {
        try {
          const output = await this.#attempt(request, signal);
          if (output.exit.kind !== "lost" || request.reads !== true || tries > 1) return output;
        } catch (error) {
          const mayRetry = error instanceof NotStartedError && tries <= 2 && !signal.aborted;
          if (!mayRetry) throw toConnectError(this.#door, error, signal);
        }
      }
    } finally {
      release();
    }
  }

  async *stream(script: string, options: Required<CallOptions>): AsyncGenerator<Uint8Array, Output> {
    const signal = this.#limit(options);
    const release = await this.#takeSession(signal);
    try {
      const link = await this.#warm(signal);
      const started = performance.now();
      const output = yield* streamFromLink(link, { script, keep: mebibyte, signal });
      this.#account(link.port, "run", output.bytes, started);
      return output;
    } catch (error) {
      throw toConnectError(this.#door, error, signal);
    } finally {
      release();
    }
  }

  async pulse(options: Required<CallOptions>): Promise<void> {
    const signal = this.#limit(options);
    try {
      await pingOver(await this.#warm(signal), signal);
    } catch (error) {
      throw toConnectError(this.#door, error, signal);
    }
  }

  async prove(port: number, options: Required<CallOptions>): Promise<void> {
    const signal = this.#limit(options);
    let newLink: Link | undefined;
    try {
      newLink = await retryConnect(() => this.#connect(port, signal), signal, this.#timing);
      const { exit } = await runOnLink(newLink, { script: "true", keep: 1024, signal });
      if (exit.kind !== "exit" || exit.code !== 0) throw new Error("no command could be run over it");
    } catch (cause) {
      newLink?.close();
      const { code, message, hint } = toConnectError(this.#door, cause, signal);
      if (code === "cancelled") throw cancelledError(this.node, "The new SSH access was not verified.");
      throw new OpsError({
        code: "prove_failed",
        node: this.node,
        message: `A new SSH connection over port ${port} does not work. ${message}`,
        hint: hint ?? "Look at sshd and the firewall of the node.",
        cause,
      });
    }
    const old = this.#link;
    this.#use(newLink);
    void Promise.all(this.#sessionEnds).then(() => old?.close());
  }

  close(): void {
    this.#closed.abort(new Error("Nonet closed its connections"));
    this.#link?.close();
  }

  /** Aborts `silence` when the node gives no sign of life: it answers no pulse, or accepts no connection at the first try. */
  async #listen(silenceMs: number, signal: AbortSignal, silence: AbortController): Promise<void> {
    const link = this.#open();
    if (link !== undefined) await this.#firstAnswer;
    const timeout = AbortSignal.timeout(silenceMs);
    try {
      if (link === undefined) await this.#reopen();
      else await pingOver(link, AbortSignal.any([signal, timeout]));
    } catch (error) {
      const isSilent = link === undefined ? toFailure(error).code === "unreachable" : timeout.aborted;
      if (isSilent) silence.abort(link === undefined ? error : timeout.reason);
    }
  }

  /** Waits for a free session, and returns the function that releases it. */
  async #takeSession(signal: AbortSignal): Promise<() => void> {
    const release = await takeSlot(this.#slots, signal).catch(() => {
      throw toConnectError(this.#door, undefined, signal);
    });
    const end = Promise.withResolvers<void>();
    this.#sessionEnds.add(end.promise);
    return () => {
      this.#sessionEnds.delete(end.promise);
      end.resolve();
      release();
    };
  }

  #limit({ signal, deadlineMs }: Required<CallOptions>): AbortSignal {
    return AbortSignal.any([signal, this.#closed.signal, AbortSignal.timeout(Math.ceil(deadlineMs))]);
  }

  async #attempt(request: ScriptRequest, signal: AbortSignal): Promise<Output> {
    const link = await this.#warm(signal);
    const started = performance.now();
    const job = { keep: mebibyte, ...request, signal };
    const output = await (request.reads === true ? readOnLink : runOnLink)(link, job);
    this.#account(link.port, "run", output.bytes, started);
    return output;
  }

  #open(): Link | undefined {
    return this.#link?.gone.aborted === false ? this.#link : undefined;
  }

  /** The connection that is open, or a new one. Between two tries another call may have opened it; a second one would never be closed. */
  async #warm(signal: AbortSignal): Promise<Link> {
    return this.#open() ?? (await retryConnect(async () => this.#open() ?? this.#reopen(), signal, this.#timing));
  }

  /**
   * One try to connect. It always includes the port in use: the firewall drops what goes to the others, so their silence says nothing
   * about a node that has come back.
   */
  async #reopen(): Promise<Link> {
    const ports = new Set([this.port, ...(this.#wasUnreachable ? this.#ports : [])]);
    try {
      return await Promise.any(ports.values().map((port) => this.#tryPort(port)));
    } catch (error) {
      const openedMeanwhile = this.#open();
      if (openedMeanwhile !== undefined) return openedMeanwhile;
      const errors: readonly unknown[] = (error as AggregateError).errors;
      const refusal = errors.find((each) => toFailure(each).code !== "unreachable");
      this.#wasUnreachable = refusal === undefined;
      throw refusal ?? errors[0];
    }
  }

  /** Connects over one port; all who ask meanwhile share the try. If two ports answer, the later link is closed. */
  #tryPort(port: number): Promise<Link> {
    return this.#tries.getOrInsertComputed(port, async () => {
      const link = await this.#connect(port, this.#closed.signal).finally(() => this.#tries.delete(port));
      const earlier = this.#open();
      if (earlier !== undefined) {
        link.close();
        return earlier;
      }
      this.#firstAnswer = pingOver(link, link.gone).catch(() => undefined);
      this.#use(link);
      return link;
    });
  }

  #use(link: Link): void {
    this.#link = link;
    this.#door = { ...this.#door, port: link.port };
    this.#ports.add(link.port);
    this.#wasUnreachable = false;
  }

  async #connect(port: number, signal: AbortSignal): Promise<Link> {
    const started = performance.now();
    const limit = AbortSignal.any([signal, AbortSignal.timeout(this.#timing.connectMs)]);
    try {
      const link = await openLink({ ...this.#door, port }, limit, await this.#door.loginKeys?.());
      this.#account(port, "connect", 0, started);
      return link;
    } catch (error) {
      // Somebody who no longer wants to connect says nothing about the node.
      if (!signal.aborted) this.#account(port, "connect", 0, started, toFailure(error).code);
      throw error;
    }
  }

  #account(port: number, kind: RoundTrip["kind"], bytes: number, started: number, failed: string | null = null): void {
    this.#onRoundTrip({ node: this.node, port, kind, bytes, milliseconds: performance.now() - started, failed });
  }
}
