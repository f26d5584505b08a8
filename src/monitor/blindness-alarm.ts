import { writeCardParts } from "#core/monitoring/card-parts.ts";
import type { MonitorStore } from "#core/monitoring/monitoring.ts";
import type { NoticeInput } from "#core/monitoring/notice.ts";
import { findBuiltCluster } from "#core/run/built-cluster.ts";
import type { Services } from "#core/run/services.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { endSentence, formatDuration } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";

/** Milliseconds between two checks. */
export const blindnessCheckMs = 5000;
/** Milliseconds that a round may take. With 900 nodes that all hang, it takes over two minutes. */
const longestRoundMs = 2.5 * minuteMs;

export interface BlindnessNotices {
  raise(notice: NoticeInput): Promise<void>;
  resolve(key: string, outcome: string, allClear: string): Promise<void>;
}

interface BlindnessOptions {
  readonly services: Services;
  readonly monitorStore: Pick<MonitorStore, "isOwn" | "isBuilt">;
  readonly notices: BlindnessNotices;
  readonly settings: () => { readonly off: readonly string[] };
  /** The longest time from the start of one round to that of the next. */
  readonly longestPauseMs: () => number;
  readonly onError: (error: unknown, cluster: string | null) => void;
}

/** The time since the last round of a cluster. */
interface BlindSpell {
  lastedMs: number;
  /** Why the last round failed. */
  error?: unknown;
}

const keyOf = (cluster: string): string => `blind:${cluster}`;

/**
 * Tells the channels when no round of a cluster completes and asks a node, whatever the reason. Silence would pass for good news. It has a
 * timer of its own, so that it goes on when the loop of monitoring hangs.
 */
export class BlindnessAlarm {
  readonly #options: BlindnessOptions;
  readonly #timer: NodeJS.Timeout;
  readonly #spells = new Map<string, BlindSpell>();
  /** Whether the notice of a cluster is open. That is unknown at first, because an earlier process may have raised it. */
  readonly #isRaised = new Map<string, boolean>();
  readonly #resolving = new Map<string, Promise<void>>();
  #checkedAt: number;
  #checking: Promise<void> | undefined;

  constructor(options: BlindnessOptions) {
    this.#options = options;
    this.#checkedAt = options.services.clock.monotonic();
    this.#timer = setInterval(() => {
      this.#checking ??= this.#check()
        .catch((error: unknown) => options.onError(error, null))
        .finally(() => (this.#checking = undefined));
    }, blindnessCheckMs);
  }

  /** A round has asked nodes, and its result is stored. */
  noteRound(cluster: string): void {
    const { notices, onError } = this.#options;
    this.#spells.set(cluster, { lastedMs: 0 });
    if (this.#isRaised.get(cluster) === false || this.#resolving.has(cluster)) return;
    const resolving = notices
      .resolve(keyOf(cluster), "Nonet can report faults again.", `Nonet monitors ${cluster} again`)
      .then(() => void this.#isRaised.set(cluster, false))
      .catch((error: unknown) => onError(error, cluster))
      .finally(() => this.#resolving.delete(cluster));
    this.#resolving.set(cluster, resolving);
  }

  /** A round of a cluster has failed, or the start of all rounds (`null`). */
  noteFailure(cluster: string | null, error: unknown): void {
    // The engine reports a store that cannot be written.
    const isStore = error instanceof OpsError && ["store_full", "store_away"].includes(error.code);
    for (const [name, spell] of this.#spells)
      if (cluster === null || name === cluster) Object.assign(spell, isStore ? { lastedMs: 0 } : { error });
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all([this.#checking, ...this.#resolving.values()]);
  }

  async #check(): Promise<void> {
    const { services, notices, longestPauseMs } = this.#options;
    const now = services.clock.monotonic();
    // Time in which this process did not run does not count: after a suspend, the next round comes at once.
    const passedMs = Math.min(now - this.#checkedAt, 2 * blindnessCheckMs);
    this.#checkedAt = now;
    // Monitoring logs this failure itself.
    for (const cluster of await services.clusters.list().catch(() => [...this.#spells.keys()])) {
      const spell = this.#spells.getOrInsert(cluster, { lastedMs: 0 });
      spell.lastedMs += passedMs;
      if (spell.lastedMs <= longestPauseMs()) continue;
      if (!(await this.#isExpected(cluster).catch(() => true))) {
        this.#spells.delete(cluster);
        this.#isRaised.delete(cluster);
      } else if (spell.lastedMs >= longestPauseMs() + longestRoundMs && this.#isRaised.get(cluster) !== true) {
        await notices.raise(createNotice(cluster, spell));
        this.#isRaised.set(cluster, true);
      }
    }
  }

  /** Whether this instance should be checking the cluster. */
  async #isExpected(cluster: string): Promise<boolean> {
    const { services, monitorStore, settings } = this.#options;
    if (settings().off.includes(cluster) || !(await monitorStore.isOwn(cluster))) return false;
    return (await monitorStore.isBuilt(cluster)) && (await findBuiltCluster(services, cluster)) !== undefined;
  }
}

function createNotice(cluster: string, { lastedMs, error }: BlindSpell): NoticeInput {
  const reason = error === undefined ? [] : [endSentence(`The last attempt failed: ${toFailure(error).message}`)];
  return {
    topic: "watch",
    key: keyOf(cluster),
    severity: "critical",
    cluster,
    title: `Nonet cannot monitor ${cluster}`,
    text: [
      `No check of its nodes has been completed for ${formatDuration(lastedMs)}, so Nonet cannot report faults.`,
      ...reason,
      "The cluster still fails over by itself. Check its status by hand, read Nonet's log, and restart Nonet if this continues.",
    ].join(" "),
    next: [{ command: `/cluster status ${cluster}`, label: "Show status" }],
    facts: writeCardParts({
      headline: "monitoring has stopped",
      visitors: "It is unknown whether visitors are served.",
      "all-clear": "monitoring works again",
    }),
  };
}
