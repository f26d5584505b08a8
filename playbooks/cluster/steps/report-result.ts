import { shortenSiteList } from "#core/cards/site-list.ts";
import { describeFailoverProofs } from "#cluster/health/drills/failover-proofs.ts";
import type { Table } from "#core/cards/table.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { HelpfulResult } from "#core/run/playbook.ts";
import { endSentence, formatDuration, pluralize } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { availabilityUnit } from "#features/hosting/availability/desired/availability.ts";
import type { NamedPeriod } from "#features/hosting/availability/period.ts";
import type { AvailabilityReport, SiteReport } from "#features/hosting/availability/report.ts";
import type { SiteTimeline } from "#features/hosting/availability/timeline.ts";
import { createAvailabilityDrawing } from "#playbooks/steps/report/report-drawing.ts";
import {
  createTimeFormat,
  formatAvailability,
  formatLength,
  listEvents,
  namePeriod,
  type FormatTime,
} from "#playbooks/steps/report/report-text.ts";
import { warnIf } from "#core/cards/result-state.ts";

interface ReportInput {
  readonly cluster: string;
  readonly period: NamedPeriod;
  readonly zone: string;
  readonly now: number;
  readonly report: AvailabilityReport;
  readonly timelines: readonly SiteTimeline[];
  /** Whether the admin node is set up to measure; unknown if it did not answer. */
  readonly isInstalled: Observed<boolean>;
}

/** Sites in the picture; the details have all. */
const maxShownSites = 8;

/** Outages of the past are no problem of the present, so only a cluster that does not measure is not ok. */
export function createReportResult(input: ReportInput): HelpfulResult {
  const { cluster, period, zone, now, report, timelines, isInstalled } = input;
  const formatTime = createTimeFormat(zone);
  const sorted = report.sites.toSorted(compareSites);
  const shown = sorted.slice(0, maxShownSites);
  const verdict = `${namePeriod(period, formatTime)}: ${summarize(report, period)}`;
  const problems = listProblems(input, formatTime);
  const lines = [
    ...problems,
    ...listNotes(report),
    describeFailoverProofs(report.failoverProofs, now),
    ...listEvents(report, formatTime),
  ];
  const result = {
    table: { ...createTable(report.sites), card: createTable(sorted) },
    text: lines.join("\n"),
    data: { ...report, timezone: zone },
    ...(report.intervalMs !== null && {
      drawing: createAvailabilityDrawing(cluster, period, shown, timelines, formatTime),
    }),
  };
  const siteList = { cluster, states: sorted.map(nameState), order: siteStates, lines };

  if (isInstalled.known && !isInstalled.value) {
    const advice = `admin1 does not measure availability yet; run /cluster build ${cluster} to start it.`;
    const next = [{ command: `/cluster build ${cluster}`, label: "Start measuring" }];
    return shortenSiteList({ ...result, ok: false, verdict: `${advice} ${verdict}`, next }, siteList);
  }
  const next = problems.length === 0 ? [] : [{ command: `/cluster status ${cluster}`, label: "Show status" }];
  const brief = { verdict, table: createCardTable(sorted) };
  return shortenSiteList(warnIf(problems.length > 0, { ...result, ok: true, verdict, brief, next }), siteList);
}

const siteStates = ["below 99 %", "with outages", "not measured", "without an outage"] as const;

function nameState({ availability }: SiteReport): (typeof siteStates)[number] {
  if (availability === null) return "not measured";
  if (availability < 0.99) return "below 99 %";
  return availability < 1 ? "with outages" : "without an outage";
}

/** The least available first; sites without a measurement last. */
const compareSites = (a: SiteReport, b: SiteReport): number => (a.availability ?? 2) - (b.availability ?? 2);

function summarize({ availability, sites, outages, failovers }: AvailabilityReport, { from, to }: NamedPeriod): string {
  const events = `${pluralize(outages.length, "outage")}, ${pluralize(failovers.length, "failover")}`;
  if (availability === null) return `availability unknown, ${pluralize(failovers.length, "failover")}.`;

  const unknownMs = Math.min(...sites.map((site) => site.unknownMs));
  const unknown = unknownMs > (to - from) / 100 ? `; ${formatLength(unknownMs)} not measured` : "";
  return `${formatAvailability(availability)} available, ${events}${unknown}.`;
}

/** Longer than a restart of the service and its first checks. */
const maxSilenceMs = 2 * minuteMs;

/** What is wrong now, as opposed to what was. */
function listProblems({ report, timelines, isInstalled, period, now }: ReportInput, formatTime: FormatTime): string[] {
  if (!isInstalled.known) return [`The latest checks are missing. admin1: ${endSentence(isInstalled.why)}`];
  if (!isInstalled.value || period.to < now) return [];

  const lastCheck = Math.max(period.from, ...timelines.map(({ spans }) => spans.at(-1)?.to ?? 0));
  if (now - lastCheck > maxSilenceMs) {
    const since = formatTime(new Date(lastCheck).toISOString());
    return [`admin1 has recorded no check since ${since}: its network or ${availabilityUnit} does not work.`];
  }
  return report.outages.some(({ end }) => end === "ongoing") ? ["An outage is still in progress."] : [];
}

function listNotes({ sites, intervalMs }: AvailabilityReport): string[] {
  const neverUp = sites.filter((site) => site.neverUp !== null && !site.removed);
  return [
    ...neverUp.map(({ site, neverUp: detail }) => `${site} had not passed its health check yet: ${detail}.`),
    ...(intervalMs === null ? [] : [`Checked from admin1 every ${formatDuration(intervalMs)}.`]),
  ];
}

const formatTotal = (milliseconds: number): string => (milliseconds === 0 ? "–" : formatLength(milliseconds));

const nameSite = ({ site, removed }: SiteReport): string => (removed ? `${site} (removed)` : site);

const createTable = (sites: readonly SiteReport[]): Table => ({
  columns: ["site", "available", "outages", "down", "paused", "unknown"],
  rows: sites.map((site) => [
    nameSite(site),
    formatAvailability(site.availability),
    String(site.outages),
    ...[site.downMs, site.pausedMs, site.unknownMs].map(formatTotal),
  ]),
});

/** Narrow enough for a phone. */
const createCardTable = (sites: readonly SiteReport[]): Table => ({
  columns: ["site", "uptime", "no data"],
  rows: sites.map((site) => [nameSite(site), formatAvailability(site.availability), formatTotal(site.unknownMs)]),
});
