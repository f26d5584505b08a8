// @module-tag full
import { afterAll, beforeAll, expect, test } from "vitest";
import { consoleCaller } from "../../../../src/core/command/caller.ts";
import { ClusterName } from "../../../../src/core/cluster/cluster.ts";
import { machineOwner } from "../../../../src/config/state-dir.ts";
import { openBotOnSimulatedNodes, type SimulatedBot } from "../../../harness/bot/simulated-bot.ts";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

const stateDir = mkdtempSync(join(tmpdir(), "nonet-site-"));
let simulated: SimulatedBot;
// Nothing answers there, as at a domain that leads elsewhere.
const site = { site: { domains: ["localhost"] }, certificates: { directory: "https://localhost:1/dir" } };
beforeAll(async () => {
  simulated = await openBotOnSimulatedNodes(stateDir, site);
  await simulated.type("/cluster build demo");
  await simulated.bot.listen();
});
afterAll(async () => {
  await simulated.close();
  rmSync(stateDir, { recursive: true });
});

test("balancers learn to answer an authority, and people hear which record is missing", async () => {
  const { bot, type } = simulated;
  const list = async (command: string) => JSON.stringify(await type(command));
  await expect
    .poll(() => list("/notices list"), { timeout: 40_000 })
    .toContain("cannot get a certificate for localhost");
  const overview = await bot.api.getOverview(consoleCaller(machineOwner));
  expect(JSON.stringify(overview)).toContain("DNS needs an A record with 198.18.128.10");
  expect(await list("/runs list")).toContain("install certificate");
});

test("certificates are looked after where monitoring is off", async () => {
  const folder = mkdtempSync(join(tmpdir(), "nonet-site-"));
  const { bot, type, close } = await openBotOnSimulatedNodes(folder, site, {
    watch: { interval: 10, off: [ClusterName.parse("demo")] },
  });
  await type("/cluster build demo");
  await bot.listen();
  await expect.poll(async () => JSON.stringify(await type("/runs list"))).toContain("install certificate");
  await close();
  rmSync(folder, { recursive: true });
});
