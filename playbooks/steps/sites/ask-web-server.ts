import { Node, nodesWith, type Cluster } from "../../../src/core/cluster.ts";
import { OpsError } from "../../../src/core/errors.ts";
import type { Fact } from "../../../src/core/fact.ts";
import type { Run, PlanContext } from "../../../src/core/playbook.ts";
import type { Services } from "../../../src/core/services.ts";
import { observeValue } from "../../../src/checks/collect/query-node.ts";
import { siteCopyNames } from "../../../src/ops/site-copy.ts";

/**
 * What the storage has, as the first web server says that answers: all of them see the same.
 * @throws OpsError `no_web_server`
 */
export async function askWebServer<T>(
  services: Services,
  cluster: Cluster,
  fact: Fact<T>,
  context: PlanContext,
): Promise<{ readonly web: Node; readonly value: T }> {
  const reasons: string[] = [];
  for (const web of nodesWith(cluster, "web")) {
    const target = services.connect(cluster.blueprint.name, web);
    const options = { signal: context.signal, deadlineMs: 30_000 };
    const found = await observeValue(context, async () => (await target.read([fact], options))[0]);
    if (found.known) return { web, value: found.value };
    reasons.push(`${web.name}: ${found.why}`);
  }
  throw new OpsError({
    code: "no_web_server",
    message: `No web server tells what the storage has. ${reasons.join(" ")}`,
    state: "Visitors get what they got before.",
    hint: `Run /cluster status ${cluster.blueprint.name}.`,
  });
}

/** Finds a web server that answers and sees the storage, for what one of them does for all. */
export const chooseWebServer = (run: Run, cluster: Cluster, site: string): Promise<Node> =>
  run.step({ name: "choose", title: "Find a web server", value: Node }, async (context) => {
    const { web } = await askWebServer(run.services, cluster, siteCopyNames(site), context);
    return { sentence: `${web.name} answers.`, value: web };
  });
