import { peerOf, type Cluster, type Node } from "../../../src/core/cluster/cluster.ts";
import type { Stage } from "../../../src/core/cluster/converge.ts";
import type { PlanContext } from "../../../src/core/run/playbook.ts";
import { OpsError } from "../../../src/core/util/errors.ts";
import { joinWithAnd } from "../../../src/core/util/format.ts";
import { connectNode, convergeNode, observeValue, readFact } from "../../../src/cluster/observation/query-node.ts";
import { isFencingEnabled, ownToken } from "../../../src/cluster/pair/desired/fencing.ts";
import { newAgentTrial } from "../../../src/cluster/pair/ops/facts/fence-trial.ts";
import type { PostponedStage } from "../converge-step.ts";

/** Milliseconds for each call to the node. The fence agent itself keeps trying for 10 s. */
const deadlineMs = 30_000;

/**
 * Earlier versions of Nonet gave each node its own Linode token for fencing; now nodes fence through admin1. A node
 * that still has a token keeps it, and its old fence agent, until a trial shows that the new agent works there, so that
 * a pair is never without fencing. Returns the stage to postpone until then, or `null`.
 */
export async function postponeFencing(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  stages: readonly Stage[],
): Promise<PostponedStage | null> {
  if (node.role === "lb" && !isFencingEnabled(cluster.blueprint, node.role)) return null;
  const { signal } = context;
  const target = connectNode(context, cluster, node);
  const peer = peerOf(cluster, node);
  const [token] = (await target.check([ownToken], { signal, deadlineMs })) as [{ absent: boolean } | undefined];
  if (peer === undefined || token?.absent !== false) return null;
  const trial = await observeValue(context, async () => {
    // The new fence agent authenticates with this certificate. The old agent ignores it, so it is safe to install now.
    const certificate = stages.filter(({ name }) => name === "fencing certificate");
    await convergeNode(context, cluster, node, certificate, deadlineMs);
    return readFact(context, cluster, node, newAgentTrial(peer.linodeId), deadlineMs);
  });
  const reason = trial.known ? trial.value : trial.why;
  if (reason === null) return null;
  const sentence = `It keeps fencing ${peer.name} with its own token, because it cannot fence through admin1 yet: ${reason}.`;
  return { stage: "fencing", sentence };
}

/**
 * @throws OpsError `old_fencing` if `waiting` has any nodes, which a build could not switch to fencing through admin1
 */
export function requireNewFencing({ blueprint }: Cluster, waiting: readonly Node[]): void {
  if (waiting.length === 0) return;
  throw new OpsError({
    code: "old_fencing",
    message: `${joinWithAnd(waiting.map(({ name }) => name).toSorted())} cannot fence through admin1 yet.`,
    state: "They keep fencing with their own tokens.",
    hint: `Repair admin1, then run /cluster build ${blueprint.name} again.`,
  });
}
