import { httpGet } from "../../../src/cluster/machine/ops/facts/http.ts";
import { listInService, type Cluster, type Node } from "../../../src/core/cluster/cluster.ts";
import { runInParallel, type PlanContext } from "../../../src/core/run/playbook.ts";
import { siteAnswer } from "../../../src/features/hosting/sites/ops/facts/site-answer.ts";
import { describeAnswer } from "./visit-site.ts";
import { findMissing } from "../status-page.ts";
import { type HealthBaseline, type HealthCheck, declareCheck, runHealthChecks } from "../health-checks.ts";

const checkStatusPage = (node: Node): HealthCheck =>
  declareCheck(
    "page",
    node,
    httpGet(`http://${node.privateIp}/?json`, 1, 5),
    (answers) => findMissing(answers)[0] ?? null,
  );

export const namePagesUnit = (site: string): string => `site-${site}-pages.service`;

/**
 * One check for each running site. Only a server error or a missing answer fails it, because many sites answer 401 or
 * 404 on their first page.
 */
function listSiteChecks({ blueprint }: Cluster, node: Node, running: readonly string[]): HealthCheck[] {
  const hosted = blueprint.sites.filter(({ name }) => running.includes(namePagesUnit(name)));
  return [...hosted, { ...blueprint.site, check: "/" }].flatMap(({ domains: [domain], check: path }) => {
    if (domain === undefined) return [];
    const request = { domain, path, at: { address: node.privateIp ?? "", isWebServer: true } };
    return declareCheck(domain, node, siteAnswer(request), (answer) =>
      answer.isBusy === true || (answer.status > 0 && answer.status < 500)
        ? null
        : `${domain}${path} ${describeAnswer(answer)}.`,
    );
  });
}

/**
 * Names the site checks that fail on every other web server in service, and so say nothing about the health of `web`.
 */
async function listBrokenSites(
  context: PlanContext,
  cluster: Cluster,
  web: Node,
  running: readonly string[],
): Promise<string[]> {
  const names = listSiteChecks(cluster, web, running).map(({ name }) => name);
  if (names.length === 0) return [];
  const others = listInService(cluster, "web").filter(({ name }) => name !== web.name);
  const problems = await runInParallel(others, (other) =>
    runHealthChecks(context, cluster, other, listWebChecks(cluster, other, running)),
  );
  return names.filter((name) => problems.every((found) => name in found));
}

/**
 * Computes the health that is expected of a web server: it has to serve every site that any other web server serves.
 */
export async function compareWithOthers(context: PlanContext, cluster: Cluster, web: Node): Promise<HealthBaseline> {
  const running = cluster.blueprint.sites.map(({ name }) => namePagesUnit(name));
  return { running, failing: await listBrokenSites(context, cluster, web, running) };
}

export const listWebChecks = (cluster: Cluster, web: Node, running: readonly string[]): HealthCheck[] => [
  checkStatusPage(web),
  ...listSiteChecks(cluster, web, running),
];
