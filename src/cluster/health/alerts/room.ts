import { nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { findLargerPlan, formatStorage } from "#core/cluster/wanted-size.ts";
import { formatSize } from "#core/util/format.ts";
import { listRecloneNeeds, listRestoreNeeds, listSafetyCopyNeeds, type RoomReading } from "../room.ts";
import { createAlert, checkResult, mergeResults, type Alert, type CheckResult } from "#cluster/observation/alert.ts";
import { isNearlyFull, suggestScaling } from "./disks.ts";
import type { RoomNeed } from "#cluster/observation/room-need.ts";

/** A task raises a warning when it would need more than this share of the free disk space. */
const warningShare = 0.8;

type NamedNeed = RoomNeed & { readonly purpose: string };

/**
 * Warns before the free disk space becomes too small for a re-clone, a restore or the safety copy of a deploy. Keys are
 * `room ROLE`.
 */
export function checkRoom(cluster: Cluster, readings: readonly RoomReading[], hasBackups: boolean): CheckResult {
  const tight = listNeeds(cluster, readings, hasBackups)
    .filter(({ need, free }) => need > free * warningShare)
    .toSorted((a, b) => b.need - b.free - (a.need - a.free));
  const hasSizes =
    readings.filter(({ files }) => files).length === nodesWith(cluster, "db").length &&
    (cluster.blueprint.sites.length === 0 || readings.some(({ disk, dumps, shares }) => disk && dumps && shares));
  const results = (["db", "nfs", "web"] as const).map((role): CheckResult => {
    const disks = readings.flatMap(({ node, disk }) => (node.role === role && disk ? [disk] : []));
    const unknown = { alerts: [], unknown: [`room ${role}`] };
    // A nearly full disk has an alert of its own.
    if (disks.some(isNearlyFull)) return unknown;
    const [worst, ...others] = tight.filter(({ node }) => node.role === role);
    if (worst !== undefined) return checkResult(describeLack(cluster, worst, others));
    return hasSizes && (role === "nfs" || disks.length === nodesWith(cluster, role).length) ? checkResult() : unknown;
  });
  return mergeResults(...results);
}

function listNeeds(cluster: Cluster, readings: readonly RoomReading[], hasBackups: boolean): NamedNeed[] {
  const name = (purpose: string, needs: readonly RoomNeed[]) => needs.map((need) => ({ ...need, purpose }));
  const servers = nodesWith(cluster, "db").map((node) => node.name);
  return [
    ...name("a re-clone", listRecloneNeeds(cluster, readings)),
    ...cluster.blueprint.sites.flatMap(({ name: site }) => [
      ...name(`a safety copy of ${site}`, listSafetyCopyNeeds(readings, site)),
      ...name(
        `a restore of ${site}`,
        hasBackups ? listRestoreNeeds(readings, { site, countsFiles: true, servers }) : [],
      ),
    ]),
  ];
}

function describeLack({ blueprint }: Cluster, worst: NamedNeed, others: readonly NamedNeed[]): Alert {
  const { node, purpose } = worst;
  const fits = worst.need <= worst.free;
  const isStorage = node.role === "nfs";
  const size = isStorage ? formatStorage(blueprint.storageMb * 2).replace(" ", "") : findLargerPlan(node.type);
  return createAlert(
    "room",
    { role: node.role },
    {
      title: `${purpose} ${fits ? "barely" : "no longer"} fits on ${isStorage ? "the storage" : node.name}`,
      cause: fits ? "tight" : "short",
      facts: [worst, ...others.slice(0, 3)].map((one) => [
        `${one.purpose} on ${one.node.name}`,
        `needs ${formatSize(one.need)}, ${formatSize(one.free)} free`,
      ]),
      next: { command: `/inspect disk ${blueprint.name} ${node.name}`, label: "Show what is large" },
      more: size === undefined ? [] : [suggestScaling(blueprint.name, node, size)],
    },
  );
}
