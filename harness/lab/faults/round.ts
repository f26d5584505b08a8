import { setTimeout } from "node:timers/promises";
import type { Harness } from "../cluster.ts";
import { report } from "../open-lab.ts";
import { injectFault, type Undo } from "./inject.ts";
import { formatFault, type Fault } from "./fault.ts";
import { recover, waitUntilInSync } from "./recover.ts";
import type { Writers } from "../writers.ts";

/** A healthy cluster under writers. */
export interface Stage {
  readonly harness: Harness;
  readonly writers: Writers;
  /** Ends a round early; its faults are healed. */
  readonly signal?: AbortSignal;
}

interface Round {
  readonly faults: readonly Fault[];
  /** How long all faults last after the last one began: seconds, or until a function ends. */
  readonly hold: number | (() => Promise<void>);
  /** How long the pairs may try by themselves, before cards are followed. */
  readonly settleSeconds?: number;
  readonly recoverSeconds?: number;
}

/** Heals the newest fault first. Those that cannot be healed yet, such as a full disk without power, stay in the list. */
async function healFaults(undos: Undo[]): Promise<void> {
  for (const undo of undos.splice(0).toReversed()) {
    try {
      await undo();
    } catch {
      undos.unshift(undo);
    }
  }
}

async function keepHealing(undos: Undo[], seconds: number): Promise<void> {
  const until = performance.now() + seconds * 1000;
  while (undos.length > 0 && performance.now() < until) {
    await setTimeout(2000);
    await healFaults(undos);
  }
}

/** Returns the faults that found nothing to break, because their machine or service did not run. */
async function injectFaults({ harness, signal }: Stage, faults: readonly Fault[], undos: Undo[]): Promise<string[]> {
  const resolved: Fault[] = [];
  for (const fault of faults) resolved.push(await harness.resolveTarget(fault));
  const skipped: string[] = [];
  const begun = performance.now();
  for (const fault of resolved.toSorted((a, b) => a.at - b.at)) {
    await setTimeout(Math.max(0, begun + fault.at * 1000 - performance.now()), undefined, { signal });
    try {
      undos.push(await injectFault(harness, fault));
      report(`fault ${formatFault(fault)}`);
    } catch (error) {
      const isExcused = undos.length > 0 || fault.kind.endsWith("-guard");
      if (!isExcused) throw error;
      report(`skipped ${formatFault(fault)}: ${String(error)}`);
      skipped.push(formatFault(fault));
    }
  }
  return skipped;
}

/** Breaks the cluster, heals the faults, follows the cards, and looks for every acknowledged write. */
export async function playRound(stage: Stage, { faults, hold, settleSeconds = 0, recoverSeconds = 480 }: Round) {
  const { harness, writers, signal } = stage;
  const begun = performance.now();
  const undos: Undo[] = [];
  const breakCluster = async () => {
    try {
      const skipped = await injectFaults(stage, faults, undos);
      await (typeof hold === "number" ? setTimeout(hold * 1000, undefined, { signal }) : hold());
      return { skipped, gaps_until_healed_s: await writers.readGaps() };
    } finally {
      await healFaults(undos);
    }
  };
  const broken = await breakCluster();
  report("faults are healed");
  if (settleSeconds > 0) await waitUntilInSync(harness, settleSeconds);
  const [recovery] = await Promise.all([recover(harness, signal, recoverSeconds), keepHealing(undos, recoverSeconds)]);
  const isHealthy = recovery.status === "consistent" && undos.length === 0;
  const isWritable = await writers.waitForWrites(isHealthy ? 180 : 10, signal);
  const gaps = await writers.readGaps();
  const { acknowledged, lost } = isWritable ? await writers.count() : { acknowledged: null, lost: null };
  return {
    ok: isHealthy && lost?.rows === 0 && lost.files === 0,
    faults: faults.map(formatFault),
    ...broken,
    gaps_s: gaps,
    writable: isWritable,
    acknowledged,
    lost,
    ...recovery,
    seconds: Math.round((performance.now() - begun) / 1000),
  };
}
