import type { Severity } from "#core/monitoring/notice.ts";
import {
  findDefinition,
  identifyAlert,
  type AdvisedKind,
  type AlertKind,
  type PartsOf,
  type AlertSubject,
} from "#core/monitoring/alert-kinds.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Observed } from "#core/cluster/fact.ts";
import type { Finding } from "./finding.ts";
import type { OwnWording } from "./alert-wording.ts";
import type { Text } from "#core/util/text.ts";

/** A problem that is reported when it begins and when it ends. */
export interface Alert extends AlertSubject, OwnWording {
  /** The nodes that the alert is about, if its key names none. */
  readonly nodes?: readonly string[];
  readonly severity: Severity;
  /** The whole finding, without a full stop: `db2 does not replicate`. */
  readonly title: string;
  /** Impact and next step, one or two sentences. */
  readonly text: Text;
  /** A sentence that says when people will be paged. A card that is already critical leaves it out. */
  readonly paging?: string;
  readonly facts?: readonly (readonly [name: string, value: Text])[];
  /** The lines of a diff, in the format of `Card.diff`. */
  readonly diff?: readonly string[];
  /** A command that helps; offered as a button, never run automatically. */
  readonly next?: SuggestedCommand | null;
  /** Further commands, where the user has a choice. */
  readonly more?: readonly SuggestedCommand[];
  /**
   * Identifies the current cause. When it changes, the alert is reported again, because the commands offered before may
   * no longer help.
   */
  readonly cause?: string;
  /** As in `AlertDefinition`. */
  readonly confirmations?: number;
  readonly always?: true;
}

/** What a check says about an alert. What it leaves out comes from the definition of the kind. */
type AlertDetails = Pick<Alert, "title"> & Partial<Omit<Alert, keyof AlertSubject>>;

/** An alert of this kind. Its check must write the `text` if the kind has no `advice`. */
export const createAlert = <Kind extends AlertKind>(
  kind: Kind,
  parts: PartsOf<Kind>,
  details: AlertDetails & ([Kind] extends [AdvisedKind] ? unknown : Pick<Alert, "text">),
): Alert => completeAlert(identifyAlert(kind, parts), details);

/** The same, for a subject that is already identified. */
export function completeAlert(subject: AlertSubject, details: AlertDetails): Alert {
  const { severity, advice = "", confirmations, always } = findDefinition(subject);
  return {
    ...subject,
    severity,
    text: advice,
    ...(confirmations !== undefined && { confirmations }),
    ...(always && { always }),
    ...details,
  };
}

export interface CheckResult {
  readonly alerts: readonly Alert[];
  /**
   * Prefixes of keys that could not be checked: `disk web1`. Existing alerts there stay as they are, unless `alerts` has them.
   */
  readonly unknown: readonly string[];
}

export const mergeResults = (...all: readonly CheckResult[]): CheckResult => ({
  alerts: all.flatMap(({ alerts }) => alerts),
  unknown: all.flatMap(({ unknown }) => unknown),
});

/** A check result that inspections can use as well. */
export interface DetailedCheckResult extends CheckResult {
  /** The reason for each unknown prefix, in a few words that name the node. */
  readonly unknownReasons: readonly string[];
}

/** The result of a completed check; `null` stands for a problem that was not found. */
export const checkResult = (...alerts: readonly (Alert | null)[]): DetailedCheckResult => ({
  alerts: alerts.filter((alert) => alert !== null),
  unknown: [],
  unknownReasons: [],
});

/**
 * The result of a check that could not be made.
 * @param prefix the first words of its alert keys
 */
export const notChecked = (prefix: string, why: string): DetailedCheckResult => ({
  alerts: [],
  unknown: [prefix],
  unknownReasons: [why],
});

/** Checks a value if it is known. @param prefixes first words of the keys of this check */
export function checkObserved<T>(
  observed: Observed<T>,
  name: string,
  prefixes: string | readonly string[],
  check: (value: T) => DetailedCheckResult,
): DetailedCheckResult {
  if (observed.known) return check(observed.value);
  return { alerts: [], unknown: [prefixes].flat(), unknownReasons: [`${name}: ${observed.why}`] };
}

export const mergeDetailedResults = (...parts: readonly DetailedCheckResult[]): DetailedCheckResult => ({
  ...mergeResults(...parts),
  unknownReasons: parts.flatMap(({ unknownReasons }) => unknownReasons),
});

/** The result as findings of an inspection; informational alerts become notes. */
export const toFindings = ({ alerts, unknownReasons }: DetailedCheckResult): Finding[] => [
  ...alerts.map(({ severity, title }): Finding => ({
    level: severity === "info" ? "note" : "degraded",
    message: title,
  })),
  ...unknownReasons.map((message): Finding => ({ level: "unknown", message })),
];
