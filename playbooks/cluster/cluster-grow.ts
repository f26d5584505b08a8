import { addServerForLoad } from "../nights/steps/add-server.ts";
import { quietMs } from "../nights/steps/prove-task.ts";
import { formatDuration } from "#core/util/format.ts";
import { compose } from "#core/util/text.ts";
import { planScale } from "./steps/plan-scale.ts";
import { MistakeError } from "#core/command/mistake-error.ts";
import type { Services } from "#core/run/services.ts";
import { loadBlueprint, loadAppliedBlueprint } from "../steps/load-cluster.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";
import { playbook } from "#core/run/playbook.ts";

/** One web server more for as long as it is needed. `nodes.web.max` stands for the second yes that deleting it would take. */
export const clusterGrow = playbook({
  name: "grow",
  command: "cluster grow",
  summary: "Add a temporary web server, which is deleted when the load has dropped",
  access: "operator",
  version: 2,
  input: z.object({
    cluster: ClusterName,
    count: z.coerce
      .number()
      .int()
      .min(3)
      .max(20)
      .optional()
      .describe("the new number of web servers, which is one more than now")
      .meta({ examples: [3] }),
  }),
  risk: "reversible",
  async checkInput(services, { cluster, count }) {
    await findCount(services, cluster, count);
  },
  async plan(context, { cluster, count: wanted }) {
    const count = await findCount(context.services, cluster, wanted);
    const plan = await planScale(context, cluster, count);
    const summary = compose`${plan.summary} The new server is temporary: Nonet deletes it without asking, in the daytime, once the other servers could have carried the load for ${formatDuration(quietMs)}.`;
    return { ...plan, summary, input: { cluster, count } };
  },
  run(run, { cluster, count }) {
    if (count === undefined) throw new TypeError("the number was not settled");
    return addServerForLoad(run, cluster, count);
  },
});

/** How many web servers there will be. @throws OpsError `no_growth` */
async function findCount(services: Services, cluster: string, wanted: number | undefined): Promise<number> {
  const { count: now } = (await loadAppliedBlueprint(services, cluster)).nodes.web;
  const { max } = (await loadBlueprint({ services }, cluster)).nodes.web;
  const count = wanted ?? now + 1;
  if (count === now + 1 && count <= (max ?? 0)) return count;
  const limit = max === undefined ? "nonet.yaml has no “nodes.web.max”" : `“nodes.web.max” is ${max}`;
  const command = `/cluster scale ${cluster} web ${count}`;
  throw new MistakeError({
    code: "no_growth",
    message: `${cluster} has ${now} web servers and grows by one at a time, and ${limit}.`,
    hint: `To have ${count} web servers permanently, run ${command}.`,
    next: [{ command, label: command }],
  });
}
