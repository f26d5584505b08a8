import { randomUUID } from "node:crypto";
import { openLabInUse } from "../lab/in-use/lab-in-use.ts";
import { usualSites } from "../lab/in-use/sites.ts";
import { findPageFailure } from "../lab/visitors.ts";
import { createFaultInjector } from "./fault-injector.ts";
import type { Violation } from "./invariants.ts";
import { playSequence } from "./play-sequence.ts";
import { formatStep, type Step } from "./steps.ts";
import type { Testbed, VisitOutcome } from "./testbed.ts";

async function visitSites(address: string): Promise<VisitOutcome> {
  const sites = usualSites.map(async ({ name, domains: [host] }) => {
    // Past the cache, and often enough to meet each web server.
    const failures = await Promise.all(
      [1, 2, 3].map(() => findPageFailure(`https://${address}/?${randomUUID()}`, { host, cookie: "visit=1" })),
    );
    if (failures.every((failure) => failure === "status 503")) return [name, "paused"] as const;
    return [name, failures.every((failure) => failure === null) ? "served" : "failed"] as const;
  });
  const webs = Array.from({ length: 12 }, () =>
    fetch(`http://${address}/?${randomUUID()}`, { method: "HEAD", signal: AbortSignal.timeout(10_000) }).then(
      ({ headers }) => headers.get("x-served-by") ?? [],
      () => [],
    ),
  );
  return { sites: Object.fromEntries(await Promise.all(sites)), webs: (await Promise.all(webs)).flat() };
}

/** The lab's cluster in use. Each sequence begins where the one before it has ended. */
export async function openLabTestbed() {
  const faults = createFaultInjector();
  const lab = await openLabInUse({ wrap: faults.wrap, keepsCluster: true, recovers: true });
  const testbed: Testbed = {
    faults,
    settleSeconds: 60,
    type: (text) => lab.harness.answer(text),
    restart: lab.edit,
    visit: () => visitSites(lab.harness.address),
  };

  async function play(steps: readonly Step[], log: (line: string) => void): Promise<Violation[]> {
    // The small lab has no DRBD.
    const possible = steps.filter((step) => !lab.harness.lab.isSmall || !formatStep(step).includes("nfs"));
    const violations = await playSequence(testbed, possible, log);
    const lines = possible.map(formatStep).join("\n");
    if (lines.includes("/site pause")) await lab.type("/site resume demo store");
    if (lines.includes("/backup disable")) await lab.type("/backup enable demo");
    log(`visitors: ${JSON.stringify({ ...(await lab.countVisits()), failedAt: undefined })}`);
    return violations;
  }

  return { play, close: lab.finish };
}
