import type { TrafficDrawing } from "#core/cards/drawing.ts";
import type { Table } from "#core/cards/table.ts";
import type { Traffic } from "#features/hosting/traffic/ops/facts/site-logs.ts";
import { mailQueue } from "#features/hosting/mail/ops/mail.ts";
import { sumOf } from "#features/hosting/traffic/aggregate.ts";
import { listTrafficNotes, mentionTurnedAway, totalTraffic } from "#features/hosting/traffic/checks/traffic.ts";
import { filesOnStorage } from "../change-storage.ts";
import { siteShares } from "#cluster/storage/ops/facts/site-shares.ts";
import { siteUsage } from "#features/hosting/sites/ops/facts/site-usage.ts";
import { collectFromRole } from "./collect-from-role.ts";
import { offerOpening, offerPrivateLink } from "../private-link.ts";
import { readTraffic } from "./read-traffic.ts";
import type { ServedSite } from "#core/settings/served-site.ts";
import { formatDateTime, formatSize, formatLatency, pluralize } from "#core/util/format.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { activeFlags, findClosedSites, findPauses } from "#features/hosting/traffic/ops/flag-files.ts";
import { queryRole } from "#cluster/observation/query-node.ts";
import { createFinding } from "#cluster/observation/finding.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { isEndless } from "#core/cluster/pauses.ts";
import { dayMs, minuteMs } from "#core/util/time-units.ts";

const shownMinutes = 10;
/** Smaller uses of the storage are not listed. */
const minListedBytes = 100_000;

/** Notes about paused and closed sites, and buttons for the latter. Nodes reach both, so their test requests do not reveal them. */
export async function describeGates(context: PlanContext, cluster: Cluster) {
  const replies = await queryRole(context, cluster, "lb", { flags: activeFlags });
  const balancers = replies.map(({ flags }) => valueIfKnown(flags) ?? {});
  const pauses = findPauses(cluster.blueprint, balancers);
  const closed = findClosedSites(cluster.blueprint, balancers);
  const notes = [
    ...closed.map((site) => `${site} is closed: it can be reached only through its private link`),
    ...[...pauses].map(([site, until]) =>
      isEndless({ until: until / 1000 })
        ? `${site} is paused indefinitely, and so are its jobs; /site resume ${cluster.blueprint.name} ${site} ends the pause`
        : `${site} is paused until ${formatDateTime(until)}`,
    ),
  ];
  const { name } = cluster.blueprint;
  return {
    closed,
    paused: [...pauses.keys()],
    findings: notes.map((note) => createFinding("note", note)),
    next: closed.flatMap((site) => [offerPrivateLink(name, site), offerOpening(name, site)]),
  };
}

/** Traffic of a site in the last ten minutes and at the same time yesterday, its use of the storage, and its mail. */
export async function describeSiteActivity(context: PlanContext, cluster: Cluster, site: ServedSite) {
  const to = context.services.clock.now();
  const from = (Math.floor(to / minuteMs) - shownMinutes + 1) * minuteMs;
  const [today, yesterday, storage, mail] = await Promise.all([
    readTraffic(context, cluster, site, { from, to }, "sums"),
    readTraffic(context, cluster, site, { from: from - dayMs, to: to - dayMs }, "sums"),
    describeStorage(context, cluster, site),
    describeMail(context, cluster, site),
  ]);

  const drawing: TrafficDrawing = {
    kind: "traffic",
    site: site.name,
    from,
    to,
    today: toPoints(today.traffic, from),
    yesterday: toPoints(yesterday.traffic, from - dayMs),
  };

  const { refused, turnedAway } = today.traffic;
  const notes = listTrafficNotes({ ...today.traffic, oneIn: Math.max(today.traffic.oneIn, yesterday.traffic.oneIn) });
  const limits = refused === 0 ? [] : [`Rate limits refused about ${refused} requests, which the table leaves out.`];

  const { requests, errors, medianMs, p95Ms } = totalTraffic(today.traffic.minutes);
  const failed = requests === 0 ? "" : `, of which ${errors === 0 ? "none" : errors} failed`;

  const logs = `/site logs ${cluster.blueprint.name} ${site.name}`;
  const next = [{ command: `${logs} slow`, label: "What is slow?" }];
  if (errors > 0) next.push({ command: `${logs} errors`, label: "Show the errors" });

  return {
    answer: `${site.name} had ${pluralize(requests, "request")} in the last ten minutes${failed}${mentionTurnedAway(turnedAway)}`,
    findings: today.findings,
    table: createTable(today.traffic, yesterday.traffic),
    lines: [...notes, ...limits, ...storage, mail],
    drawing,
    next,
    traffic: { requests, errors, medianMs, p95Ms },
  };
}

function toPoints({ minutes }: Traffic, from: number): TrafficDrawing["today"] {
  return Array.from({ length: shownMinutes }, (_, index) => {
    const minute = minutes.filter(({ at }) => at === from + index * minuteMs);
    const { requests, errors, p95Ms } = totalTraffic(minute);
    return { requests, errors, p95Ms };
  });
}

function createTable(today: Traffic, yesterday: Traffic): Table {
  const days = [today, yesterday].map(({ minutes, visitors, cached }) => ({
    ...totalTraffic(minutes),
    visitors,
    cached,
  }));
  const formatOptionalLatency = (ms: number | null) => (ms === null ? "–" : formatLatency(ms));
  const rows = [
    ["requests", ...days.map(({ requests }) => String(requests))],
    ["clients", ...days.map(({ visitors }) => String(visitors))],
    ["errors (5xx)", ...days.map(({ errors }) => String(errors))],
    ["cache hits", ...days.map(({ cached }) => String(cached))],
    ["median time", ...days.map(({ medianMs }) => formatOptionalLatency(medianMs))],
    ["95th percentile", ...days.map(({ p95Ms }) => formatOptionalLatency(p95Ms))],
  ];
  const card = { columns: ["", "last 10 min", "24 h earlier"], rows };
  return { columns: ["", "last ten minutes", "yesterday"], rows, card };
}

async function describeStorage(context: PlanContext, cluster: Cluster, { key }: ServedSite): Promise<string[]> {
  const site = cluster.blueprint.sites.find(({ name }) => name === key);
  if (site === undefined) return [];

  const { values } = await collectFromRole(context, cluster, "nfs", siteUsage(key, filesOnStorage(site)));
  const usage = values.find((value) => value !== null);
  if (usage === undefined) return [await describeQuotaUse(context, cluster, site.name)];

  const usedBytes = sumOf(Object.values(usage), (bytes) => bytes);
  const capacityBytes = cluster.blueprint.storageMb * 2 ** 20;
  const summary = `Storage: ${formatSize(usedBytes)} of the cluster's ${formatSize(capacityBytes)}`;
  const details = Object.entries(usage)
    .filter(([, bytes]) => bytes >= minListedBytes)
    .map(([use, bytes]) => `${use} ${formatSize(bytes)}`);
  return [details.length === 0 ? `${summary}.` : `${summary} (${details.join(", ")}).`];
}

/** Very many files cannot be summed up in time, but the quota keeps a total. */
async function describeQuotaUse(context: PlanContext, cluster: Cluster, name: string): Promise<string> {
  const { values } = await collectFromRole(context, cluster, "nfs", siteShares);
  const share = values.flat().find(({ site }) => site === name);
  if (share === undefined) return "Storage: unknown, because no storage node reported it in time.";

  const used = formatSize(share.usedMb * 2 ** 20);
  const capacity = formatSize(cluster.blueprint.storageMb * 2 ** 20);
  return `Storage: ${used} of the cluster's ${capacity}, without releases and safety copies.`;
}

async function describeMail(context: PlanContext, cluster: Cluster, site: ServedSite): Promise<string> {
  if (cluster.blueprint.mail === undefined) {
    return "Mail: none can be sent, because the cluster has no “mail” in nonet.yaml.";
  }

  const { values } = await collectFromRole(context, cluster, "web", mailQueue);
  const entries = values.flatMap(({ mails }) => mails).filter((entry) => entry.site === site.key);
  const backlog = (["waiting", "held", "refused"] as const).flatMap((state) => {
    const count = sumOf(entries, (entry) => (entry.state === state ? entry.count : 0));
    return count === 0 ? [] : [`${count} ${state}`];
  });

  const summary = `Mail: from ${site.sender}, ${site.hourlyMails} an hour at most`;
  return backlog.length === 0 ? `${summary}.` : `${summary}; ${backlog.join(", ")}.`;
}
