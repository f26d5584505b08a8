import { type StartTime } from "#core/run/run-events.ts";
import { describeLock } from "#core/cards/run-queue-position.ts";
import { asStartTime } from "#core/command/start-time.ts";
import { hasTrait, parseAlertKey } from "#core/monitoring/alert-kinds.ts";
import { assessHealth, type HealthLevel } from "#core/monitoring/health.ts";
import type { Plan } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { endSentence, formatDuration } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose, type Text } from "#core/util/text.ts";
import type { Runs } from "./runs.ts";

/** After this, people no longer expect the run, and visitors may be awake. */
const latestMs = 15 * minuteMs;
/** A check round that is older says nothing about now. After a start of the bot, the first one takes a moment. */
const freshMs = 2 * minuteMs;

/** Says why a run that was approved for later does not start. */
export const notStartedError = (startTime: StartTime, why: Text, output?: string): OpsError =>
  new OpsError({
    code: "not_started",
    message: endSentence(compose`This run was approved for ${asStartTime(startTime)}, but did not start: ${why}`),
    state: "Nothing was changed.",
    hint: "Run the command again if it is still needed.",
    ...(output && { output }),
  });

/** Nobody watches such a run, so it needs more than one that starts at once. @throws OpsError `not_started` */
export function checkScheduledStart(
  { run, runs }: { readonly run: Run; readonly runs: Runs },
  plan: Plan,
  startTime: StartTime,
): Promise<void> {
  const { cluster } = plan;
  return run.step({ name: "start time", title: "Check that the scheduled run may start" }, async (context) => {
    const { clock, clusters } = context.services;
    const lateMs = clock.now() - startTime.at;
    if (lateMs > latestMs)
      throw notStartedError(startTime, `Nonet was down or busy until ${formatDuration(lateMs)} after that time`);
    const problem =
      cluster === null ? null : await findProblem(context, cluster, plan, await runs.awaitsBuild(cluster));
    const lock = (await clusters.locks()).find((one) => one.cluster === null || one.cluster === cluster);
    const why = lock === undefined ? problem : describeLock(lock);
    if (why !== null) throw notStartedError(startTime, why);
    return { sentence: "The run is on time, and no lock or cluster problem blocks it." };
  });
}

/** A run is not stopped by the alert that asks for it; its plan has shown what it repairs. */
function isRemedy({ playbook, creates, deletes }: Plan, alertKey: string): boolean {
  const alert = parseAlertKey(alertKey);
  if (hasTrait(alert, "endedByScaling"))
    return ["scale", "grow"].includes(playbook) && creates.length > 0 && deletes.length === 0;
  return (
    (playbook === "cluster upgrade" && hasTrait(alert, "endedByUpgrade")) ||
    (playbook === "build" && hasTrait(alert, "endedByBuild"))
  );
}

/** A new release wants other files and rules than the nodes have. One that keeps a service from starting has an alert of its own. */
const mayFollowUpdate = (key: string, level: HealthLevel): boolean =>
  level === "warning" && hasTrait(parseAlertKey(key), "followsUpdate");

/** What monitoring has found; a cluster that is yet to be built has nothing to find. */
async function findProblem(
  { services, signal }: PlanContext,
  cluster: string,
  plan: Plan,
  awaitsBuild: boolean,
): Promise<string | null> {
  const { clock, clusters, monitor } = services;
  if (Object.keys((await clusters.inventory(cluster))?.nodes ?? {}).length === 0) return null;
  for (const end = clock.monotonic() + freshMs; clock.monotonic() < end; await clock.sleep(2000, signal)) {
    const round = await monitor.round(cluster);
    const { reasons, observedAt } = assessHealth({ round, now: clock.now() }).cluster;
    if (observedAt === null || clock.now() - observedAt > freshMs) continue;
    // An overloaded site also fails some of its checks.
    const isOverloaded = reasons.some(({ alertKey }) => alertKey && parseAlertKey(alertKey).kind === "site overloaded");
    const problem = reasons.find(({ alertKey: key, level }) =>
      key === null ? !isOverloaded : !isRemedy(plan, key) && !(awaitsBuild && mayFollowUpdate(key, level)),
    );
    return problem === undefined ? null : `${cluster} is not healthy (${problem.text})`;
  }
  return `monitoring does not know whether ${cluster} is healthy`;
}
