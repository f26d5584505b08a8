import type { AuditEntry } from "#core/run/audit.ts";
import { sha256 } from "#core/util/hash.ts";
import type { Json } from "#core/util/json.ts";
import { plainText } from "#core/util/text.ts";
import type { RunEventBody } from "#core/run/run-events.ts";
import { describePlan } from "#core/run/plan.ts";

interface AuditedRun {
  readonly runId: string;
  readonly cluster: string | null;
  /** Who started it. */
  readonly actor: string;
}

/**
 * The audit entry of a journal event: its main fields and a digest of `json`, the event as it is stored. `undefined` for
 * events that neither decide nor finish anything.
 */
export function toAuditEntry(event: RunEventBody, json: string, run: AuditedRun): AuditEntry | undefined {
  const fields = auditedFields(event);
  if (fields === undefined) return undefined;
  const actor = "actor" in event ? event.actor : run.actor;
  const digest = sha256(json);
  return { kind: event.kind, actor, cluster: run.cluster, data: { run: run.runId, ...fields, digest } };
}

function auditedFields(event: RunEventBody): Readonly<Record<string, Json>> | undefined {
  switch (event.kind) {
    case "run.waiting":
    case "step.started":
    case "step.said":
    case "clock.jumped":
      return undefined;
    case "run.queued": {
      const { playbook, version, input, risk, agent } = event;
      return { playbook, version, input, risk, ...(agent && { agent: { ...agent } }) };
    }
    case "run.started":
      return { resumed: event.resumed };
    case "run.finished": {
      const { outcome, result, failure, changed } = event;
      return { outcome, sentence: failure?.message ?? plainText(result?.verdict ?? ""), changed };
    }
    case "step.finished":
      return { step: event.name, sentence: plainText(event.sentence), changed: event.changed };
    case "step.failed":
      return { step: event.name, sentence: event.failure.message, code: event.failure.code };
    case "approval.requested": {
      const { id, hash, plan, question } = event.approval;
      return { approval: id, hash, sentence: plan === null ? (question?.question ?? "") : describePlan(plan) };
    }
    case "approval.decided":
      return { approval: event.id, verdict: event.verdict };
    case "approval.voted":
      return { approval: event.id, typed: event.typed, via: event.via };
    case "approval.refused":
      return { approval: event.id, why: event.why, reason: event.reason };
    case "glass.broken":
      return {
        approval: event.id,
        review: event.review,
        reason: event.reason,
        ...(event.login === undefined ? {} : { login: event.login }),
      };
    case "glass.acknowledged":
      return { review: event.review };
    case "run.stopping":
      return {};
  }
}
