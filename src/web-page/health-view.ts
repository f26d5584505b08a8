import { html, nothing, type TemplateResult } from "lit-html";
import type { Health, HealthLevel } from "../core/monitoring/health.ts";
import { now } from "./model.ts";
import { formatAgo } from "./time.ts";

/** The class that gives a card, a verdict or a mark the colour of a level. */
export const healthClasses: Readonly<Record<HealthLevel, string>> = {
  critical: "failed",
  warning: "asking",
  unknown: "waiting",
  healthy: "done",
};

const symbols: Readonly<Record<HealthLevel, string>> = { critical: "✗", warning: "!", unknown: "?", healthy: "✓" };

/** A level as a symbol, with text for screen readers. */
export const healthMark = (level: HealthLevel): TemplateResult =>
  html`<span class="mark ${healthClasses[level]}"
    ><span aria-hidden="true">${symbols[level]}</span><span class="unseen">${level}</span></span
  >`;

/** The reasons that are listed below the worst one; the others are counted. */
const maxFurtherReasons = 3;

/** The level with its worst reason, and the next reasons below it. */
export function healthView({ level, reasons: [worst, ...others] }: Health): TemplateResult {
  const verdict = worst === undefined ? level : `${level}: ${worst.text}`;
  const further = others.slice(0, maxFurtherReasons).map(({ text }) => text);
  const rest = others.length > maxFurtherReasons ? [`and ${others.length - maxFurtherReasons} more`] : [];
  return html`<p class="verdict ${healthClasses[level]}">${verdict}</p>
    ${others.length === 0 ? nothing : html`<p>Also: ${[...further, ...rest].join("; ")}.</p>`}`;
}

/** `checked just now`; empty before the first check. */
export function describeAge({ observedAt, isStale }: Health): string {
  if (observedAt === null) return "";
  return `${isStale ? "last checked" : "checked"} ${formatAgo(now() - observedAt)}`;
}

const ranks: Readonly<Record<HealthLevel, number>> = { critical: 0, warning: 1, unknown: 2, healthy: 3 };

/** Sites or clusters with the worst health first, and otherwise in their order. */
export const sortByHealth = <T extends { readonly health: Health }>(items: readonly T[]): T[] =>
  items.toSorted((a, b) => ranks[a.health.level] - ranks[b.health.level]);
