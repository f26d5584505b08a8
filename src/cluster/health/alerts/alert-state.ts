import { listCauses } from "./consequences.ts";
import { isAtLeast, type Severity } from "#core/monitoring/notice.ts";
import { matchesKeyPrefix } from "#core/monitoring/monitoring.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import type { Alert, CheckResult } from "#cluster/observation/alert.ts";

/** An alert flaps when it begins this often within `flapMs`. */
const flapTimes = 3;
/**
 * The window in which the onsets of an alert count towards flapping, in milliseconds. It covers a resource that
 * Pacemaker recovers every ten minutes, its usual failure timeout.
 */
export const flapMs = 30 * minuteMs;
/**
 * Milliseconds without a change after which an alert no longer flaps; longer than Pacemaker's failure timeout of ten
 * minutes.
 */
export const stableMs = 15 * minuteMs;

/** State of an alert between two check rounds; plain JSON, stored. Times are milliseconds since 1970. */
export interface AlertState {
  readonly alert: Alert;
  /** Whether the alert has been confirmed, and has not ended since. */
  readonly open: boolean;
  /** When the alert last began. */
  readonly since: number;
  /** The number of consecutive check rounds whose result contradicts `open`. */
  readonly against: number;
  /** The problem is present, but the alert is held back because a run that is changing the cluster explains it. */
  readonly held: boolean;
  /** When the alert last opened or ended. */
  readonly changedAt: number;
  /** When a check round last found the problem. */
  readonly seenAt?: number;
  /** The times at which the alert began within the last `flapMs`. */
  readonly onsets: readonly number[];
  readonly flaps: boolean;
  /** What users were last told of the alert; `null` before it is reported, and after its end is reported. */
  readonly told: { readonly severity: Severity; readonly flaps: boolean; readonly cause?: string } | null;
}

/** Alert states of a cluster, by key. */
export type AlertStates = Readonly<Record<string, AlertState>>;

/** A notification to send: an alert is raised or resolved. */
export type AlertTransition =
  | { readonly kind: "raise"; readonly alert: Alert; readonly since: number }
  | { readonly kind: "resolve"; readonly alert: Alert; readonly since: number; readonly until: number };

/** Circumstances of a check round. */
export interface CheckContext {
  /** Milliseconds since 1970. */
  readonly now: number;
  /** Whether a run is changing the cluster, which explains most alerts. */
  readonly explained: boolean;
  /** When the last run ended, which may have repaired any alert. */
  readonly lastRunEnd?: number;
  /** Whether an alert is muted. */
  readonly muted: (key: string) => boolean;
  /** Whether an alert ends although its own check is incomplete. */
  readonly isOver?: (alert: Alert) => boolean;
}

/**
 * Updates alert states with the results of a check round. Each alert is reported once, flapping ones once as flapping. An
 * unknown result neither raises nor resolves an alert. Muted alerts, and those that a run explains, are reported afterwards if
 * they are still present.
 */
export function updateAlerts(
  states: AlertStates,
  { alerts, unknown }: CheckResult,
  context: CheckContext,
): { readonly memory: AlertStates; readonly transitions: readonly AlertTransition[] } {
  const current = new Map(alerts.map((alert) => [alert.key, alert]));
  const transitions: AlertTransition[] = [];
  const next: Record<string, AlertState> = {};
  const mutedCauses = [...alerts, ...activeAlerts(states).map(({ alert }) => alert)].filter(({ key }) =>
    context.muted(key),
  );
  for (const key of new Set([...Object.keys(states), ...current.keys()])) {
    const before = states[key];
    const alert = current.get(key);
    const isUnknown = alert === undefined && unknown.some((prefix) => matchesKeyPrefix(prefix, key));
    if (before !== undefined && isUnknown && context.isOver?.(before.alert) !== true) {
      next[key] = before;
      continue;
    }
    const now = updateState(before, alert, context);
    const isCovered = now?.open === true && listCauses(now.alert, mutedCauses, "follows").length > 0;
    const [after, transition] = now === undefined || isCovered ? [now] : report(now, alert !== undefined, context);
    if (transition !== undefined) transitions.push(transition);
    if (after !== undefined && !isExpired(after, context.now)) next[key] = after;
  }
  return { memory: next, transitions };
}

export const activeAlerts = (states: AlertStates): AlertState[] => Object.values(states).filter(({ open }) => open);

function updateState(
  stored: AlertState | undefined,
  alert: Alert | undefined,
  { now, explained, lastRunEnd = 0 }: CheckContext,
): AlertState | undefined {
  // An alert that returns after a run does not count as flapping: the repair has failed, and users must be told.
  const isRepaired = stored !== undefined && stored.onsets.every((at) => at < lastRunEnd);
  const before = isRepaired ? { ...stored, flaps: false, onsets: [] } : stored;
  if (alert !== undefined) {
    const known = before ?? { ...fresh, alert, since: now, changedAt: now };
    if (known.open) return endFlapping({ ...known, alert, against: 0, seenAt: now }, now);
    const isNew = known.against === 0 && !known.held;
    const confirmations = alert.confirmations ?? 1;
    // Rounds during a run that explains the alert do not confirm it.
    const held = explained && alert.always === undefined;
    const against = held ? known.against : known.against + 1;
    const suspected = { ...known, alert, since: isNew ? now : known.since, against, held };
    if (held) return suspected;
    return against < confirmations ? suspected : openAlert(suspected, now);
  }
  if (before === undefined || !before.open) return before && endFlapping({ ...before, against: 0, held: false }, now);
  const against = before.against + 1;
  // An end that a run has brought about needs no confirmation.
  const isExpected = (before.seenAt ?? before.changedAt) <= lastRunEnd;
  if (!isExpected && against < (before.alert.confirmations ?? 1)) return { ...before, against };
  return { ...before, open: false, against: 0, changedAt: now };
}

const fresh = { open: false, against: 0, held: false, onsets: [], flaps: false, told: null } as const;

function openAlert(known: AlertState, now: number): AlertState {
  const onsets = [...known.onsets.filter((at) => now - at < flapMs), known.since];
  const flaps = known.flaps || onsets.length >= flapTimes;
  return {
    ...known,
    open: true,
    against: 0,
    changedAt: now,
    seenAt: now,
    onsets,
    flaps,
  };
}

/** Ends flapping after `stableMs` without a change. */
const endFlapping = (known: AlertState, now: number): AlertState =>
  known.flaps && now - known.changedAt >= stableMs ? { ...known, flaps: false, onsets: [] } : known;

function report(
  now: AlertState,
  isPresent: boolean,
  { explained, muted }: CheckContext,
): [AlertState, AlertTransition | undefined] {
  const { alert, open, flaps, told, since, changedAt } = now;
  if (!open) {
    if (told === null || flaps) return [now, undefined];
    return [
      { ...now, told: null },
      { kind: "resolve", alert, since, until: changedAt },
    ];
  }
  if (!isPresent || muted(alert.key) || (explained && alert.always === undefined)) return [now, undefined];
  const isReported =
    told !== null && told.flaps === flaps && told.cause === alert.cause && isAtLeast(told.severity, alert.severity);
  if (isReported) return [now, undefined];
  const severity = told !== null && isAtLeast(told.severity, alert.severity) ? told.severity : alert.severity;
  return [
    { ...now, told: { severity, flaps, ...(alert.cause !== undefined && { cause: alert.cause }) } },
    { kind: "raise", alert: describeState(now), since: flaps ? (now.onsets[0] ?? since) : since },
  ];
}

/** `flapping: 3 times in 12 min` */
export function describeFlapping({ onsets, changedAt }: AlertState): string {
  const [first = changedAt] = onsets;
  return `flapping: ${onsets.length} times in ${Math.max(1, Math.round((changedAt - first) / minuteMs))} min`;
}

/** Returns the alert, with a note in its title and text if it is flapping. */
export function describeState(state: AlertState): Alert {
  const { alert, flaps } = state;
  if (!flaps) return alert;
  return {
    ...alert,
    title: `${alert.title} (${describeFlapping(state)})`,
    text: compose`${alert.text} The next message follows after ${stableMs / minuteMs} minutes without a change.`,
  };
}

/** Whether the state can be deleted: nothing is left to report, and no onset counts for flapping. */
const isExpired = ({ open, against, held, told, onsets }: AlertState, now: number): boolean =>
  !open && !held && against === 0 && told === null && onsets.every((at) => now - at >= flapMs);
