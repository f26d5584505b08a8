import { notStartedError, checkScheduledStart } from "./scheduled-start.ts";
import type { ApprovalQuestion, ApprovalOutcome } from "#core/run/approval.ts";
import { OpsError, toFailure, type Failure } from "#core/util/errors.ts";
import { canonicalJson } from "#core/util/json.ts";
import type { Outcome, RunView } from "#core/run/run-events.ts";
import { describeInterruption, hasBegun } from "#core/cards/run-summary.ts";
import { planDiff, planDiffLines } from "#core/cards/plan-diff.ts";
import { sha256 } from "#core/util/hash.ts";
import type { Json } from "#core/util/json.ts";
import { compose } from "#core/util/text.ts";
import { isEmptyPlan, planHash, Plan } from "#core/run/plan.ts";
import { coversLosses } from "#core/run/loss.ts";
import { hasMask } from "#core/run/masking.ts";
import { holdsAfterOtherSites, listRealDifferences } from "#core/run/plan-after-update.ts";
import { shortenPlan } from "#core/run/shorten-plan.ts";
import { forInput, isApartRun, type Playbook, type Result } from "#core/run/playbook.ts";
import type { RunGuard } from "#core/run/run-guard.ts";
import type { DurableRun } from "./run.ts";
import { isBuild } from "#store/last-build.ts";
import { isUnavailable } from "#store/sql/store.ts";
import type { Runs } from "./runs.ts";
import { requestApproval, finalizeApproval, type ApprovalContext } from "../approvals/request-approval.ts";

export interface Execution extends ApprovalContext {
  /** The run when this execution of it started. */
  readonly record: RunView;
  readonly run: DurableRun;
  readonly playbook: Playbook | undefined;
  readonly runs: Runs;
  readonly guards: readonly RunGuard[];
  /** Aborted when the engine stops or the lease is lost: the run must stay as it is. */
  readonly halted: AbortSignal;
}

/**
 * Executes a run to its end and records how it ended; an error of the playbook fails the run.
 * @throws errors of the engine itself, such as a full disk: the run is retried.
 */
export async function execute(execution: Execution): Promise<void> {
  const { record, lease, runs, halted } = execution;
  const ending = await runPlaybook(execution);
  if (!halted.aborted) await runs.finish(record.id, { result: null, failure: null, ...ending }, lease);
}

async function runPlaybook(
  execution: Execution,
): Promise<{ outcome: Outcome; result?: Result | null; failure?: Failure | null }> {
  const { run, record, runs, cancelled } = execution;
  const work = async () => {
    const { playbook, input: given } = checkPlaybook(execution);
    if (playbook.risk !== "read") await run.guard(() => runs.requireSupportedNodes(record.cluster));
    // A run that an update has interrupted goes on, so that no site stays half switched.
    const { cluster } = record;
    if (cluster !== null && needsBuild(playbook, given) && !hasBegun(record))
      await run.guard(() => runs.requireCurrentBuild(cluster));
    const { outcome, input, plan } = await approvePlan(execution, playbook, given);
    if (outcome !== "approved") return { outcome };
    // A run that waited through an update has done nothing yet, and has just been planned by today's version.
    if ((plan ?? record).version !== playbook.version) throw changedError(record, `had version ${record.version}`);
    if (plan !== undefined) run.coverage?.adopt(plan);
    return { outcome: "done", result: await runGuarded(execution, playbook, input, plan) } as const;
  };
  const changed = async () => {
    throw changedError(record, `has changed since: ${await run.replay.changed}`);
  };
  try {
    return await Promise.race([work(), changed()]);
  } catch (error) {
    if (run.fault !== undefined) throw run.fault;
    // Playbooks read the store between steps, too.
    if (isUnavailable(error)) throw error;
    const failure = toFailure(error);
    // It has passed this place before, and went on to further steps.
    const isOutdated = failure.code === "internal" && !run.replay.isComplete;
    return {
      outcome: cancelled.aborted ? "cancelled" : "failed",
      failure: isOutdated ? toFailure(changedError(record, `has changed since: ${failure.message}`)) : failure,
    };
  }
}

function needsBuild(playbook: Playbook, input: object): boolean {
  if (playbook.needsBuild !== undefined) return playbook.needsBuild(input);
  return playbook.risk !== "read" && (playbook.scope?.(input).sites.length ?? 0) > 0;
}

/** Runs a playbook between the guards, which are no steps. */
async function runGuarded(
  execution: Execution,
  playbook: Playbook,
  input: object,
  plan: Plan | undefined,
): Promise<Result> {
  const { run, record, runs, guards, halted } = execution;
  const { cluster } = record;
  const runPlaybook = async (): Promise<Result> => ({
    ...(await playbook.run(run, input)),
    ...(playbook.hasPrivateResult === true && { isPrivate: true }),
  });
  if (cluster === null || playbook.risk === "read" || isApartRun(playbook, record.input)) return runPlaybook();

  const context = { services: run.services, signal: halted };
  for (const guard of guards) await guard.begin(context, cluster, record.id, plan);
  const result = await runPlaybook();
  if (isBuild(playbook.name)) await run.guard(() => runs.recordBuild(cluster));
  if (!result.ok) return result;
  try {
    for (const guard of guards) await guard.verify(context, cluster);
  } catch (error) {
    if (!(error instanceof OpsError) || isUnavailable(error)) throw error;
    const failure = toFailure(error);
    // Optional buttons undo the run, which people may want most of all now.
    const next = [...(failure.next ?? []), ...(result.next ?? []).filter(({ isOptional }) => isOptional === true)];
    const state = "All steps were completed, and their changes remain in place.";
    throw new OpsError({ ...failure, state, ...(next.length > 0 && { next }) });
  }
  return result;
}

function checkPlaybook({ record, playbook }: Execution): { playbook: Playbook; input: object } {
  if (playbook === undefined) throw changedError(record, `had version ${record.version}`);
  const input = playbook.input.safeParse(record.input);
  if (!input.success) throw changedError(record, "now takes different input");
  return { playbook: forInput(playbook, input.data), input: input.data };
}

/** An update came while the run was under way, and what it had done does not fit the playbook of today. */
const changedError = (record: RunView, how: string): OpsError =>
  new OpsError({
    code: "playbook_changed",
    message: `This run was started by another version of Nonet, whose playbook ${record.playbook} ${how}.`,
    state: describeInterruption(record),
    hint: "Run the command again: it continues from the current state.",
  });

/** The first plan settles what the input left open, such as which node takes over; nobody is asked for anything else later. */
export function settleInput(playbook: Playbook, given: object, plan: Plan): object {
  if (canonicalJson(plan.input) === canonicalJson(JSON.parse(JSON.stringify(given)) as Json)) return given;
  // Releases up to 0.4.0 stored plans masked, without their originals.
  if (hasMask(plan.input)) return given;
  // A plan that names its input in another way settles nothing.
  return playbook.input.safeParse(plan.input).data ?? given;
}

/**
 * Requests approval of the plan, again and again until the approved plan is still the current one and its votes count. Returns the input
 * with what the plan settled, and that plan. An empty one covers no change, and needs an approval only from an agent: its run may
 * still store something, and that of an extension may do anything.
 */
async function approvePlan(
  execution: Execution,
  playbook: Playbook,
  given: object,
): Promise<{ readonly outcome: ApprovalOutcome; readonly input: object; readonly plan?: Plan }> {
  const { run, record } = execution;
  if (playbook.plan === undefined || playbook.risk === "read") return { outcome: "approved", input: given };
  let plan = await makePlan(execution, playbook, given, 1);
  const input = settleInput(playbook, given, plan);
  const { startTime } = record;
  if (startTime !== undefined && (plan.risk === "read" || isEmptyPlan(plan))) {
    const message = compose`There is nothing to schedule. ${plan.summary}`;
    throw new OpsError({
      code: "nothing_to_schedule",
      message,
      state: nothingChanged,
      hint: "Leave out the time to run the command now.",
    });
  }
  let reason: string | null = null;
  let drift: readonly string[] = [];
  for (let round = 1; ; round += 1) {
    const { cluster } = plan;
    if (record.agent === undefined && (plan.risk === "read" || isEmptyPlan(plan)))
      return { outcome: "approved", input, plan };
    const risk = plan.risk === "read" ? "reversible" : plan.risk;
    const id = `${record.id}:${round}`;
    const step = { name: `approval ${round}`, title: "Approval" };
    const request = { id, step, risk, cluster, plan, question: null, hash: planHash(plan), reason, drift };
    const outcome = await requestApproval(run, execution, request);
    if (outcome !== "approved") return { outcome, input };
    if (startTime !== undefined) await checkScheduledStart(execution, plan, startTime);
    const current = await makePlan(execution, playbook, input, round + 1, run.isScheduled ? plan : undefined);
    const hash = await hashForApproval(execution, plan, current);
    const decision = await run.guard(() => finalizeApproval(execution, id, hash));
    if (decision.use === "used") return { outcome: "approved", input, plan: current };
    reason = `${decision.reason} This is the current plan.`;
    drift = decision.use === "stale" ? planDiffLines(planDiff(shortenPlan(plan), shortenPlan(current))) : [];
    // Nobody is there to ask again.
    if (startTime !== undefined) throw notStartedError(startTime, decision.reason, drift.join("\n"));
    plan = current;
  }
}

/**
 * A plan keeps its hash where its losses only begin later, and a booked one also where an update only writes it down in another way.
 * So does the plan for a site, whose derived lines follow the other sites. For any other, people are there to be asked again.
 */
async function hashForApproval({ run, runs }: Execution, approved: Plan, current: Plan): Promise<string> {
  const isUpdated = run.isScheduled && (await run.guard(() => runs.predatesUpdate(run.id)));
  if (isUpdated && listRealDifferences(approved, current).length === 0) return planHash(approved);
  if (run.services.turns !== undefined && holdsAfterOtherSites(approved, current)) return planHash(approved);
  const { losses = [] } = approved;
  const compared = coversLosses(losses, current.losses ?? []) ? { ...current, losses } : current;
  const hash = planHash(compared);
  // Releases before 0.5.0 planned with whole files.
  const isSame = hash === planHash(approved) || hash === planHash(shortenPlan(approved));
  return isSame ? planHash(approved) : hash;
}

/** `Run.ask`: requests an approval until the votes for it still count when the run continues, or it is not given. */
export async function askDuringRun(
  run: DurableRun,
  context: ApprovalContext,
  { name, risk, ...question }: ApprovalQuestion,
): Promise<ApprovalOutcome> {
  const { record, cancelled } = context;
  const { cluster } = record;
  const hash = sha256(canonicalJson({ run: record.id, name, risk, ...question }));
  let reason: string | null = null;
  for (let round = 1; ; round += 1) {
    const step = { name: round === 1 ? name : `${name}, round ${round}`, title: question.title };
    const id = `${record.id}:ask ${step.name}`;
    const request = { id, step, risk, cluster, plan: null, question, hash, reason, drift: [] };
    const outcome = await requestApproval(run, context, request);
    cancelled.throwIfAborted();
    if (outcome !== "approved") return outcome;
    const decision = await run.guard(() => finalizeApproval(context, id, hash));
    if (decision.use === "used") return "approved";
    ({ reason } = decision);
  }
}

const nothingChanged = "Nothing was changed.";

/** A plan changes nothing, so its errors need not say that themselves. How a cancelled run ended is added when it finishes. */
function rethrowAsUnchanged(error: unknown): never {
  if (!(error instanceof OpsError) || error.state !== undefined || error.code === "cancelled") throw error;
  throw new OpsError({ ...toFailure(error), state: nothingChanged, cause: error });
}

/** @throws OpsError `no_rights` when the person who asked has lost the right to, such as while the run waited */
function makePlan(
  { run, runs, record, rules }: Execution,
  playbook: Playbook,
  input: object,
  round: number,
  scheduledPlan?: Plan,
): Promise<Plan> {
  const title = round === 1 ? "Plan" : "Check the plan once more";
  return run.step({ name: `plan ${round}`, title, value: Plan }, async (context) => {
    if (playbook.plan === undefined) throw new TypeError(`${playbook.name} has no plan`);
    if (!rules.mayRequest(record)) {
      throw new OpsError({
        code: "no_rights",
        message: `${record.actor}, who requested this, no longer has permission.`,
        state: nothingChanged,
        hint: "If it is still needed, somebody with permission must run the command again.",
      });
    }
    const plan = await playbook
      .plan({ ...context, isAgain: round > 1, scheduledPlan, startTime: record.startTime }, input)
      .catch(rethrowAsUnchanged);
    // What a playbook expects holds for real machines.
    const expected = context.services.isSimulated === true ? null : plan.usualSeconds;
    const usualSeconds = expected ?? (await runs.typicalDurations(record.playbook)).run;
    const declared = playbook.isExtension === true ? plan : { losses: [], ...plan };
    return { sentence: plan.summary, value: shortenPlan({ ...declared, usualSeconds }) };
  });
}
