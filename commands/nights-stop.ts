import { nightStop, allClusters } from "#features/nights/records.ts";
import { loadBlueprint } from "#playbooks/steps/load-cluster.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";
import { command, respond } from "#core/command/command.ts";
import { listPermitGivers } from "#features/nights/permit-givers.ts";

export default command({
  name: "nights stop",
  summary: "Turn off unattended actions on all clusters, even if you name one; for just one, use /nights skip",
  access: "viewer",
  changes: "all clusters",
  input: z.object({ cluster: ClusterName }),
  overrules: async ({ services }) => listPermitGivers(services, await services.clusters.list()),
  async run(context, { cluster }) {
    await loadBlueprint(context, cluster);
    const { snapshots, clock } = context.services;
    await nightStop.write(snapshots, allClusters, {
      at: clock.now(),
      why: `${context.actor} has turned off unattended actions`,
    });

    const text =
      "A run in progress continues unless you cancel it on its card. " +
      "/nights allow turns unattended actions back on, one cluster at a time.";
    return respond({ ok: true, verdict: "Nonet no longer starts anything by itself on any cluster", text });
  },
});
