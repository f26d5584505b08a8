import { describeDrain } from "#cluster/health/drained-nodes.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { peerOf, isLeftOut, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { Role } from "#core/cluster/roles.ts";
import { freeText, NodeName } from "#core/command/option.ts";
import { playbook } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { LimitedDuration } from "#core/util/duration.ts";
import { OpsError } from "#core/util/errors.ts";
import { endSentence, joinWithAnd } from "#core/util/format.ts";
import { describeLength, startOrder } from "../firewall/steps/change-rules.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { joinSentences } from "../steps/join-text.ts";
import { findNode, loadAppliedCluster } from "../steps/load-cluster.ts";
import { checkLeave, describeLeaveImpact, planLeave, plannedRoleChange } from "../steps/maintenance/check-leave.ts";
import { withOutageMeasurement } from "../steps/measure-outage.ts";
import { plannedState } from "../steps/maintenance/service-state.ts";
import { takeOut } from "../steps/maintenance/take-out.ts";

const servicesNotes: Partial<Record<Role, string>> = {
  nfs: "Pacemaker keeps DRBD running on the node, and starts DRBD again if you stop it.",
};

/** Takes a node out of service, and keeps it out until its time has come or somebody rejoins it. */
export const nodeDrain = playbook({
  name: "node drain",
  summary: "Take a node out of service and keep it out, for a time or until /node rejoin",
  access: "operator",
  input: clusterInput.extend({
    node: NodeName,
    for: LimitedDuration.optional().describe(
      "how long the node stays out of service, such as 2h; by default, until /node rejoin",
    ),
    reason: freeText,
  }),
  risk: "outage",
  checkInput: async (services, input) => void (await loadDrainable(services, input)),

  async plan(context, input) {
    const { cluster, node } = await loadDrainable(context.services, input);
    const leave = await planLeave(context, cluster, node);
    const peer = peerOf(cluster, node);
    return {
      summary: joinSentences(
        `Takes ${node.name} of ${input.cluster} out of service ${describeLength(input)}.`,
        leave.finding,
        servicesNotes[node.role],
      ),
      risk: peer === undefined ? "reversible" : "outage",
      impact: joinSentences(
        peer === undefined
          ? "No outage expected. The other web servers handle its requests, so pages may be slow at peak times."
          : describeLeaveImpact(node, leave),
        peer && `If ${peer.name} fails meanwhile, ${node.name} does not take over.`,
        peer && `The sites are then down until ${peer.name} is back, or until you rejoin ${node.name}.`,
      ),
      changes: [
        ...(peer === undefined ? [] : plannedRoleChange(cluster, node, leave)),
        plannedState(node, `drained ${describeLength(input)}`),
      ],
    };
  },

  async run(run, input) {
    const { cluster, node } = await loadDrainable(run.services, input);
    const leave = await checkLeave(run, cluster, node);
    const work = async () => {
      const drain = await startOrder(run, input);
      const { silent: lacking, busy } = await takeOut(run, cluster, node, leave, { order: drain });
      const rest = busy !== null && `It gets no new requests, but is not idle yet: ${busy}`;
      const verdict = joinSentences(endSentence(describeDrain({ ...node, drain })), rest);
      const back = { ...findWayOut("unused", input.cluster, node.name), isOptional: true };
      if (lacking.length === 0) return { ok: true, verdict, next: [back] };
      const repair = { command: `/repair firewall ${input.cluster}`, label: "Apply the declared rules" };
      return {
        ok: false,
        verdict: `${verdict} ${joinWithAnd(lacking)} did not answer, and would still use the drained node.`,
        next: [repair, back],
      };
    };
    return withOutageMeasurement(run, cluster, work, node);
  },
});

/** @throws OpsError `last_node` for admin1, `outdated` for an end at which the node would lack a change */
async function loadDrainable(
  services: Services,
  input: { cluster: string; node: string; for?: string | undefined },
): Promise<{ cluster: Cluster; node: Node }> {
  const cluster = await loadAppliedCluster(services, input.cluster);
  const node = findNode(cluster, input.node);
  if (input.for !== undefined && (node.drain?.isOutdated === true || isLeftOut(node))) {
    const rejoin = findWayOut("unused", input.cluster, node.name);
    throw new OpsError({
      code: "outdated",
      message: `${node.name} cannot return to service automatically, because it missed a change or a change was not finished.`,
      state: "Nothing was changed.",
      hint: `Leave the duration out. ${rejoin.command} brings the node up to date and returns it to service.`,
      next: [rejoin],
    });
  }
  if (node.role !== "admin") return { cluster, node };
  throw new OpsError({
    code: "last_node",
    message: `${node.name} cannot be drained: it is the only admin node, and every takeover needs it.`,
    state: "Nothing was changed.",
    hint: `It serves no visitors. To work on it without alerts: /notices mute ${input.cluster} 1h all REASON.`,
  });
}
