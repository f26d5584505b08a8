import type { NoticeInput } from "#core/monitoring/notice.ts";
import type { Engine } from "#engine/engine.ts";
import type { State } from "#store/state.ts";
import { hasWatcher, markWatcher } from "#store/watchers.ts";
import { writeCardParts } from "#core/monitoring/card-parts.ts";

interface WatchingBot {
  readonly state: State;
  readonly engine: Engine;
}

const keyOf = (cluster: string): string => `unwatched:${cluster}`;

const createStopNotice = (cluster: string): NoticeInput => ({
  topic: "watch",
  key: keyOf(cluster),
  severity: "warning",
  cluster,
  // Nobody would be there to send it later.
  ignoresQuietHours: true,
  title: `${cluster} is no longer watched`,
  text:
    "Nonet was stopped. The cluster still fails over by itself, but alerts, commands, buttons and certificate renewals do not work. " +
    "On Nonet's machine, run systemctl start nonet, or nonet start if it is not installed as a service.",
  facts: writeCardParts({ visitors: "Visitors do not notice this.", "all-clear": "Nonet runs again" }),
});

/** Says which clusters nobody watches from now on, and waits until the chats have it. `off` were not watched before. */
export async function announceStop(bot: WatchingBot, off: readonly string[], signal: AbortSignal): Promise<void> {
  const { state, engine } = bot;
  // Written before it is read, so that of two bots that stop together at least one finds itself the last.
  await markWatcher(state, false);
  if (await hasWatcher(state)) return;
  for (const cluster of await state.clusters.list()) {
    if (!off.includes(cluster) && (await engine.monitorStore.isBuilt(cluster)))
      await engine.notices.raise(createStopNotice(cluster));
  }
  // One that has started meanwhile may have found nothing to resolve.
  if (await hasWatcher(state)) await resolveStopNotices(bot, off);
  await engine.outbox.flushNotices(signal);
}

/** Takes back what `announceStop` has said. */
export async function announceWatching(bot: WatchingBot, off: readonly string[]): Promise<void> {
  await markWatcher(bot.state, true);
  await resolveStopNotices(bot, off);
}

async function resolveStopNotices({ engine: { notices } }: WatchingBot, off: readonly string[]): Promise<void> {
  for (const { key, cluster } of [...(await notices.open()), ...(await notices.taken())]) {
    if (cluster === null || key !== keyOf(cluster)) continue;
    const title = off.includes(cluster)
      ? `Nonet is back, but ${cluster} is in watch.off`
      : `${cluster} is watched again`;
    await notices.resolve(key, `${title}.`, title);
  }
}
