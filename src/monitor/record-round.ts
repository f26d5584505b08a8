import { activeAlerts, type AlertStates } from "#cluster/health/alerts/alert-state.ts";
import { metricSamples, sampleMonitoringBreak, stateSamples } from "#cluster/health/alerts/metrics.ts";
import { describeTopology } from "#cluster/health/consistency/drawing.ts";
import { listObservedProblems } from "#cluster/health/consistency/problems.ts";
import { clusterConsistency } from "#cluster/health/consistency/rows.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import type { CheckStates } from "#cluster/observation/periodic-check.ts";
import { findDefinition, hasTrait, identifyAlert } from "#core/monitoring/alert-kinds.ts";
import type { MetricSample } from "#core/monitoring/metric-history.ts";
import type { ActiveAlert, CheckRoundRecord, ClusterSnapshot } from "#core/monitoring/monitoring.ts";
import type { Json } from "#core/util/json.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { moveNotice } from "./alert-notices.ts";
import { listRechecks } from "./evaluate-checks.ts";
import type { CheckRoundContext, MonitorState, ResponseTimes } from "./monitor-state.ts";
import { summarizeFeatures } from "./monitored-feature.ts";
import type { NodeAnswer } from "./query-nodes.ts";
import { findRecovery } from "./recovery.ts";
import type { IncidentDecision, ReportedRound } from "./report-incidents.ts";
import { describeOutage } from "./visitor-impact.ts";

export interface CheckRoundResult {
  readonly kept: CheckRoundRecord;
  readonly samples: readonly MetricSample[];
  readonly decisions: readonly IncidentDecision[];
  /** The next round follows at once. */
  readonly isHurried: boolean;
}

/** What the store keeps of a round: the state for the next one, the result for all screens, and the notices. */
export function recordRound(context: CheckRoundContext, round: ReportedRound): CheckRoundResult {
  const { cluster, before, began, now, observation, replies, changes, due, repairs, notices } = round;
  const { name } = cluster.blueprint;
  const outage = describeOutage(observation);
  const state = toNextState(round, outage);
  const rechecks = listRechecks(context.schedules, state, changes);
  const kept: CheckRoundRecord = {
    state: state as unknown as Json,
    round: {
      cluster: name,
      at: now,
      tookMs: now - began,
      nodes: replies.length,
      silent: state.silent,
      explainedBy: round.run?.command ?? null,
      snapshot: state.snapshot,
      checkedSince: Math.min(began, ...rechecks.map((check) => state.schedules[check.name]?.at ?? 0)),
      outage,
      repairs,
      ...summarizeState(context, state),
    },
    states: [...stateSamples(observation), ...sampleMonitoringBreak(Object.values(before.asked), now)],
    ...notices,
    hasNewStanding: state.standing !== before.standing,
    recoveredAt: outage === null ? findRecovery(before, state, changes, now) : undefined,
    raised: [...round.moves.planned.map((move) => moveNotice(name, move, now)), ...notices.raised],
  };
  // The result of a run waits for the rechecks, of which a round takes one.
  const isHurried = state.isUnsure || (due !== undefined && rechecks.length > 0 && !rechecks.includes(due));
  const samples = [...metricSamples(observation, roundTripTimes(replies)), ...round.periodic.samples];
  return { kept, samples, decisions: round.decisions, isHurried };
}

function toNextState(round: ReportedRound, outage: string | null): MonitorState {
  const { before, now, observation, replies, silent, memory, region, regionTrouble } = round;
  const isRegionWell = region.outage?.endedAt !== null && regionTrouble === undefined;
  return {
    alerts: memory,
    homes: round.moves.homes,
    incidents: round.incidents,
    silent,
    isUnsure: round.hasNewSilence || (isRegionWell && isUncertain(memory, silent)),
    snapshot: replies.every(({ tookMs }) => tookMs !== null) ? createSnapshot(observation, now) : before.snapshot,
    losses: round.losses,
    hintedAt: round.hintedAt,
    generation: before.generation,
    regionOutage: region.outage,
    schedules: hastenChecks(round),
    explained: round.run !== undefined,
    siteHealth: round.visitors.health,
    lastRunEnd: round.lastRunEnd,
    standing: JSON.stringify([activeAlerts(memory).map(({ alert }) => alert.key), round.repairs, outage]),
    pace: updateResponseTimes(replies, before),
    asked: { ...before.asked, ...Object.fromEntries(replies.map((one) => [one.observation.node.name, one.askedAt])) },
  };
}

/** What others learn of the monitor's state. */
const summarizeState = (context: CheckRoundContext, { schedules, alerts, losses, siteHealth }: MonitorState) => ({
  schedules: context.schedules.map(({ name, everyMs }) => ({ name, everyMs, at: schedules[name]?.at ?? 0 })),
  open: toActiveAlerts(alerts),
  losses,
  ...summarizeFeatures(context.features, schedules, siteHealth),
});

/** Whether the alert about an unreachable node still needs another confirmation. */
const isUncertain = (memory: AlertStates, silent: readonly string[]): boolean =>
  silent.some((node) => {
    const known = memory[identifyAlert("node gone", { node }).key];
    return known !== undefined && !known.open && !known.held && known.against > 0;
  });

function createSnapshot(observation: ClusterObservation, now: number): ClusterSnapshot {
  const rows = clusterConsistency(observation);
  const drawing = describeTopology(observation, rows, Math.floor(now / minuteMs) * minuteMs);
  return { at: now, problems: listObservedProblems(observation, rows), drawing };
}

/**
 * Makes periodic checks due whose results this round has outdated. A full disk is behind many failures, so it is looked for as soon as
 * one begins or ends. A node that is back may have restarted, which can end any of its alerts.
 */
function hastenChecks({ periodic, transitions, memory, before, silent }: ReportedRound): CheckStates {
  const returned = before.silent.filter((node) => !silent.includes(node));
  const doubted = activeAlerts(memory).filter(({ alert }) => alert.node !== undefined && returned.includes(alert.node));
  const due = [
    ...(transitions.some(({ alert }) => hasTrait(alert, "signOfFullDisk")) ? ["disks"] : []),
    ...doubted.map(({ alert }) => findDefinition(alert).foundBy),
  ];
  return Object.fromEntries(
    Object.entries(periodic.schedules).map(([name, state]) => [name, due.includes(name) ? { ...state, at: 0 } : state]),
  );
}

const roundTripTimes = (replies: readonly NodeAnswer[]): ReadonlyMap<string, number> =>
  new Map(replies.flatMap(({ observation, tookMs }) => (tookMs === null ? [] : [[observation.node.name, tookMs]])));

const updateResponseTimes = (replies: readonly NodeAnswer[], { pace }: MonitorState): ResponseTimes =>
  Object.fromEntries(
    replies.map(({ observation: { node, failure }, tookMs }) => [
      node.name,
      tookMs === null || failure !== null ? (pace[node.name] ?? 0) : tookMs,
    ]),
  );

function toActiveAlerts(memory: AlertStates): ActiveAlert[] {
  return activeAlerts(memory)
    .map(({ alert: { key, severity, title, nodes, next }, since, told }) => ({
      key,
      severity,
      title,
      since,
      told: told !== null,
      ...(nodes && { nodes }),
      ...(next && { next }),
    }))
    .toSorted((a, b) => a.since - b.since);
}
