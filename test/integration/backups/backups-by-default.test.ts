// @module-tag ci
import { expect, onTestFinished, test } from "vitest";
import { createMachines, simulateNodes } from "#packages/demo/src/simulated-access.ts";
import { findBackupCheck } from "#cli/check-backups.ts";
import { linodeCloud } from "#cloud/linode.ts";
import { readConfig } from "#config/config.ts";
import { ConfiguredBlueprint, type Blueprint } from "#core/cluster/cluster.ts";
import { Secret } from "#core/util/secret.ts";
import { builderToken, openBench } from "#test/harness/bot/linode-process.ts";
import { openQuickEnvironment } from "#test/harness/bot/quick-environment.ts";
import { openBotIn } from "#test/harness/bot/simulated-bot.ts";
import { freshDir } from "#test/harness/engine.ts";
import { openClusterHarness } from "../main/cluster-harness.ts";

const timeout = 240_000;
const howToDecline = "To do without backups, set “backup: false” for demo in nonet.yaml, and reload Nonet.";
const cost = "$61.00 a month, plus $5.00 for backups in the account's object storage";
const context = { signal: new AbortController().signal, report: () => undefined };

/** The cluster of a file that says no more about backups than these keys. */
const withKeys = (keys: object) => (blueprint: Blueprint) =>
  ConfiguredBlueprint.parse({ ...blueprint, declined: undefined, ...keys });

async function openWith(keys: object) {
  const harness = await openClusterHarness(null, withKeys(keys));
  onTestFinished(() => harness.remove());
  const { token, apiUrl: baseUrl } = harness.environment;
  return {
    ...harness,
    readBackups: () => harness.vault().backups.read("demo"),
    readVerdict: async (command: string) => (await harness.type(command)).result.verdict,
    async edit(edited: object) {
      await harness.close();
      await harness.reopen(withKeys(edited));
    },
    async askDoctor() {
      const config = { ...(await readConfig({ NONET_CONFIG: "/dev/null" }, [])), stateDir: harness.stateDir };
      const blueprint = (await harness.clusters().blueprint("demo")) ?? expect.unreachable();
      const check = await findBackupCheck(config, process.env, linodeCloud({ token, baseUrl }), blueprint);
      return check?.(context);
    },
  };
}

test("a new cluster gets backups without the key, and keeps them off after /backup disable", { timeout }, async () => {
  const harness = await openWith({});
  expect((await harness.type("/cluster plan demo")).result.brief?.verdict).toContain(`It costs ${cost}.`);
  expect(await harness.askDoctor()).toContain("may create buckets");
  const built = await harness.type("/cluster build demo");
  const question = built.asked[0]?.question;
  expect(question).toMatchObject({ effect: "Creates 9 machines; switches backups on.", notes: howToDecline });
  expect(question?.changes.at(-1)).toBe("Start backups in us-east");
  expect(question?.fields).toContainEqual(["Cost", cost]);
  expect(built.card.nextStep).toContain("nonet recovery-sheet demo");
  expect(await harness.readBackups()).toMatchObject({ region: "us-east", lock: "GOVERNANCE" });
  expect(await harness.askDoctor()).toContain("they are on in us-east");
  expect(await harness.readVerdict("/cluster plan demo")).toMatch(/^No changes.* It costs \$61\.00 a month\./);

  expect((await harness.type("/backup disable demo")).result.text).not.toContain("The next build");
  expect(await harness.askDoctor()).toBeUndefined();
  expect(await harness.readVerdict("/cluster plan demo")).toMatch(/^No changes.* Backups stay off/);
  expect(await harness.readVerdict("/cluster build demo")).toContain("No changes");
  expect(await harness.readBackups()).toBeNull();

  await harness.type("/cluster destroy demo");
  expect(await harness.readVerdict("/cluster plan demo")).toContain("Careful: Backups stay off");
  await harness.edit({ backup: true });
  expect(await harness.readVerdict("/cluster plan demo")).toContain("switches backups on");
});

test("a cluster without backups is offered them, unless they are declined", { timeout }, async () => {
  const harness = await openWith({ backup: false });
  const first = await harness.type("/cluster build demo");
  expect(first.asked[0]?.question?.text).not.toMatch(/backup/i);
  expect(first.result.text).not.toMatch(/backups|sheet/);
  expect([await harness.readBackups(), await harness.askDoctor()]).toEqual([null, undefined]);
  await harness.edit({ declined: ["backups"] });
  expect(await harness.readVerdict("/cluster plan demo")).not.toMatch(/backup/i);

  await harness.edit({});
  expect((await harness.type("/backup disable demo")).result.text).toContain(howToDecline);
  const refused = await harness.type("/cluster build demo", ["no"]);
  expect(refused.asked[0]?.question).toMatchObject({ effect: "Switches backups on.", notes: howToDecline });
  expect(refused.asked[0]?.question?.fields).toContainEqual(["Cost", cost]);
  expect(await harness.readBackups()).toBeNull();
  expect(await harness.readVerdict("/cluster build demo")).not.toContain("No changes");
  expect(await harness.readBackups()).not.toBeNull();

  await harness.edit({ backup: false });
  expect(await harness.readVerdict("/cluster plan demo")).toContain(
    "Backups stay on, although nonet.yaml opts out of them",
  );
  await harness.edit({ backup: { endpoint: "https://s3.example.org/", bucket: "ours", credentials: "key.ini" } });
  expect(await harness.readVerdict("/cluster plan demo")).toContain(
    "Careful: Backups stay in us-east, although nonet.yaml names https://s3.example.org/ours",
  );
});

test("the plan says when backups leave the cluster's country, or stay in its city", { timeout }, async () => {
  const harness = await openWith({ regions: { cluster: "de-fra-2", admin: "fr-par" }, backup: { region: "us-east" } });
  expect(await harness.readVerdict("/cluster plan demo")).toContain("Careful: Data leaves the EU for the backups");
  await harness.edit({ regions: { cluster: "de-fra-2", admin: "fr-par" } });
  expect(await harness.readVerdict("/cluster plan demo")).toMatch(
    /Careful: The backups in eu-central are in the same city/,
  );
});

test("a region without object storage is refused in the plan", { timeout }, async () => {
  const harness = await openWith({ backup: { region: "xx-nowhere" } });
  const { runId, asked } = await harness.type("/cluster build demo");
  expect(asked).toEqual([]);
  expect(await harness.readFailure(runId)).toMatchObject({
    code: "bad_region",
    hint: expect.stringContaining(howToDecline),
  });
});

test("a token without the scope is named before any machine exists", { timeout }, async () => {
  const [linode, quick] = await Promise.all([openBench(), openQuickEnvironment()]);
  onTestFinished(() => linode.close());
  onTestFinished(() => quick.remove());
  const environment = { ...quick, apiUrl: linode.apiUrl, token: new Secret(builderToken) };
  const configuredFiles = new Map([["demo/.backup", new Secret("aws_access_key_id=a\naws_secret_access_key=b\n")]]);
  const type = async (keys: object, command: string) => {
    const bot = await openBotIn(environment, freshDir(), { declined: [], ...keys }, { configuredFiles });
    return bot.type(command).finally(() => bot.close());
  };

  for (const command of ["/cluster plan demo", "/cluster build demo"]) {
    const result = await type({}, command);
    expect(result.ok).toBe(false);
    expect(JSON.stringify(result)).toMatch(/lacks object_storage:read_write\..*Object Storage Read\/Write/);
    expect(JSON.stringify(result)).toContain(howToDecline);
  }
  const cloud = linodeCloud({ token: environment.token, baseUrl: linode.apiUrl });
  expect(await cloud.listNodes(null, context)).toEqual([]);

  const backup = { endpoint: "https://s3.example.org", bucket: "ours", credentials: "key.ini" };
  for (const keys of [{ declined: ["backups"] }, { backup }])
    expect((await type(keys, "/cluster plan demo")).verdict).toContain("It costs $61.00 a month.");
});

test("a build whose buckets Linode refuses says how to finish without them", { timeout }, async () => {
  // This API lists regions with object storage, and has none.
  const [linode, quick] = await Promise.all([openBench(), openQuickEnvironment()]);
  onTestFinished(() => linode.close());
  onTestFinished(() => quick.remove());
  const access = simulateNodes(0, createMachines());
  const environment = { ...quick, access, apiUrl: linode.apiUrl, token: new Secret(linode.token) };
  const build = async (declined: readonly string[]) => {
    const bot = await openBotIn(environment, linode.stateDir, { declined });
    return bot.type("/cluster build demo").finally(() => bot.close());
  };
  const failed = JSON.stringify(await build([]));
  expect(failed).toContain("The nodes are set up, but the backups are not");
  expect(failed).toContain(howToDecline);
  expect(await build(["backups"])).toMatchObject({ ok: true });
});
