import { z } from "zod";
import { identifyAlert, type AlertKind, type AlertSubject, type PartsOf } from "#core/monitoring/alert-kinds.ts";

/** The worst first. */
const problemLevels = ["split", "degraded", "unknown"] as const;
/** Severity of a finding. A `note` is no problem. */
const levels = [...problemLevels, "note"] as const;
type Level = (typeof levels)[number];

/** A problem, an unknown value or a note, in a few words without a full stop that name the node. */
export const Finding = z.preprocess(
  // In store format 12 the message was called `says`.
  (stored) =>
    typeof stored === "object" && stored !== null && "says" in stored ? { message: stored.says, ...stored } : stored,
  z.object({
    level: z.enum(levels),
    message: z.string(),
    /** Identifies the finding, however its message changes. Monitoring raises an alert about it, unless it is a note. */
    subject: z.custom<AlertSubject>().exactOptional(),
    /** The nodes that it is about, where `subject` does not name them. */
    nodes: z.array(z.string()).readonly().exactOptional(),
    /** Why, as the node reports it: `Duplicate entry '?' for key 'PRIMARY' (error 1062)`. */
    reason: z.string().exactOptional(),
    /** A note that says what a problem has cost so far, and so is shown beside that problem. */
    isImpact: z.boolean().exactOptional(),
  }),
);
export type Finding = Readonly<z.infer<typeof Finding>>;

export const createFinding = (level: Level, message: string): Finding => ({ level, message });

/** A problem that leaves the cluster running, with less redundancy. */
export const degraded = (message: string): Finding => createFinding("degraded", message);

/** A problem of a kind that monitoring reports. */
export const problem = <Kind extends AlertKind>(
  kind: Kind,
  parts: PartsOf<Kind>,
  message: string,
  more: Partial<Pick<Finding, "level" | "nodes" | "reason">> = {},
): Finding => ({ level: "degraded", message, subject: identifyAlert(kind, parts), ...more });

export const isOfKind = ({ subject }: Finding, ...kinds: readonly AlertKind[]): boolean =>
  subject !== undefined && kinds.includes(subject.kind);

/** The worst level of a problem or an unknown value among these. */
export const findWorstLevel = (findings: readonly Finding[]): (typeof problemLevels)[number] | undefined =>
  problemLevels.find((level) => findings.some((finding) => finding.level === level));

/** Whether there is neither a problem nor an unknown value. */
export const isFine = (findings: readonly Finding[]): boolean => findings.every(({ level }) => level === "note");

/** Number of findings that a summary names; the rest is counted. */
const maxNamed = 5;

/** Lines for what the summary leaves out: notes, reasons, and all findings when there are too many for it. */
export function remainingFindings(findings: readonly Finding[]): string[] {
  const isCut = new Set(findings.flatMap(({ level, message }) => (level === "note" ? [] : [message]))).size > maxNamed;
  const ordered = findings.toSorted((a, b) => levels.indexOf(a.level) - levels.indexOf(b.level));
  const lines = ordered.flatMap(({ level, message, reason }) => {
    if (level === "note") return [`note: ${message}`];
    if (reason !== undefined) return [`${message}: ${reason}`];
    return isCut ? [`${level}: ${message}`] : [];
  });
  return [...new Set(lines)];
}

/**
 * Summary in one line: `consistent`, `split: …`, `degraded: …` or `unknown: …`. Problems come before unknown values, and
 * unknown is never shown as fine.
 */
export function summarizeFindings(findings: readonly Finding[]): string {
  const of = (level: Level) => [...new Set(findings.flatMap((one) => (one.level === level ? [one.message] : [])))];
  const worst = findWorstLevel(findings);
  if (worst === undefined) return "consistent";
  const all = problemLevels.flatMap(of);
  const rest = all.length > maxNamed ? [`and ${all.length - maxNamed} more`] : [];
  return `${worst}: ${[...all.slice(0, maxNamed), ...rest].join("; ")}`;
}
