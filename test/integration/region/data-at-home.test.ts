// @module-tag full
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { faultApi } from "#packages/lab/src/faults.ts";
import { readConfig } from "#config/config.ts";
import { commands } from "#config/registry/registry.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import { storeSnapshots } from "#test/harness/backups/backed-up-cluster.ts";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { openBotIn } from "#test/harness/bot/simulated-bot.ts";
import { openClusterHarness } from "../main/cluster-harness.ts";
import { plainText } from "#core/util/text.ts";

async function openFolder(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "nonet-regions-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  return folder;
}

/** Returns a function that starts a bot, whose file has these regions, on the same store and account. */
async function openAccount() {
  const [folder, environment] = [await openFolder(), await openQuickEnvironment()];
  onTestFinished(() => environment.remove());
  return async (regions: object, withoutAdminRegion: string[]) => {
    const bot = await openBotIn(environment, folder, { regions, declined: [] }, { withoutAdminRegion });
    onTestFinished(() => bot.close());
    return bot;
  };
}

test("the configuration knows which clusters leave the region of admin1 out", async () => {
  const path = join(await openFolder(), "nonet.yaml");
  const regions = { bare: undefined, half: { cluster: "de-fra-2" }, whole: { cluster: "de-fra-2", admin: "us-east" } };
  const clusters = Object.entries(regions).map(([name, own]) => ({
    name,
    operators: ["198.51.100.7/32"],
    regions: own,
  }));
  await writeFile(path, JSON.stringify({ clusters }));
  expect((await readConfig({ NONET_CONFIG: path }, commands)).withoutAdminRegion).toEqual(["bare", "half"]);
});

test("a first build puts admin1 and the backups near a cluster whose file names only its own region", async () => {
  const open = await openAccount();
  const first = await open({ cluster: "fr-par" }, ["demo"]);
  expect(await first.type("/cluster build demo")).toMatchObject({ ok: true });
  const plan = await first.readLastPlan();
  expect(plan?.creates.find(({ node }) => node === "admin1")?.region).toBe("de-fra-2");
  expect(plan?.warnings?.filter((warning) => plainText(warning).startsWith("Data "))).toEqual([
    "Data crosses a border within the EU for admin1: from fr-par (France) to de-fra-2 (Germany).",
    "Data crosses a border within the EU for the backups: from fr-par (France) to de-fra-2 (Germany).",
  ]);
  await first.close();
  const later = await open({ cluster: "fr-par" }, ["demo"]);
  expect(await later.type("/cluster plan demo")).toMatchObject({ data: { creates: 0 } });
});

test("an admin1 that an earlier release has put into the default region stays there", async () => {
  const open = await openAccount();
  const earlier = await open({ cluster: "de-fra-2" }, []);
  expect(await earlier.type("/cluster build demo")).toMatchObject({ ok: true });
  expect((await earlier.readLastPlan())?.creates.find(({ node }) => node === "admin1")?.region).toBe("us-east");
  await earlier.close();
  const updated = await open({ cluster: "de-fra-2" }, ["demo"]);
  expect(await updated.type("/cluster plan demo")).toMatchObject({ ok: true, data: { creates: 0 } });
});

test("backups abroad are named wherever they are used, and they and admin1 can be replaced at home", async () => {
  const regions = { cluster: "de-fra-2", admin: "us-east" };
  const harness = await openClusterHarness(null, (blueprint) => Blueprint.parse({ ...blueprint, regions }));
  onTestFinished(() => harness.remove());
  const readWarnings = async (command: string) =>
    (await harness.readPlan((await harness.type(command)).runId))?.warnings?.join(" ") ?? "";
  const readStatus = async () => (await harness.type("/backup status demo")).result.text;
  const readAccess = () => harness.vault().backups.read("demo");
  const abroad = "Data leaves the EU for the backups: from de-fra-2 (Germany) to us-east (United States).";

  expect(await readWarnings("/cluster build demo")).toContain("Data leaves the EU for admin1");
  expect(await readWarnings("/backup enable demo us-east")).toBe(abroad);
  const former = await storeSnapshots(harness.environment, await readAccess());
  expect(await readStatus()).toContain(`${abroad} To begin new backups in eu-central`);
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain(abroad);
  await faultApi(harness.environment.folder ?? "", { closedRegions: ["de-fra-2"] });
  expect(await readWarnings("/backup test demo")).toContain("Data leaves the EU for the restore test");
  await faultApi(harness.environment.folder ?? "", {});

  await harness.type("/backup disable demo");
  const { runId, result } = await harness.type("/backup enable demo eu-central");
  expect(result).toMatchObject({ ok: true });
  expect(await harness.readPlan(runId)).toMatchObject({
    risk: "dataloss",
    losses: [{ kind: "copy", name: expect.stringContaining("us-east") }],
    warnings: expect.arrayContaining([expect.stringContaining(former.buckets.files.bucket)]),
  });
  const present = await storeSnapshots(harness.environment, await readAccess());
  expect(present.region).toBe("eu-central");
  expect(present.buckets.files.bucket).not.toBe(former.buckets.files.bucket);
  expect(await harness.snapshot("backup-restart")).toEqual({ at: expect.any(Number) });
  expect(await readStatus()).not.toContain("Data ");

  await harness.send("DELETE", `/linode/instances/${(await harness.machine("admin1")).id}`);
  await harness.close();
  await harness.reopen((blueprint) => Blueprint.parse({ ...blueprint, regions: { ...regions, admin: "eu-central" } }));
  const built = await harness.type("/cluster build demo");
  expect(built.result, built.result.verdict).toMatchObject({ ok: true });
  expect((await harness.readPlan(built.runId))?.creates).toMatchObject([{ node: "admin1", region: "eu-central" }]);

  await harness.type("/cluster destroy demo");
  expect(await readWarnings("/cluster restore demo gb-lon")).toContain(
    "Data leaves the EU for the sites: from de-fra-2 (Germany) to gb-lon (United Kingdom).",
  );
});
