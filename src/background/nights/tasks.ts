import { findTasks, proveTask } from "#playbooks/nights/steps/prove-task.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { healingMs, type CheckRound } from "#core/monitoring/monitoring.ts";
import { announcementKey } from "#core/run/unattended-runs.ts";
import { isWithin } from "#core/util/hours.ts";
import { minuteMs } from "#core/util/time-units.ts";
import type { Unproven } from "#features/nights/checks/proofs.ts";
import { findConsent } from "#features/nights/consent.ts";
import { nightHoursOf, readPermit, type NightLog, type Task, type PermitState } from "#features/nights/records.ts";
import type { NightDependencies } from "./dependencies.ts";
import { findLimit, hasOpenRun } from "./limits.ts";
import { announceTask, describeWithdrawal, noteKeyOf, writeNote } from "./messages.ts";
import { startRun, type JustifiedTask } from "./runs.ts";

/** Time between the announcement and the start. */
const warningMs = 10 * minuteMs;
/** Longest gap between two proofs; after a longer one, nobody knows what was true in between. */
const longestGapMs = 3 * minuteMs;

/** Lock under which one cluster at a time decides whether to start a run. */
export type RunExclusively = <T>(work: () => Promise<T>) => Promise<T>;

type Intent = NonNullable<NightLog["intent"]>;

/** Reason why Nonet leaves a task alone. A missing proof may come with the next check; the others forbid the task. */
interface Obstacle {
  readonly code: Unproven["code"] | "no_consent" | "limit" | "too_early" | "too_late" | "undelivered";
  readonly why: string;
}

const tooEarly: Obstacle = { code: "too_early", why: "it was not yet time to act" };
const undelivered: Obstacle = { code: "undelivered", why: "the announcement could not be delivered to any channel" };

const plannedAnew = "the situation has changed, and Nonet is reassessing it";

const isObstacle = (result: Obstacle | JustifiedTask | NightLog): result is Obstacle => "code" in result;

/** Advances the first task from monitoring that nothing prevents. At night, notes why it leaves the others alone. */
export async function pursueTasks(
  dependencies: NightDependencies,
  cluster: Cluster,
  before: NightLog,
  round: CheckRound | undefined,
  runExclusively: RunExclusively,
): Promise<NightLog> {
  const { snapshots, clock } = dependencies.services;
  const permit = await readPermit(snapshots, cluster.blueprint, clock.now());
  const isNight = permit.isValid && isWithin(permit.settings.hours, clock.now());
  const needed = findTasks(cluster, round, clock.now());
  const tasks = needed.filter(isNight ? isForNight : isForDay);
  const isAnnounced = ({ task, node }: Task) => before.intent?.task === task && before.intent.node === node;

  // Why the announcement is withdrawn, if it comes to that.
  let reason = "it is no longer needed";
  if (tasks.some(isAnnounced)) reason = "another task comes first";
  else if (needed.some(isAnnounced)) reason = describeWrongTime(permit, isNight);
  const finish = async (after: NightLog): Promise<NightLog> => {
    if (hasAnnouncement(before) && !hasAnnouncement(after)) await withdraw(dependencies, cluster, reason);
    return after;
  };

  let log = before;
  for (const task of tasks) {
    const justified = await justifyTask(dependencies, cluster, log, task);
    if (isObstacle(justified)) {
      if (keepsAnnouncement(log, task, justified, clock.now())) return log;
      if (isAnnounced(task)) reason = justified.why;
      if (isNight) log = addNote(cluster, log, task, justified);
      continue;
    }

    // An undelivered announcement stays the reason while Nonet announces the task again.
    const noted = isNight && !wasUndelivered(log, task) ? addNote(cluster, log, task, tooEarly) : log;
    const offSince = task.task === "rejoin" ? round?.losses?.[task.node]?.offSince : undefined;
    const advanced = await runExclusively(() => advanceTask(dependencies, cluster, noted, justified, offSince));
    if (isAnnounced(task)) reason = isObstacle(advanced) ? advanced.why : plannedAnew;
    if (!isObstacle(advanced)) return finish(advanced);
    if (isNight) log = addNote(cluster, log, task, advanced);
  }
  return finish({ ...log, intent: null });
}

function describeWrongTime(permit: PermitState, isNight: boolean): string {
  if (!permit.isValid) return permit.why;
  return isNight ? "the day is over" : "the night is over";
}

const hasAnnouncement = ({ intent }: NightLog): boolean => intent !== null && intent.startsAt !== null;

const withdraw = ({ engine }: Pick<NightDependencies, "engine">, { blueprint }: Cluster, why: string): Promise<void> =>
  engine.notices.resolve(announcementKey(blueprint.name), describeWithdrawal(why));

const isForDay = ({ task }: Task): boolean => task === "shrink";
const isForNight = (task: Task): boolean => !isForDay(task);

/** Checks all that a task needs, the cheapest first: consent, limits, proofs. */
async function justifyTask(
  dependencies: NightDependencies,
  cluster: Cluster,
  log: NightLog,
  task: Task,
): Promise<JustifiedTask | Obstacle> {
  const { services, signal } = dependencies;
  const allowed = await findConsent(services, cluster, task);
  if (!allowed.isGiven) return { code: "no_consent", why: allowed.why };

  const limit = await findLimit(dependencies, cluster, log, task);
  if (limit !== null) return { code: "limit", why: limit };

  const context = { services, signal, shutdownSignal: signal, report: () => undefined };
  const proof = await proveTask(context, cluster, task);
  if (!proof.isProven) return { code: proof.code, why: proof.why };

  return { ...task, consent: allowed.consent, proofs: proof.evidence };
}

/**
 * Whether an announced scaling survives a check without proof. Overloaded servers answer late now and then, and would
 * otherwise never get help. The start still needs a proof of its own.
 */
function keepsAnnouncement({ intent }: NightLog, task: Task, obstacle: Obstacle, now: number): boolean {
  if (task.task === "rejoin" || obstacle.code !== "in_doubt") return false;
  return intent !== null && isCurrent(intent, task, now);
}

/** Whether an intent is for this task, and was proven recently enough. */
function isCurrent(intent: Intent, { task, node }: Task, now: number): boolean {
  return intent.task === task && intent.node === node && now - intent.checkedAt <= longestGapMs;
}

/** Notes for the morning report why a task was left alone. */
function addNote({ blueprint }: Cluster, log: NightLog, task: Task, { code, why }: Obstacle): NightLog {
  const note = writeNote(blueprint.name, task, why, { isBootUseless: code === "not_offline" });
  return { ...log, notes: { ...log.notes, [noteKeyOf(task)]: { ...note, code } } };
}

const wasUndelivered = ({ notes }: NightLog, task: Task): boolean => notes[noteKeyOf(task)]?.code === undelivered.code;

/**
 * Takes a proven task one step further: waits, announces it, waits again, and starts it.
 * @param offSince when the node to boot went off; `undefined` for scaling
 */
async function advanceTask(
  dependencies: NightDependencies,
  cluster: Cluster,
  before: NightLog,
  task: JustifiedTask,
  offSince: number | undefined,
): Promise<NightLog | Obstacle> {
  const now = dependencies.services.clock.now();
  const intent = renewIntent(before.intent, task, now, offSince);
  const log = { ...before, intent };
  const scheduleAt = (startsAt: number): NightLog => ({ ...log, intent: { ...intent, startsAt } });

  if (intent.startsAt === null) {
    if (!isTimeToAnnounce(intent, now, offSince)) return log;

    const startsAt = Math.max(now + warningMs, (offSince ?? 0) + healingMs);
    const obstacle = checkStartTime(cluster, task, startsAt);
    if (obstacle !== null) return obstacle;

    await announce(dependencies, cluster, task, startsAt);
    return scheduleAt(startsAt);
  }

  if (!(await isAnnouncementDelivered(dependencies, cluster))) {
    if (now - intent.since > healingMs) return undelivered;
    // People get their ten minutes from when they can see the announcement.
    return scheduleAt(Math.max(intent.startsAt, now + warningMs));
  }

  if (now < intent.startsAt) return log;
  if (await hasOpenRun(dependencies)) return log;

  const { [noteKeyOf(task)]: _obsolete, ...notes } = log.notes;
  return startRun(dependencies, cluster, { ...log, notes }, task);
}

/** Continues the last intent if it is for the same task and the same outage; otherwise begins a new one. */
function renewIntent(last: Intent | null, task: Task, now: number, offSince = 0): Intent {
  if (last !== null && isCurrent(last, task, now) && last.since >= offSince) return { ...last, checkedAt: now };
  return { task: task.task, node: task.node, since: now, startsAt: null, checkedAt: now };
}

function isTimeToAnnounce(intent: Intent, now: number, offSince: number | undefined): boolean {
  // Load has been watched for minutes or hours already.
  if (offSince === undefined) return true;

  // A node is proven off only from when its peer has taken over.
  const isOffLongEnough = now - offSince >= healingMs - warningMs - 30_000;
  const isProvenLongEnough = now - intent.since >= 2 * minuteMs;
  return isOffLongEnough && isProvenLongEnough;
}

function checkStartTime({ blueprint }: Cluster, task: Task, startsAt: number): Obstacle | null {
  const startsAtNight = isWithin(nightHoursOf(blueprint), startsAt);
  if (isForDay(task) && startsAtNight)
    return { code: "too_late", why: "the run would have started after the end of the day" };
  if (isForNight(task) && !startsAtNight) {
    return { code: "too_late", why: "the run would have started after the end of the night" };
  }
  return null;
}

async function announce(
  { engine }: NightDependencies,
  cluster: Cluster,
  task: JustifiedTask,
  startsAt: number,
): Promise<void> {
  await withdraw({ engine }, cluster, "a newer announcement replaces it");
  await engine.notices.raise(announceTask(cluster, task, startsAt, task.proofs));
}

async function isAnnouncementDelivered(dependencies: NightDependencies, { blueprint }: Cluster): Promise<boolean> {
  if (!dependencies.hasChat()) return true;

  const channels = await dependencies.engine.notices.listShowingChannels(announcementKey(blueprint.name));
  return channels.length > 0;
}
