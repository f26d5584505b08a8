import { afterAll, beforeAll, expect, it } from "vitest";
import { Blueprint, type OperatingSystem } from "#core/cluster/cluster.ts";
import { openBot, type Bot } from "#bot/bot.ts";
import { liveConfig } from "#config/reload.ts";
import { quickAccess } from "#test/harness/bot/quick-environment.ts";
import { openState } from "#store/state.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";
import { benchConfig, openBench, type, type Bench } from "#test/harness/bot/linode-process.ts";

let bench: Bench;
let bot: Bot;
/** What `nonet.yaml` names. */
let os: OperatingSystem | undefined;
let operators = ["198.18.254.2/32"];

/** A bot that knows nine nodes with Debian 12. */
beforeAll(async () => {
  bench = await openBench();
  const config = await benchConfig(bench);
  const state = await openState(config, {});
  const { blueprint, nodes } = aCluster();
  const entries = nodes.map(({ name, linodeId, label, ipv4, ipv6, hostKey, sshPort }) => {
    return [name, { linodeId, label, ipv4, ipv6, hostKey, os: "debian12" as const, sshPort }] as const;
  });
  await state.clusters.saveInventory({
    cluster: blueprint.name,
    publicAddress: null,
    nodes: Object.fromEntries(entries),
  });
  await state.close();
  const read = () => ({
    ...config,
    clusters: [Blueprint.parse({ name: "demo", operators, os, declined: ["backups"] })],
  });
  bot = await openBot(await liveConfig(() => Promise.resolve(read())), quickAccess);
});
afterAll(async () => {
  await bot.close();
  await bench.close();
});

const planWith = async (named: OperatingSystem | undefined): Promise<string> => {
  os = named;
  await bot.reload();
  return (await type(bench.stateDir, "/cluster plan demo")).verdict;
};

it("of existing nodes is changed by no build, and the plan says so", async () => {
  const plan = await planWith("debian13");
  expect(plan).toContain(
    "Not changed, although the blueprint says Debian 13: admin1, db1, db2, lb1, lb2, nfs1, nfs2, web1, and web2 with Debian 12.",
  );
  expect(plan).toContain("but /cluster upgrade demo debian13 does. To keep the installed systems");
  expect(await planWith("debian12")).not.toContain("Not changed");
  expect(await planWith(undefined)).not.toContain("Not changed");
});

it("that everybody can reach is told in the plan", async () => {
  operators = ["198.18.254.2/32", "::/0"];
  expect(await planWith(undefined)).toContain(" Careful: ::/0 lets everybody on the internet reach SSH on all nodes;");
  operators = ["198.18.254.2/32"];
  expect(await planWith(undefined)).not.toContain("Careful");
});
