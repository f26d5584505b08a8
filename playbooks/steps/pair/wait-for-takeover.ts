import { roleHolder } from "#cluster/health/alerts/role-locations.ts";
import { observeCluster } from "#cluster/health/observe-cluster.ts";
import { describeObstacle } from "#cluster/health/takeover/advice.ts";
import { mayPass } from "#cluster/health/takeover/obstacles.ts";
import { findTakeover } from "#cluster/health/takeover/takeover.ts";
import { isRoleServed } from "#cluster/observation/serving.ts";
import { activeRoleLabels } from "#cluster/pair/checks/movable-resources.ts";
import type { Cluster, Node, PairRole } from "#core/cluster/cluster.ts";
import { nodeStep, type Run } from "#core/run/playbook.ts";
import { loadCurrentStates } from "../load-cluster.ts";
import { waitForCondition, type Condition } from "../wait-until-true.ts";

/**
 * Waits, as a step, until a node has taken over from its peer, which does not answer. Stops waiting as soon as it is
 * known that the node cannot, or need not.
 */
export const waitForTakeover = (run: Run, cluster: Cluster, role: PairRole, node: Node): Promise<Condition> =>
  waitForCondition(run, nodeStep(node, "take over", "Wait for the takeover"), async (context) => {
    const observation = await observeCluster(context, await loadCurrentStates(context, cluster));
    const isServed = isRoleServed(observation, role);
    const takeover = findTakeover(observation, role);
    if (takeover?.obstacle !== undefined) {
      const { standby, obstacle } = takeover;
      return { ok: false, sentence: describeObstacle(standby, obstacle), isFinal: !mayPass(obstacle) };
    }
    const holder = roleHolder(observation, role);
    const ok = isServed === true && holder === node.name;
    const sentence = `${node.name} is ${ok ? "" : "not "}the active ${activeRoleLabels[role]}.`;
    return { ok, sentence, isFinal: isServed !== undefined && takeover === undefined };
  });
