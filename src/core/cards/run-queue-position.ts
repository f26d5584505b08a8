import { findManualCommand } from "../run/unattended-runs.ts";
import type { Json } from "../util/json.ts";
import { compose, type Text } from "../util/text.ts";
import { asTime, asDateTime } from "../util/spans.ts";

/** The fields of a run that make up its command line. */
interface RunSubject {
  readonly playbook: string;
  readonly cluster: string | null;
  /** Its `node` is part of the command line. */
  readonly input?: Json;
}

/** A person's lock on all changes of a cluster. */
export interface Lock {
  /** `null`: all clusters are frozen. */
  readonly cluster: string | null;
  readonly actor: string;
  readonly reason: string;
  /** ISO 8601, UTC. */
  readonly since: string;
}

/** What a queued run waits for. */
export type Blocker =
  | ({ readonly kind: "lock" } & Lock)
  /** So many runs for other sites are under way, and no more may be. */
  | { readonly kind: "places"; readonly count: number }
  /** A lock or a run that the reader may not see. It is never stored. */
  | { readonly kind: "withheld"; readonly isLock: boolean }
  | ({
      readonly kind: "run";
      readonly id: string;
      readonly actor: string;
      readonly since: string;
      /** Whether that one waits, too. */
      readonly isQueued?: boolean;
    } & RunSubject);

/** The place of a run in its queue; `position` 1 starts next. */
export interface QueuePosition {
  readonly position: number;
  readonly behind: Blocker;
}

/** `prod is locked by bob since 2026-01-01 14:03 UTC: new disk`, on one line. */
export function describeLock({ cluster, actor, reason, since }: Lock): Text {
  const subject = cluster === null ? "All clusters are frozen" : `${cluster} is locked`;
  return compose`${subject} by ${actor} since ${asDateTime(Date.parse(since))}: ${reason.replaceAll(/\s+/g, " ")}`;
}

/** `2nd in the queue, after /cluster build prod, started by alice at 14:03 UTC`. */
export function describeQueuePosition({ position, behind }: QueuePosition): Text {
  // Beyond nine, only every tenth or hundredth move is reported.
  const place = `${position > 9 ? "about " : ""}${formatOrdinal(position)} in the queue`;
  if (behind.kind === "lock") return compose`${place}. ${describeLock(behind)}`;
  if (behind.kind === "places") return `${place}, until one of ${behind.count} runs for other sites ends`;
  if (behind.kind === "withheld")
    return `${place}, until ${behind.isLock ? "an operator unlocks the cluster" : "other work on the cluster has ended"}`;
  const verb = behind.isQueued === true ? "queued" : "started";
  return compose`${place}, after ${commandLineOf(behind)}, ${verb} by ${behind.actor} at ${asTime(Date.parse(behind.since))}`;
}

/** A playbook named with one word belongs to `/cluster`; other names are those of the command. */
export const nameCommand = ({ playbook, cluster }: RunSubject): string =>
  playbook.includes(" ") || cluster === null ? playbook : `cluster ${playbook}`;

/** The command of a run, and what it is about: `/cluster build prod`, `/node replace prod web2`. */
export function commandLineOf(run: RunSubject): string {
  const { cluster, input } = run;
  const command = nameCommand(run);
  const named: Record<string, unknown> = typeof input === "object" && input !== null ? { ...input } : {};
  // A hard drill powers nodes off, which people and monitoring must be able to tell.
  const mode = named["mode"] === "hard" ? "hard" : undefined;
  const words = ["/" + command, cluster, named["node"], named["site"], mode];
  return words.filter((word) => typeof word === "string").join(" ");
}

/** The same with all options: `/cluster scale prod web 4`. Those of an unattended run say nothing to people. */
export const formatFullCommand = (run: Required<RunSubject> & { readonly commandLine?: string }): string =>
  (findManualCommand(run) === undefined ? run.commandLine : undefined) ?? commandLineOf(run);

const suffixes = { zero: "th", one: "st", two: "nd", few: "rd", many: "th", other: "th" };
const rules = new Intl.PluralRules("en", { type: "ordinal" });
const formatOrdinal = (count: number): string => `${count}${suffixes[rules.select(count)]}`;
