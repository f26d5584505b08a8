import { valueIfKnown } from "#core/cluster/fact.ts";
import { joinWithAnd } from "#core/util/format.ts";
import type { DrbdState } from "../ops/facts/drbd.ts";
import { missingObservations, primaryDisks, type NodeObservation } from "#cluster/observation/observation.ts";
import { problem, type Finding } from "#cluster/observation/finding.ts";

/** The observed DRBD state of one storage node; the state is `null` when the DRBD device is not up. */
export type DiskObservation = Pick<NodeObservation, "node" | "failure" | "drbd">;

/**
 * Lists the problems of the DRBD disk. Status, alerts, inspections and failovers all use this one list.
 * @param promoted nodes that Pacemaker has promoted; empty when that is unknown
 */
export function findDiskProblems(observations: readonly DiskObservation[], promoted: readonly string[]): Finding[] {
  const findings = missingObservations(observations, ({ drbd }) => drbd);
  const isComplete = findings.length === 0;
  const primaries = primaryDisks(observations);
  if (primaries.length > 1)
    findings.push(
      problem("storage two", {}, `${joinWithAnd(primaries)} are both primary`, { level: "split", nodes: primaries }),
    );
  if (primaries.length === 0 && isComplete) findings.push(problem("storage none", {}, "no storage node is primary"));
  const [only] = primaries;
  if (primaries.length === 1 && only !== undefined && promoted.length === 1 && promoted[0] !== only)
    findings.push(
      problem("storage pacemaker", {}, `${only} is primary, but Pacemaker promoted ${promoted[0]}`, {
        nodes: primaries,
      }),
    );
  return [
    ...findings,
    ...observations.flatMap(({ node: { name }, drbd }) => {
      const state = valueIfKnown(drbd);
      return state === undefined ? [] : checkDisk(name, state);
    }),
  ];
}

/** Whether a node's own DRBD disk is `UpToDate`, whatever the state of its peer. */
export const hasWholeCopy = (state: DrbdState | null): boolean => state?.disk === "UpToDate";

function checkDisk(name: string, state: DrbdState | null): Finding[] {
  const unhealthy = (message: string) => [problem("storage disk", { node: name }, message)];
  if (state === null) return unhealthy(`the disk of ${name} is not up`);
  const { connection, synced, disk, peerDisk, outOfSyncKib } = state;
  if (connection === "StandAlone") {
    const message = `the disk of ${name} refuses the connection, as after a split-brain`;
    return [problem("storage apart", { node: name }, message, { level: "split" })];
  }
  if (synced !== null) return unhealthy(`the disk of ${name} is resynchronizing: ${synced} % done`);
  if (!hasWholeCopy(state) || peerDisk !== "UpToDate") return unhealthy(`the disk of ${name} is ${disk}/${peerDisk}`);
  if (connection !== "Connected") return unhealthy(`the disk of ${name} is not connected: ${connection}`);
  return outOfSyncKib === 0
    ? []
    : [problem("storage differs", { node: name }, `${outOfSyncKib} KiB on ${name} differ from its peer`)];
}

/** Why DRBD is not connected to its peer yet, which creating the file system needs; `undefined` when it is. */
export function drbdNotReady(state: DrbdState | null): string | undefined {
  return state?.connection === "Connected" ? undefined : `DRBD is ${state?.connection ?? "not up"}`;
}
