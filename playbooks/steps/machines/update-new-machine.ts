import { convergeNode, readFact } from "#cluster/observation/query-node.ts";
import { networkItem, publicAddressItem } from "#cluster/machine/desired/base.ts";
import { upgradeDeadlineMs } from "#cluster/machine/ops/apt.ts";
import { firstUpdateState, updatedImage } from "#cluster/machine/ops/first-updates.ts";
import { bootId } from "#cluster/machine/ops/reboot.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { procedureItem } from "#core/cluster/operation.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { waitForNewBoot } from "./restart-machine.ts";

/** For the plan of every command that creates or rebuilds a machine. */
export const firstUpdatesNote = "New machines first install pending updates, and restart if there are any.";

/**
 * Installs the updates that a new machine's image lacks, and restarts it if there were any. Does nothing to a machine that was set up
 * before. Returns a sentence for the step; empty without updates.
 */
export async function updateNewMachine(context: PlanContext, cluster: Cluster, node: Node): Promise<string> {
  const readState = () => readFact(context, cluster, node, firstUpdateState);
  if ((await readState()) === "set up") return "";
  await installFirstUpdates(context, cluster, node);
  if ((await readState()) !== "needs restart") return "";
  // With the files of its first boot, lb1 may come back with the floating address in the place of its own.
  await convergeNode(context, cluster, node, procedureItem(networkItem(node, node.sshPort)));
  await waitForNewBoot(context, cluster, node, await readFact(context, cluster, node, bootId));
  return "It has installed its pending updates and restarted.";
}

async function installFirstUpdates(context: PlanContext, cluster: Cluster, node: Node): Promise<void> {
  context.report("installing pending updates");
  const stages = [
    { name: "public address", items: [procedureItem(publicAddressItem(cluster, node))] },
    { name: "first updates", items: [updatedImage] },
  ];
  await convergeNode(context, cluster, node, stages, upgradeDeadlineMs).catch((error: unknown) => {
    const failure = toFailure(error);
    if (failure.code !== "action_failed") throw error;
    throw new OpsError({
      ...failure,
      message: `Its pending updates could not be installed. ${failure.message}`,
      state: `${node.name} is not set up, and is not in service.`,
      hint: "If a package mirror was down, run the same command again.",
    });
  });
}
