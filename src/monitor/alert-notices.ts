import { alertNoticeKey } from "#core/monitoring/monitoring.ts";
import { type IncidentState } from "./incident-state.ts";
import { findRootCause, isSameFinding, type Incident } from "#cluster/health/alerts/incidents.ts";
import { findWording } from "#cluster/observation/alert-wording.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { fitsPhone } from "#core/cards/title-width.ts";
import { findDefinition, findScope } from "#core/monitoring/alert-kinds.ts";
import { writeCardParts } from "#core/monitoring/card-parts.ts";
import type { IncidentCard } from "./incident-card.ts";
import { describeVisitorImpact } from "./visitor-impact.ts";
import type { NoticeResolution, NoticeInput, Severity } from "#core/monitoring/notice.ts";
import { joinWithOr, formatDuration } from "#core/util/format.ts";
import { joinText, compose } from "#core/util/text.ts";
import { asTime } from "#core/util/spans.ts";
import { describeHolder, movedTitle, type PlannedMove } from "#cluster/health/alerts/role-locations.ts";

/** @param level what its sign shows */
export function alertNotice(cluster: string, card: IncidentCard, since: number, level: Severity): NoticeInput {
  const { key, severity, title, headline, impact, text, facts = [], diff = [], next, more = [] } = card;
  const mute = {
    command: `/notices mute ${cluster} 1h "${key}" Muted for an hour with the button of its notice.`,
    label: "Mute 1 h",
  };
  return {
    topic: "watch",
    key: alertNoticeKey(cluster, key),
    severity,
    cluster,
    title: `${cluster}: ${title}`,
    text: joinText([text, severity !== "critical" && card.paging]),
    facts: [
      ...facts,
      ...writeCardParts({ headline, visitors: impact, level, diff: diff.join("\n") }),
      ["since", asTime(since)],
    ],
    next: [...(next ? [next] : []), ...more, mute],
  };
}

/** So that one reply fits into a message of Discord. */
const maxLines = 15;

export function formatTimeline(lines: readonly string[]): Pick<NoticeInput, "timeline"> {
  const rest =
    lines.length > maxLines
      ? [`and ${lines.length - maxLines} more, which /watch status lists until they are resolved`]
      : [];
  return lines.length === 0 ? {} : { timeline: [...lines.slice(0, maxLines), ...rest].join("\n") };
}

/** What is well again. An alert also ends when its node or site goes. */
export function describeRecovery({ cluster, sites = [] }: ClusterObservation, incident: Incident): string {
  const cause = findRootCause(incident);
  const { node, role, site } = cause;
  const { regions } = cluster.blueprint;
  if (cause.kind === "region" && cause.detail !== regions.cluster) return `the cluster works in ${regions.cluster}`;
  if (role !== undefined && node !== undefined && cluster.nodes.every(({ name }) => name !== node))
    return `${node} was removed`;
  const state = sites.find((one) => one.site === site)?.state;
  if (
    findScope(cause) === "visitors" &&
    site !== undefined &&
    ["down", "paused", "closed", "empty", undefined].includes(state)
  )
    return `this alert about ${site} is over`;
  const alike = new Set(
    incident.history.filter((one) => isSameFinding(one, cause)).map((one) => findWording(one).allClear),
  );
  const { allClear } = findWording(cause);
  const ofAll = `${allClear} (and ${alike.size - 1} more)`;
  return alike.size > 1 && fitsPhone(`${cluster.blueprint.name}: ${ofAll}`) ? ofAll : allClear;
}

/** The all-clear, which says what is well again. */
export function incidentResolution(
  observation: ClusterObservation,
  incident: IncidentState,
): { readonly key: string } & NoticeResolution {
  const { key, since, changedAt: until, closedBecause, history, timeline, shown } = incident;
  const cluster = observation.cluster.blueprint.name;
  const cause = findRootCause(incident);
  const title = `${cluster}: ${cause.title}`;
  const lasted = formatDuration(until - since);
  const period = ["lasted", compose`${lasted}, from ${asTime(since)} to ${asTime(until)}`] as const;
  const recovery = describeRecovery(observation, incident);
  const timed = `${recovery}, after ${lasted}`;
  const parts = writeCardParts({
    headline: findWording(cause).headline,
    ...(closedBecause === undefined && { "all-clear": fitsPhone(`${cluster}: ${timed}`) ? timed : recovery }),
    outcome: cause.kind === "moved" ? describeHolder(observation, cause) : findDefinition(cause).outcome,
    "closed because": closedBecause,
    visitors: describeVisitorImpact(observation, ["measured"]),
  });
  // Else the card says what its one alert said last.
  const isRetold = history.length > 1 || shown?.wait != null || (shown?.at ?? 0) >= until;
  return {
    key: alertNoticeKey(cluster, key),
    facts: [period, ...parts],
    line: closedBecause === undefined ? `✓ ${cluster}: ${timed}` : `Closed because ${closedBecause}: ${title}.`,
    ...(isRetold && { summary: { key: alertNoticeKey(cluster, cause.key), title, text: cause.text } }),
    ...(history.length > 1 && formatTimeline(timeline)),
  };
}

/** The notice of a failover during a run, for the channels that do not show the run. `now` is in milliseconds since 1970. */
export function moveNotice(cluster: string, move: PlannedMove, now: number): NoticeInput {
  const { role, from, to, by, runId = null } = move;
  return {
    topic: "watch",
    key: `${alertNoticeKey(cluster, `moved ${role}`)} ${now}`,
    severity: "info",
    cluster,
    title: `${cluster}: ${movedTitle(move)}`,
    runId,
    text: `This happened during ${joinWithOr([...new Set(by)].toReversed())}.`,
    facts: [["before", from], ["now", to], ...writeCardParts({ headline: `${to} has taken over from ${from}` })],
  };
}
