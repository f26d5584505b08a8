import { stageOf, type Notice } from "#core/monitoring/notice.ts";
import { sanitizeText, truncate } from "#render/message/text.ts";
import { plainText } from "#core/util/text.ts";

/** Characters that PagerDuty takes of a summary. */
const maxSummary = 1024;
/** Characters of each detail: PagerDuty takes 512 KB in all. */
const maxDetail = 4000;

/** A link below an incident. */
export interface NoticeLink {
  readonly href: string;
  readonly text: string;
}

/** An event as the Events API v2 takes it, without the key of the integration. */
export interface PagerDutyEvent {
  readonly event_action: "trigger" | "acknowledge" | "resolve";
  /** Events with the same key are about one incident. */
  readonly dedup_key: string;
  readonly payload?: object;
  readonly links?: readonly NoticeLink[];
  readonly client?: string;
}

/** What PagerDuty is told of a notice as it is now. The links are only shown with the first event. */
export function toPagerDutyEvent(notice: Notice, links: readonly NoticeLink[]): PagerDutyEvent {
  const { id, title, text, severity, topic, cluster, firstAt, facts, next } = notice;
  const stage = stageOf(notice);
  if (stage !== "open") return { event_action: stage === "taken" ? "acknowledge" : "resolve", dedup_key: id };
  const commands = next.flatMap(({ command }) => (command.startsWith("/notices ") ? [] : [command]));
  const details = [["what", text] as const, ...facts, ["next step", commands.join("\n")] as const];
  return {
    event_action: "trigger",
    dedup_key: id,
    payload: {
      summary: truncate(sanitizeText(title), maxSummary),
      source: cluster ?? "nonet",
      severity,
      timestamp: new Date(firstAt).toISOString(),
      class: topic,
      custom_details: Object.fromEntries(
        details.flatMap(([name, value]) =>
          value === "" ? [] : [[name, truncate(sanitizeText(plainText(value)), maxDetail)]],
        ),
      ),
    },
    links,
    client: "Nonet",
  };
}
