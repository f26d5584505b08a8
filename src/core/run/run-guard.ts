import type { Plan } from "./plan.ts";
import type { PlanContext } from "./playbook.ts";

/** A promise that every run keeps which changes a cluster, whatever its playbook. Both calls are repeated after a crash. */
export interface RunGuard {
  /** Called before the first change. */
  begin(context: GuardContext, cluster: string, runId: string, plan: Plan | undefined): Promise<void>;
  /** Called before the run is reported as a success. @throws OpsError if it is none */
  verify(context: GuardContext, cluster: string): Promise<void>;
}

type GuardContext = Pick<PlanContext, "services" | "signal">;
