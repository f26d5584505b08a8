import { balancerStages } from "../../../src/roles/lb.ts";
import { z } from "zod";
import { nodesWith, type Cluster, type Node } from "../../../src/core/cluster/cluster.ts";
import type { Stage } from "../../../src/core/cluster/converge.ts";
import { joinWithAnd } from "../../../src/core/util/format.ts";
import type { HostedSite } from "../../../src/core/settings/hosted-site.ts";
import { nodeStep, type PlanContext, type Run, runInSequence } from "../../../src/core/run/playbook.ts";
import type { ClusterSecrets } from "../../../src/core/cluster/secrets.ts";
import { observeValue } from "../../../src/cluster/checks/collect/query-node.ts";
import { monitoringStages } from "../../../src/roles/admin.ts";
import { accountStage, siteSettingsStage } from "../../../src/cluster/desired/db-accounts.ts";
import { mountPoint } from "../../../src/cluster/desired/replicated-disk.ts";
import { nrpeStages } from "../../../src/roles/nrpe.ts";
import { availabilityStages } from "../../../src/features/hosting/availability/desired/availability.ts";
import { siteQuotaStages } from "../../../src/features/hosting/sites/desired/site-quotas.ts";
import { contentStages, webStages } from "../../../src/roles/web.ts";
import { convergeStep } from "../../steps/converge-step.ts";
import { joinSentences } from "../../steps/join-text.ts";
import { firstOf } from "../../steps/load-cluster.ts";
import { describeLostDomains, describeProxiedDomains, findUnusedNames, inspectDomains } from "./inspect-domains.ts";

/** Stages of a node that depend on the hosted sites, except for the content on the storage. */
function siteStagesOn(cluster: Cluster, node: Node, secrets: ClusterSecrets): readonly Stage[] {
  switch (node.role) {
    case "db":
      return [siteSettingsStage(cluster), accountStage(cluster, secrets)];
    case "web":
      return [...webStages(cluster, node, secrets), ...nrpeStages(cluster, node, secrets)];
    case "admin":
      return [...monitoringStages(cluster), ...availabilityStages(cluster, secrets)];
    case "nfs":
      return siteQuotaStages(cluster.blueprint, mountPoint);
    case "lb":
      return balancerStages(cluster, secrets);
  }
}

/** Configures all nodes for the sites that the blueprint has now. */
export async function updateSites(run: Run, cluster: Cluster): Promise<void> {
  const secrets = await run.services.vault.secrets(cluster.blueprint.name);
  const setUp = (node: Node) =>
    convergeStep(run, cluster, node, nodeStep(node, "sites", "Set up the sites"), siteStagesOn(cluster, node, secrets));
  const serve = (node: Node) => {
    const step = nodeStep(node, "content", "Serve the sites");
    return convergeStep(run, cluster, node, step, contentStages(cluster, node, secrets));
  };

  const backends = cluster.nodes.filter(({ role }) => role !== "lb");
  await run.parallel(backends, setUp);

  // The first web server writes the files that all of them share.
  await serve(firstOf(cluster, "web"));
  await run.parallel(nodesWith(cluster, "web").slice(1), serve);

  await runInSequence(nodesWith(cluster, "lb"), setUp);
}

/**
 * Checks the DNS records of a site, and adds those of a new site at Linode where that is enough. Returns what is still
 * missing before visitors reach it.
 * @param former address of machines that no longer exist, whose records are replaced
 */
export function checkDomains(
  run: Run,
  cluster: Cluster,
  { domains }: Pick<HostedSite, "domains">,
  isNew: boolean,
  former?: string,
): Promise<string> {
  return run.step({ name: "domains", title: "Check DNS records", value: z.string() }, async (context) => {
    const found = await observeValue(context, () => inspectDomains(context, cluster, domains));
    if (!found.known) return { sentence: `Unknown: ${found.why}`, value: "" };

    const { lost, proxied, mail } = found.value;
    const aboutProxy = describeProxiedDomains(cluster, proxied);
    // A new domain or a restored cluster also needs a change at the proxy.
    const proxyAdvice = isNew ? aboutProxy : "";
    if (lost.length === 0) return { sentence: aboutProxy || "All domains point to this cluster.", value: proxyAdvice };

    const unused = isNew ? await findUnusedNames(context, cluster, found.value, former) : [];
    const added = await addRecords(context, cluster, unused, former);
    const remaining = lost.filter((domain) => !added.includes(domain));

    const value = joinSentences(
      added.length > 0 && `Added a DNS record for ${joinWithAnd(added)} at Linode; it resolves within a few minutes.`,
      describeLostDomains(cluster, { lost: remaining, mail }),
      proxyAdvice,
    );
    return { sentence: value, value, changed: added.length };
  });
}

/** Points domains to the cluster, and removes their records for the `former` address. Returns those that succeeded. */
async function addRecords(
  context: PlanContext,
  cluster: Cluster,
  domains: readonly string[],
  former?: string,
): Promise<string[]> {
  const { cloud } = context.services;
  const record = { type: "A", value: cluster.floating.lb.address } as const;

  // The site is already served, so a failure here is only reported.
  const results = await Promise.allSettled(domains.map((domain) => cloud.addDomainRecord(domain, record, context)));
  context.signal.throwIfAborted();
  const added = domains.filter((_, at) => results[at]?.status === "fulfilled");

  if (former !== undefined) {
    for (const domain of added) await cloud.removeDomainRecord(domain, { type: "A", value: former }, context);
  }
  return added;
}

/** Gives sites as many connections to the databases as their web servers have workers. */
export async function updateConnectionLimits(run: Run, cluster: Cluster): Promise<void> {
  if (cluster.blueprint.sites.length === 0) return;
  const secrets = await run.services.vault.secrets(cluster.blueprint.name);
  await run.parallel(nodesWith(cluster, "db"), (db) => {
    const step = nodeStep(db, "limits", "Adapt the connection limits");
    return convergeStep(run, cluster, db, step, siteStagesOn(cluster, db, secrets));
  });
}
