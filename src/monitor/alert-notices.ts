import { alertNoticeKey } from "../core/monitoring/monitoring.ts";
import type { NoticeResolution, NoticeInput } from "../core/monitoring/notice.ts";
import { joinWithOr, formatDuration, formatUtcTime } from "../core/util/format.ts";
import type { AlertTransition } from "../cluster/checks/alerts/alert-state.ts";
import { movedTitle, type PlannedMove } from "../cluster/checks/alerts/role-locations.ts";

type Raise = Extract<AlertTransition, { kind: "raise" }>;
type Resolve = Extract<AlertTransition, { kind: "resolve" }>;

export function alertNotice(cluster: string, { alert, since }: Pick<Raise, "alert" | "since">): NoticeInput {
  const { key, severity, title, text, facts = [], diff, next, more = [] } = alert;
  const mute = {
    command: `/notices mute ${cluster} 1h "${key}" Muted for an hour with the button of its notice.`,
    label: "Mute 1 h",
  };
  return {
    ...{ topic: "watch", key: alertNoticeKey(cluster, key), severity, cluster, title: `${cluster}: ${title}`, text },
    facts: [...facts, ...(diff ? [["diff", diff.join("\n")] as const] : []), ["since", formatUtcTime(since)]],
    next: [...(next ? [next] : []), ...more, mute],
  };
}

/** The notice that an alert has ended. */
export function alertResolution(
  cluster: string,
  { alert, since, until }: Resolve,
): { readonly key: string } & NoticeResolution {
  const lasted = formatDuration(until - since);
  return {
    key: alertNoticeKey(cluster, alert.key),
    facts: [["lasted", `${lasted}, from ${formatUtcTime(since)} to ${formatUtcTime(until)}`]],
    line: `Resolved after ${lasted}: ${cluster}: ${alert.title}.`,
  };
}

/** The notice of a failover during a run. `now` is in milliseconds since 1970. */
export function moveNotice(cluster: string, move: PlannedMove, now: number): NoticeInput {
  const { role, from, to, by } = move;
  return {
    ...{ topic: "watch", key: `${alertNoticeKey(cluster, `moved ${role}`)} ${now}`, severity: "info", cluster },
    title: `${cluster}: ${movedTitle(move)}`,
    text: `This happened during ${joinWithOr([...new Set(by)].toReversed())}.`,
    facts: [
      ["before", from],
      ["now", to],
    ],
  };
}
