import { convergeNode, readFact } from "../../../src/cluster/checks/collect/query-node.ts";
import { balancerConfPath, balancerConfText, markServer } from "../../../src/cluster/ops/facts/nginx-upstreams.ts";
import { fileItem } from "../../../src/cluster/ops/file.ts";
import type { Cluster, Node } from "../../../src/core/cluster/cluster.ts";
import { asProcedure } from "../../../src/core/cluster/converge.ts";
import type { PlanContext, StepOutcome } from "../../../src/core/run/playbook.ts";
import { balancerUnit } from "../../../src/features/hosting/certificates/desired/site-certificate.ts";

/** Makes a load balancer stop using a web server, or use it again. Nothing else in its configuration changes. */
export async function markInBalancer(
  context: PlanContext,
  cluster: Cluster,
  { lb, web, isUsed }: { readonly lb: Node; readonly web: Node; readonly isUsed: boolean },
): Promise<StepOutcome<void>> {
  const text = markServer(await readFact(context, cluster, lb, balancerConfText), web.privateIp ?? "", isUsed);
  const stages = [
    { name: "web servers", items: [fileItem(balancerConfPath, text)] },
    { name: "balancer", items: [balancerUnit(balancerConfPath)] },
  ];
  const { changed } = await convergeNode(context, cluster, lb, asProcedure(stages), 60_000);
  return {
    sentence: `${lb.name} ${isUsed ? "uses" : "sends no new requests to"} ${web.name}.`,
    changed: changed.length,
  };
}
