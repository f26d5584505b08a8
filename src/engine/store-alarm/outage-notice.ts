import { writeCardParts } from "#core/monitoring/card-parts.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import { endSentence, formatDuration } from "#core/util/format.ts";
import { OpsError } from "#core/util/errors.ts";
import type { Store } from "#store/sql/store.ts";

/** A time in which the store could not be written. */
export interface StoreOutage {
  /** The same in all instances that share the store. */
  readonly id: string;
  readonly error: unknown;
  /** Whether other instances share the store. */
  readonly isShared: boolean;
  readonly lastedMs: number;
}

const title = "Nonet cannot store anything";
const allClear = "Nonet can store again";

/** The alarm about an outage. It is never stored. `now` is in milliseconds since 1970. */
export function createOutageNotice(store: Pick<Store, "kind" | "name">, outage: StoreOutage, now: number): Notice {
  const { id, error, isShared, lastedMs } = outage;
  const sentences = [
    explain(store, error),
    "Until that is repaired, Nonet reports no faults, refuses commands, and pauses its runs. The clusters still fail over by themselves.",
    ...(isShared ? ["If another instance of Nonet can still reach the store, that instance takes over."] : []),
    `${advise(store, error)} Nonet then continues by itself, and says so here.`,
  ];
  return {
    id,
    key: "store outage",
    topic: "watch",
    severity: "critical",
    cluster: null,
    title,
    text: sentences.join(" "),
    facts: writeCardParts({ visitors: "Visitors do not notice this.", "all-clear": allClear }),
    actions: [],
    next: [],
    table: null,
    actor: null,
    runId: null,
    count: 1,
    firstAt: now - lastedMs,
    lastAt: now,
    open: true,
    acknowledgedBy: null,
    acknowledgedAt: null,
    resolvedAt: null,
    seq: 1,
  };
}

/** The same notice once the outage is over, and the line that says so in the channel. */
export function resolveOutageNotice(
  notice: Notice,
  lastedMs: number,
  now: number,
): { readonly notice: Notice; readonly line: string } {
  const outcome = "Monitoring and runs continue. Any remaining faults are now reported.";
  const lasted = formatDuration(lastedMs);
  const facts: Notice["facts"] = [...writeCardParts({ "all-clear": allClear, outcome }), ["lasted", lasted]];
  return {
    notice: { ...notice, facts, open: false, resolvedAt: now, seq: 2 },
    line: `✓ ${allClear}, after ${lasted}. ${outcome}`,
  };
}

function explain({ name }: Pick<Store, "name">, error: unknown): string {
  if (error instanceof OpsError) return error.message;
  return endSentence(`The store ${name} refuses writes: ${error instanceof Error ? error.message : String(error)}`);
}

function advise({ kind }: Pick<Store, "kind">, error: unknown): string {
  const machine = kind === "sqlite" ? "the machine that runs Nonet" : "the PostgreSQL server";
  if (error instanceof OpsError && error.code === "store_full")
    return `Free some space on the store's disk on ${machine}, or enlarge the disk.`;
  return kind === "sqlite"
    ? `Check the disk of ${machine}, and the output of “dmesg” there.`
    : `Check that ${machine} is running, has free disk space, and accepts writes from Nonet.`;
}
