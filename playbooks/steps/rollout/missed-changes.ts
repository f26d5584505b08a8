import { observeValue } from "#cluster/observation/query-node.ts";
import { isDrained, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import type { Run } from "#core/run/playbook.ts";
import { listPlannedAs, plannedState, setServiceState } from "../maintenance/service-state.ts";
import { loadCurrentState } from "../load-cluster.ts";
import { setServerHold } from "../web/hold-server.ts";

const untilRejoined = "drained until it is rejoined";
const withoutJobs = "without jobs and workers until it is rejoined";

/** That these nodes miss a change, as part of a plan. A drain then loses its end, because only a rejoin brings the change. */
export const plannedMisses = (nodes: readonly Node[]): PlannedChange[] => [
  ...nodes
    .filter((node) => isDrained(node) && node.drain?.isOutdated !== true)
    .map((node) => plannedState(node, untilRejoined)),
  ...nodes.filter(({ role }) => role === "web").map((web) => plannedState(web, withoutJobs)),
];

export const describeMiss = ({ name, drain }: Node): string =>
  `${name} is out of service and gets this change when you run /node rejoin${drain?.until ? ", so it no longer returns to service automatically" : ""}.`;

/** Does what `plannedMisses` says; before the first change. */
export async function recordMisses(run: Run, cluster: Cluster): Promise<void> {
  for (const node of listPlannedAs(run, cluster, untilRejoined)) {
    await run.step(
      { name: `hold ${node.name}`, title: `Keep ${node.name} out of service`, node: node.name },
      async (context) => {
        const { drain } = await loadCurrentState(context, cluster, node);
        if (drain === undefined) return { sentence: "Its drain has just ended." };
        await setServiceState(context, cluster, node, { ...drain, until: null, isOutdated: true });
        return { sentence: `${node.name} is ${untilRejoined}.`, changed: 1 };
      },
    );
  }
  for (const web of listPlannedAs(run, cluster, withoutJobs)) await stopJobs(run, cluster, web);
}

/** A storage that is down does not fail the step, because the run may be the one that repairs it. */
function stopJobs(run: Run, cluster: Cluster, web: Node): Promise<void> {
  const step = { name: `stop jobs ${web.name}`, title: `Stop the jobs of ${web.name}`, node: web.name };
  return run.step(step, async (context) => {
    if ((await loadCurrentState(context, cluster, web)).drain === undefined)
      return { sentence: "Its drain has just ended." };
    const held = await observeValue(context, () => setServerHold(context, cluster, web, true));
    if (held.known) return { sentence: "The other web servers run its jobs.", changed: 1 };
    const sentence = `${web.name} may run jobs with its old settings until it is rejoined. ${held.why}`;
    context.report(sentence, "finding");
    return { sentence };
  });
}
