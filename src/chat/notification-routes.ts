import { TimeOfDay, Timezone, isWithin } from "#core/util/hours.ts";
import { z } from "zod";
import { Name } from "#auth/principals.ts";
import type { ChatSettings } from "./settings.ts";
import { listNames, type AccessConfig, type ConfigProblem, findUnknownName } from "#auth/access-config.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { Duration } from "#core/util/duration.ts";
import {
  isAtLeast,
  severities,
  topics,
  type Call,
  type RoutingKey,
  type QuietHours,
  type ReportChannel,
  type Route,
} from "#core/monitoring/notice.ts";

/** Hours during which less severe notices are held back. */
const Quiet = z
  .strictObject({
    from: TimeOfDay.meta({ description: "Start of the quiet hours.", examples: ["22:00"] }),
    to: TimeOfDay.meta({ description: "End of the quiet hours.", examples: ["07:00"] }),
    timezone: Timezone.default("UTC").meta({
      description: "Time zone of the quiet hours.",
      examples: ["Europe/Berlin"],
    }),
    below: z.enum(["warning", "critical"]).default("critical").describe("Notices below this severity are held back."),
  })
  .refine(({ from, to }) => from !== to, "quiet hours cannot start and end at the same time");

/** Who is called next. */
const Then = z.strictObject({
  after: Duration.meta({
    description: "How long the people in `mention` have to acknowledge a critical notice.",
    examples: ["10m"],
  }),
  mention: z
    .array(Name)
    .min(1)
    .meta({ description: "People to mention after that time.", examples: [["alice"]] }),
});

/** A channel that receives notices. */
const Notify = z.strictObject({
  channel: Name.meta({ description: "Name of a channel from `channels`.", examples: ["ops"] }),
  on: z
    .array(z.enum([...topics, "report"]))
    .min(1)
    .meta({
      description:
        "Alerts (`watch`), failed runs (`failed`), all runs (`ended`), break-glass (`glass`), the audit log's daily hash (`audit`), the [monthly report](bot/reports.md#monthly-report) (`report`).",
      examples: [["failed", "glass", "audit", "watch"]],
    }),
  severity: z.enum(severities).default("info").describe("Minimum severity."),
  clusters: z
    .array(ClusterName)
    .min(1)
    .meta({ description: "Only notices about these clusters.", examples: [["prod"]] })
    .optional(),
  timezone: Timezone.meta({
    description: "Time zone of the monthly report. Default: that of the bot.",
    examples: ["Europe/Berlin"],
  }).optional(),
  quiet: Quiet.describe("Quiet hours, during which less severe notices are held back.").optional(),
  mention: z
    .array(Name)
    .default([])
    .meta({
      description: "People to mention in critical notices, so that their phones ring.",
      examples: [["alice"]],
    }),
  page: z
    .enum(["warning", "critical", "never"])
    .default("critical")
    .describe(
      "Minimum severity that opens an incident in [PagerDuty](bot/notifications.md#pagerduty), if it is set up.",
    ),
  // oxlint-disable-next-line unicorn/no-thenable -- it holds no function, so nothing takes it for a promise
  then: Then.describe("Escalation: who is mentioned next if nobody acknowledges a critical notice.").optional(),
});
type Notify = z.infer<typeof Notify>;

/** The part of `nonet.yaml` about notices. */
export const NotifyConfig = {
  notify: z
    .array(Notify)
    .describe(
      "Which channels get which [notices](bot/notifications.md#notices). A channel may have several entries. If omitted, each channel in `channels` gets the alerts of its clusters; `[]` sends nothing.",
    ),
};

/** What a file without `notify` means: alerts go wherever their cluster may be changed, and wake nobody. */
export const listDefaultEntries = ({ channels }: Pick<AccessConfig, "channels">): Notify[] =>
  channels
    .filter(({ clusters }) => clusters?.length !== 0)
    .map(({ name, clusters }) => Notify.parse({ channel: name, on: ["watch"], clusters, page: "never" }));

export interface NotifySettings {
  readonly notify: readonly Notify[];
  readonly accessConfig: Pick<AccessConfig, "channels" | "people">;
  readonly chat?: Pick<ChatSettings, "pagerduty">;
}

/** The chats, with the key that holds their ids in the configuration. */
export const platforms = [
  { via: "slack", name: "Slack" },
  { via: "discord", name: "Discord" },
] as const;

/** Reports channels and people in `notify` that the configuration does not define. */
export function findUnknownTargets(notify: readonly Notify[], { channels, people }: AccessConfig): ConfigProblem[] {
  const findUnknownPeople = (names: readonly string[], ...path: ConfigProblem["path"]) =>
    names.flatMap((name, index) => findUnknownName("person", [...path, index], name, listNames(people)));
  return notify.flatMap(({ channel, mention, then }, at) => [
    ...findUnknownName("channel", ["notify", at, "channel"], channel, listNames(channels)),
    ...findUnknownPeople(mention, "notify", at, "mention"),
    ...findUnknownPeople(then?.mention ?? [], "notify", at, "then", "mention"),
  ]);
}

/** The channels that receive a notice, on every platform. Consoles receive all notices. `at` is in milliseconds since 1970. */
export function routesFor({ notify, accessConfig, chat }: NotifySettings, notice: RoutingKey, at: number): Route[] {
  const matching = notify.filter((entry) => matches(entry, notice));
  const inChannels = [...Map.groupBy(matching, ({ channel }) => channel)].flatMap(([channel, entries]) => {
    const quiet = quietHoursOf(entries, notice, at);
    const calls = listCalls(entries);
    return channelRefsOf(accessConfig, channel).map((channelRef) => ({ channelRef, quiet, calls }));
  });
  const paging = matching.filter(({ page }) => page !== "never" && isAtLeast(notice.severity, page));
  const pages = chat?.pagerduty != null && paging.length > 0;
  return [
    // The daily hash of the audit log is for a place that keeps it.
    ...(notice.topic === "audit" ? [] : [{ channelRef: "console", quiet: null, calls: [] }]),
    ...(pages ? [{ channelRef: "pagerduty", quiet: quietHoursOf(paging, notice, at), calls: [] }] : []),
    ...inChannels,
  ];
}

/** The channels that get the monthly report of a cluster, without those that have quiet hours at that time. */
export function listReportChannels(
  { notify, accessConfig }: NotifySettings,
  cluster: string,
  at: number,
): ReportChannel[] {
  const allows = ({ clusters }: { readonly clusters?: readonly string[] | undefined }) =>
    clusters?.includes(cluster) ?? true;
  return notify
    .filter((entry) => entry.on.includes("report") && allows(entry))
    .filter(({ channel }) => accessConfig.channels.filter(({ name }) => name === channel).every(allows))
    .filter(({ quiet }) => quiet === undefined || !isWithin(quiet, at))
    .map(({ channel, timezone }) => ({ name: channel, channelRefs: channelRefsOf(accessConfig, channel), timezone }));
}

/** A notice is held back only if every matching entry does so. */
function quietHoursOf(entries: readonly Notify[], notice: RoutingKey, at: number): QuietHours | null {
  const active = entries.flatMap(({ quiet }) => (quiet && isHeldBack(quiet, notice, at) ? [quiet] : []));
  return active.length === entries.length ? (active[0] ?? null) : null;
}

/** Whom these entries call, soonest first. */
function listCalls(entries: readonly Notify[]): Call[] {
  const calls = entries.flatMap(({ mention, then }) => [
    ...(mention.length === 0 ? [] : [{ afterMs: 0, people: mention }]),
    ...(then === undefined ? [] : [{ afterMs: then.after, people: then.mention }]),
  ]);
  const byTime = [...Map.groupBy(calls, ({ afterMs }) => afterMs)].toSorted(([one], [other]) => one - other);
  return byTime.map(([afterMs, same]) => ({ afterMs, people: [...new Set(same.flatMap(({ people }) => people))] }));
}

function matches({ on, severity, clusters }: Notify, notice: RoutingKey): boolean {
  const { topic, cluster } = notice;
  // A failed run is also an ended run.
  const hasTopic = on.some((each) => each === topic || (each === "ended" && topic === "failed"));
  const hasCluster = clusters === undefined || cluster === null || clusters.some((each) => each === cluster);
  return hasTopic && hasCluster && isAtLeast(notice.severity, severity);
}

function channelRefsOf({ channels }: NotifySettings["accessConfig"], channel: string): string[] {
  return channels
    .filter(({ name }) => name === channel)
    .flatMap((found) => platforms.flatMap(({ via }) => (found[via] === undefined ? [] : [`${via}:${found[via]}`])));
}

const isHeldBack = (quiet: z.infer<typeof Quiet>, { severity }: RoutingKey, at: number): boolean =>
  !isAtLeast(severity, quiet.below) && isWithin(quiet, at);
