import { findHeavyClient, describeHeavyClient, listTrafficNotes } from "#features/hosting/traffic/checks/traffic.ts";
import type { Traffic } from "#features/hosting/traffic/ops/facts/site-logs.ts";
import { findChanges } from "./steps/traffic/find-changes.ts";
import { logReports } from "./steps/traffic/log-reports.ts";
import { readTraffic } from "./steps/traffic/read-traffic.ts";
import { findServedSite } from "#core/settings/served-site.ts";
import { z } from "zod";
import { SiteName } from "#core/settings/hosted-site.ts";
import { inspection, clusterInput } from "../steps/inspection/inspection.ts";
import { ownZone } from "#core/util/moment.ts";
import { badTime } from "#core/command/said-moment.ts";
import { dayMs, hourMs } from "#core/util/time-units.ts";
import { compose, plainText } from "#core/util/text.ts";
import { asDateTime, asTime } from "#core/util/spans.ts";
import { parseSince, SinceText } from "#core/command/since.ts";

/** Retention of the logs on balancers. */
const retentionDays = 30;

/** Start of the period: an hour ago, unless people name a time. @throws OpsError `bad_time` */
function findStart(since: string | undefined, now: number): number {
  if (since === undefined) return now - hourMs;

  const { at } = parseSince(since, ownZone(), now);
  if (at < now - retentionDays * dayMs) {
    throw badTime(`Logs are kept for ${retentionDays} days, and “${since}” is older than that.`);
  }
  return at;
}

function describeEvents(changes: readonly string[], traffic: Traffic): string[] {
  const heavy = findHeavyClient(traffic);
  const share = heavy === null ? [] : [`In this period, ${describeHeavyClient(heavy)}.`];
  if (changes.length === 0) return [...share, "There was no deploy, rollback or failover in this period."];
  return [...share, "Changes in this period or shortly before it:", ...changes];
}

/** Shows why a site is slow or fails. Each node summarizes its own logs. */
export const siteLogs = inspection({
  name: "site logs",
  summary: "Show a site's errors and exceptions, slowest pages or slow queries, and what changed",
  access: "operator",
  title: "Read the logs",
  input: clusterInput.extend({
    site: SiteName,
    kind: z.enum(["slow", "errors", "database"]).default("errors").describe("what to look for"),
    since: SinceText.optional().describe("a time, such as 10:00 or 2 hours ago; the last hour if left out"),
  }),
  checkInput: async ({ clock }, { since }) => void findStart(since, clock.now()),
  otherwise: ({ cluster }) => `/cluster status ${cluster}`,
  async inspect(context, cluster, { site: name, kind, since }) {
    const site = findServedSite(cluster.blueprint, name);
    const to = context.services.clock.now();
    const from = findStart(since, to);
    const showTime = to - from < dayMs ? asTime : asDateTime;
    const formatTime = (at: number) => plainText(showTime(at));
    const query = { context, cluster, site, from, formatTime, since: compose`since ${showTime(from)}` };

    const reading = readTraffic(context, cluster, site, { from, to }, "details");
    const [balancers, report, changes] = await Promise.all([
      reading,
      logReports[kind]({ ...query, traffic: reading.then(({ traffic }) => traffic) }),
      findChanges(context, cluster, site, { from, to }),
    ]);

    const timeline = changes.map(({ at, text }) => `${formatTime(at)}: ${text}`);
    return {
      ...report,
      findings: [...balancers.findings, ...report.findings],
      lines: [...listTrafficNotes(balancers.traffic), ...report.lines, ...describeEvents(timeline, balancers.traffic)],
      data: {
        ...report.data,
        site: name,
        kind,
        since: new Date(from).toISOString(),
        turnedAway: balancers.traffic.turnedAway,
        isEstimate: balancers.traffic.oneIn > 1,
        rows: report.table?.rows.map((row) => [...row]) ?? [],
      },
    };
  },
});
