import { makeServersPermanent } from "#features/nights/temporary-servers.ts";
import { Duration, LimitedDuration } from "#core/util/duration.ts";
import { z } from "zod";
import { ClusterName, roles } from "#core/cluster/cluster.ts";
import { playbook } from "#core/run/playbook.ts";
import { findSizeProblem, storageMbOf, WantedSize } from "#core/cluster/wanted-size.ts";
import { checkPlanName } from "../steps/machines/check-plan-name.ts";
import { planResize, resizeRole } from "../steps/machines/resize-role.ts";
import { planPermanentScaling, planTimedScaling } from "./steps/plan-timed-scaling.ts";
import { requireGrowth, scaleForTime } from "./steps/timed-scaling.ts";
import { scaleWebs } from "./steps/scale-webs.ts";

/** Changes the number of web servers, or gives the nodes of a role another Linode plan or more storage, one after the other. */
export const scale = playbook({
  name: "scale",
  command: "cluster scale",
  summary: "Change the number of web servers (even temporarily), the Linode plan of a role, or the storage",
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
      for: LimitedDuration.optional().describe(
        "how long the additional web servers stay, such as 3d; by default, permanently",
      ),
    })
    .superRefine(({ role, count, for: duration }, context) => {
      const message = findSizeProblem(role, count);
      if (message !== null) context.addIssue({ code: "custom", path: ["count"], message });
      if (duration !== undefined && typeof count === "string")
        context.addIssue({
          code: "custom",
          path: ["for"],
          message: "only a number of web servers can have a duration",
        });
    }),
  risk: "outage",
  async checkInput(services, { cluster, role, count, for: duration }) {
    if (typeof count === "number" && duration !== undefined) await requireGrowth(services, cluster, count);
    if (typeof count === "string" && storageMbOf(count) === null) await checkPlanName(services, cluster, role, count);
  },
  plan(context, { cluster: name, role, count, for: duration }) {
    if (typeof count !== "number") return planResize(context, { name, role, size: count });
    if (duration === undefined) return planPermanentScaling(context, name, count);
    return planTimedScaling(context, { name, count, durationMs: Duration.parse(duration) });
  },
  async run(run, { cluster: name, role, count, for: duration }) {
    if (typeof count !== "number") return resizeRole(run, { name, role, size: count });
    if (duration !== undefined) return scaleForTime(run, { name, count, durationMs: Duration.parse(duration) });
    // Who names a number alone wants it to stay.
    await makeServersPermanent(run.services, name);
    return scaleWebs(run, name, count);
  },
});
