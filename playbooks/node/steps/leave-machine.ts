import { clusterTag, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import { nodeStep, type HelpfulResult, type PlanContext, type Run } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { findProviderMachine } from "#playbooks/steps/load-cluster.ts";
import { forgetExports } from "#playbooks/steps/machines/retired-exports.ts";
import { listDiskLosses } from "#playbooks/steps/machines/disk-losses.ts";
import { planLeave } from "#playbooks/steps/maintenance/check-leave.ts";
import { z } from "zod";
import { findMachineRelease } from "#playbooks/steps/dns/find-release.ts";
import { planRelease, releaseRecords, reportRelease } from "#playbooks/steps/dns/release-records.ts";

const operation = "machine tags";

/**
 * The plan for a machine whose host is down, which Linode can neither rebuild nor delete; `undefined` for any other. Only admin1 is
 * left behind: the other nodes have a peer, and would come back with their addresses.
 * @throws OpsError `host_down` for those
 */
export async function planLeavingMachine(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
): Promise<PlanDetails | undefined> {
  const { name } = cluster.blueprint;
  if ((await findProviderMachine(context, cluster, node)).status !== "stopped") return undefined;
  if (node.role !== "admin") {
    throw new OpsError({
      code: "host_down",
      node: node.name,
      message: "Linode is repairing its host, and accepts no command for the machine until the repair is finished.",
      state: "Nothing was changed.",
      hint: `Linode's support ticket shows the progress of the repair. Afterwards: ${findWayOut("off", name, node.name).command}.`,
    });
  }
  await planLeave(context, cluster, node);
  const change = { field: "cluster", have: name, want: "none" };
  return planRelease(context, await findMachineRelease(context, cluster.blueprint, [node.linodeId]), {
    summary: `Linode is repairing the host of ${node.name}, and can neither rebuild nor delete the machine. This removes the machine from ${name}, so that /cluster build creates a new one with a different address. No keys are rotated; to rotate them, run /cluster rekey afterwards.`,
    impact: "No running node is changed.",
    losses: await listDiskLosses(context, cluster, [node]),
    changes: [{ node: node.name, operation, key: node.label, changes: [change] }],
  });
}

export const isLeavingMachine = ({ coverage }: Run): boolean =>
  coverage?.plan?.changes.some((change) => change.operation === operation) === true;

export async function leaveMachine(run: Run, { blueprint }: Cluster, node: Node): Promise<HelpfulResult> {
  const { name } = blueprint;
  const released = await releaseRecords(run, (context) => findMachineRelease(context, blueprint, [node.linodeId]));
  const step = { ...nodeStep(node, "untag", "Take the machine out of the cluster"), value: z.string() };
  const label = await run.step(step, async (context) => {
    await forgetExports(run.services, name, node);
    const value = await run.services.cloud.untagNode(node.linodeId, clusterTag(name), context);
    return { sentence: `It is now called ${value}.`, value, changed: 1 };
  });
  const result: HelpfulResult = {
    ok: true,
    verdict: `The machine of ${node.name} no longer belongs to ${name}. No takeover is possible until a build has created a new machine.`,
    manualStep: `delete ${label} in Linode's Cloud Manager once its host is back; it costs money, and has the fencing token`,
    next: [findWayOut("deleted", name, node.name)],
  };
  return reportRelease(result, released);
}
