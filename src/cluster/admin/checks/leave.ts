import { pairRoles, type Cluster, type Node, type PairRole } from "#core/cluster/cluster.ts";
import { valueIfKnown } from "#core/cluster/fact.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { isOfKind, isFine } from "#cluster/observation/finding.ts";
import { type PairObservation, findMemberProblems } from "#cluster/pair/checks/pairs.ts";
import { blockingFinding } from "#cluster/observation/precondition.ts";
import type { LeaveAssessment } from "#cluster/observation/leave-assessment.ts";

/**
 * Checks that no pair needs the vote of the quorum server.
 * @param views what each node of a pair reports
 * @param isGone whether admin1 does not answer: a pair that lacks a node then has lost quorum already, and only a new admin1 helps
 */
export function checkAdminLeave(
  cluster: Cluster,
  node: Node,
  views: readonly PairObservation[],
  isGone: boolean,
): LeaveAssessment {
  const incomplete = pairRoles.filter((role) => {
    const own = views.filter((view) => view.node.role === role);
    // Ignores a missing vote, which is admin1's own if both nodes are members, and a node in Pacemaker's standby mode,
    // which still votes.
    const problems = findMemberProblems(cluster, role, own).filter(
      (finding) => !isOfKind(finding, "pair votes", "pair aside", "pair banned", "pair unscored"),
    );
    return !isFine(problems);
  });
  // With both of its nodes, a pair has quorum without admin1.
  const livesOnVote = ({ pair }: PairObservation) => {
    const status = valueIfKnown(pair);
    return status?.quorate === true && Object.values(status.online).filter(Boolean).length < 2;
  };
  const needsVote = (role: PairRole) => views.some((view) => view.node.role === role && livesOnVote(view));
  const dependent = incomplete.find((role) => !isGone || needsVote(role));
  if (dependent !== undefined) {
    const finding = `Without ${node.name}, the ${dependent} pair could lose its quorum, because at least one node of the pair is not online.`;
    return blockingFinding(
      "no_quorum",
      finding,
      `Repair the ${dependent} pair first; see /cluster status ${cluster.blueprint.name}.`,
    );
  }
  if (incomplete.length === 0) return { finding: `All pairs have both nodes, and keep quorum without ${node.name}.` };
  return { finding: `${node.name} does not answer, and ${joinWithAnd(incomplete)} cannot get quorum without it.` };
}
