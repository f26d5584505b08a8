import type { App, Receiver } from "@slack/bolt";
import type { HttpRoute } from "#core/util/http-route.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Log } from "#core/util/log.ts";
import type { Secret } from "#core/util/secret.ts";
import { createSlackRoute } from "./http.ts";
import type { Receive } from "./socket-connection.ts";
import { Sockets } from "./sockets.ts";

export interface ReceiverOptions {
  /** Socket Mode, or HTTP requests that Slack signs. */
  readonly inbound:
    | { readonly kind: "socket"; readonly appToken: Secret<string> }
    | { readonly kind: "http"; readonly signingSecret: Secret<string> };
  /** `https://slack.com/api/`. */
  readonly apiUrl: string;
  readonly log: Log;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** Milliseconds by a clock that never jumps. */
  readonly monotonic: () => number;
}

/** Connects a Bolt app to Slack. Bolt's own receivers lose events at each reconnect, and accept repeated requests. */
export class SlackReceiver implements Receiver {
  /** Handles the requests that Slack signs; `null` with Socket Mode. */
  readonly http: HttpRoute | null;
  readonly #options: ReceiverOptions;
  readonly #inProgress = new Set<Promise<void>>();
  #app: App | undefined;
  #isListening = false;
  #sockets: Sockets | undefined;

  constructor(options: ReceiverOptions) {
    const { inbound } = options;
    this.#options = options;
    this.http =
      inbound.kind === "http"
        ? createSlackRoute({ ...options, ...inbound, isListening: () => this.#isListening, receive: this.#receive })
        : null;
  }

  init(app: App): void {
    this.#app = app;
  }

  /** Resolves when connected, or after a first failed attempt. It keeps trying then. */
  async start(): Promise<void> {
    const { inbound } = this.#options;
    this.#isListening = true;
    if (inbound.kind === "http") return;
    this.#sockets = new Sockets({ ...this.#options, ...inbound, receive: this.#receive });
    await this.#sockets.ready.promise;
  }

  /** Resolves when all received events are handled. */
  async stop(): Promise<void> {
    await this.#sockets?.close();
    await Promise.all(this.#inProgress);
  }

  /** @throws OpsError while no events can be received. */
  check(): void {
    if (!this.#isListening) {
      throw new OpsError({ code: "slack_deaf", message: "The connection to Slack is not open yet." });
    }
    this.#sockets?.check();
  }

  readonly #receive: Receive = (body) => {
    const { promise, resolve } = Promise.withResolvers<object | undefined>();
    const ack = async (answer?: object) => {
      resolve(answer);
      // Other events that have arrived are acknowledged before any work starts.
      await new Promise(setImmediate);
    };
    const work = Promise.resolve(this.#app?.processEvent({ body, ack }))
      .catch((error: unknown) => this.#options.log.warn({ err: error }, "an event from Slack could not be handled"))
      .finally(() => {
        // Events without a listener are acknowledged, too.
        resolve(undefined);
        this.#inProgress.delete(work);
      });
    this.#inProgress.add(work);
    return promise;
  };
}
