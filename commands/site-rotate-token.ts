import { z } from "zod";
import { loadSiteDescription } from "#playbooks/sites/steps/site-releases.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { command, respond } from "#core/command/command.ts";
import { SiteName } from "#core/settings/hosted-site.ts";

export default command({
  name: "site rotate-token",
  summary: "Replace the token that CI uses to deploy a site, for example after a leak",
  access: "operator",
  changes: "cluster",
  hasSecrets: true,
  input: z.object({ cluster: ClusterName, site: SiteName }),
  async run({ services }, { cluster, site }) {
    await loadSiteDescription(services, cluster, site);
    await services.vault.deployTokens.replace(cluster, site);
    return respond({
      ok: true,
      verdict: `${site} has a new deploy token, and the old one no longer works.`,
      text: `The page of ${site} in the web console shows the new token. Store it in your CI as NONET_DEPLOY_TOKEN.`,
    });
  },
});
