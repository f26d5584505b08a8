import { observeValue, readFact } from "#cluster/observation/query-node.ts";
import { listInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { runInParallel, nodeStep, type Run, type PlanContext } from "#core/run/playbook.ts";
import { httpGet } from "#cluster/machine/ops/facts/http.ts";
import { findMissing } from "./status-page.ts";
import { waitForCheck, type Condition } from "./wait-until-true.ts";

/** Milliseconds to wait for the status page. A restarted web server normally serves within two seconds. */
const timeoutMs = 60_000;

/**
 * Waits, as one step, until a new web server serves the complete status page to itself and to the load balancers in
 * service.
 * @throws OpsError `does_not_serve` after a minute
 */
export async function waitUntilServing(run: Run, cluster: Cluster, node: Node): Promise<void> {
  await waitForCheck(
    run,
    nodeStep(node, "serves", "Wait for the status page"),
    (context) => checkPage(context, cluster, node),
    (sentence) => ({
      code: "does_not_serve",
      node: node.name,
      message: `It does not serve the status page: ${sentence}`,
      hint: `Check nginx, PHP and the NFS mount on ${node.name}. /cluster build ${cluster.blueprint.name} repairs differences from the blueprint.`,
    }),
    timeoutMs,
  );
}

async function checkPage(context: PlanContext, cluster: Cluster, node: Node): Promise<Condition> {
  const page = `http://${node.privateIp}/?json`;
  const problems = await runInParallel([node, ...listInService(cluster, "lb")], async (from) => {
    const replies = await observeValue(context, () => readFact(context, cluster, from, httpGet(page, 1, 5), 15_000));
    if (!replies.known) return [`${from.name}: ${replies.why}`];
    return findMissing(replies.value).map((missing) => (from === node ? missing : `Through ${from.name}: ${missing}`));
  });
  const [first] = problems.flat();
  const sentence = first ?? `${node.name} serves the complete page to the load balancers.`;
  return { ok: first === undefined, sentence };
}
