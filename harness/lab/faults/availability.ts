import { syncState, type SyncState } from "../../../src/cluster/ops/facts/sync-state.ts";
import { pairRoles, type PairRole } from "../../../src/core/cluster/cluster.ts";
import { onNode } from "../on-nodes.ts";
import { waitUntil } from "../open-lab.ts";
import { findPageFailure } from "../visitors.ts";
import { formatFault, type Fault, type Kind } from "./fault.ts";
import type { Stage } from "./round.ts";

/** Faults that leave their node able to serve. */
const ofLinks: readonly Kind[] = ["cut-peer", "cut-admin", "cut-replication"];

/** Seconds within which a pair serves again; storage also has the time of a planned move. */
const limitSeconds = { real: 60, small: 30 };

/**
 * Whether a pair must serve beside these faults: a node without one has every write, and reaches its peer or admin1.
 * @param hasAllWrites by the word of the node
 */
export function mustServe(role: PairRole, faults: readonly Fault[], hasAllWrites: (node: string) => boolean): boolean {
  const nodes = [`${role}1`, `${role}2`];
  const kindsOn = (node: string) => faults.flatMap(({ target, kind }) => (target === node ? kind : []));
  const isAble = (node: string) => kindsOn(node).every((kind) => ofLinks.includes(kind));
  const reachesAdmin = (node: string) => kindsOn("admin1").length === 0 && !kindsOn(node).includes("cut-admin");
  const areConnected = nodes.flatMap(kindsOn).every((kind) => kind === "cut-admin");
  // A lock on the active database is its user's own doing, and no reason to take over.
  if (nodes.flatMap(kindsOn).includes("lock-tables")) return false;
  return areConnected || nodes.some((node) => isAble(node) && reachesAdmin(node) && hasAllWrites(node));
}

function hasAllWrites(state: SyncState | undefined, node: string): boolean {
  if (node.startsWith("lb")) return true;
  if (typeof state !== "object" || state.record === null) return false;
  const ahead = Object.keys(state.record.ahead);
  return ahead.length === 0 ? state.complete : ahead.join() === node;
}

async function listDuePairs({ harness }: Stage, faults: readonly Fault[]): Promise<PairRole[]> {
  const states = new Map<string, SyncState>();
  for (const node of [...harness.names("db"), ...harness.names("nfs")]) {
    if (faults.some(({ target, kind }) => target === node && !ofLinks.includes(kind))) continue;
    const output = await onNode(harness.stateDir, node, ["sh", "-c", syncState.script]).catch(() => "stopped");
    states.set(node, syncState.parse(output));
  }
  return pairRoles.filter((role) => mustServe(role, faults, (node) => hasAllWrites(states.get(node), node)));
}

/** Waits until all serves that must. Returns what did not in time; `null` if nothing. */
export async function findNeedlessOutage(stage: Stage, faults: readonly Fault[]): Promise<string | null> {
  const { harness, writers, signal } = stage;
  const seconds = limitSeconds[harness.lab.isSmall ? "small" : "real"];
  const isDue = async (...roles: PairRole[]) => {
    const due = await listDuePairs(stage, faults);
    return roles.every((role) => due.includes(role));
  };
  const beside = `beside ${faults.map(formatFault).join() || "no fault"}`;
  // The record may have changed meanwhile, so that the node which is left must not serve after all.
  if ((await isDue("db", "nfs")) && !(await writers.waitForWrites(seconds, signal)) && (await isDue("db", "nfs")))
    return `no writes for ${seconds} s ${beside}`;
  const isServed = async () => (await findPageFailure(`http://${harness.address}/`)) === null;
  if ((await isDue(...pairRoles)) && (await waitUntil(seconds, isServed)) === null && (await isDue(...pairRoles)))
    return `no page for ${seconds} s ${beside}`;
  return null;
}
