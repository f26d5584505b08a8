import { expect, it } from "vitest";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import type { AlertState } from "#cluster/health/alerts/alert-state.ts";
import { createAlert, type Alert } from "#cluster/observation/alert.ts";
import { decideMessage, fingerprintCard, type Situation } from "#monitor/decide-message.ts";
import type { IncidentCard } from "#monitor/incident-card.ts";
import { beginIncident, type IncidentState } from "#monitor/incident-state.ts";

const now = 600_000;
const alert = createAlert("memory", { node: "web1" }, { title: "web1 has 40 of 2000 MB of memory available" });
const card: IncidentCard = { ...alert, headline: "web1 is low on memory", impact: "The site is up.", wait: null };
const shown = { urgency: "warning", wait: null, ...fingerprintCard(card), at: 0 } as const;
const toState = (one: Alert) => ({ alert: one, open: true, told: { severity: one.severity } }) as AlertState;
const critical = [toState({ ...alert, severity: "critical" })];
const news = { key: "oom web1", known: [alert.key], severity: "warning" } as const;
const otherFigure = { ...card, title: "web1 has 30 of 2000 MB of memory available" };

it.each<[string, string, Partial<IncidentState>, Partial<Situation>]>([
  ["none", "unchanged", {}, {}],
  ["new", "first report", { shown: null }, {}],
  ["new", "more urgent", {}, { states: critical }],
  ["edit", "alerts changed", { changedAt: now }, { states: critical, isMuted: true }],
  ["new", "serious new fault", { news }, {}],
  ["new", "minor new fault", { news, shown: { ...shown, urgency: "critical" } }, { states: critical }],
  ["edit", "alerts changed", { news, changedAt: now }, { isMuted: true }],
  ["edit", "next step changed", { shown: { ...shown, at: now } }, { card: { ...card, wait: "return" } }],
  ["edit", "wording changed", {}, { card: otherFigure }],
  ["none", "unchanged", { shown: { ...shown, at: now - 59_000 } }, { card: otherFigure }],
  ["new", "over", { members: [] }, { states: [] }],
  ["none", "unchanged", { members: [] }, { states: [], hasUnconfirmed: true }],
])("the message is “%s” with the reason “%s” (%#)", (message, reason, ofIncident, rest) => {
  const situation: Situation = {
    observation: { cluster: aCluster(), observations: [], provider: { known: false, why: "not asked" } },
    incident: { ...beginIncident(alert, 0, 0), shown, ...ofIncident },
    states: [toState(alert)],
    card,
    isMuted: false,
    hasUnconfirmed: false,
    now,
    ...rest,
  };
  expect(decideMessage(situation)).toEqual({ message, reason });
});
