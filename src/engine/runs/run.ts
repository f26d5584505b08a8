import { OpsError, toFailure, type Failure } from "#core/util/errors.ts";
import type { Text } from "#core/util/text.ts";
import type { ApprovalQuestion, ApprovalOutcome } from "#core/run/approval.ts";
import { runInParallel, type Run, type PlanContext, type StepName, type StepOutcome } from "#core/run/playbook.ts";
import type { z } from "zod";
import type { Clock, Services } from "#core/run/services.ts";
import type { RunEventBody } from "#core/run/run-events.ts";
import { maskReversibly, unmask } from "#core/run/masking.ts";
import type { RunDependencies, DurableWait } from "./run-dependencies.ts";
import { Plan } from "#core/run/plan.ts";
import { loadPlan, storePlan } from "../journal/stored-plans.ts";
import { forever, Replay } from "./replay.ts";
import { isUnavailable, type Sql } from "#store/sql/store.ts";

/** OpenWorkflow stops silently at 1000 step attempts. */
const maxSteps = 900;

/** A failed step is stored as its result, so only failures of the store itself are retried. */
export const storeRetryPolicy = { initialInterval: "1s", maximumInterval: "30s", maximumAttempts: 0 } as const;

/** How a step ended, as OpenWorkflow stores it: never as an exception. */
type StepRecord =
  | {
      readonly ok: true;
      readonly value?: unknown;
      readonly sentence: Text;
      readonly changed: number;
      readonly seconds: number;
    }
  | { readonly ok: false; readonly failure: Failure; readonly seconds: number };

/** One execution of a run from its beginning; finished steps return their stored result. */
export class DurableRun implements Run {
  readonly id: string;
  readonly actor: string;
  readonly services: Services;
  readonly coverage: Run["coverage"];
  readonly isScheduled: boolean;
  readonly startTime: Run["startTime"];
  /** A failure of the engine itself, as opposed to one of a step. */
  fault: unknown;
  /** Resolves once the run has nothing to do but to wait, with the signal for OpenWorkflow to suspend it. */
  readonly suspended: Promise<unknown>;
  readonly replay: Replay;
  readonly #dependencies: RunDependencies;
  readonly #clock: Clock;
  readonly #names = new Set<string>();
  /** Names of steps whose end is in the journal. */
  readonly #journaled: Set<string>;
  /** The last write to the journal; writes happen one after the other. */
  #lastWrite: Promise<void> = Promise.resolve();
  #activeSteps = 0;
  #waiting: { readonly sleep: unknown } | undefined;
  readonly #suspend: (sleep: unknown) => void;

  constructor(dependencies: RunDependencies) {
    const { id, actor, services, view } = dependencies;
    this.id = id;
    this.actor = actor;
    this.services = services;
    this.coverage = dependencies.coverage;
    this.isScheduled = view.startTime !== undefined;
    this.startTime = view.startTime;
    this.#dependencies = dependencies;
    this.#clock = services.clock;
    const { promise, resolve } = Promise.withResolvers<unknown>();
    this.suspended = promise;
    this.#suspend = resolve;
    const steps = view.steps.map(({ name }) => name);
    this.replay = new Replay(steps, dependencies.readStore);
    this.#journaled = new Set(view.steps.flatMap(({ name, state }) => (state === "running" ? [] : [name])));
  }

  async step<S extends z.ZodType = z.ZodType<void>>(
    { value: schema, ...name }: StepName<S>,
    work: (context: PlanContext) => Promise<StepOutcome<z.infer<S>>>,
  ): Promise<z.infer<S>> {
    this.#reserveName(name.name);
    this.#activeSteps += 1;
    let isNew = false;
    try {
      const execute = async () => {
        const record = await this.#executeOnce(name, Object.is(schema, Plan), (context) => {
          isNew = true;
          return work(context);
        });
        await this.#journalEnd(name.name, record);
        return record;
      };
      const record = await this.replay.during(name.name, () => this.#dependencies.inFlight.track(execute));
      const value = record.ok ? await this.replay.read(name.name, schema, record.value, isNew) : undefined;
      this.replay.pass(name.name);
      if (!record.ok) throw new OpsError(record.failure);
      return value as z.infer<S>;
    } finally {
      this.#activeSteps -= 1;
      this.#suspendWhenIdle();
    }
  }

  ask(question: ApprovalQuestion): Promise<ApprovalOutcome> {
    return this.#dependencies.ask(question);
  }

  /** Waits as a step of its own. If there is something to wait for, this execution of the run ends here. */
  async wait<T>(name: StepName, wait: DurableWait<T>): Promise<T> {
    this.#reserveName(name.name);
    // While the engine drains, no wait starts; it does when the run is resumed.
    if (this.#dependencies.inFlight.draining.aborted) return forever();
    if (this.#waiting !== undefined) throw new TypeError("a run can wait for one thing at a time");
    this.#waiting = { sleep: undefined };
    try {
      return await this.guard(() => this.#waitFor(name, wait));
    } finally {
      this.#waiting = undefined;
    }
  }

  /** Does work whose failure is one of the engine, and not of the run, where `isFault` says so. */
  async guard<T>(work: () => Promise<T>, isFault = (error: unknown) => !(error instanceof OpsError)): Promise<T> {
    try {
      return await work();
    } catch (fault) {
      if (isFault(fault)) this.fault ??= fault;
      throw fault;
    }
  }

  async #waitFor<T>(name: StepName, wait: DurableWait<T>): Promise<T> {
    await this.replay.admit(name.name);
    if (!this.#dependencies.view.steps.some((step) => step.name === name.name)) {
      await this.#append({ kind: "step.started", ...name, asks: true });
    }
    for (let round = 1; ; round += 1) {
      const timeout = await wait.begin();
      // A decision that came before this wait has woken nobody, and there is nothing left to wait for.
      if (!(await wait.isOver()) || (await this.#dependencies.wake(wait.signal))) {
        const title = round === 1 ? name.name : `${name.name}, round ${round}`;
        if (!(await this.#waitForSignal(title, wait, timeout))) return await forever();
      }
      const end = await wait.end();
      if (end === null) continue;
      await this.#journalEnd(name.name, { ok: true, sentence: end.sentence, changed: 0, seconds: end.seconds });
      return end.value;
    }
  }

  parallel<A, T>(items: readonly A[], work: (item: A) => Promise<T>): Promise<T[]> {
    return runInParallel(items, (item) => this.guard(() => work(item), isUnavailable));
  }

  #reserveName(name: string): void {
    if (this.#names.has(name)) throw new TypeError(`two steps of a run are called “${name}”`);
    this.#names.add(name);
    if (this.#names.size > maxSteps) throw new TypeError(`a run can have at most ${maxSteps} steps`);
  }

  /** Returns `true` once the signal or the timeout has come; `false` when the run is about to be suspended. */
  async #waitForSignal(name: string, wait: DurableWait<unknown>, timeout: number): Promise<boolean> {
    try {
      await this.#dependencies.durable.waitForSignal({ name: `wait for ${name}`, signal: wait.signal, timeout });
      return true;
    } catch (sleep) {
      if (!(sleep instanceof Error) || sleep.name !== "SleepSignalError") throw sleep;
      // A decision that came before OpenWorkflow had stored the wait has missed it.
      if (await wait.isOver()) await this.#dependencies.wake(wait.signal);
      this.#waiting = { sleep };
      this.#suspendWhenIdle();
      return false;
    }
  }

  /** Checks after the playbook's code between two steps has run. */
  #suspendWhenIdle(): void {
    const sleep = this.#waiting?.sleep;
    if (sleep === undefined) return;
    setImmediate(() => {
      if (this.#activeSteps === 0) this.#suspend(sleep);
    });
  }

  async #executeOnce(
    name: StepName,
    isPlan: boolean,
    work: (context: PlanContext) => Promise<StepOutcome<unknown>>,
  ): Promise<StepRecord> {
    const { masker, store, view } = this.#dependencies;
    const save = (sql: Sql, plan: Plan) => storePlan(sql, plan, view.risk === "read" ? this.id : null);
    const convert = async (record: StepRecord, how: typeof save): Promise<StepRecord> => {
      if (!isPlan || !record.ok || !Plan.safeParse(record.value).success) return record;
      return { ...record, value: await how(store, record.value as Plan) };
    };
    try {
      const stored = await this.#dependencies.durable.run(
        { name: name.name, retryPolicy: storeRetryPolicy },
        async () => {
          const { inFlight, halted } = this.#dependencies;
          await inFlight.pause(this.replay.admit(name.name));
          // While the engine drains, no step starts; it does when the run is resumed.
          if (inFlight.draining.aborted) return inFlight.pause(forever());
          const record = await this.#attempt(name, work);
          // The end of a halted step does not count: it is repeated when the run is resumed.
          return halted.aborted ? inFlight.pause(forever()) : convert(maskReversibly(masker, record), save);
        },
      );
      return await convert(unmask<StepRecord>(masker, stored), loadPlan);
    } catch (fault) {
      this.fault ??= fault;
      throw fault;
    }
  }

  async #attempt(
    { isCleanup = false, ...name }: StepName,
    work: (context: PlanContext) => Promise<StepOutcome<unknown>>,
  ): Promise<StepRecord> {
    const { halted, cancelled } = this.#dependencies;
    const startedAt = this.#clock.monotonic();
    const elapsed = () => (this.#clock.monotonic() - startedAt) / 1000;
    let last = "";
    const report: PlanContext["report"] = (sentence, kind) => {
      if (sentence === last) return;
      last = sentence;
      const said = { kind: "step.said", name: name.name, sentence } as const;
      // If this fails, so does the next write.
      this.#append(kind === "finding" ? { ...said, isFinding: true } : said).catch(() => undefined);
    };
    await this.#append({ kind: "step.started", ...name });
    try {
      const signal = isCleanup ? halted : AbortSignal.any([halted, cancelled]);
      signal.throwIfAborted();
      const { services } = this;
      const context = { services, signal, shutdownSignal: halted, report };
      const { sentence, value, changed = 0 } = await work(context);
      const record = { ok: true, sentence, changed, seconds: elapsed() } as const;
      // A value that is no JSON fails its step here, and not the engine when it is stored.
      return JSON.parse(JSON.stringify({ ...record, value }));
    } catch (error) {
      // This does not end the step: it is repeated when the store is back.
      if (isUnavailable(error)) throw error;
      const failure = toFailure(error);
      const node = failure.node ?? name.node;
      const located = node === undefined ? failure : { ...failure, node };
      return { ok: false, failure: located, seconds: elapsed() };
    }
  }

  /** Called after the record is stored: after a crash in between, the journal has no end that did not last. */
  async #journalEnd(name: string, record: StepRecord): Promise<void> {
    if (this.#journaled.has(name)) return;
    this.#journaled.add(name);
    const { seconds } = record;
    await this.#append(
      record.ok
        ? { kind: "step.finished", name, sentence: record.sentence, changed: record.changed, seconds }
        : { kind: "step.failed", name, failure: record.failure, seconds },
    );
  }

  /** Never settles once the run is halted. */
  #append(event: RunEventBody): Promise<void> {
    this.#lastWrite = this.#lastWrite.then(async () => {
      if (this.#dependencies.halted.aborted) return forever();
      try {
        await this.#dependencies.record(event);
      } catch (fault) {
        this.fault ??= fault;
        throw fault;
      }
    });
    return this.#lastWrite;
  }
}
