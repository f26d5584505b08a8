import { endSentence, pluralize } from "#core/util/format.ts";
import { matchesKeyPrefix, type CheckRound } from "#core/monitoring/monitoring.ts";
import { formatLocalTime } from "#core/util/hours.ts";
import type { NoticeInput } from "#core/monitoring/notice.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { nightHoursOf, type NightLog, type UnattendedRun, type Task } from "#features/nights/records.ts";
import { allNodes, announcementKey, isRemoval } from "#core/run/unattended-runs.ts";

type Note = NightLog["notes"][string];

export const describeWithdrawal = (why: string): string => endSentence(`Withdrawn, because ${why}`);

const taskVerbs = {
  rejoin: "boot",
  grow: "add",
  shrink: "delete",
  "scale-back": "delete",
  upgrade: "install updates on",
};
const outcomeLabels = { proven: "done", failed: "failed", dropped: "dropped", open: "under way" };

/** The command with which people do a task themselves. */
function suggestTask(cluster: string, { task, node }: Task, label: string): SuggestedCommand {
  if (task === "rejoin") return { command: `/node rejoin ${cluster} ${node}`, label };
  if (task === "upgrade") return { command: `/cluster upgrade ${cluster}`, label };
  if (task === "grow") return { command: `/cluster grow ${cluster}`, label };

  const remaining = Number(node.slice("web".length)) - 1;
  return { command: `/cluster scale ${cluster} web ${remaining}`, label };
}

/** Notice of what Nonet will do and when. It is shown during quiet hours, too, but pages nobody. */
export function announceTask(
  { blueprint }: Cluster,
  task: Task,
  startsAt: number,
  proofs: readonly string[],
): NoticeInput {
  const { name: cluster } = blueprint;
  const { timezone } = nightHoursOf(blueprint);
  const time = formatLocalTime(timezone, startsAt);
  return {
    topic: "watch",
    key: announcementKey(cluster),
    severity: "warning",
    cluster,
    ignoresQuietHours: true,
    title: `${cluster}: Nonet will ${taskVerbs[task.task]} ${task.node === allNodes ? "all nodes" : task.node} at ${time} (${timezone})`,
    text: proofs.join(" "),
    next: [
      suggestTask(cluster, task, "Now"),
      { command: `/nights skip ${cluster}`, label: task.task === "shrink" ? "Not today" : "Not tonight" },
      { command: `/nights stop ${cluster}`, label: "Stop all" },
    ],
  };
}

/** Key of a task's note in the log: the name of the lost node, `updates` or `load`. */
export const noteKeyOf = ({ task, node }: Task): string =>
  ({ rejoin: node, upgrade: "updates", grow: "load", shrink: "load", "scale-back": "load" })[task];

/** Entry of the morning report about a task that Nonet left alone. */
export function writeNote(
  cluster: string,
  task: Task,
  why: string,
  { isBootUseless }: { readonly isBootUseless: boolean },
): Note {
  const explain = (problem: string) => endSentence(`${problem}, but Nonet did not act, because ${why}`);
  if (task.task === "upgrade")
    return { text: explain("Updates were pending"), next: suggestTask(cluster, task, "Install updates") };
  if (task.task !== "rejoin") {
    return { text: explain("The web servers were overloaded"), next: suggestTask(cluster, task, "Add a web server") };
  }

  const text = explain(`${task.node} was down`);
  if (isBootUseless) return { text, next: { command: `/cluster status ${cluster}`, label: `Look at ${task.node}` } };
  return { text, next: suggestTask(cluster, task, `Boot ${task.node}`) };
}

/** Morning report of what happened in the night and what waits for people; `null` when nothing happened. */
export function writeReport({ blueprint }: Cluster, log: NightLog, round: CheckRound | undefined): NoticeInput | null {
  if (blueprint.nights === undefined) return null;

  const runs = log.runs.filter(({ at, task }) => at > log.reportedAt && !isRemoval(task));
  const notes = Object.entries(log.notes);
  if (runs.length === 0 && notes.length === 0) return null;

  const { name: cluster } = blueprint;
  const { timezone } = nightHoursOf(blueprint);
  const resolved = notes.filter(([key]) => isResolved(key, round)).map(([, note]) => note);
  const waiting = notes.filter(([key]) => !isResolved(key, round)).map(([, note]) => note);

  const next = waiting.flatMap((note) => note.next ?? []).slice(0, 4);
  if (runs.some(({ outcome }) => outcome === "failed")) {
    next.push({ command: `/nights allow ${cluster}`, label: "Allow nights again" });
  }

  const needsPeople = next.length > 0;
  const successes = runs.filter(({ outcome }) => outcome === "proven").length;
  const outlook = needsPeople ? "Something needs your attention." : "Nothing needs your attention.";
  return {
    topic: "watch",
    key: `nights report:${cluster}`,
    severity: needsPeople ? "warning" : "info",
    cluster,
    ignoresQuietHours: true,
    title: `${cluster}: overnight report`,
    text: `Nonet completed ${pluralize(successes, "unattended run")}. ${outlook}`,
    facts: [
      ...runs.map((run) => describeRun(run, timezone)),
      ...resolved.map(({ text }) => ["now resolved", text] as const),
      ...waiting.map(({ text }) => ["needs attention", text] as const),
    ],
    next,
  };
}

/** Whether the problem that a note is about has gone away. */
function isResolved(noteKey: string, round: CheckRound | undefined): boolean {
  if (noteKey === "load") return round?.load?.needsServer !== true;
  if (noteKey === "updates") return round?.open.some(({ key }) => matchesKeyPrefix(noteKey, key)) === false;
  return round?.losses?.[noteKey]?.backAt !== null;
}

function describeRun({ at, task, node, outcome, verdict }: UnattendedRun, timezone: string): readonly [string, string] {
  return [outcomeLabels[outcome], `${formatLocalTime(timezone, at)} ${task} ${node}: ${verdict}`];
}
