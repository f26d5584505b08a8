import { isDrained } from "#core/cluster/cluster.ts";
import { listSentences } from "../steps/join-text.ts";
import { nameDrift } from "#cluster/health/alerts/drift.ts";
import { findDrift } from "../steps/rollout/find-drift.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { z } from "zod";
import { nodeStep, playbook } from "#core/run/playbook.ts";
import { bootId } from "#cluster/machine/ops/reboot.ts";
import { loadNode, findSilence } from "../steps/load-cluster.ts";
import { changeCluster } from "../steps/inspection/change-cluster.ts";
import { NodeName } from "#core/command/option.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { describeLeaveImpact, planLeave, plannedRoleChange } from "../steps/maintenance/check-leave.ts";
import { withNodeInMaintenance } from "../steps/maintenance/with-node-in-maintenance.ts";
import { planPowerRestart, restartByPower } from "../steps/machines/power-restart.ts";
import { restartMachine } from "../steps/machines/restart-machine.ts";
import { observeValue, readFact } from "#cluster/observation/query-node.ts";

/** Takes a node out of service, restarts it, and verifies that it is back. One that does not answer is restarted by its power. */
export const nodeReboot = playbook({
  name: "node reboot",
  summary: "Restart a node after moving its role away, and check it afterwards",
  access: "operator",
  version: 2,
  input: clusterInput.extend({ node: NodeName }),
  risk: "outage",

  async plan(context, input) {
    const { cluster, node } = await loadNode(context.services, input);
    const silence = await findSilence(context, cluster, node);
    if (silence !== null) return planPowerRestart(context, cluster, node, silence);
    const leave = await planLeave(context, cluster, node, { mayStopSites: true });
    const boot = await readFact(context, cluster, node, bootId);
    const restart = { field: "boot", have: boot, want: "a new boot" };
    const drift = valueIfKnown(await observeValue(context, () => findDrift(context, cluster, node))) ?? [];
    const warning =
      drift.length > 0 &&
      `${node.name} may be in a different state after the restart, because it differs from the last build in ${nameDrift(drift)}; /cluster plan ${input.cluster} shows the differences.`;
    return {
      summary: `Restarts ${node.name} of ${input.cluster}. ${leave.finding}`,
      warnings: listSentences(warning),
      impact: describeLeaveImpact(node, leave),
      changes: [
        ...plannedRoleChange(cluster, node, leave),
        { node: node.name, operation: "machine", key: node.name, changes: [restart] },
      ],
    };
  },

  async run(run, input) {
    const { cluster, node } = await loadNode(run.services, input);
    const step = { ...nodeStep(node, "ask", "Check SSH"), value: z.string().nullable() };
    const silence = await run.step(step, async (context) => {
      const value = await findSilence(context, cluster, node);
      return { sentence: value === null ? `${node.name} answers.` : `${node.name} does not answer: ${value}`, value };
    });
    if (silence !== null) return restartByPower(run, cluster, node);
    return changeCluster(run, cluster, async (measure) => {
      const restart = () => restartMachine(run, cluster, node);
      const after = await measure(node, () => withNodeInMaintenance(run, cluster, node, restart));
      return {
        done: `${node.name} was restarted and ${isDrained(node) ? "stays drained" : "is back in service"}`,
        after,
        fresh: [],
      };
    });
  },
});
