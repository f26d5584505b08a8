import { setTimeout as delay } from "node:timers/promises";
import { OpenWorkflow, type Workflow } from "openworkflow";
import { startPollingLoop } from "../polling-loop.ts";
import { storeRetryPolicy } from "./run.ts";
import type { Store } from "#store/sql/store.ts";
import { keepLeases } from "./keep-leases.ts";
import { wrapBackend, type Backend } from "#store/sql/backend.ts";
import { placesOfAgents } from "./agent-limits.ts";
import type { Instance } from "./instances.ts";
import PQueue from "p-queue";

/** How many runs may execute at once; suspended ones do not count. Agents cannot take the first 32 places. */
export const concurrency = 32 + placesOfAgents;
/** Milliseconds between polls for runs to retry; new ones start at once. */
const pollIntervalMs = 5000;

/** The body of every run; `engineId` is its id in OpenWorkflow. */
export type RunHandler = (runId: string, engineId: string, steps: Steps) => Promise<void>;
type Steps = Parameters<Workflow<unknown, unknown, unknown>["fn"]>[0]["step"];

/** Executes runs with OpenWorkflow. */
export interface DurableWorker {
  /** Queues a run for execution, retried while the store does not accept it. A second call for the same run does nothing. */
  submit(runId: string): Promise<void>;
  /** Wakes the runs that wait for this signal; returns whether there are any. */
  signal(name: string): Promise<boolean>;
  /** Takes runs in the name of this instance from now on. */
  readonly setInstance: (instance: Instance) => void;
  /** Makes the runs due that removed instances held; OpenWorkflow itself would wait for the end of their leases. */
  releaseAbandoned(): Promise<void>;
  /** Starts to execute runs. Call `setInstance` first. */
  start(): void;
  /** Starts no more runs; those under way continue. */
  pause(): Promise<void>;
  /** @throws OpsError `engine_resting` or `engine_stuck` when it starts no runs. */
  check(): void;
  /** Resolves once no run executes any more. */
  stop(): Promise<void>;
}

/** `closing` is aborted when the engine stops; `onError` takes failures of the store. */
export async function openWorker(
  store: Store,
  handler: RunHandler,
  closing: AbortSignal,
  onError: (error: unknown) => void,
): Promise<DurableWorker> {
  const backend = await store.openBackend();
  let self: Instance = { id: "", lost: closing };
  const ownBackend = workAs(
    () => self,
    keepLeases(backend, store),
    closing,
    () => loop.wake(),
  );
  const client = new OpenWorkflow({ backend: skipEmptyClaims(ownBackend) });
  const workflow = defineRun(client, handler, () => waitForStore(store, closing));
  const worker = client.newWorker({ concurrency });
  let isStarted = false;
  const submitted = new Set<string>();
  const handOver = async () => {
    for (const runId of submitted) {
      await workflow.run({ runId }, { idempotencyKey: runId });
      submitted.delete(runId);
    }
  };
  const poll = async () => {
    await handOver();
    return isStarted && !closing.aborted && !self.lost.aborted && (await worker.tick()) > 0;
  };
  const loop = startPollingLoop(poll, pollIntervalMs, onError);
  const release = () => releaseAbandoned(store, backend).then(loop.wake);
  // Whoever removed an instance may not get as far as releasing its runs.
  const onFreed = () => void (closing.aborted || release().catch(onError));
  await store.listen("nonet_freed", onFreed, onFreed);
  return {
    submit: async (runId) => {
      submitted.add(runId);
      // The run is stored already, so its caller must not see this fail.
      await handOver().catch(onError);
      loop.wake();
    },
    signal: async (signal) => {
      const { workflowRunIds } = await client.sendSignal({ signal, idempotencyKey: signal });
      loop.wake();
      return workflowRunIds.length > 0;
    },
    setInstance: (instance) => void (self = instance),
    releaseAbandoned: release,
    start: () => {
      isStarted = true;
      loop.wake();
    },
    pause: loop.stop,
    check: loop.check,
    stop: async () => {
      await loop.stop();
      await worker.stop();
      await backend.stop();
    },
  };
}

/** The one workflow, which executes a run. */
const defineRun = (client: OpenWorkflow, handler: RunHandler, untilStoreAnswers: () => Promise<void>) =>
  client.defineWorkflow<{ runId: string }, null>(
    { name: "run", retryPolicy: storeRetryPolicy },
    async ({ input, step, run }) => {
      await handler(input.runId, run.id, step).catch(async (error: unknown) => {
        // Without the store not even the retry could be recorded, and the worker's lease would have to expire first.
        await untilStoreAnswers();
        throw error;
      });
      return null;
    },
  );

/** Resolves once the store answers, or when the signal is aborted; tries twice a second. */
async function waitForStore(store: Store, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    try {
      await store.get("select 1 as one");
      return;
    } catch {
      await delay(500, undefined, { signal }).catch(() => undefined);
    }
  }
}

/** In each poll, OpenWorkflow asks for a run for all free slots at once. Here one slot asks, and two more for each that gets a run. */
function skipEmptyClaims(backend: Backend): Backend {
  let claims: Promise<unknown>[] = [];
  return wrapBackend(backend, (name, params, call) => {
    if (name !== "claimWorkflowRun") return call(params);
    const earlier = claims[Math.floor((claims.length - 1) / 2)];
    const claim =
      earlier === undefined
        ? call(params).finally(() => (claims = []))
        : earlier.then((run) => (run === null ? null : call(params)));
    claims.push(claim);
    return claim;
  });
}

/** Makes a workflow due at once. */
const availableAt = new Date(0);

/**
 * The backend as an instance uses it. OpenWorkflow draws random names for its workers; they get that of the instance in front, so that
 * those of a dead one can be found. `onFree` is called when a run ends or is suspended: its slot is free, and a signal may have woken it.
 */
function workAs(self: () => Instance, backend: Backend, closing: AbortSignal, onFree: () => void): Backend {
  /** For whom each worker has taken its workflow. */
  const owners = new Map<string, Instance>();
  // In PostgreSQL, a signal that is stored while its workflow is put to sleep would not wake it: neither sees the other's write.
  const inTurn = new PQueue({ concurrency: 1 });
  return wrapBackend(backend, async (name, params, callNow) => {
    const mustWait = name === "sendSignal" || name === "sleepWorkflowRun";
    const call: typeof callNow = (...given) => (mustWait ? inTurn.add(() => callNow(...given)) : callNow(...given));
    if (name === "getWorkflowRun") {
      const found = await backend.getWorkflowRun({ workflowRunId: "", ...params });
      return found && { ...found, workerId: found.workerId?.replace(/^.*\//, "") ?? null };
    }
    if (params?.workerId === undefined) return call(params);
    if (name === "claimWorkflowRun") owners.set(params.workerId, self());
    const { id, lost } = owners.get(params.workerId) ?? self();
    const own = { workflowRunId: "", ...params, workerId: `${id}/${params.workerId}` };
    const isFailure = /^(fail|reschedule)WorkflowRun/.test(name);
    try {
      // What this instance gave up has not failed, so the next one need not pause before it goes on.
      const isGivenUp = isFailure && (closing.aborted || lost.aborted);
      return await (isGivenUp ? backend.sleepWorkflowRun({ ...own, availableAt }) : call(own));
    } finally {
      if (isFailure || /^(complete|sleep)WorkflowRun$/.test(name)) setImmediate(onFree);
    }
  });
}

async function releaseAbandoned(store: Store, backend: Backend): Promise<void> {
  for (let after: string | null = ""; after !== null;) {
    const { data, pagination } = await backend.listWorkflowRuns({ status: "running", ...(after !== "" && { after }) });
    // Read after the workflows: an instance is stored before it takes one.
    const living = new Set((await store.all("select id from instances")).map(({ id }) => id));
    for (const { id: workflowRunId, workerId } of data) {
      if (workerId === null || living.has(workerId.replace(/\/[^/]*$/, ""))) continue;
      // Another instance may have done so meanwhile; otherwise the lease ends by itself.
      await backend.sleepWorkflowRun({ workflowRunId, workerId, availableAt }).catch(() => undefined);
    }
    after = pagination.next;
  }
}
