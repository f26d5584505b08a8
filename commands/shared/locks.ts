import { respond, type CommandContext, type CommandResult } from "#core/command/command.ts";
import { OpsError } from "#core/util/errors.ts";
import { MistakeError } from "#core/command/mistake-error.ts";
import { isFinished, type RunView } from "#core/run/run-events.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { describeLock, commandLineOf } from "#core/cards/run-queue-position.ts";
import { bookedRunToJson, describeBookedRun } from "#core/run/booked-runs.ts";
import type { Services } from "#core/run/services.ts";
import { pluralize } from "#core/util/format.ts";
import { compose, plainText } from "#core/util/text.ts";
import { describeReturn, listBookedReturns } from "#features/nights/temporary-servers.ts";

const unlockCommand = (cluster: string | null): string => (cluster === null ? "/unfreeze" : `/unlock ${cluster}`);

/** `/freeze status` asks whether there is a freeze, and must not make one. @throws OpsError `bad_input` */
function refuseQuestion(reason: string | undefined): void {
  if (!/^(?:status|list|show|info|\?)\??$/i.test(reason ?? "")) return;
  throw new MistakeError({
    code: "bad_input",
    message: `“${reason}” is a question, not a reason.`,
    state: "No lock was changed.",
    hint: "/cluster list shows all locks.",
    next: [{ command: "/cluster list", label: "Show locks" }],
  });
}

/** Locks a cluster or, `null`, all. @throws OpsError `already_locked`. */
export async function lockChanges(
  context: CommandContext,
  cluster: string | null,
  reason: string,
): Promise<CommandResult> {
  refuseQuestion(reason);
  const existing = await context.runs.lock(cluster, reason);
  if (existing !== undefined) {
    throw new OpsError({
      code: "already_locked",
      message: compose`${describeLock(existing)}.`,
      state: "That lock was not changed.",
      hint: `${unlockCommand(cluster)} removes it.`,
    });
  }
  const { runs } = await context.runs.latest(cluster);
  // A plan that waits for approval has changed nothing yet, and is queued once it is approved.
  const isHeld = ({ state, approval }: RunView) =>
    state === "queued" || (state === "waiting" && approval !== null && approval.plan !== null);
  const running = runs.filter((run) => !isFinished(run) && run.risk !== "read" && !isHeld(run));
  const { services } = context;
  const booked = await services.runResults.listBooked(cluster, services.clock.now());
  const verdict = [
    `${cluster === null ? "All clusters are" : `${cluster} is`} locked: new changes are queued until ${unlockCommand(cluster)}.`,
    ...(soundsLimited.test(reason)
      ? [
          `The lock does not expire: “${reason}” is only its reason. To remove it, type ${unlockCommand(cluster)} at that time.`,
        ]
      : []),
    ...(booked.length === 0
      ? []
      : [`${pluralize(booked.length, "scheduled run")} will fail, unless the lock is lifted in time.`]),
    ...running.map(
      (run) => `${commandLineOf(run)} by ${run.actor} continues; /runs cancel ${shortId(run.id)} stops it.`,
    ),
  ];
  const lines = [
    ...booked.map((run) => `Stops ${describeBookedRun(run)} (run ${shortId(run.id)}).`),
    ...(await describeDelayedReturns(services, cluster)),
  ];
  return respond({
    ok: true,
    verdict: verdict.join(" "),
    ...(lines.length > 0 && { text: lines.join("\n") }),
    data: { stops: booked.map(bookedRunToJson) },
  });
}

/** Words of a reason that read like an end. */
const soundsLimited =
  /\b(?:until|till?|through|today|tonight|tomorrow|weekend|(?:mon|tues|wednes|thurs|fri|satur|sun)day|\d+:\d\d|\d+ ?[mhdw]|\d*(?:min|minute|hour|day|week)s?)\b/i;

async function describeDelayedReturns(services: Services, cluster: string | null): Promise<string[]> {
  const names = cluster === null ? await services.clusters.list() : [cluster];
  const lines = names.map(async (name) =>
    (await listBookedReturns(services, name)).map(
      (booked) => `Delayed while ${name} is locked: ${plainText(describeReturn(booked))}.`,
    ),
  );
  return (await Promise.all(lines)).flat();
}

/** Removes a lock; that of another person takes a reason. @throws OpsError `not_locked` or `needs_reason`. */
export async function unlockChanges(
  context: CommandContext,
  cluster: string | null,
  reason: string | undefined,
): Promise<CommandResult> {
  refuseQuestion(reason);
  const existing = (await context.services.clusters.locks()).find((lock) => lock.cluster === cluster);
  if (existing !== undefined && existing.actor !== context.actor && reason === undefined) {
    throw new OpsError({
      code: "needs_reason",
      message: compose`${describeLock(existing)}.`,
      state: "The lock was not changed.",
      hint: `Ask ${existing.actor}, or give a reason: ${unlockCommand(cluster)} REASON…`,
    });
  }
  const removed = await context.runs.unlock(cluster, reason ?? null);
  if (removed === undefined) {
    const message = cluster === null ? "There is no freeze." : `${cluster} is not locked.`;
    throw new OpsError({ code: "not_locked", message });
  }
  const why = reason === undefined ? "" : ` ${context.actor} unlocked it: ${reason}`;
  return respond({
    ok: true,
    verdict: compose`Unlocked; queued changes start now. Previously: ${describeLock(removed)}.${why}`,
  });
}
