import { setTimeout } from "node:timers/promises";
import { compareDatabases, fullPace, type ComparisonPace } from "#cluster/database/checks/tables/compare-databases.ts";
import { gtidPosition, ownWrites, receiveCopy, seededData, sendCopy } from "#cluster/database/ops/database-copy.ts";
import { copyPosition } from "#cluster/database/ops/facts/database-size.ts";
import { positions, slavePosition } from "#cluster/database/ops/gtid.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { Node } from "#core/cluster/cluster.ts";
import type { Fact } from "#core/cluster/fact.ts";
import type { CallOptions } from "#core/cluster/target.ts";
import type { Services } from "#core/run/services.ts";
import { aCluster } from "../fixtures/cluster.ts";
import type { Pair } from "./mariadb-pair.ts";
import { connectPair, type PairTargetOptions } from "./pair-target.ts";

/** Has both servers of `openPair` replicate, and makes the first one active. */
export function activatePair(pair: Pair): void {
  for (const index of [1, 2]) pair.converge(index, pair.replicates(index));
  pair.sql(1, "SET GLOBAL rpl_semi_sync_master_enabled = ON, GLOBAL read_only = 0");
}

export function waitForStandby(pair: Pair): void {
  pair.sql(2, `DO MASTER_GTID_WAIT('${pair.sql(1, "SELECT @@gtid_binlog_pos")}', 120)`);
}

interface ComparisonOptions extends Pick<PairTargetOptions, "wrapper"> {
  readonly pace?: ComparisonPace;
  readonly report?: (sentence: string) => void;
  /** Awaited before a node gets a request. */
  readonly beforeRead?: (node: Node, fact: Fact<unknown>) => void | Promise<void>;
}

/** Runs the bot's comparison on a real pair, without SSH and store. */
export function comparePair(
  pair: Pair,
  { pace = fullPace, report = () => {}, wrapper = [], beforeRead }: ComparisonOptions = {},
) {
  const connect = (_cluster: string, node: Node) => ({
    async read(facts: [Fact<unknown>], options: CallOptions) {
      await beforeRead?.(node, facts[0]);
      return connectPair(pair, node.index, { wrapper }).read(facts, options);
    },
  });
  const clock = { now: Date.now, monotonic: Date.now, sleep: (milliseconds: number) => setTimeout(milliseconds) };
  const services = { connect, clock, snapshots: { keep: async () => {}, last: async () => {} } } as unknown as Services;
  return compareDatabases({ services, signal: AbortSignal.any([]), report }, aCluster(), pace);
}

/** Gives the second server a new copy of the first, with the scripts of a re-clone, and lets both replicate again. */
export async function recloneStandby(pair: Pair): Promise<void> {
  pair.sql(1, "STOP SLAVE");
  await pair.kill(2);
  const { code, error } = pair.pipe(1, sendCopy, 2, receiveCopy("test"));
  if (code !== 0) throw new Error(error);
  pair.converge(2, desiredItem(seededData, { seed: "test" }));
  await pair.start(2);
  const position = slavePosition(positions(pair.read(2, copyPosition) ?? ""));
  pair.converge(2, desiredItem(gtidPosition, { position }));
  pair.converge(1, desiredItem(ownWrites, { since: position }));
  for (const index of [2, 1]) pair.converge(index, pair.replicates(index));
}
