import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import { socketPath } from "#config/state-dir.ts";
import { startStorage } from "#packages/lab/src/storage.ts";
import { openClosedSites } from "../bot/open-sites.ts";
import { usualSites } from "../lab/in-use/sites.ts";
import { inMemory } from "../test-run/memory-folder.ts";
import { checkOut, loadVersion } from "../update/old-version.ts";
import { copySite, createSite, openSite, removeSite } from "../update/site.ts";
import { setVirtualDate } from "./virtual-time.ts";
import { openChat, type ChatName } from "./chat.ts";
import type { Blow } from "./draw.ts";
import { faultKinds } from "./faults.ts";
import { playBlows, type Outcome } from "./play-blows.ts";
import type { Offer } from "./player.ts";
import { savePicture, type PictureName } from "./save-picture.ts";
import { readScreens } from "./screens.ts";
import { createWorld } from "./simulated-world.ts";

const cluster = { sites: usualSites.slice(0, 1) };
/** The usual rounds, but stray rules and full disks are looked for more often, so that a seed needs fewer of them. */
const watch = { interval: 10, every: { firewall: 30, disks: 30 }, off: [] };
/** So that a failover takes seconds, within which a fault can fall. */
const roundTripMs = 100;
/** Each periodic check takes a round of its own. */
const warmUpRounds = 40;

/** Noon of the next Wednesday, so that nothing depends on when the trial runs. */
function findStart(): number {
  const date = new Date();
  date.setUTCDate(date.getUTCDate() + 7 - ((date.getUTCDay() + 4) % 7));
  return date.setUTCHours(12, 0, 0, 0);
}

/**
 * Builds a cluster on simulated nodes, in virtual time. Each seed is played on a copy of it, with a bot and a channel of its own.
 * @param release the commit whose bot runs, instead of today's
 */
export async function openSimulatedStage(chatName: ChatName, release?: string) {
  const folder = await mkdtemp(join(inMemory, "nonet-operator-"));
  if (release !== undefined) checkOut(release, join(folder, release));
  const version = await loadVersion(release && join(folder, release));
  const start = findStart();
  setVirtualDate(start);
  const built = createSite(folder);
  const builder = await openSite(version, built, cluster);
  const { result } = await builder.type("/cluster build demo");
  if (!result.ok) throw new Error(result.verdict);
  await openClosedSites(async (text) => (await builder.type(text)).result);
  await builder.close();

  const calm = createWorld(built.machines);
  const watcher = await openSite(version, built, cluster, { isWatched: true, watch, wrap: calm.wrap });
  for (let round = 0; round < warmUpRounds; round += 1) await calm.waitForRound();
  await watcher.close();
  const builtAt = Date.now();

  async function play(blows: readonly Blow[], picture?: PictureName): Promise<Outcome> {
    setVirtualDate(builtAt);
    await using stack = new AsyncDisposableStack();
    const site = stack.adopt(copySite(built), removeSite);
    const world = createWorld(site.machines);
    const chat = stack.adopt(await openChat(chatName, site.folder), ({ close }) => close());
    const options = {
      isWatched: true,
      watch,
      hasWebConsole: true,
      roundTripMs,
      variables: chat.variables,
      wrap: world.wrap,
    };
    const needsBackups = blows.some(({ fault }) => faultKinds[fault].needsBackups === true);
    // The object storage cannot be copied with the site, so backups begin here.
    const backups = needsBackups && { storage: await startStorage(0) };
    const bot = stack.adopt(await openSite(version, site, cluster, { ...options, ...backups }), (one) => one.close());
    if (needsBackups) {
      const { result: enabled } = await bot.type("/backup enable demo");
      if (!enabled.ok) throw new Error(enabled.verdict);
      for (let round = 0; round < warmUpRounds; round += 1) await world.waitForRound();
    }
    await world.waitForRound();
    const save = picture && (async (offer?: Offer) => savePicture(picture, chat, await world.readTruth(), offer));
    const socket = socketPath(join(site.folder, "store"));
    return await playBlows(world, chat.channel, () => readScreens(socket), blows, save);
  }

  return { play, close: () => rm(folder, { recursive: true }) };
}
