import { readFact } from "#cluster/observation/query-node.ts";
import { httpGet } from "#cluster/machine/ops/facts/http.ts";
import { nodesWith, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { nodeStep, type Run } from "#core/run/playbook.ts";
import { checkPages } from "../status-page.ts";
import { waitForCheck } from "../wait-until-true.ts";

/**
 * Milliseconds to wait for the load balancer. A reload of nginx takes a second, and nginx retries a failed web server
 * after five seconds.
 */
const timeoutMs = 60_000;

/**
 * Waits until a load balancer serves the status page from every web server that is in service.
 * @param suffix makes the step's name unique in a run that does this more than once: ` without web1`
 * @throws OpsError `does_not_balance`
 */
export async function verifyBalancer(run: Run, cluster: Cluster, lb: Node, suffix = ""): Promise<void> {
  const pages = httpGet(`http://${lb.privateIp}/?json`, nodesWith(cluster, "web").length * 4);
  await waitForCheck(
    run,
    nodeStep(lb, `balanced${suffix}`, "Verify the page"),
    async (context) => checkPages(context, cluster, await readFact(context, cluster, lb, pages, 120_000)),
    (sentence) => ({
      code: "does_not_balance",
      node: lb.name,
      message: `It does not serve the status page from every web server: ${sentence}`,
      hint: `Check nginx on ${lb.name} and the named web server, then run the same command again; it continues here.`,
    }),
    timeoutMs,
  );
}
