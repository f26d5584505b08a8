import { nightStop, allClusters } from "../src/core/night-records.ts";
import { loadBlueprint } from "../playbooks/steps/load-cluster.ts";
import { ClusterName } from "../src/core/blueprint.ts";
import { z } from "zod";
import { command, respond } from "../src/core/command.ts";

export default command({
  name: "nights stop",
  summary: "Stop Nonet from starting anything by itself, on all clusters",
  access: "viewer",
  input: z.object({ cluster: ClusterName }),
  async run(context, { cluster }) {
    await loadBlueprint(context, cluster);
    const { snapshots, clock } = context.services;
    await nightStop.write(snapshots, allClusters, {
      at: clock.now(),
      why: `${context.actor} has stopped all own runs`,
    });
    const text =
      "A run that is under way goes on; its card can cancel it. /nights allow lets Nonet act again, cluster by cluster.";
    return respond({ ok: true, verdict: "Nonet starts nothing by itself any more, on any cluster", text });
  },
});
