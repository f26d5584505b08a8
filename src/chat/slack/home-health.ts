import { summarizeHealth, type Health, type HealthLevel } from "#core/monitoring/health.ts";
import { asDateTime, asTime } from "#core/util/spans.ts";
import { compose, type Text } from "#core/util/text.ts";
import { sanitizeLine } from "#render/message/text.ts";

export const healthMarks: Readonly<Record<HealthLevel, string>> = {
  critical: "✗",
  warning: "!",
  unknown: "·",
  healthy: "✓",
};

/** `healthy, checked at 14:05 UTC`. The tab stays as it is until it is opened again, so it gives a time rather than an age. */
export function describeHealth(health: Health): Text {
  const { observedAt, isStale } = health;
  const summary = sanitizeLine(summarizeHealth(health), 300);
  if (observedAt === null) return summary;
  return isStale
    ? compose`${summary}, last checked at ${asDateTime(observedAt)}`
    : compose`${summary}, checked at ${asTime(observedAt)}`;
}
