import { addedServers } from "../../src/features/nights/records.ts";
import { z } from "zod";
import { ClusterName, roles } from "../../src/core/cluster/cluster.ts";
import { playbook } from "../../src/core/run/playbook.ts";
import { findSizeProblem, storageMbOf, WantedSize } from "../../src/core/cluster/wanted-size.ts";
import { checkPlanName } from "../steps/machines/check-plan-name.ts";
import { planResize, resizeRole } from "../steps/machines/resize-role.ts";
import { planScale } from "./steps/plan-scale.ts";
import { scaleWebs } from "./steps/scale-webs.ts";

/** Changes the number of web servers, or gives the nodes of a role another Linode plan or more storage, one after the other. */
export const scale = playbook({
  name: "scale",
  command: "cluster scale",
  summary: "Change the number of web servers, the Linode plan of a role, or the storage",
  access: "operator",
  version: 3,
  input: z
    .object({
      cluster: ClusterName,
      role: z
        .enum(roles)
        .describe("the role to scale")
        .meta({ examples: ["web"] }),
      count: WantedSize,
    })
    .superRefine(({ role, count }, context) => {
      const message = findSizeProblem(role, count);
      if (message !== null) context.addIssue({ code: "custom", path: ["count"], message });
    }),
  risk: "outage",
  async checkInput(services, { cluster, role, count }) {
    if (typeof count === "string" && storageMbOf(count) === null) await checkPlanName(services, cluster, role, count);
  },
  plan: (context, { cluster, role, count }) =>
    typeof count === "number"
      ? planScale(context, cluster, count)
      : planResize(context, { name: cluster, role, size: count }),
  async run(run, { cluster, role, count }) {
    if (typeof count !== "number") return resizeRole(run, { name: cluster, role, size: count });
    // Who names a number wants it to stay.
    await addedServers.write(run.services.snapshots, cluster, []);
    return scaleWebs(run, cluster, count);
  },
});
