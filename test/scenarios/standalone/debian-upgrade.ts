import { setTimeout } from "node:timers/promises";
import { inventoryOf } from "#test/harness/lab/demo.ts";
import type { Harness } from "#test/harness/lab/cluster.ts";
import { startWriters } from "#test/harness/lab/writers.ts";
import { prefer } from "#test/harness/lab/prefer.ts";
import { countFailed, startVisitors } from "#test/harness/lab/visitors.ts";
import { submit } from "#chat/console/client.ts";
import type { Card } from "#core/cards/card.ts";
import { toFailure } from "#core/util/errors.ts";
import { plainText } from "#core/util/text.ts";
import { outageToJson } from "#core/cluster/outage.ts";
import type { PlainResult } from "#core/run/playbook.ts";
import { livenessPath } from "#cluster/nginx/desired/nginx.ts";
import { openLabInUse } from "#test/harness/lab/in-use/lab-in-use.ts";
import { report } from "#test/harness/lab/open-lab.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import type { StandaloneScenario } from "../scenario.ts";

async function play(): Promise<void> {
  await using lab = await openLabInUse({ keys: { os: "debian12" } });
  const stateDir = lab.demoDir;

  /** Gives a command, approves what it asks, and tells each step that is done. @throws Error with its verdict when it fails */
  async function type(text: string): Promise<PlainResult> {
    const told = new Set<string>();
    const card = ({ checklist }: Card) => {
      for (const { title, state, sentence } of checklist) {
        if (state !== "done" || told.has(title)) continue;
        told.add(title);
        report(`${title}: ${plainText(sentence)}`);
      }
    };
    const ask = ({ question }: Card) => Promise.resolve(question?.approveWith ?? null);
    const { result } = await submit(socketPath(stateDir), text, machineOwner, { card, ask });
    report(`${text}: ${result.verdict}`);
    if (!result.ok) throw new Error(`${text}: ${result.verdict}`);
    return result;
  }

  /** The answer to a command, whatever it is. */
  const answerTo = (text: string): Promise<string> =>
    type(text).then(
      ({ verdict }) => verdict,
      (error: unknown) => String(error),
    );

  /** Writers live on web servers, so they begin once those are rebuilt, which is when admin's turn has come. */
  async function writeAfterWebs(harness: Harness, signal: AbortSignal) {
    while (inventoryOf(stateDir).nodes["admin1"]?.os === "debian12") {
      if (signal.aborted) return null;
      await setTimeout(1000);
    }
    return startWriters(harness, { rowsPerSecond: 20, filesPerSecond: 0 });
  }

  async function upgrade(harness: Harness): Promise<void> {
    const { address, names } = harness;
    const endPreference = await prefer(harness.stateDir, [
      ...names("web"),
      ...names("db"),
      ...names("lb"),
      ...names("nfs"),
    ]);
    const endPages = startVisitors([`http://${address}${livenessPath}`], 20);
    const endVisits = startVisitors([`http://${address}/`, `https://${address}/`], 2);
    const ended = new AbortController();
    const writers = writeAfterWebs(harness, ended.signal);
    const begun = performance.now();
    const outcome = await type("/cluster upgrade demo debian13").catch((error: unknown) => toFailure(error).message);
    const seconds = Math.round((performance.now() - begun) / 1000);
    ended.abort();
    const started = await writers;
    const pages = await endPages();
    const visits = await endVisits();
    const written = await started?.finish();
    await endPreference();
    const findings = {
      trial: "debian-upgrade",
      gaps_ms: { page: pages.longestGapMs, php: visits.longestGapMs, write: written?.longestGapMs ?? null },
      acknowledged: written?.acknowledged ?? null,
      lost: written?.lost ?? null,
      duplicated: written?.duplicated ?? null,
      failed_requests: countFailed(pages) + countFailed(visits),
      failures: { page: pages.failures, php: visits.failures },
      requests: pages.requests + visits.requests,
      seconds,
      by_nonet: typeof outcome === "string" ? null : outcome.outage && outageToJson(outcome.outage),
      systems: [...new Set(Object.values(inventoryOf(stateDir).nodes).map(({ os }) => os))],
      plan: await answerTo("/cluster plan demo"),
      status: await answerTo("/cluster status demo"),
      at: new Date().toISOString(),
      ...(typeof outcome === "string" ? { error: outcome } : {}),
    };
    console.log(JSON.stringify(findings));
    if (typeof outcome === "string") throw new Error(outcome);
    if (written?.lost !== 0) throw new Error("Writes were lost, or the writers never began.");
  }

  await upgrade(lab.harness);
}

/**
 * `npm run trial -- debian-upgrade`: builds the demo on Debian 12 in the lab, upgrades it to Debian 13 while people visit the site
 * and write to its database, and says in a line of JSON what they noticed. Where a lab runs, it goes on with the demo there.
 */
export const debianUpgrade: StandaloneScenario = {
  name: "debian-13",
  groups: ["debian-upgrade"],
  happens: "a cluster moves from Debian 12 to 13",
  holds: "no write is lost",
  minutes: 20,
  needs: "lab",
  run: "on request",
  play,
};
