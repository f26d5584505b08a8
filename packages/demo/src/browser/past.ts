import type { SimulatedCluster } from "../../../../src/sim/cluster-state.ts";
import { addHistory, historyOf } from "../../../../src/sim/history.ts";
import { writeTransactions } from "../../../../src/sim/transactions.ts";
import { siteName } from "./settings.ts";

const hourMs = 3_600_000;

/** `2026-12-21-083112` */
const nameRelease = (at: number): string =>
  new Date(at).toISOString().slice(0, 19).replace("T", "-").replaceAll(":", "");

/** Makes a new cluster look as if its shop had run for three days, so that there is something to roll back, restore and look into. */
export function ensurePast(simulated: SimulatedCluster): void {
  if (historyOf(simulated) !== undefined) return;
  const now = Date.now();
  const releases = [71, 28, 5].map((hours, at) => ({ release: nameRelease(now - hours * hourMs), ref: `v1.${at}` }));
  addHistory(simulated, { since: now - 72 * hourMs, site: siteName, requestsPerMinute: 240 }, releases);
  writeTransactions(simulated, 48_211);
}
