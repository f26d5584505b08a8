import { alertKinds, findDefinition } from "#core/monitoring/alert-kinds.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { Fact, Observed } from "#core/cluster/fact.ts";
import type { StepContext } from "#core/run/step-context.ts";
import type { Services } from "#core/run/services.ts";
import type { MetricSample } from "#core/monitoring/metric-history.ts";
import type { ObservedAll } from "#core/cluster/batch-facts.ts";
import type { CheckResult } from "./alert.ts";

/** Values that a node reported for a periodic check; times are milliseconds since 1970. */
export interface CheckReading<T extends readonly Observed<unknown>[] = readonly Observed<unknown>[]> {
  readonly node: Node;
  readonly facts: readonly Fact<unknown>[];
  readonly observed: T;
  readonly asked: number;
  readonly answered: number;
}

interface CheckInput {
  readonly cluster: Cluster;
  /** Milliseconds since 1970. */
  readonly now: number;
  /** The `keep` of the check's previous result, plain JSON; `null` the first time. */
  readonly before: unknown;
  /** Result of `readExternal`; `null` without one. */
  readonly external: Observed<unknown>;
}

interface PeriodicCheckResult {
  readonly results: readonly CheckResult[];
  readonly samples?: readonly MetricSample[];
  /** What to store for the next time; plain JSON. */
  readonly keep?: unknown;
}

/** A node on which a check could not read everything, so many `times` in a row. */
export interface FailedReading {
  readonly node: string;
  readonly why: string;
  readonly times: number;
}

/** By name of the check: when it ran last (milliseconds since 1970), what it stored, and where it failed. */
export type CheckStates = Readonly<
  Record<string, { readonly at: number; readonly keep: unknown; readonly failed?: readonly FailedReading[] }>
>;

/** A check that runs at an interval of its own, in the same round trip as the status facts. */
export interface PeriodicCheck {
  readonly name: string;
  /** First words of the keys of its alerts, which are unknown while it is not due. */
  readonly keyPrefixes: readonly string[];
  readonly everyMs: number;
  /**
   * The longest pause after which the check need not start over. Once half of it has passed, the check takes priority
   * over the others.
   */
  readonly longestGapMs?: number;
  /**
   * Whether the bot's store has news since the check kept `before`, so that it is due at once. Every round asks this, so it must
   * be cheap.
   */
  readonly isOutdated?: (services: Services, cluster: Cluster, before: unknown) => Promise<boolean>;
  /** Queries Linode or the bot's store, in parallel to the nodes. */
  readonly readExternal?: (services: Services, cluster: Cluster, context: StepContext) => Promise<unknown>;
  /** Facts to read from a node; none when the check does not apply to it. */
  readonly facts: (cluster: Cluster, node: Node, now: number) => readonly Fact<unknown>[];
  /** Instead of `facts`, where they depend on the bot's store. */
  readonly loadFacts?: (services: Services, cluster: Cluster, node: Node) => Promise<readonly Fact<unknown>[]>;
  /** Pure. `readings` has only nodes that were queried for facts. */
  readonly evaluate: (readings: readonly CheckReading[], input: CheckInput) => PeriodicCheckResult;
}

type TypedReading<F extends readonly Fact<unknown>[]> = Omit<CheckReading<ObservedAll<F>>, "facts"> & {
  readonly facts: F;
};

function listKeyPrefixes(check: string): string[] {
  const own = alertKinds.map((kind) => findDefinition({ kind })).filter(({ foundBy }) => foundBy === check);
  return [...new Set(own.flatMap(({ key }) => key.split(" ", 1)))];
}

/** Declares a periodic check with typed readings. Its alerts are those whose definition has its name as `foundBy`. */
export function periodicCheck<const F extends readonly Fact<unknown>[], B = null>(
  parts: Omit<PeriodicCheck, "keyPrefixes" | "facts" | "loadFacts" | "evaluate" | "readExternal"> & {
    readonly readExternal?: (services: Services, cluster: Cluster, context: StepContext) => Promise<B>;
    readonly facts?: (cluster: Cluster, node: Node, now: number) => F | null;
    readonly loadFacts?: (services: Services, cluster: Cluster, node: Node) => Promise<F>;
    readonly evaluate: (
      readings: readonly TypedReading<F>[],
      look: Omit<CheckInput, "external"> & { readonly external: Observed<B> },
    ) => PeriodicCheckResult;
  },
): PeriodicCheck {
  const { facts, evaluate } = parts;
  return {
    ...parts,
    keyPrefixes: listKeyPrefixes(parts.name),
    facts: (...of) => facts?.(...of) ?? [],
    // Readings have the types of the facts.
    evaluate: (readings, input) => evaluate(readings as unknown as readonly TypedReading<F>[], input as never),
  };
}
