// @module-tag ci
import { expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { freshDir } from "#test/harness/engine.ts";
import { faults } from "#packages/demo/src/browser/faults.ts";
import { eventually } from "#test/harness/test-run/eventually.ts";
import { checkSeconds, clusterName, siteName } from "#packages/demo/src/browser/settings.ts";
import { openStage } from "#packages/demo/src/browser/stage.ts";
import { demoConfigFor, openDemoEnvironment } from "#packages/demo/src/environment.ts";
import { submit } from "#chat/console/client.ts";
import { readConfig } from "#config/config.ts";
import { commands } from "#config/registry/registry.ts";
import { machineOwner, socketPath } from "#config/state-dir.ts";
import { Blueprint } from "#core/cluster/cluster.ts";
import { plainText } from "#core/util/text.ts";
import { dayMs } from "#core/util/time-units.ts";
import { releasesOf } from "#sim/sites.ts";
import { formatUnixSeconds } from "#playbooks/backups/steps/format-time.ts";
import { describeScene } from "#packages/demo/src/browser/view.ts";

async function openDemo(settings: object = {}) {
  const [stateDir, environment] = [freshDir(), await openDemoEnvironment(true, () => undefined)];
  const demo = demoConfigFor(environment);
  const sites = [{ name: siteName, domains: ["shop.example.org"] }];
  const clusters = demo.clusters.map((cluster) =>
    Blueprint.parse({ ...cluster, name: clusterName, sites, ...settings }),
  );
  const defaults = await readConfig({ NONET_CONFIG: "/dev/null" }, commands);
  const stage = await openStage({
    ...defaults,
    ...demo,
    stateDir,
    clusters,
    watch: { ...defaults.watch, interval: 0.5, every: checkSeconds },
  });
  onTestFinished(async () => {
    await stage.close();
    await environment.remove();
  });
  await stage.bot.listen();
  const type = (line: string) =>
    submit(socketPath(stateDir), line, machineOwner, {
      card: () => undefined,
      ask: ({ question }) => Promise.resolve(question?.approveWith ?? null),
    });
  const view = async () => describeScene(await stage.look());
  return {
    stage,
    type,
    view,
    press: (id: string) => stage.press(faults.find((fault) => fault.id === id) ?? expect.unreachable()),
    waitForStep: (step: string) => eventually(async () => expect((await view()).advice.step).toBe(step)),
    /** By the id of each button that cannot be used. */
    readObstacles: async () =>
      Object.fromEntries((await view()).faults.flatMap(({ id, obstacle }) => (obstacle ? [[id, obstacle]] : []))),
  };
}

test("the shop of a built cluster is not called empty, and the page shows it only once the whole sample week is stored", async () => {
  const { stage, type } = await openDemo();
  const built = await type("/cluster build prod");
  // The shop has the releases of its past.
  expect(built.result.text).not.toContain(`${siteName} is empty`);
  // As two tabs would.
  const scene = await Promise.race([stage.look(), stage.look()]);
  expect(scene.world).not.toBeNull();
  // “All is well” waits for the all-clear in the channel, which comes after the last alert has ended.
  const advise = (hasIncident: boolean) => describeScene({ ...scene, hasIncident }).advice.step;
  expect([advise(scene.hasIncident), advise(true)]).toEqual(["explore", "clear"]);
  const { result } = await type("/cluster capacity prod");
  expect(Reflect.get(Object(result.data), "measuredMs")).toBeGreaterThan(6.9 * dayMs);
});

test("faults overlap, also while alerts are muted, and a button that can do nothing says why", async () => {
  const { type, view, press, waitForStep, readObstacles } = await openDemo();
  const readDatabases = async () =>
    (await view()).tiers.find(({ role }) => role === "db")?.nodes.map(({ note }) => note);
  expect(await press("power")).toBe("Build the cluster first.");
  await type("/cluster build prod");
  await type("/notices mute prod 1h all a demo");
  expect(await readObstacles()).toEqual({});

  await press("firewall");
  await waitForStep("silent");
  expect(await readObstacles()).toEqual({ firewall: "db1 already has the rule." });
  await type("/notices unmute prod all");
  await press("power");
  await press("firewall");
  expect(await readDatabases()).toEqual(["off", "stray rule"]);
  await waitForStep("repair");
  expect((await view()).advice.commands).toEqual(["/node rejoin prod db1", "/repair firewall prod"]);
  expect(await press("replication")).toBe("Nothing replicates while db1 is off.");

  // The boot of db1 drops its rule.
  await type("/node rejoin prod db1");
  expect(await readDatabases()).toEqual(["standby", "stray rule"]);
  await type("/repair firewall prod");

  // A standby that lacks transactions does not take over.
  await press("replication");
  await press("power");
  expect(await readDatabases()).toEqual(["stopped", "off"]);
  expect(await press("power")).toBe("No database is active while db2 is off.");
}, 120_000);

test("a region failover names one restore point, keeps the releases, and offers the later writes when the region is back", async () => {
  const { stage, type, press, waitForStep, readObstacles } = await openDemo({ backup: {} });
  const readReleases = async () => releasesOf((await stage.look()).world?.simulated ?? expect.unreachable(), siteName);
  const readAlerts = async () => (await stage.look()).alerts.filter(({ told }) => told).map(({ key }) => key);
  await type("/cluster build prod");
  const releases = await readReleases();
  expect(releases.kept).toHaveLength(3);

  await press("region");
  const lostAt = Date.now();
  await waitForStep("repair");
  expect(await readAlerts()).toEqual(["region"]);
  expect(await press("disk")).toBe("The region is cut off.");
  const { result: status } = await type("/cluster status prod");
  expect(status.next?.map(({ command }) => command)).toEqual(["/failover region prod"]);

  const { result } = await type("/failover region prod");
  expect(result.ok, result.verdict).toBe(true);
  const { until, filesUntil } = z.object({ until: z.int(), filesUntil: z.int() }).parse(result.data);
  expect(until * 1000).toBeLessThanOrEqual(lostAt);
  expect(filesUntil).toBe(until);
  const plan = (await stage.look()).ended.find(({ playbook }) => playbook === "failover region")?.approval?.plan;
  expect(plan?.losses?.flatMap((loss) => ("since" in loss ? [loss.since] : []))).toEqual([until * 1000, until * 1000]);
  const point = formatUnixSeconds(until);
  expect(plainText(plan?.impact ?? "")).toContain(`databases of ${point} and files of ${point}`);
  expect(await readReleases()).toEqual(releases);

  await waitForStep("explore");
  await press("region");
  await eventually(async () => expect(await readAlerts()).toEqual(["retired writes"]));
  expect(await readObstacles()).toEqual({});
  expect((await type("/cluster export-retired prod")).result.text).toContain("12 transactions");
}, 120_000);
