import { savedFiles, type SavedFiles } from "../cluster/ops/saved-files.ts";
import { unit } from "../cluster/ops/systemd.ts";
import type { DesiredItem } from "../core/cluster/operation.ts";
import type { Difference } from "../core/cluster/target.ts";
import { stateName, type NodeState } from "./cluster-state.ts";

/** What a node remembers of its changes, beside their results. */
interface History {
  /** Paths in the order in which their content changed. */
  readonly altered: string[];
  /** For each unit, how many of those it has read. */
  readonly read: Map<string, number>;
  saved: NodeState;
}

const histories = new WeakMap<NodeState, History>();

function historyOf(states: NodeState): History {
  const history = histories.get(states) ?? { altered: [], read: new Map(), saved: new Map() };
  histories.set(states, history);
  return history;
}

/** The state of an item. A unit is outdated if a file that it watches has changed since it was started or reloaded. */
export function readState(states: NodeState, { operation, key, want }: DesiredItem): object | undefined {
  const have = states.get(stateName(operation.name, key));
  if (have === undefined || operation.predict === undefined) return have;
  const { altered, read } = historyOf(states);
  return operation.predict(have, want, altered.slice(read.get(key) ?? 0));
}

/** Makes an item as it is wanted. */
export function applyDifference(states: NodeState, { item: { operation, key, want }, have }: Difference): void {
  const history = historyOf(states);
  if (key.startsWith("/") && operation.altersContent?.(want, have) !== false) history.altered.push(key);
  if (operation === unit) history.read.set(key, history.altered.length);
  if (operation === savedFiles) saveOrRestore(states, history, want as SavedFiles);
  states.set(stateName(operation.name, key), want);
}

function saveOrRestore(states: NodeState, history: History, { paths, state }: SavedFiles): void {
  const own = [...states].filter(([name]) => paths.includes(name.slice(name.indexOf("/") + 1)));
  if (state === "saved") {
    history.saved = new Map(own);
    return;
  }
  for (const [name, now] of own) {
    if (history.saved.get(name) !== now) history.altered.push(name.slice(name.indexOf("/") + 1));
    states.delete(name);
  }
  for (const [name, before] of history.saved) states.set(name, before);
}
