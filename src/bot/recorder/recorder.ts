import type { LinodeCall } from "../../cloud/linode-call.ts";
import { describeFailure, type Failure } from "../../core/util/errors.ts";
import type { Log } from "../../telemetry/log.ts";
import type { Observer } from "../../telemetry/observe.ts";
import { readVersion } from "../version.ts";
import { RecentExchanges } from "./exchanges.ts";
import { lastExchanges, lastFailures, type FailedStep } from "./records.ts";

const most = { runs: 3, steps: 10 };
/** Exchanges are saved this long after they happened at the latest, for reports about a run that hangs. */
const saveAfterMs = 60_000;

/** Keeps what `nonet doctor --report` needs from the bot, which is another process and may have ended by then. */
export class Recorder {
  readonly #stateDir: string;
  readonly #scrub: (text: string) => string;
  readonly #log: Pick<Log, "warn">;
  readonly #version = readVersion();
  readonly #exchanges = new RecentExchanges();
  #timer: NodeJS.Timeout | null = null;

  constructor(stateDir: string, scrub: (text: string) => string, log: Pick<Log, "warn">) {
    this.#stateDir = stateDir;
    this.#scrub = scrub;
    this.#log = log;
  }

  addCall(call: LinodeCall): void {
    this.#exchanges.add(call);
    this.#timer ??= setTimeout(() => this.flush(), saveAfterMs).unref();
  }

  /** Saves each failure at once, with the exchanges that led to it. */
  readonly observe: Observer = (event, { playbook, cluster }) => {
    const isFailure = event.kind === "step.failed" || (event.kind === "run.finished" && event.outcome === "failed");
    if (!isFailure || event.failure === null || event.failure.code === "cancelled") return;
    const { runId: id, at, failure } = event;
    const step = event.kind === "step.failed" ? event.name : null;
    const runs = lastFailures.read(this.#stateDir);
    const before = runs.find((run) => run.id === id)?.steps ?? [];
    // The end of a run repeats the failure of its step.
    if (step === null && before.some(({ code }) => code === failure.code)) return;
    const steps = [...before.slice(0, most.steps - 1), { at, step, ...this.#describe(failure) }];
    const failed = { id, playbook, cluster, version: this.#version, steps, exchanges: this.#exchanges.list() };
    const kept = [failed, ...runs.filter((run) => run.id !== id)].slice(0, most.runs);
    this.#trySaving(() => lastFailures.write(this.#stateDir, kept));
  };

  /** Saves the exchanges, if there are new ones. */
  flush(): void {
    if (this.#timer === null) return;
    clearTimeout(this.#timer);
    this.#timer = null;
    this.#trySaving(() => lastExchanges.write(this.#stateDir, this.#exchanges.list()));
  }

  /** Without the output of commands, which may hold data of sites. */
  #describe({ output, ...failure }: Failure): Omit<FailedStep, "at" | "step"> {
    const stack = failure.code === "internal" && output !== undefined ? this.#scrub(output) : null;
    return { code: failure.code, text: this.#scrub(describeFailure(failure)), stack };
  }

  /** A full disk must not disturb a run. */
  #trySaving(save: () => void): void {
    try {
      save();
    } catch (error) {
      this.#log.warn({ err: error }, "the record for bug reports was not saved");
    }
  }
}
