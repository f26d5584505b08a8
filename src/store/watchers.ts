import type { State } from "./state.ts";

/** Watchers are stored among the snapshots, under the empty name: a cluster's name has at least two letters. */
const noCluster = "";
const prefix = "watcher ";

/** Records whether the bot of this state folder monitors. One that runs a single command, or is stopping, does not. */
export const markWatcher = ({ snapshots, home }: State, isWatching: boolean): Promise<void> =>
  snapshots.keep(noCluster, prefix + home, isWatching);

/** Whether any bot on this store monitors. One that was killed counts until its heartbeat is missed. */
export async function hasWatcher({ store }: State): Promise<boolean> {
  const alive = `select id from instances join snapshots on '${prefix}' || id like kind || ':%'
    where cluster = ? and json = 'true'`;
  return (await store.get(alive, [noCluster])) !== undefined;
}
