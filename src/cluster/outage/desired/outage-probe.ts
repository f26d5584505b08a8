import type { Cluster, Node } from "../../../core/cluster/cluster.ts";
import type { Stage } from "../../../core/cluster/converge.ts";
import { readNodeProgram } from "../../../core/cluster/node-program.ts";
import { desiredItem } from "../../../core/cluster/operation.ts";
import { fileItem } from "../../machine/ops/file.ts";
import { outageProbe } from "../ops/outage-probe.ts";
import { livenessPath } from "../../nginx/desired/nginx.ts";
import { contentPath } from "../../storage/desired/content.ts";
import { databaseDriver } from "../../machine/desired/debian.ts";
import { statusSettings } from "../../web/desired/status-page.ts";

const program = readNodeProgram("cluster/outage/programs/measure_outage.py");

/** On tmpfs, like the result: a node that was restarted has not measured the whole outage. */
export const programPath = "/run/nonet/outage-meter";
/** Longer than any failover takes. A measurement that a cancelled run left behind ends after it. */
const mostSeconds = 1800;

/** A node that measures. `alone`: admin1 cannot, so that this web server requests the page as well. */
export interface ProbeNode {
  readonly node: Node;
  readonly id: string;
  readonly alone: boolean;
}

/**
 * What a node measures. admin1 requests the page, because it is in another region; databases and storage are reached
 * by web servers alone. What is asked for costs a web server next to nothing: to run PHP twenty times a second would slow
 * down a small one, and whether database and storage answer is measured separately.
 */
function probesOf(cluster: Cluster, { node, alone }: ProbeNode): string[] {
  const page = `page=http://${cluster.floating.lb.address}${livenessPath}`;
  if (node.role === "admin") return [page];
  return [...(alone ? [page] : []), `site=${statusSettings}`, `content=${contentPath}`];
}

/** A node that measures: `admin1`, or a web server. */
export function probeRunningStages(cluster: Cluster, prober: ProbeNode): Stage[] {
  const state = stateOf(cluster, prober, true);
  return [
    { name: "measuring program", items: [fileItem(programPath, program)] },
    { name: "measuring", items: [desiredItem(outageProbe, state)] },
  ];
}

/** A node that does not measure any more; what it found is there to be read. */
export function probeStoppedStages(cluster: Cluster, prober: ProbeNode): Stage[] {
  return [{ name: "measured", items: [desiredItem(outageProbe, stateOf(cluster, prober, false))] }];
}

const stateOf = (cluster: Cluster, prober: ProbeNode, on: boolean) => {
  const { id, node } = prober;
  const state = { id, program: programPath, probes: probesOf(cluster, prober), seconds: mostSeconds, measuring: on };
  return node.role === "web" ? { ...state, driver: databaseDriver } : state;
};
