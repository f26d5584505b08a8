import { backupClean } from "#playbooks/backups/backup-clean.ts";
import { weeklyBackupTest } from "#playbooks/backups/backup-test.ts";
import { installCertificate } from "#playbooks/sites/install-certificate.ts";
import {
  nightsUpgrade,
  nightsGrow,
  nightsRejoin,
  nightsScaleBack,
  nightsShrink,
} from "#playbooks/nights/nights-own-runs.ts";
import { sitePush } from "#playbooks/sites/site-push.ts";
import { commandLineOf } from "#core/cards/run-queue-position.ts";
import { isAgentsAlone, isScheduled, type RunView, isFinished } from "#core/run/run-events.ts";
import { isMuted } from "#core/monitoring/monitoring.ts";
import type { NightDependencies } from "./dependencies.ts";
import { isWithin, findEndOfHours } from "#core/util/hours.ts";
import { dayMs, hourMs } from "#core/util/time-units.ts";
import { type NightLog, type UnattendedRun, type Task, nightHoursOf, nightLog } from "#features/nights/records.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import { unqualifyName } from "#core/command/built-in-names.ts";

const maxRunsPerNight = 2;

/** Playbooks that no person starts. The actor does not tell: at the service's console, people are `nonet`, too. */
const unattendedPlaybooks = [
  nightsRejoin,
  nightsGrow,
  nightsShrink,
  nightsScaleBack,
  nightsUpgrade,
  backupClean,
  weeklyBackupTest,
  installCertificate,
  sitePush,
];

/** The limit, or the work of people, that prevents a task now; `null` if there is none. */
export async function findLimit(
  dependencies: NightDependencies,
  cluster: Cluster,
  log: NightLog,
  task: Task,
): Promise<string | null> {
  const now = dependencies.services.clock.now();
  const { name } = cluster.blueprint;

  const rateLimit = findRateLimit(cluster, log, task, now);
  if (rateLimit !== null) return rateLimit;
  if (await isAlertMuted(dependencies, name, task)) return "its alert is muted";
  return findOtherChange(dependencies, name, now - hourMs, "the last hour");
}

function findRateLimit(cluster: Cluster, log: NightLog, { task, node }: Task, now: number): string | null {
  const runs = listEffectiveRuns(log);

  const wasBooted = runs.some((run) => run.task === "rejoin" && run.node === node && now - run.at < dayMs);
  if (task === "rejoin" && wasBooted) return "Nonet has already booted this node in the last 24 hours";
  if (task === "upgrade" && runs.some((run) => run.task === task && now - run.at < dayMs))
    return "Nonet has already installed updates tonight";
  if (task !== "shrink" && countRunsLeft(cluster, log, now) <= 0) {
    return `Nonet has already started ${maxRunsPerNight} runs tonight`;
  }
  if (runs.some(({ at }) => now - at < hourMs))
    return "the last unattended run on this cluster was less than an hour ago";
  return null;
}

/** How many runs Nonet may still start tonight. */
export function countRunsLeft({ blueprint }: Cluster, log: NightLog, now: number): number {
  const hours = nightHoursOf(blueprint);
  const tonight = listEffectiveRuns(log).filter(({ at }) => isWithin(hours, at) && findEndOfHours(hours, at) > now);
  return maxRunsPerNight - tonight.length;
}

/** Dropped runs did nothing, and people have booked a scale-back, so these count toward no limit. */
const listEffectiveRuns = ({ runs }: NightLog): UnattendedRun[] =>
  runs.filter(({ task, outcome }) => outcome !== "dropped" && task !== "scale-back");

async function isAlertMuted({ engine }: NightDependencies, cluster: string, { task, node }: Task): Promise<boolean> {
  const mutes = await engine.mutes.list(cluster);
  if (mutes.some(({ about }) => about?.split(" ").includes(node))) return true;
  return isMuted(mutes, task === "rejoin" ? `node ${node} gone` : task === "upgrade" ? "updates" : "load");
}

/** A change that is under way, or that a person made since then, within the `period`; `null` if there is none. */
export async function findOtherChange(
  { engine }: NightDependencies,
  cluster: string,
  since: number,
  period: string,
): Promise<string | null> {
  const { runs } = await engine.latest(cluster);
  const active = runs.find((run) => isChange(run) && !isFinished(run) && !isScheduled(run) && !isAgentsAlone(run));
  if (active !== undefined) return `${commandLineOf(active)} is under way`;

  const recent = await engine.listChangesSince(cluster, since);
  const manual = recent.find((run) => isChange(run) && !isUnattended(run));
  if (manual !== undefined) return `${manual.actor} has changed the cluster within ${period}`;
  return null;
}

const isChange = ({ risk, playbook }: RunView): boolean =>
  risk !== "read" && unqualifyName(playbook) !== "nights allow";

const isUnattended = ({ playbook }: RunView): boolean =>
  unattendedPlaybooks.some(({ name }) => name === unqualifyName(playbook));

/** Whether any cluster has an unattended run whose outcome is not recorded yet. */
export async function hasOpenRun({ services }: NightDependencies): Promise<boolean> {
  const names = await services.clusters.list();
  const logs = await Promise.all(names.map((name) => nightLog.read(services.snapshots, name)));
  return logs.some((log) => log?.runs.some(({ outcome }) => outcome === "open"));
}
