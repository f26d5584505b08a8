import { chooseTitle, fitsPhone } from "#core/cards/title-width.ts";
import { writeCardParts } from "#core/monitoring/card-parts.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { describeAlone } from "#core/run/approval.ts";
import { composeFailureSummary } from "#core/util/errors.ts";
import type { RunEventBody } from "#core/run/run-events.ts";
import { commandLineOf } from "#core/cards/run-queue-position.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { findManualCommand } from "#core/run/unattended-runs.ts";
import type { Json } from "#core/util/json.ts";
import type { Notice, NoticeInput, Severity } from "#core/monitoring/notice.ts";
import { readView } from "../journal/events.ts";
import { isRefused, resumeAction } from "#core/cards/run-actions.ts";
import { closeEarlierAttempts } from "./failed-runs.ts";
import { markAcknowledged, raiseNotice, resolveNotice, type NoticeContext } from "./raise-notice.ts";
import { describeOutcome } from "../outbox/run-messages.ts";
import { textOrNull, type Sql } from "#store/sql/store.ts";
import type { JournalEntry } from "../outbox/writes.ts";
import { ofAgentAlone } from "../runs/agent-limits.ts";

type FinishedEvent = Extract<RunEventBody, { kind: "run.finished" }>;

/** Raises, resolves and acknowledges the notices that follow from an event of a run. */
export async function raiseNoticesFor(sql: Sql, entry: JournalEntry, context: NoticeContext): Promise<void> {
  const { event } = entry;
  if (event.kind === "glass.broken") await raiseNotice(sql, breakGlassNotice(entry, event), context);
  if (event.kind === "glass.acknowledged") {
    await markAcknowledged(sql, { key: reviewKey(event.review) }, event.actor, context.at);
  }
  if (event.kind !== "run.finished") return;
  if (
    entry.run["agent"] !== null &&
    (await sql.get(`select id from runs where id = ? and ${ofAgentAlone}`, [entry.runId]))
  )
    return;
  if (isSuccess(event)) {
    await resolveNotice(sql, `failed:${describeRun(entry).command}`, context.at);
    await closeEarlierAttempts(sql, entry.run, context.at);
  }
  const view = event.failure === null ? undefined : await readView(sql, entry.runId);
  const wasRefused = view !== undefined && isRefused({ ...view, state: event.outcome, failure: event.failure });
  await raiseNotice(sql, finishedNotice(entry, event, wasRefused), context);
}

const reviewKey = (review: string): string => `glass:${review}`;

/** The id of the review that a break-glass notice asks for; `undefined` for other notices. */
export const reviewIdOf = ({ topic, key }: Notice): string | undefined =>
  topic === "glass" && key.startsWith(reviewKey("")) ? key.slice(reviewKey("").length) : undefined;

function breakGlassNotice(entry: JournalEntry, event: Extract<RunEventBody, { kind: "glass.broken" }>): NoticeInput {
  const { actor, reason, review } = event;
  const { commandLine, cluster } = describeRun(entry);
  return {
    topic: "glass",
    key: reviewKey(review),
    severity: "critical",
    cluster,
    runId: entry.runId,
    actor,
    title: `Break-glass approval by ${describeAlone(event)}`,
    text: `${actor} approved ${commandLine} alone: ${reason}`,
    facts: [
      ["run", shortId(entry.runId)],
      ["review", `/reviews ack ${review}, by another person`],
    ],
  };
}

function finishedNotice(entry: JournalEntry, event: FinishedEvent, wasRefused: boolean): NoticeInput {
  const { command, commandLine, cluster, starter, isOwn } = describeRun(entry);
  const topic = isSuccess(event) ? "ended" : "failed";
  const severity = severityOf(event, String(entry.run["risk"]));
  // A rejected run must not count as a repetition of an earlier failure that is still open.
  const group = topic === "failed" && severity === "info" ? "undone" : topic;
  const canResume =
    topic === "failed" &&
    entry.run["risk"] !== "read" &&
    !isRejected(event) &&
    !isMistake(event) &&
    !isOwn &&
    !wasRefused;
  const end = describeEnd(event);
  const title = `${commandLine}, started by ${starter}, ${end}`;
  const verb = commandLine.split(" ", 2).join(" ");
  const headline = fitsPhone(title) ? undefined : chooseTitle(`${commandLine} ${end}`, `${verb} ${end}`);
  return {
    topic,
    key: `${group}:${command}`,
    severity,
    cluster,
    runId: entry.runId,
    actor: starter,
    title,
    text: event.failure === null ? describeOutcome(event) : composeFailureSummary(event.failure),
    facts: [
      ["run", shortId(entry.runId)],
      ...(event.failure?.state === undefined ? [] : [["state", event.failure.state] as const]),
      ...writeCardParts({ headline, level: topic === "ended" ? event.result?.brief?.level : undefined }),
    ],
    next: suggestedCommands(entry, event),
    // Monitoring has reported what a check finds.
    ...(entry.run["risk"] === "read" && event.outcome === "done" && { audience: "ended" }),
    actions: canResume ? [resumeAction(entry.runId)] : [],
  };
}

/** What helps with the problems that a run found, or else shows why it failed. */
function suggestedCommands({ runId }: JournalEntry, event: FinishedEvent): readonly SuggestedCommand[] {
  const hasProblem = event.outcome === "failed" || (event.outcome === "done" && !isSuccess(event));
  if (!hasProblem) return [];
  return event.result?.next ?? event.failure?.next ?? [{ command: `/runs show ${shortId(runId)}`, label: "Show run" }];
}

/** For the title; the text says more about rejected and cancelled runs. */
function describeEnd(event: FinishedEvent): string {
  if (event.outcome === "failed") return "failed";
  return event.outcome === "done" && !isSuccess(event) ? "ended with problems" : "ended";
}

/**
 * A changing run that does not succeed is a warning; critical if it stopped half-way and its risk was an outage or data
 * loss. Rejected runs, mistakes, runs that only read, and runs cancelled before any change are for information.
 */
function severityOf(event: FinishedEvent, risk: string): Severity {
  if (isSuccess(event) || risk === "read" || isRejected(event) || isMistake(event)) return "info";
  if (event.outcome === "cancelled") return event.changed === 0 ? "info" : "warning";
  return event.changed > 0 && (risk === "outage" || risk === "dataloss") ? "critical" : "warning";
}

const isSuccess = ({ outcome, result }: FinishedEvent): boolean => outcome === "done" && result?.ok !== false;
const isRejected = ({ outcome }: FinishedEvent): boolean => outcome === "rejected" || outcome === "expired";

/** Errors about a typed value that only a node or the backups can check. They concern nobody but who typed it. */
const mistakes: ReadonlySet<string> = new Set([
  "bad_time",
  "booked_already",
  "no_growth",
  "no_heavy_client",
  "no_such_release",
  "same_size",
  "unknown_version",
]);
const isMistake = ({ failure, changed }: FinishedEvent): boolean => changed === 0 && mistakes.has(failure?.code ?? "");

function describeRun({ run }: JournalEntry) {
  const cluster = textOrNull(run["cluster"]);
  const playbook = String(run["playbook"]);
  const input = JSON.parse(String(run["input"])) as Json;
  return {
    // Part of the keys of stored notices.
    command: cluster === null ? playbook : `${playbook} ${cluster}`,
    commandLine: commandLineOf({ playbook, cluster, input }),
    cluster,
    isOwn: findManualCommand({ playbook, input }) !== undefined,
    starter: String(run["actor"]),
  };
}
