import { wrapBackend, type Backend } from "#store/sql/backend.ts";
import { watchStoreClock } from "#store/sql/store-clock.ts";
import type { Store } from "#store/sql/store.ts";

type Lease = Parameters<Backend["extendWorkflowRunLease"]>[0];

/**
 * A backend that renews the leases of this process when the store's clock has jumped. After a jump forward they all seem to have ended,
 * and OpenWorkflow would start each run a second time, in the middle of its step.
 */
export function keepLeases(backend: Backend, store: Store): Backend {
  const leases = new Map<string, Lease>();
  const hasClockJumped = watchStoreClock(store);
  const claim: Backend["claimWorkflowRun"] = async (params) => {
    if (await hasClockJumped())
      for (const [id, lease] of leases) await backend.extendWorkflowRunLease(lease).catch(() => leases.delete(id));
    const run = await backend.claimWorkflowRun(params);
    if (run !== null) leases.set(run.id, { ...params, workflowRunId: run.id });
    return run;
  };
  return wrapBackend(backend, (name, params, call) => {
    if (name === "claimWorkflowRun") return claim(params as Parameters<typeof claim>[0]);
    if (/^(complete|sleep|fail|reschedule)WorkflowRun/.test(name)) leases.delete((params as Lease).workflowRunId);
    return call(params);
  });
}
