import { readFact } from "#cluster/observation/query-node.ts";
import type { Blueprint, Node, NodePlan } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { systems } from "#cluster/machine/desired/debian.ts";
import { imageProblems } from "#cluster/machine/ops/facts/image-problems.ts";
import { reportImage } from "./report-set-up.ts";
import { waitForNewMachine } from "./wait-for-ssh.ts";

/** apt tries each mirror twice, for 20 s. */
const deadlineMs = 180_000;

/**
 * Tries what the API cannot tell, before further machines are paid for: that the bot gets in with the host key that it handed over,
 * and that the image suits all roles. Does nothing once a cluster has more than its first balancer.
 * @throws OpsError `unsuitable_machine`, `unreachable`, `host_key_changed`
 */
export async function checkFirstMachine(
  context: PlanContext,
  blueprint: Blueprint,
  plan: NodePlan & Pick<Node, "os">,
): Promise<void> {
  const inventory = await context.services.clusters.inventory(blueprint.name);
  const [first, ...others] = Object.values(inventory?.nodes ?? {});
  if (plan.role !== "lb" || first === undefined || others.length > 0) return;
  const node = { ...first, ...plan };
  await waitForNewMachine(context, { blueprint }, node);
  await reportImage(context, blueprint, node);
  context.report("checking network, kernel and packages");
  const { image, packages } = systems[node.os];
  const fact = imageProblems([...new Set(Object.values(packages).flat())]);
  const problems = await readFact(context, { blueprint }, node, fact, deadlineMs);
  if (problems.length === 0) return;
  // `/cluster destroy` would also delete the cluster beside which a later generation is built.
  const removal =
    blueprint.generation === undefined
      ? `the machine with /cluster destroy ${blueprint.name}`
      : `${node.label} at Linode`;
  throw new OpsError({
    code: "unsuitable_machine",
    node: node.name,
    message: `A cluster cannot be built from ${image} in ${node.region}: ${problems.join("; ")}.`,
    state: `${node.label} exists and costs money; no further machine was created.`,
    hint: `If a mirror was down, run the same command again. Otherwise report the problem with “nonet doctor --report FILE”, and delete ${removal}.`,
  });
}
