import { summarizeHealth, type Health, type HealthAssessment, type HealthLevel } from "../monitoring/health.ts";
import type { HealthState, Topology, TopologyDrawing } from "./drawing.ts";

const states: Readonly<Record<HealthLevel, HealthState>> = {
  critical: "critical",
  warning: "degraded",
  unknown: "unknown",
  healthy: "fine",
};

/** The picture of a cluster, in which the cluster and each node have the sign of their health. */
export function drawHealth(topology: Topology, { cluster, ofNode }: Omit<HealthAssessment, "ofSite">): TopologyDrawing {
  return {
    ...topology,
    verdict: summarizeHealth(cluster),
    condition: findSign(cluster, ["split"]),
    nodes: topology.nodes.map((node) => {
      const health = ofNode(node.name);
      return { ...node, condition: findSign(health, ["down", "split"]), says: health.reasons.map(({ text }) => text) };
    }),
  };
}

/** @param conditions those that have a sign of their own, which says more than that of the level */
const findSign = ({ level, reasons }: Health, conditions: readonly HealthState[]): HealthState =>
  conditions.find((condition) => reasons.some((reason) => reason.condition === condition)) ?? states[level];
