import assert from "node:assert/strict";
import { join } from "node:path";
import type { DemoEnvironment } from "#packages/demo/src/environment.ts";
import { Variation } from "#packages/lab/src/api/variation/variation.ts";
import { linodeCloud } from "#cloud/linode.ts";
import type { Cloud } from "#core/cluster/cloud.ts";
import type { Inventory } from "#core/cluster/cluster.ts";
import { withTimeout } from "#core/util/with-timeout.ts";
import { toPlain } from "#core/util/text.ts";
import type { NodeAccess } from "#bot/bot.ts";
import type { State } from "#store/state.ts";
import { storeSnapshots } from "../backups/backed-up-cluster.ts";
import { openQuickEnvironment } from "../bot/quick-environment.ts";
import { openBotIn, type SimulatedBot } from "../bot/simulated-bot.ts";
import { Account } from "./account.ts";
import { checkBorders, drawHome, drawNamedRegion } from "./borders.ts";

/** A command that hangs must not hold up the other seeds. */
const commandMs = 170_000;
const toHangError = () =>
  new Error("It has not ended. It may wait for a second approval, because its plan has changed.");

const enable = "/backup enable demo";
const drill = "/cluster drill demo region";
const failover = "/failover region demo";
const deleteRetired = "/cluster delete-retired demo";

interface AccountBot extends SimulatedBot {
  /** That of the cluster, and those of its stored generations. */
  readonly listInventories: () => Promise<Inventory[]>;
  readonly storeBackups: () => Promise<void>;
  /** The cluster's region now. */
  readonly readHome: () => Promise<string>;
  /** The regions in which Linode has created a machine, or a key that may make buckets, in that order. */
  readonly usedRegions: readonly string[];
}

interface AccountStage {
  readonly variation: Variation;
  readonly account: Account;
  readonly bot: AccountBot;
  /** What has happened so far. */
  readonly story: string[];
}

/**
 * Takes a cluster from its build to its end, on the account of a seed. Returns what happened.
 * @throws Error with the seed, and the command that repeats it
 */
export async function playSeed(seed: number): Promise<string[]> {
  const variation = new Variation(seed);
  const environment = await openQuickEnvironment(variation);
  const story: string[] = [];
  try {
    const account = new Account(environment, variation);
    const bot = await openAccountBot(environment, account, drawHome(variation));
    try {
      await playLife({ variation, account, bot, story });
    } finally {
      await bot.close();
    }
    return story;
  } catch (cause) {
    const lines = [
      `Seed ${seed} (${variation.traits.join(", ")}) failed at ${story.at(-1) ?? "its start"}:`,
      cause instanceof Error ? cause.message : String(cause),
      `Repeat it with: npm run trial -- accounts --seed ${seed}`,
    ];
    throw new Error(lines.join("\n"), { cause });
  } finally {
    await environment.remove();
  }
}

/** A bot that polls quickly, and gives up a wait after two minutes. Its store ends with the environment, and its file names only the cluster's region. */
async function openAccountBot(environment: DemoEnvironment, account: Account, home: string): Promise<AccountBot> {
  const { token, apiUrl: baseUrl, folder } = environment;
  assert.ok(folder !== null);
  const opened = Promise.withResolvers<State>();
  const usedRegions: string[] = [];
  const linode = linodeCloud({ token, baseUrl, pollMs: 40, jobMs: 120_000 });
  const cloud: Cloud = {
    ...linode,
    async ensureNode(spec, context) {
      const isNew = account.readState().linodes.every(({ label }) => label !== spec.label);
      const node = await linode.ensureNode(spec, context);
      if (isNew) usedRegions.push(node.region);
      return node;
    },
    createStorageKey(spec, context) {
      if (spec.buckets === null) usedRegions.push(spec.region);
      return linode.createStorageKey(spec, context);
    },
  };
  const access: NodeAccess = (state, current, onRoundTrip) => {
    opened.resolve(state);
    return environment.access(state, current, onRoundTrip, cloud);
  };
  const bot = await openBotIn(
    { ...environment, access },
    join(folder, "bot"),
    { regions: { cluster: home } },
    { withoutAdminRegion: ["demo"] },
  );
  const { clusters, vault } = await opened.promise;
  return {
    ...bot,
    usedRegions,
    readHome: async () => (await clusters.blueprint("demo"))?.regions.cluster ?? home,
    async listInventories() {
      const others = (await clusters.generations.list("demo")).map(({ inventory }) => inventory);
      return [await clusters.inventory("demo"), ...others].filter((inventory) => inventory !== undefined);
    },
    storeBackups: async () => void (await storeSnapshots(environment, await vault.backups.read("demo"))),
  };
}

async function playLife(stage: AccountStage): Promise<void> {
  const { variation, account, story } = stage;
  const isNew = variation.draw("is new", 2) === 0;
  const home = await stage.bot.readHome();
  story.push(`${isNew ? "a new account" : "an account in use"} in ${home}`);
  if (!isNew) await account.addNeighbours(home);
  const before = account.listProperty();
  const replaced = variation.pick("replaced", ["lb1", "lb2", "web1", "db1", "db2", "nfs1", "nfs2", "admin1"]);
  const scaled = variation.pick("scaled", [["web 3"], ["web 4", "web 2"], ["web 3", "lb g6-standard-2"]]);
  for (const command of [
    "/cluster build demo",
    ...scaled.map((size) => `/cluster scale demo ${size}`),
    `/node replace demo ${replaced}`,
  ]) {
    await runCommand(stage, command);
    await checkMachines(stage);
  }
  await runCommand(stage, enable, drawNamedRegion(variation, enable, home));
  await checkMachines(stage);
  await leaveRegion(stage);
  const verdict = await runCommand(stage, "/cluster destroy demo");
  assert.deepEqual(account.listProperty(), before);
  assert.match(verdict, /backups are kept and still cost money/);
  assert.doesNotMatch(verdict, /no further costs/);
}

/** Rehearses a region failover, makes one, and deletes the retired machines. */
async function leaveRegion(stage: AccountStage): Promise<void> {
  const { variation, account, bot } = stage;
  await bot.storeBackups();
  const before = account.listProperty();
  const home = await bot.readHome();
  await runCommand(stage, drill, drawNamedRegion(variation, drill, home));
  assert.deepEqual(account.listProperty(), before);
  await checkMachines(stage);

  // The drill has had the tickets answered, so the failover would meet no restriction.
  if (variation.draw("is restricted again", 2) === 0) account.restoreRestrictions();
  await runCommand(stage, failover, drawNamedRegion(variation, failover, home));
  assert.equal((await bot.listInventories()).length, 2);
  await checkMachines(stage);

  await runCommand(stage, deleteRetired);
  assert.equal((await bot.listInventories()).length, 1);
  await checkMachines(stage);
}

/** A command may fail only for a restriction that it names, and must succeed once that is lifted. Returns its verdict. */
async function runCommand(stage: AccountStage, command: string, region?: string): Promise<string> {
  const { account, bot, story } = stage;
  const before = account.listProperty();
  const text = region === undefined ? command : `${command} ${region}`;
  story.push(text);
  const [home, known] = [await bot.readHome(), bot.usedRegions.length];
  const { ok, verdict } = await withTimeout(commandMs, bot.type(text), toHangError);
  checkBorders({
    ...{ home, used: new Set(bot.usedRegions.slice(known)), isNamed: region !== undefined },
    ...{ closed: account.closedRegions, warnings: toPlain((await bot.readLastPlan())?.warnings ?? []) },
  });
  if (ok) return verdict;
  const lifted = account.answerTicket(verdict);
  assert.ok(lifted !== null, verdict);
  story.push(`a ticket for ${lifted}`);
  if (lifted === "closedRegions" || command.startsWith("/cluster scale") || command === drill) {
    assert.deepEqual(account.listProperty(), before);
  } else if (stage.variation.drawNext("gives up", 2) === 0) {
    await runCommand(stage, command === failover ? deleteRetired : "/cluster destroy demo");
    if (command === failover) assert.deepEqual(account.listProperty(), before);
  }
  await checkMachines(stage);
  return runCommand(stage, command, region);
}

/** The inventories have each machine with the address that it got first, and only floating addresses were bought beside those. */
async function checkMachines({ account, bot }: AccountStage): Promise<void> {
  const inventories = await bot.listInventories();
  const { linodes, addresses } = account.readState();
  const actual = linodes
    .filter(({ tags }) => tags.includes("ha:demo"))
    .map(({ id, label, status }) => {
      const assigned = addresses.filter(({ linodeId }) => linodeId === id).map(({ address }) => address);
      return [label, id, status, ...assigned].join(" ");
    });
  const expected = inventories.flatMap(({ nodes, publicAddress }) =>
    Object.entries(nodes).map(([name, { label, linodeId, ipv4 }]) => {
      const hasFloating = name === "lb1" && publicAddress !== null && publicAddress.isOwn !== true;
      return [label, linodeId, "running", ipv4.address, ...(hasFloating ? [publicAddress.address] : [])].join(" ");
    }),
  );
  assert.deepEqual(actual.toSorted(), expected.toSorted());
}
