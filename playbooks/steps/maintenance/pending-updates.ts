import { z } from "zod";
import type { Cluster, Node } from "../../../src/core/cluster.ts";
import { OpsError } from "../../../src/core/errors.ts";
import { runInParallel, type PlanContext } from "../../../src/core/playbook.ts";
import { queryNode, type QueryTimeouts } from "../../../src/checks/collect/query-node.ts";
import { restarts } from "../../../src/ops/facts/restarts.ts";
import { heldPackages, updates, Update } from "../../../src/ops/facts/updates.ts";
import { findDueRestarts, DueRestarts } from "../../../src/checks/alerts/updates.ts";

/** Updates and restarts that a node needs. */
export const PendingUpdates = z.object({
  node: z.string(),
  /** Security updates first; without held packages. */
  packages: z.array(Update).readonly(),
  /** Names of held packages that have a newer version. */
  held: z.array(z.string()).readonly(),
  /** Number of packages that apt keeps back. */
  keptBack: z.int(),
  restarts: DueRestarts,
});
export type PendingUpdates = Readonly<z.infer<typeof PendingUpdates>>;

/** apt computes for many seconds on a small machine. */
const timeouts: QueryTimeouts = { factSeconds: 60, deadlineMs: 90_000 };

/**
 * Pending updates and restarts of each node, by its package lists.
 * @throws OpsError `not_known` when a node cannot report them
 */
export function findPendingUpdates(
  context: PlanContext,
  cluster: Cluster,
  nodes: readonly Node[],
): Promise<PendingUpdates[]> {
  return runInParallel(nodes, async (node) => {
    const { observed } = await queryNode(context, cluster, node, [updates, heldPackages, restarts], timeouts);
    for (const one of observed) if (!one.known) throw unknownUpdatesError(node, one.why);
    const [pending, held, outdated] = observed;
    if (!pending.known || !held.known || !outdated.known) throw new TypeError("unknown values were rejected above");
    const isHeld = ({ name }: Update) => held.value.includes(name);
    const all = pending.value.updates;
    return {
      node: node.name,
      packages: all.filter((one) => !isHeld(one)).toSorted((a, b) => Number(b.security) - Number(a.security)),
      held: all.filter(isHeld).map(({ name }) => name),
      keptBack: pending.value.keptBack,
      restarts: findDueRestarts(outdated.value),
    };
  });
}

/** Whether a node needs any update or restart. */
export const hasPendingUpdates = ({ packages, restarts: { machine, services } }: PendingUpdates): boolean =>
  packages.length + machine.length + services.length > 0;

const unknownUpdatesError = (node: Node, why: string): OpsError =>
  new OpsError({
    code: "not_known",
    node: node.name,
    message: `Its pending updates are unknown: ${why}`,
    state: "Nothing was installed.",
    hint: "Repair this node first; an upgrade needs all nodes.",
  });
