import { z } from "zod";
import { OpsError, type OpsErrorOptions } from "#core/util/errors.ts";
import type { PlanContext, Run, StepName } from "#core/run/playbook.ts";
import type { StepContext } from "#core/run/step-context.ts";
import type { Services } from "#core/run/services.ts";

/** Whether a condition holds, and one sentence about it. */
export const Condition = z.object({ ok: z.boolean(), sentence: z.string() });
export type Condition = Readonly<z.infer<typeof Condition>>;

interface MeasuredCondition extends Condition {
  /**
   * The amount of work that is left, in any unit, for work that grows with the data. The timeout restarts whenever this
   * value reaches a new low.
   */
  readonly left?: number;
  /** A marker of progress, for work whose remaining amount is unknown. The timeout restarts whenever it changes. */
  readonly progress?: string | undefined;
  /** Ends the wait at once, because waiting cannot help. */
  readonly isFinal?: boolean;
}

/** The default timeout in milliseconds. After a first build, Pacemaker needs a minute to start everything. */
const settleMs = 180_000;

/**
 * Repeats a check until it passes or its time is up. Timeouts and unreadable facts count as “not yet”, because a machine that
 * was just started may be slow.
 */
export async function waitUntilTrue(
  services: Services,
  context: StepContext,
  look: () => Promise<MeasuredCondition>,
  timeoutMs = settleMs,
): Promise<Condition> {
  let end = services.clock.monotonic() + timeoutMs;
  let least = Infinity;
  let lastProgress: string | undefined;
  for (;;) {
    const measured: MeasuredCondition = await look().catch(notYet);
    const { left = least, progress = lastProgress, isFinal = false, ...condition } = measured;
    if (left < least || progress !== lastProgress) end = services.clock.monotonic() + timeoutMs;
    least = Math.min(least, left);
    lastProgress = progress;
    if (condition.ok || isFinal || services.clock.monotonic() > end) return condition;
    context.report(condition.sentence, "finding");
    await services.clock.sleep(2000, context.signal);
  }
}

/**
 * A step that repeats a check until it passes.
 * @param explain builds the error from the sentence of the last check
 * @throws OpsError the error of `explain`, if the check does not pass in time
 */
export function waitForCheck(
  run: Run,
  name: StepName,
  check: (context: PlanContext) => Promise<MeasuredCondition>,
  explain: (sentence: string) => OpsErrorOptions,
  timeoutMs?: number,
): Promise<void> {
  return run.step(name, async (context) => {
    const { ok, sentence } = await waitUntilTrue(run.services, context, () => check(context), timeoutMs);
    if (ok) return { sentence };
    throw new OpsError(explain(sentence));
  });
}

/** A step that repeats a check until it passes or its time is up, and returns the last result instead of failing. */
export function waitForCondition(
  run: Run,
  name: StepName,
  check: (context: PlanContext) => Promise<Condition>,
  timeoutMs?: number,
): Promise<Condition> {
  return run.step({ ...name, value: Condition }, async (context) => {
    const value = await waitUntilTrue(run.services, context, () => check(context), timeoutMs);
    return { sentence: value.sentence, value };
  });
}

function notYet(error: unknown): Condition {
  if (error instanceof OpsError && ["deadline", "unreadable_fact"].includes(error.code)) {
    return { ok: false, sentence: error.message };
  }
  throw error;
}
