import { stringify } from "yaml";
import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import { respond, command } from "#core/command/command.ts";
import { loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { build } from "#playbooks/cluster/cluster-build.ts";
import { hideSiteArguments, listPrograms } from "#core/settings/site-programs.ts";

export default command({
  name: "cluster export",
  summary: "Print a cluster's configuration as YAML, without secrets",
  access: "viewer",
  changes: "nothing",
  input: z.object({ cluster: ClusterName }),
  async run(context, { cluster }) {
    // Which sites are closed or paused is no key of nonet.yaml.
    const { closedSites: _closed, pauses: _pauses, ...blueprint } = await loadBlueprint(context, cluster);
    const isWhole =
      context.runs.maySeeDetails(build, { cluster }) || blueprint.sites.flatMap(listPrograms).length === 0;
    const clusters = [isWhole ? blueprint : { ...blueprint, sites: blueprint.sites.map(hideSiteArguments) }];
    const note = isWhole ? "" : ", without program arguments (to see them, you need permission to run /cluster build)";
    return respond({
      ok: true,
      verdict: `The blueprint of ${cluster}${note}:`,
      text: stringify({ clusters }),
      data: JSON.parse(JSON.stringify({ clusters })),
    });
  },
});
