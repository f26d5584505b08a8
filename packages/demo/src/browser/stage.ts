import { setTimeout } from "node:timers/promises";
import PQueue from "p-queue";
import { consoleCaller } from "#core/command/caller.ts";
import type { Cloud } from "#core/cluster/cloud.ts";
import { joinInventory, plannedNodes, type NodePlan } from "#core/cluster/cluster.ts";
import type { ActiveAlert } from "#core/monitoring/monitoring.ts";
import { isScheduled, type RunView } from "#core/run/run-events.ts";
import { openBot, type Bot, type NodeAccess } from "#bot/bot.ts";
import type { Config } from "#config/config.ts";
import { liveConfig } from "#config/reload.ts";
import { machineOwner } from "#config/state-dir.ts";
import { storedContent } from "#features/hosting/sites/ops/facts/site-content.ts";
import { createMachines, simulateNodes } from "../simulated-access.ts";
import { createDemoBackups } from "./backups.ts";
import { findEnding, findObstacle, type Fault } from "./faults.ts";
import { acceptOtherName } from "./other-name.ts";
import { addPast } from "./past.ts";
import { clusterName, siteName } from "./settings.ts";
import { addReactions, findTrueCluster, type World } from "./world.ts";

/** The visitor, where the page acts for them. */
export const caller = consoleCaller(machineOwner);

/** The demo at one moment: what is true of the simulated nodes, and what Nonet does and knows. */
export interface Scene {
  readonly planned: readonly NodePlan[];
  /** Names of the nodes that have a machine. */
  readonly created: readonly string[];
  /** `null` before a build has come to its end. */
  readonly world: World | null;
  /** Unfinished, oldest first; without those that are booked for later. */
  readonly runs: readonly RunView[];
  readonly ended: readonly RunView[];
  /** All that are open, also those of which the channel was not told. */
  readonly alerts: readonly ActiveAlert[];
  /** Whether the channel still waits for an all-clear, which comes some time after the last alert has ended. */
  readonly hasIncident: boolean;
  /** Whether monitoring has seen the cluster since its last change, and knows of its last backup. */
  readonly isWatched: boolean;
}

/** A bot on simulated nodes, and a view behind its back. */
export interface Stage {
  readonly bot: Bot;
  look(): Promise<Scene>;
  /** Inflicts a fault, or ends it if it has an ending and lasts. Returns why that is not possible, if it is not. */
  press(fault: Fault): Promise<string | undefined>;
  close(): Promise<void>;
}

/** Between two looks while no page asks for one. */
const idleLookMs = 10_000;

/** How long a fault waits at most for monitoring to see the cluster as it was before. */
const longestWaitMs = 15_000;

/** @param roundTripMs how long each answer of a node takes */
export async function openStage(config: Config, roundTripMs?: number): Promise<Stage> {
  const machines = createMachines();
  const opened = Promise.withResolvers<{ readonly state: Parameters<NodeAccess>[0]; readonly cloud: Cloud }>();
  const backups = createDemoBackups(machines);
  const simulate = backups.wrap(addReactions(simulateNodes(roundTripMs, machines), machines));
  const access: NodeAccess = async (state, ...rest) => {
    const nodes = await simulate(state, ...rest);
    opened.resolve({ state, cloud: nodes.cloud });
    const connect: typeof nodes.connect = (name, node) => {
      const target = nodes.connect(name, node);
      return {
        ...target,
        async read(facts, options) {
          // A first build ends with a look at the content of its sites, and tells people what it finds.
          if (facts.some((fact) => fact.name === storedContent(siteName).name)) {
            const simulated = await findTrueCluster(state.clusters, machines);
            if (simulated !== undefined) await addPast(state, simulated);
          }
          return target.read(facts, options);
        },
      };
    };
    return { ...nodes, connect };
  };
  const bot = await openBot(await liveConfig(() => Promise.resolve(config)), access);
  acceptOtherName(bot.api);
  const { state, cloud } = await opened.promise;
  const { clusters, monitor } = state;
  // The shop comes with a past, in which it was installed.
  await clusters.setSiteClosed(clusterName, siteName, false);
  let isBuilt = false;

  async function look(): Promise<Scene> {
    const { runs: unfinished, ended, notices } = await bot.api.getOverview(caller);
    const runs = unfinished.filter((run) => !isScheduled(run));
    const blueprint = await clusters.blueprint(clusterName);
    const inventory = await clusters.inventory(clusterName);
    const round = await monitor.round(clusterName);
    const created = Object.keys(inventory?.nodes ?? {});
    const isComplete = blueprint && inventory && joinInventory(blueprint, inventory);
    if (created.length === 0) isBuilt = false;
    else if (isComplete && runs.length === 0 && ended[0]?.result?.ok === true) isBuilt = true;
    const simulated = isBuilt ? await findTrueCluster(clusters, machines) : undefined;
    const world = simulated === undefined ? null : { simulated, cloud, machines };
    const lastChange = Date.parse(ended.find(({ approval }) => approval !== null)?.finishedAt ?? "") || 0;
    if (world !== null && !runs.some(isAtWork)) {
      await addPast(state, world.simulated);
      await backups.backUpIfDue(world, await state.vault.backups.read(clusterName), lastChange);
    }
    // Nobody waits a minute for a chart here.
    await state.metricHistory.flush();
    return {
      planned: blueprint === undefined ? [] : plannedNodes(blueprint),
      created,
      runs,
      ended,
      world,
      alerts: round?.open.filter(({ severity }) => severity !== "info") ?? [],
      hasIncident: notices.some(({ topic }) => topic === "watch"),
      isWatched: round !== undefined && round.at - round.tookMs > lastChange && backups.isKnownTo(round),
    };
  }

  // One at a time, so that none shows a cluster whose past another one is still writing.
  const looks = new PQueue({ concurrency: 1 });
  // A look that fails is made up for by the next one.
  const lookUnasked = (): void => void (looks.size === 0 && looks.add(look).catch(() => undefined));
  // The cluster gets its past and its backups also when no page is open.
  bot.api.watch(() => void (isBuilt || lookUnasked()));
  const timer = setInterval(lookUnasked, idleLookMs).unref();

  async function press(fault: Fault): Promise<string | undefined> {
    const patience = AbortSignal.timeout(longestWaitMs);
    for (;;) {
      // In the queue of the looks, so that of two clicks the second sees what the first has done.
      const outcome = await looks.add(async () => {
        const { world, runs, isWatched } = await look();
        const obstacle = findObstacle(world, fault);
        if (world === null || obstacle !== undefined) return { obstacle };
        const ending = findEnding(world, fault);
        // Otherwise monitoring would take the fault for a result of the last run, or name an older backup than a restore finds.
        if (ending === undefined && !isWatched && !runs.some(isAtWork) && !patience.aborted) return undefined;
        await (ending?.end ?? fault.inflict)(world);
        return { obstacle };
      });
      if (outcome !== undefined) return outcome.obstacle;
      await setTimeout(200);
    }
  }

  async function close(): Promise<void> {
    clearInterval(timer);
    await looks.onIdle();
    await bot.close();
  }

  return { bot, look: () => looks.add(look), press, close };
}

const isAtWork = ({ state }: RunView): boolean => state === "running";
