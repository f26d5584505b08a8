import { tableCacheConf } from "#cluster/database/desired/db-limits.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { asProcedure, type Stage } from "#core/cluster/converge.ts";
import type { ClusterSecrets } from "#core/cluster/secrets.ts";
import { phpWorkerStages } from "#features/hosting/sites/desired/php-fpm.ts";
import { uninterruptible } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { nodeStep, type PlanContext, type Run } from "#core/run/playbook.ts";
import { desiredState } from "#roles/desired-state.ts";
import { formatStorage } from "#core/cluster/wanted-size.ts";
import { convergeStep } from "../converge-step.ts";
import { machineSpec, updateNode } from "./create.ts";
import { shutDown } from "./replace-machine.ts";
import { findProviderMachine } from "../load-cluster.ts";
import { canShareGroup } from "./web-groups.ts";
import { waitForSsh } from "./wait-for-ssh.ts";
import { redoLogConf } from "#cluster/database/desired/redo-log.ts";
import { databaseMemory } from "#cluster/database/ops/buffer-pool.ts";
import { phpWorkers } from "#cluster/web/ops/php-workers.ts";

/**
 * Gives the machine of a node that is out of service the Linode plan and the storage disk of the blueprint. Its data, id and
 * addresses stay; the root disk fills the plan.
 */
export async function resizeMachine(run: Run, cluster: Cluster, node: Node): Promise<void> {
  const { services } = run;
  await shutDown(run, cluster, node);
  const title = `Resize ${node.name}`;
  await run.step({ name: `resize ${node.name}`, title, node: node.name }, async (context) => {
    const spec = await machineSpec(services, cluster.blueprint, node);
    // A cancelled run finishes it: a machine must not stay off.
    if (node.role === "web") await leaveUnfitGroup({ ...context, ...uninterruptible(context) }, cluster, node);
    await services.cloud.resizeNode(node.linodeId, spec, uninterruptible(context));
    await updateNode(services, cluster, node, { machineType: node.type });
    await waitForSsh(context, cluster, node);
    const disk = spec.dataDiskMb === null ? "" : ` with ${formatStorage(spec.dataDiskMb)} of storage`;
    return { sentence: `${node.name} is now a ${node.type}${disk} and answers.`, changed: 1 };
  });
  const secrets = await services.vault.secrets(cluster.blueprint.name);
  const stages = listSizedStages(cluster, { ...node, machineType: node.type }, secrets);
  if (stages.length > 0)
    await convergeStep(run, cluster, node, nodeStep(node, "memory", "Adjust settings to the memory size"), stages);
}

async function leaveUnfitGroup(context: PlanContext, cluster: Cluster, web: Node): Promise<void> {
  const { id, type } = await findProviderMachine(context, cluster, web);
  if (!canShareGroup(type, web.type)) await context.services.cloud.setPlacementGroup(id, null, context);
}

/**
 * What depends on the size of a machine. No plan can know the memory that it will report, or which services restart for it; they have
 * just booted, and serve nobody. MariaDB is still stopped, and will start with its new settings.
 */
function listSizedStages(cluster: Cluster, node: Node, secrets: ClusterSecrets): Stage[] {
  const items = desiredState(cluster, node, secrets).flatMap(({ stages }) => stages.flatMap((stage) => stage.items));
  const memory = {
    name: "memory",
    items: items.filter(
      ({ operation, key }) =>
        operation === databaseMemory || operation === phpWorkers || [tableCacheConf, redoLogConf].includes(key),
    ),
  };
  if (node.role !== "web") return memory.items.length === 0 ? [] : asProcedure([memory]);
  const [files, pools] = phpWorkerStages(cluster, node);
  const statusPage = { name: "PHP", items: items.filter(({ key }) => key === `${systems[node.os].phpUnit}.service`) };
  return [...asProcedure([memory]), files, ...asProcedure([pools, statusPage])];
}
