import { unmask } from "#core/run/masking.ts";
import type { BotEngine } from "#core/run/bot-engine.ts";
import type { MonitorStore } from "#core/monitoring/monitoring.ts";
import { withTimeout } from "#core/util/with-timeout.ts";
import { openApprovals } from "./approvals/approvals.ts";
import { executeWithLease, type ExecutionOptions } from "./runs/run-lease.ts";
import { AgentSessions } from "./runs/agent-sessions.ts";
import { BookingReview } from "./runs/booking-review.ts";
import { openCancellations } from "./runs/cancellations.ts";
import { openApprovalResponses } from "./approvals/responses.ts";
import { trackInFlightSteps } from "./runs/in-flight-steps.ts";
import { joinInstances } from "./runs/instances.ts";
import { openOneTimeCodes } from "./approvals/one-time-codes.ts";
import { openMutes } from "./notices/mutes.ts";
import { openNotices, type EngineNotices } from "./notices/notices.ts";
import { openReviews } from "./approvals/break-glass-reviews.ts";
import { createRunQueries, type RunQueries } from "./runs/run-queries.ts";
import { openRunQueues } from "./runs/run-queues.ts";
import type { Outbox } from "./outbox/outbox.ts";
import { openRecords, type RecordOptions } from "./records.ts";
import { Runs } from "./runs/runs.ts";
import { openCardPlacements } from "./outbox/card-placements.ts";
import { createRunStarter, type RunStarter } from "./runs/run-starter.ts";
import { storeAnnouncement } from "./announcements.ts";
import { openSignIns } from "./sign-ins.ts";
import { openMonitorStore } from "./monitor-store.ts";
import { openWorker, type RunHandler } from "./runs/worker.ts";
import type { StoreAlarm } from "./store-alarm/store-alarm.ts";
import { StoreProbe } from "./store-alarm/store-probe.ts";
import { openAgentTokens } from "./agent-tokens.ts";

export interface EngineOptions extends RecordOptions, ExecutionOptions {
  /** Names the program that runs. Runs that were requested from another one have outlived an update. */
  readonly release?: string;
  /** Called before the first run is executed, so that a subscription made in it misses nothing. */
  readonly observe?: (engine: Engine) => Promise<void>;
}

/** Executes durable runs, and stores all that belongs to them: approvals, notices, audit. */
export interface Engine extends BotEngine, RunQueries, RunStarter {
  readonly notices: EngineNotices;
  readonly monitorStore: MonitorStore;
  readonly bookings: Pick<BookingReview, "review">;
  readonly outbox: Pick<Outbox, "age" | "flushNotices">;
  /** It checks the store every few seconds by itself. */
  readonly storeAlarm: Pick<StoreAlarm, "check">;
  /** @throws OpsError `engine_resting` or `engine_stuck` when no run would start now. */
  check(): void;
  /**
   * Starts no further steps; resolves once none is under way or the signal is aborted. Runs that wait for an approval do
   * not count. Call `close` next.
   */
  drain(signal: AbortSignal): Promise<void>;
  /** Stops at once; unfinished runs are resumed by another instance or at the next start. */
  close(): Promise<void>;
}

/** Opens the engine and resumes unfinished runs. */
export async function openEngine(given: EngineOptions): Promise<Engine> {
  const probe = new StoreProbe(given.state.store, given.services.clock);
  const options = { ...given, state: { ...given.state, store: probe.store } };
  const { state, services, log, release = "" } = options;
  const { store } = state;
  const now = () => services.clock.now();
  const onError = (error: unknown) => log.error({ err: error }, "the engine failed");
  const records = await openRecords(options, { clock: services.clock, probe, onError });
  const { journal, audit, outbox, storeAlarm } = records;
  const submit = (runId: string) => worker.submit(runId);
  const wake = (signal: string) => worker.signal(signal);
  // Whose turn has come may have waited for it since its plan was approved.
  const queues = openRunQueues(journal, (runId) => submit(runId).then(() => responses.wakeDecided()), now);
  const runs = new Runs({ store, journal, queues, submit, now, release });
  const approvals = openApprovals(store, journal, services.clock);
  const cancellations = await openCancellations(store, journal, onError);
  const closing = new AbortController();
  const inFlight = trackInFlightSteps();
  const sweep = async () => {
    await queues.sweep();
    for (const id of await runs.started()) await submit(id);
  };
  const context = { ...options, journal, runs, approvals, cancellations, inFlight, closing: closing.signal };
  const agentSessions = new AgentSessions();
  const handler: RunHandler = (...run) =>
    executeWithLease(run, { ...context, agentSessions, self: () => membership.self(), sweep, wake });
  const worker = await openWorker(store, handler, closing.signal, onError);
  const codes = openOneTimeCodes(state.vault, now);
  const responses = openApprovalResponses({ ...context, codes, queues, clock: services.clock, wake, onError });
  const onRelease = () => worker.releaseAbandoned().then(sweep);
  const membership = await joinInstances(store, { home: state.home, onNewId: worker.setInstance, onRelease, onError });
  await onRelease();
  const reviews = openReviews(store, journal, options.rules, now);
  let sweeping: Promise<void> | undefined;
  const engine: Engine = {
    audit,
    outbox,
    storeAlarm,
    codes,
    reviews,
    placements: openCardPlacements(store, journal, outbox),
    notices: openNotices(store, journal, reviews, now),
    mutes: openMutes(store, journal, now),
    signIns: openSignIns(store, audit, now),
    agentTokens: openAgentTokens(store),
    monitorStore: openMonitorStore(store, journal, () => membership.self().id),
    bookings: new BookingReview({ ...context, release }),
    ...createRunStarter(runs, options.playbooks, now),
    ...createRunQueries(store, journal),
    unmaskCommand: (suggested) => unmask(state.vault, suggested).command,
    decide: responses.decide,
    cancel: async (runId, actor) => {
      // Marked first, so that a run whose approval is given meanwhile goes no further.
      const timing = await runs.cancel(runId, actor);
      await cancellations.check(runId);
      return (await responses.rejectOpen(runId, actor)) ? "at once" : timing;
    },
    lock: queues.lock,
    unlock: queues.unlock,
    announce: (announcement) => storeAnnouncement(journal, announcement, now()),
    subscribe: (...subscriber) => journal.subscribe(...subscriber),
    check: () => worker.check(),
    drain: (signal) => waitUnlessAborted(signal, Promise.all([inFlight.drain(), worker.pause()])),
    close: async () => {
      closing.abort();
      await sweeping;
      await worker.stop();
      await membership.leave();
      await records.close();
    },
  };
  await options.observe?.(engine);
  worker.start();
  sweeping = responses.sweep(closing.signal);
  return engine;
}

/** Resolves with the work, or when the signal is aborted. */
async function waitUnlessAborted(signal: AbortSignal, work: Promise<unknown>): Promise<void> {
  await withTimeout(signal, work).catch((error: unknown) => {
    if (!signal.aborted) throw error;
  });
}
