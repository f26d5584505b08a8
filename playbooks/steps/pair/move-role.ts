import { convergeNode, readFact, uninterruptible } from "#cluster/observation/query-node.ts";
import { nodesWith, peerOf, type Cluster, type Node, type PairRole } from "#core/cluster/cluster.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { desiredItem, type DesiredItem } from "#core/cluster/operation.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { isPacemakerIdle } from "#cluster/pair/ops/facts/pacemaker-idle.ts";
import { formatFailure, pairStatus, type PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { placement } from "#cluster/pair/ops/placement.ts";
import type { PlannedRoleMove } from "#cluster/pair/checks/move-preconditions.ts";
import { movableResources, activeRoleLabels } from "#cluster/pair/checks/movable-resources.ts";
import { currentHolder, isAgentWorking } from "#cluster/pair/checks/readiness.ts";
import { firstOf } from "../load-cluster.ts";
import type { RoleChecks } from "./check-move.ts";
import { waitUntilTrue, type Condition } from "../wait-until-true.ts";
import { joinSentences } from "../join-text.ts";

/**
 * Reads the current state of a pair, and returns a remark for the plan of a failover; empty if there is nothing to say.
 */
type MoveRemark = (context: PlanContext, cluster: Cluster) => Promise<string>;

/** How the service of a pair moves from its active node to the standby. */
export interface RoleMove {
  /** Tells people, in a plan, what visitors notice of the failover. */
  readonly impact: string;
  /** Says which work in progress the failover would wait for, and which sessions it would kill. */
  readonly describeWaits?: MoveRemark;
  /**
   * Says which data of the standby differs from the active node's, or may differ because it has not been compared yet.
   */
  readonly describeDoubts?: MoveRemark;
  /** Says which data of the standby is known to differ from the active node's. */
  readonly describeDifferences?: MoveRemark;
  /**
   * Says which settings differ between the two nodes. Such a difference does not block a failover, because a failover
   * is how settings are changed without an outage.
   */
  readonly describeSettings?: MoveRemark;
  readonly checks: RoleChecks;
  readonly move: (run: Run, cluster: Cluster, move: PlannedRoleMove) => Promise<void>;
  /** Writes test data after the failover, as a site would, for the postconditions to find. */
  readonly writeTestData?: (run: Run, cluster: Cluster, move: PlannedRoleMove) => Promise<void>;
  /** The checks after a failover that are specific to this role. They run in this order. */
  readonly postconditions: readonly RolePostcondition[];
}

export interface RolePostcondition {
  readonly name: string;
  readonly title: string;
  /** @param run id of the run */
  readonly verify: (context: PlanContext, cluster: Cluster, move: PlannedRoleMove, run: string) => Promise<Condition>;
}

/**
 * Milliseconds for a failover. This is longer than the script on the node waits for the role to arrive and for
 * Pacemaker to become idle.
 */
const deadlineMs = 330_000;
/** Milliseconds to wait until Pacemaker is idle after the move. */
const idleMs = 60_000;

interface MoveOptions {
  /** Runs right before the failover, within its step, and returns sentences about what it did. */
  readonly prepare?: (context: PlanContext) => Promise<string>;
  /** Milliseconds that the failover script on the node may take. */
  readonly limitMs?: number;
}

/**
 * Moves the active role of a pair to the node `to` through Pacemaker, as one step. Returns once that node is active and
 * no location constraint is left. Safe to repeat.
 * @throws OpsError `moved_meanwhile` with nothing changed, or `did_not_move` with the node that is active now
 */
export async function moveRole(
  run: Run,
  cluster: Cluster,
  role: PairRole,
  to: Node,
  { prepare, limitMs = deadlineMs }: MoveOptions = {},
): Promise<void> {
  const from = peerOf(cluster, to);
  if (from === undefined || to.role !== role) throw new TypeError(`${to.name} is not in the ${role} pair`);
  const name = { name: `move ${role} to ${to.name}`, title: `Move ${role} from ${from.name} to ${to.name}` };
  await run.step({ ...name, node: to.name }, async (context) => {
    const pair = watchPair(uninterruptible(context), cluster, role);
    const before = await pair.holder();
    if (before !== from.name && before !== to.name) throw movedMeanwhileError(role, from, before);
    const prepared = before === from.name && (await prepare?.(context));
    try {
      const { changed } = await convergeNode(context, cluster, pair.first, roleItem(role, from, to), limitMs);
      const { sentence } = await pair.waitUntilIdle();
      return { sentence: joinSentences(prepared, `${to.name} is active.`, sentence), changed: changed.length };
    } catch (error) {
      const { code, output } = toFailure(error);
      if (code !== "action_failed" && code !== "not_converged") throw error;
      await pair.waitUntilIdle();
      throw moveError(await pair.status(), { role, from, to }, output);
    }
  });
}

/** Returns functions that read and await the Pacemaker state of a pair, all through the pair's first node. */
function watchPair(context: PlanContext, cluster: Cluster, role: PairRole) {
  const { services } = context;
  const first = firstOf(cluster, role);
  const isIdle = isPacemakerIdle(nodesWith(cluster, role).map(({ name }) => name));
  const status = () => readFact(context, cluster, first, pairStatus);
  return {
    first,
    status,
    /**
     * Returns the name of the active node. Waits while no node is active, for example because the bot crashed in the
     * middle of a failover.
     */
    async holder(): Promise<string | undefined> {
      let found: string | undefined;
      const look = async () => {
        const now = await status();
        found = currentHolder(now);
        const progress = isAgentWorking(now) ? String(services.clock.now()) : undefined;
        return {
          ok: found !== undefined,
          sentence: `There is no active ${activeRoleLabels[role]} at the moment.`,
          progress,
        };
      };
      await waitUntilTrue(services, context, look, deadlineMs);
      return found;
    },
    waitUntilIdle(): Promise<Condition> {
      const look = async () => {
        const ok = await readFact(context, cluster, first, isIdle);
        return { ok, sentence: ok ? "No location constraint is left." : "Pacemaker is still busy." };
      };
      return waitUntilTrue(services, context, look, idleMs);
    },
  };
}

const movedMeanwhileError = (role: PairRole, from: Node, now: string | undefined): OpsError =>
  new OpsError({
    code: "moved_meanwhile",
    node: from.name,
    message: `It is no longer the active ${activeRoleLabels[role]}: ${now === undefined ? "there is none" : `${now} is`}.`,
    state: "Nothing was changed.",
    hint: "Pacemaker or another operator moved the active role. Check /inspect pacemaker, then run the command again if you still need it.",
  });

function moveError(now: PairStatus, { role, from, to }: PlannedRoleMove, output: string | undefined): OpsError {
  const serving = currentHolder(now);
  const failure = now.failures.find(({ node }) => node === to.name);
  return new OpsError({
    code: "did_not_move",
    node: to.name,
    message: `It did not become the active ${activeRoleLabels[role]}: ${failure === undefined ? "Pacemaker reports no reason" : formatFailure(failure)}.`,
    state:
      serving === undefined
        ? `There is no active ${activeRoleLabels[role]}. Pacemaker keeps trying on both nodes; no location constraint is left.`
        : `${serving} is ${serving === from.name ? "still " : ""}the active ${activeRoleLabels[role]}; no location constraint is left.`,
    hint: `Read the log with “journalctl -u pacemaker” on ${to.name}, fix the cause, then run the command again.`,
    ...(output === undefined ? {} : { output }),
  });
}

/** The desired state in which the node `to` has the active role, and no location constraint holds the role there. */
export function roleItem(role: PairRole, from: Node, to: Node): DesiredItem {
  const want = { ...movableResources[role], from: from.name, node: to.name, pinned: false };
  return desiredItem(placement, want);
}
