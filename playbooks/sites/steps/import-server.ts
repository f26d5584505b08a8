/** Which web server a site has after an import, and how the plan says so. The run reads the choice from its plan. */
import { withThisSite, type Cluster } from "#core/cluster/cluster.ts";
import { isManagedInFile } from "#core/cluster/configured-sites.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import type { HostedSite } from "#core/settings/hosted-site.ts";
import { formatSiteOptions, withSiteOptions } from "#core/settings/site-options.ts";
import type { ArchiveInspection } from "#features/hosting/import/ops/facts/archive-inspection.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { firstOf, loadAppliedBlueprint } from "#playbooks/steps/load-cluster.ts";
import type { PlannedRollout } from "#playbooks/steps/rollout/plan-rollout.ts";
import type { ServerChange } from "./change-server.ts";
import { describeFileEdit, nameUnfollowed } from "./describe-unfollowed.ts";
import { planSiteUpdate } from "./update-sites.ts";

/** Whether an import or a deploy may choose: nobody has named a server, and commands can change the site. */
export const isServerOpen = async (services: Services, cluster: string, site: HostedSite): Promise<boolean> =>
  site.server === undefined && !isManagedInFile(await services.clusters.configured(cluster), site.name);

/** A site as the nodes have it, without the edits in `nonet.yaml` that wait for a build. A change of its server must not apply those. */
export async function loadAppliedSite(services: Services, cluster: string, site: HostedSite): Promise<HostedSite> {
  const { sites } = await loadAppliedBlueprint(services, cluster);
  return sites.find(({ name }) => name === site.name) ?? site;
}

export interface ServerChoice {
  /** The site with its server after the import. */
  readonly site: HostedSite;
  /** Why it gets Apache; empty if the archive is not the reason. */
  readonly reason: string;
  /** What of the archive will not work with nginx. */
  readonly warnings: readonly string[];
}

/** @param option `server` of the command */
export async function chooseServer(
  services: Services,
  cluster: string,
  site: HostedSite,
  { unfollowed, guarded }: Partial<Pick<ArchiveInspection, "unfollowed" | "guarded">>,
  option?: string,
): Promise<ServerChoice> {
  const asked = withSiteOptions(site, { server: option });
  if (asked.server === "apache" || !unfollowed?.count) return { site: asked, reason: "", warnings: [] };

  const lines = `nginx does not follow ${nameUnfollowed(unfollowed)}`;
  if (await isServerOpen(services, cluster, asked)) {
    const reason = `${site.name} will use Apache, because ${lines} in the archive.`;
    return { site: { ...site, server: "apache" }, reason, warnings: [] };
  }
  const isInFile = isManagedInFile(await services.clusters.configured(cluster), site.name);
  const way = isInFile ? describeFileEdit(cluster, site.name) : "For Apache, import it with server=apache.";
  return {
    site: asked,
    reason: "",
    warnings: [joinSentences(`${site.name} is set to nginx, and ${lines} in the archive.`, guarded, way)],
  };
}

/** Plans the other server for a site. Its changes begin with the one that `findPlannedServer` reads. */
export async function planServer(
  context: PlanContext,
  cluster: Cluster,
  site: HostedSite,
  changed: HostedSite,
): Promise<PlannedRollout> {
  const wanted = { cluster: cluster.blueprint.name, site: site.name };
  const rollout = await planSiteUpdate(context, wanted, (applied) => withThisSite(applied, changed));
  const change = { field: "server", have: formatSiteOptions(site).server, want: formatSiteOptions(changed).server };
  const own: PlannedChange = {
    node: firstOf(cluster, "web").name,
    operation: "site",
    key: site.name,
    changes: [change],
  };
  return { ...rollout, changes: [own, ...rollout.changes] };
}

/** The change of the server that was approved; `null` without one. */
export function findPlannedServer(run: Run, site: HostedSite): ServerChange | null {
  const change = run.coverage?.plan?.changes
    .flatMap(({ operation, changes }) => (operation === "site" ? changes : []))
    .find(({ field }) => field === "server");
  if (change === undefined) return null;
  const former = withSiteOptions(site, { server: change.have ?? "default" });
  const changed = withSiteOptions(site, { server: change.want });
  // The way back to nginx is that of an undo, which the content that it replaces must not block.
  return { former, changed, keys: ["server"], isChecked: changed.server === "apache" };
}
