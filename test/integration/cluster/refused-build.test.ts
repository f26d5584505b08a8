import { afterAll, beforeAll, expect, it } from "vitest";
import { faultApi } from "#packages/lab/src/faults.ts";
import { submit } from "#chat/console/client.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { openBot, type Bot } from "#bot/bot.ts";
import { liveConfig } from "#config/reload.ts";
import { quickAccess } from "#test/harness/bot/quick-environment.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import { benchConfig, openBench, type Bench } from "#test/harness/bot/linode-process.ts";

let bench: Bench;
let bot: Bot;
beforeAll(async () => {
  bench = await openBench();
  // The bot remembers prices, so this holds for all tests here.
  await faultApi(bench.apiDir, { prices: "none" });
  const config = await benchConfig(bench);
  bot = await openBot(await liveConfig(() => Promise.resolve(config)), quickAccess);
  await type("/cluster plan demo");
});
afterAll(async () => {
  await bot.close();
  await bench.close();
});

/** Types a command and approves its plan. */
async function type(text: string) {
  const asked: PlainCard[] = [];
  const outcome = await submit(socketPath(bench.stateDir), text, machineOwner, {
    card: () => undefined,
    ask: (card) => {
      asked.push(card);
      return Promise.resolve(card.question?.approveWith ?? null);
    },
  });
  return { ...outcome, asked: JSON.stringify(asked) };
}

async function machines(): Promise<string[]> {
  const headers = { Authorization: `Bearer ${bench.token}` };
  const answer = await fetch(`${bench.apiUrl}/v4/linode/instances`, { headers });
  return ((await answer.json()) as { data: { label: string }[] }).data.map(({ label }) => label);
}

it.each<[Parameters<typeof faultApi>[1], string, string]>([
  [{ image: "missing" }, "Linode no longer has the image linode/debian13", "Update Nonet"],
  [{ linodeInterfacesOnly: true }, "allows no new machines with configuration profile", "Network Interface Type"],
  [{ closedRegions: ["us-east"] }, "Cannot create admin1: the region us-east is closed", "Ask Linode's support"],
])("says before the approval what Linode would refuse: %j", async (fault, problem, step) => {
  await faultApi(bench.apiDir, fault);
  const { card, asked } = await type("/cluster build demo");
  expect(asked).toBe("[]");
  expect(JSON.stringify(card)).toContain(problem);
  expect(JSON.stringify(card)).toContain(step);
  expect(await machines()).toEqual([]);
});

it("stops after one machine where Linode wants a ticket, and resumes once it is answered", async () => {
  await faultApi(bench.apiDir, { addressTicket: true, image: "deprecated" });
  const refused = await type("/cluster build demo");
  expect(refused.asked).toContain(
    "The cost includes a second IPv4 address for lb1. If Linode refuses it, Nonet drafts a support ticket for you.",
  );
  expect(refused.asked).toContain("Linode will remove the image linode/debian13: update Nonet soon.");
  expect(refused.asked).toContain("is unknown: Linode does not list a price.");
  expect(refused.asked).not.toMatch(/\$\d/);
  expect(refused.asked).toContain("a ticket to raise its limit of machines");
  expect(refused.result.ok).toBe(false);
  const card = JSON.stringify(refused.card);
  expect(card).toContain("demo-lb1 exists and costs money; no further machine was created.");
  expect(card).toMatch(/“Please allow one additional public IPv4 address for demo-lb1 \(Linode \d+\)\./);
  expect(card).toContain("the account may have 9 Linodes for this cluster, in addition to its others.”");
  expect(await machines()).toEqual(["demo-lb1"]);

  await faultApi(bench.apiDir, {});
  const resumed = await type(`/runs resume ${refused.runId}`);
  expect(resumed.result).toMatchObject({ ok: true, data: { nodes: 9 } });
  expect(await machines()).toHaveLength(9);

  // Regions that close later stop only what creates machines.
  await faultApi(bench.apiDir, { closedRegions: ["us-ord", "us-east"] });
  expect((await type("/cluster build demo")).result.ok).toBe(true);
  const scaled = await type("/cluster scale demo web 3");
  expect(scaled.asked).toBe("[]");
  expect(JSON.stringify(scaled.card)).toContain("Cannot create web3: the region us-ord is closed");
}, 120_000);
