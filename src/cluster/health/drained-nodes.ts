import { shortId } from "#core/cards/run-summary.ts";
import { type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import { causeOfDrain, isConsequence } from "./alerts/consequences.ts";
import { isDrained, isInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { describeOrder } from "#core/cluster/temporary-rules.ts";
import { OpsError } from "#core/util/errors.ts";
import { endSentence } from "#core/util/format.ts";
import type { ClusterObservation } from "../observation/observation.ts";
import type { Finding } from "../observation/finding.ts";
import { isRoleServed } from "../observation/serving.ts";
import { findWayOut } from "../observation/ways-out.ts";

export const listDrained = ({ nodes }: Pick<Cluster, "nodes">): Node[] => nodes.filter(isDrained);

/**
 * The drained nodes whose alerts are suppressed. Once no node serves their role, they are left out, so that everything
 * that keeps them from serving is reported.
 */
export const listExcused = (observation: ClusterObservation): Node[] =>
  listDrained(observation.cluster).filter(({ role }) => isRoleServed(observation, role) !== false);

/** Whether an alert is only a consequence of the maintenance on one of these drained nodes. */
export const isExcusedBy = (drained: readonly Node[], alert: AlertSubject): boolean =>
  drained.some((node) => isConsequence(alert, causeOfDrain(node), "follows"));

/** Removes the findings about these drained nodes. */
export function excuseFindings(drained: readonly Node[], findings: readonly Finding[]): Finding[] {
  const isExcused = (name: string) => drained.some((node) => node.name === name);
  return findings.filter(({ level, subject, nodes }) => {
    if (level === "unknown") return nodes?.every(isExcused) !== true;
    return subject === undefined || !isExcusedBy(drained, subject);
  });
}

/** `web2 is drained by alice until 2026-01-01 14:05 UTC: new disk`. */
export function describeDrain({ name, drain }: Node): string {
  if (drain === undefined) return `${name} is in service`;
  if (drain.run === undefined) return `${name} is drained ${describeOrder(drain)}`;
  const run = `run ${shortId(drain.run)} of ${drain.by} (${drain.reason})`;
  return drain.isLeftOut ? `${name} was left out of service by ${run}` : `${name} is out of service during ${run}`;
}

/**
 * Checks that none of these nodes is drained.
 * @param what the action that needs them, as the subject of a sentence: `A failover`
 * @throws OpsError `drained`
 */
export function requireInService({ blueprint }: Cluster, nodes: readonly Node[], what: string): void {
  const node = nodes.find((one) => !isInService(one));
  if (node === undefined) return;
  const rejoin = findWayOut("unused", blueprint.name, node.name);
  throw new OpsError({
    code: "drained",
    message: endSentence(`${what} needs ${node.name}, but ${describeDrain(node)}`),
    state: "Nothing was changed.",
    hint: `Return it to service first: ${rejoin.command}.`,
    next: [rejoin],
  });
}
