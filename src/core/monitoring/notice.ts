import type { DailyHours } from "../util/hours.ts";
import type { CardAction, SuggestedCommand } from "../command/action.ts";
import type { ChannelRef } from "../command/channel-ref.ts";
import { formatDuration, formatUtcTime } from "../util/format.ts";
import type { Json } from "../util/json.ts";
import { plainText, toPlain, type Text } from "../util/text.ts";
import type { Table } from "../cards/table.ts";

/** Subjects of notifications: finished runs, failed runs, break-glass approvals, audit log hashes, monitoring alerts. */
export const topics = ["ended", "failed", "glass", "audit", "watch"] as const;
type Topic = (typeof topics)[number];

/** `info` needs no action, `warning` can wait for working hours, `critical` pages people. */
export const severities = ["info", "warning", "critical"] as const;
export type Severity = (typeof severities)[number];

/** Whether a severity reaches a threshold. */
export const isAtLeast = (severity: Severity, least: Severity): boolean =>
  severities.indexOf(severity) >= severities.indexOf(least);

/** An event to notify people about. */
export interface NoticeInput {
  readonly topic: Topic;
  /** Deduplication key: `failed:build demo`. While a notice with this key is open, a repetition only raises its `count`. */
  readonly key: string;
  readonly severity: Severity;
  readonly cluster: string | null;
  /** Without a full stop: `build demo failed`. */
  readonly title: string;
  /** One or two sentences. */
  readonly text: Text;
  /** Some have a place of their own on the card; see `CardParts`. */
  readonly facts?: readonly (readonly [name: string, value: Text])[];
  /** Buttons of the run's card, shown while the notice is open. */
  readonly actions?: readonly CardAction[];
  /** Suggested commands, shown while the notice is open. */
  readonly next?: readonly SuggestedCommand[];
  /** The person who caused it, who is not notified. */
  readonly actor?: string | null;
  readonly runId?: string | null;
  /** The subject by which channels are chosen, where it is another one than `topic`. */
  readonly audience?: Topic;
  /** Channels get it at once, although it calls nobody. */
  readonly ignoresQuietHours?: boolean;
  /** What has happened since the last reply in its thread. */
  readonly timeline?: string;
}

/** What has become of a notice. That is no repetition. */
export interface NoticeUpdate {
  /** Its key so far. */
  readonly key: string;
  readonly notice: NoticeInput;
  /** It has become worse: it is routed anew, and calls people again if it is critical. */
  readonly escalates: boolean;
  /** Something else has failed. That is a new message: a card that takes the place of the old one if it escalates, else a line. */
  readonly isNews?: boolean;
}

/** How a problem was resolved. */
export interface NoticeResolution extends Pick<NoticeInput, "timeline"> {
  /** Replaces the words and facts of a card that has told one stage after the other. */
  readonly summary?: Pick<NoticeInput, "key" | "title" | "text">;
  /** Added to those of the notice. */
  readonly facts: readonly (readonly [name: string, value: Text])[];
  /** Text to add to the notice. */
  readonly line: string | null;
}

/** A notification with its state. Times are milliseconds since 1970. */
export interface Notice extends Omit<Required<NoticeInput>, "topic" | "audience" | "ignoresQuietHours" | "timeline"> {
  readonly id: string;
  /** A `digest` lists the notices that quiet hours delayed. */
  readonly topic: Topic | "digest";
  readonly table: Table | null;
  /** Number of occurrences. */
  readonly count: number;
  readonly firstAt: number;
  readonly lastAt: number;
  /** Open notices count repetitions; those above `info` need an acknowledgement. */
  readonly open: boolean;
  readonly acknowledgedBy: string | null;
  readonly acknowledgedAt: number | null;
  readonly resolvedAt: number | null;
  /** Version: 1, 2, … */
  readonly seq: number;
}

export type QuietHours = DailyHours;

/** People who are called about a critical notice, unless somebody has acknowledged it by then. */
export interface Call {
  /** Milliseconds after the notice became critical. */
  readonly afterMs: number;
  readonly people: readonly string[];
}

/** A channel that receives a notice. */
export interface Route {
  readonly channelRef: ChannelRef;
  /** The quiet hours that delay delivery now; `null` to deliver immediately. */
  readonly quiet: QuietHours | null;
  /** Whom it calls there, one after the other. */
  readonly calls: readonly Call[];
}

/** A channel that receives the monthly availability report. */
export interface ReportChannel {
  /** Its name in the configuration. */
  readonly name: string;
  readonly channelRefs: readonly ChannelRef[];
  /** In which its months begin; by default, that of the bot. */
  readonly timezone: string | undefined;
}

/** The fields that routes match. */
export type RoutingKey = Pick<Notice, "topic" | "severity" | "cluster">;

/** Whether somebody takes care of a problem of a cluster that still exists. A reviewed break-glass approval is over. */
export const isTaken = ({ topic, severity, cluster, acknowledgedBy, resolvedAt }: Notice): boolean =>
  (topic === "watch" || topic === "failed") &&
  severity !== "info" &&
  cluster !== null &&
  acknowledgedBy !== null &&
  resolvedAt === null;

/** `#ops in Slack is not accepting messages from Nonet since 03:04 UTC (2 h): That channel is archived.` */
export const describeClosedChannel = ({ title, text, firstAt }: Notice, now: number): string =>
  `${title} since ${formatUtcTime(firstAt)} (${formatDuration(now - firstAt)}): ${plainText(text)}`;

/** Finds and acknowledges notices. */
export interface Notices {
  /** Unacknowledged notices, oldest first. */
  open(): Promise<readonly Notice[]>;
  /** Alerts that somebody takes care of, oldest first. */
  taken(): Promise<readonly Notice[]>;
  /** Says of each channel that takes no messages since when, and why; oldest first. */
  closedChannels(): Promise<readonly Notice[]>;
  /** A few notices whose id begins with this. */
  beginning(id: string): Promise<readonly Notice[]>;
  /** The notice that a chat message shows. */
  under(message: { readonly channelRef: ChannelRef; readonly messageId: string }): Promise<Notice | undefined>;
  /**
   * Acknowledges a notice; for a break-glass approval this is the review.
   * @throws OpsError `no_such_notice`, `not_open` or `own_review`.
   */
  acknowledge(id: string, actor: string): Promise<Notice>;
}

/** Whether a notice waits for somebody, somebody takes care of it, or it is over. */
export function stageOf(notice: Notice): "open" | "taken" | "over" {
  if (notice.open && notice.severity !== "info") return "open";
  return isTaken(notice) ? "taken" : "over";
}

/** A notice as `--json` output. */
export const noticeToJson = ({ id, key, topic, severity, cluster, title, count, next }: Notice): Json => ({
  id,
  key,
  topic,
  severity,
  cluster,
  title,
  count,
  next: next.map(({ command }) => command),
});

/** Why a notice has ended although its problem may not have: `alice drained db2`. */
export const findClosingReason = ({ facts }: Notice): string | undefined =>
  new Map(toPlain(facts)).get("closed because");

/** The first of its commands that does more than mute it. */
export const findHelpfulCommand = ({ next }: Notice): SuggestedCommand | undefined =>
  next.find(({ command }) => !command.startsWith("/notices "));
