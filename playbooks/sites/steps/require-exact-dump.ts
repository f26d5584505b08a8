import { readFact } from "../../../src/cluster/observation/query-node.ts";
import type { Cluster, Node } from "../../../src/core/cluster/cluster.ts";
import { OpsError } from "../../../src/core/util/errors.ts";
import type { PlanContext } from "../../../src/core/run/playbook.ts";
import { hasExactDump } from "../../../src/features/hosting/sites/ops/exact-dump.ts";
import { askWebServer } from "../../steps/web/ask-web-server.ts";

/**
 * Refuses a node with the programs of an earlier version, whose dumps alter data and are not verified.
 * @throws OpsError `outdated_node`
 */
export async function requireExactDump(context: PlanContext, cluster: Cluster, node: Node): Promise<void> {
  if (!(await readFact(context, cluster, node, hasExactDump))) throw outdatedError(cluster, node);
}

/** `requireExactDump` for the web server that is going to dump a site. */
export async function requireExactDumpOnWeb(context: PlanContext, cluster: Cluster): Promise<void> {
  const { web, value } = await askWebServer(context, cluster, hasExactDump);
  if (!value) throw outdatedError(cluster, web);
}

function outdatedError(cluster: Cluster, node: Node): OpsError {
  return new OpsError({
    code: "outdated_node",
    node: node.name,
    message: "It was set up by an earlier version of Nonet, and cannot copy a database exactly yet.",
    state: "The live site is unchanged.",
    hint: `Run /cluster build ${cluster.blueprint.name}, then try again.`,
  });
}
