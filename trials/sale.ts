import { z } from "zod";
import { inventoryOf } from "../harness/lab/demo.ts";
import { openLabInUse } from "../harness/lab/in-use/lab-in-use.ts";
import { runParts, waitUntil } from "../harness/lab/open-lab.ts";
import { countFailed } from "../harness/lab/visitors.ts";

/** `npm run trial -- sale`: books a third web server in the lab. It must leave by itself, and no visitor may notice either change. */
const lab = await openLabInUse({ keepsCluster: true });
const Runs = z.object({ runs: z.array(z.object({ state: z.string() })) });

async function judgeByVisits(ok: boolean) {
  const visits = await lab.countVisits();
  const failed = visits && countFailed(visits);
  return { ok: ok && failed === 0, requests: visits?.requests, failed };
}

async function bookServer() {
  return judgeByVisits((await lab.type("/cluster scale demo web 3 for 10m")).ok);
}

async function hasReturned(): Promise<boolean> {
  if ("web3" in inventoryOf(lab.demoDir).nodes) return false;
  const { runs } = Runs.parse((await lab.harness.answer("/runs list demo")).data);
  return runs.every(({ state }) => state !== "running");
}

async function awaitReturn() {
  const seconds = await waitUntil(30 * 60, hasReturned);
  // It says why a return is delayed.
  const { ok, text: status } = await lab.type("/cluster status demo");
  return { ...(await judgeByVisits(ok && seconds !== null)), seconds, status };
}

await runParts("sale", { book: bookServer, return: awaitReturn }, process.argv.slice(2));
await lab.finish();
