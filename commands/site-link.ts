import { z } from "zod";
import { formatPrivateLink, offerOpening } from "#playbooks/sites/steps/private-link.ts";
import { loadSite } from "#playbooks/sites/steps/site-releases.ts";
import { isClosed } from "#core/cluster/closed-sites.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { command, respond } from "#core/command/command.ts";
import { SiteName } from "#core/settings/hosted-site.ts";

export default command({
  name: "site link",
  summary: "Show the private link to a site that is closed to visitors until it is installed",
  access: "operator",
  changes: "nothing",
  hasSecrets: true,
  input: z.object({ cluster: ClusterName, site: SiteName }),
  async run({ services }, wanted) {
    const { cluster, site } = await loadSite(services, wanted);
    if (!isClosed(cluster.blueprint, site))
      return respond({
        ok: true,
        verdict: `${site.name} is open to visitors, so it has no private link.`,
        data: { isClosed: false },
      });

    const privateLink = await formatPrivateLink(services, wanted.cluster, site);
    return respond({
      ok: true,
      verdict: `${site.name} can only be reached through this link. Anybody who has the link can install the site.`,
      text: privateLink,
      next: [offerOpening(wanted.cluster, site.name)],
      data: { isClosed: true, privateLink },
    });
  },
});
