import { refuseReservedRoom } from "#playbooks/steps/reserved-room.ts";
import { listInService, type Cluster } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { formatSize } from "#core/util/format.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { queryNode, slowQueryTimeouts } from "#cluster/observation/query-node.ts";
import { listRestoreNeeds, listRoomFacts, toRoomReading, type RestoreScope } from "#cluster/health/room.ts";

/**
 * Checks that the databases, the storage and the web servers have room for a restored or copied site beside the current data. A node
 * that does not answer stops no restore.
 * @throws OpsError `no_room`
 */
export async function checkRestoreRoom(context: PlanContext, cluster: Cluster, scope: RestoreScope): Promise<void> {
  const nodes = [...cluster.nodes.filter(({ role }) => role !== "web"), ...listInService(cluster, "web")];
  const readings = await Promise.all(
    nodes.map(async (node) => {
      const facts = listRoomFacts(node);
      if (facts === null) return { node };
      return toRoomReading(node, (await queryNode(context, cluster, node, facts, slowQueryTimeouts)).observed);
    }),
  );
  const needs = listRestoreNeeds(readings, scope);
  const lack = needs.find(({ need, free }) => need > free);
  if (lack === undefined) {
    // The largest need of each role stays.
    const byRole = needs.toSorted((a, b) => a.need - b.need).map(({ node, need }) => [node.role, need] as const);
    const taken = await context.services.turns?.reserve(Object.fromEntries(byRole));
    for (const { node, need, free } of needs) refuseReservedRoom(node.name, need, free, taken?.[node.role]);
    return;
  }

  const { node, need, free } = lack;
  throw new OpsError({
    code: "no_room",
    node: node.name,
    message: `Not enough disk space for another version of ${scope.site}: ${formatSize(need)} required, ${formatSize(free)} free.`,
    state: "Nothing was changed.",
    hint: `Enlarge the disk with /cluster scale ${cluster.blueprint.name} ${node.role} ${node.role === "nfs" ? "SIZE" : "PLAN"}, then run the command again.`,
  });
}
