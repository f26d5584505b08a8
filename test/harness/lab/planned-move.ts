import type { Harness } from "./cluster.ts";
import { prefer } from "./prefer.ts";

/**
 * Seconds for which a planned move of the storage stops files, on this computer. The command measures that itself; with writers on top,
 * its checks run out of time on an emulated node.
 */
export async function measurePlannedMove(harness: Harness): Promise<number> {
  const endPreference = await prefer(harness.stateDir, harness.names("nfs"));
  const { ok, verdict, outage } = await harness.answer("/failover nfs demo");
  await endPreference();
  if (!ok) throw new Error(`the planned move failed: ${verdict}`);
  const files = outage?.probes.find(({ name }) => name === "file");
  if (files === undefined) throw new Error("the planned move was not measured");
  return files.longestGapMs / 1000;
}
