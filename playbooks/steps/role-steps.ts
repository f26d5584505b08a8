import type { LeaveAssessment } from "../../src/cluster/health/leave-preconditions.ts";
import type { DataLoss } from "../../src/cluster/health/replace-preconditions.ts";
import type { Cluster, Node } from "../../src/core/cluster/cluster.ts";
import type { PlanContext, Run } from "../../src/core/run/playbook.ts";
import type { HealthBaseline, HealthCheck } from "./health-checks.ts";
import type { RoleMove } from "./pair/move-role.ts";
import type { RejoinOutcome, ReturningNode } from "./pair/returning-node.ts";
import type { Condition } from "./wait-until-true.ts";

type NodeQuery<T> = (context: PlanContext, cluster: Cluster, node: Node) => Promise<T>;

/** What playbooks ask of a role. Each role answers in the `role.ts` of its folder, and leaves out what it has no need of. */
export interface RoleSteps {
  // Taking a node out of service.

  /** Checks whether the cluster runs without the node. */
  readonly checkLeave: NodeQuery<LeaveAssessment>;
  /**
   * Makes the cluster use the node or avoid it, as its `drain` says. Returns the load balancers in service that did not answer.
   * @param wasInRun a run had taken the node out, and not a person
   */
  readonly applyServiceState: (
    context: PlanContext,
    cluster: Cluster,
    node: Node,
    wasInRun: boolean,
  ) => Promise<string[]>;
  /** Waits for the last requests of a node that is out. Returns why it is still busy, or `null`. */
  readonly finishRequests?: (run: Run, cluster: Cluster, node: Node, patience: Patience) => Promise<string | null>;

  // Bringing a node back.

  /** Starts what does not start by itself after maintenance. */
  readonly resume?: (run: Run, cluster: Cluster, node: Node) => Promise<void>;
  /** For a node that gets visitors as soon as it is admitted: how well it has to work before. */
  readonly findBaseline?: NodeQuery<HealthBaseline>;
  /** Waits until an admitted node has worked off its backlog, for as long as it makes progress. */
  readonly catchUp?: NodeQuery<Condition>;
  /** Names the load balancers that do not use an admitted node, and will not do so by themselves. */
  readonly listAvoiding?: NodeQuery<string[]>;
  /** Says what will end by itself, but has to before the next node may leave; `null` when nothing is left. */
  readonly describeDelay?: NodeQuery<string | null>;
  /** Milliseconds for the cluster to rely on an admitted node again, counted from the end of `catchUp`. */
  readonly computeAdmissionMs: (cluster: Cluster) => number;

  // Checking that a node works.

  /**
   * The checks beside the one that its units run.
   * @param running the units of sites that ran before a change: sites that it adds have no page yet
   */
  readonly listHealthChecks: (cluster: Cluster, node: Node, running: readonly string[]) => HealthCheck[];
  /** Milliseconds after a change until these checks have to pass again. */
  readonly healthMs: number;

  /** Copying data, for a pair that has any. */
  readonly data?: RoleData;
}

/** The same for a role of two nodes under Pacemaker, whose service can move. */
export interface PairSteps extends RoleSteps {
  readonly move: RoleMove;
}

/** How long a node that leaves may go on with its requests. */
export interface Patience {
  /** Milliseconds to wait for the last requests. */
  readonly waitMs?: number;
  /** Asks before it goes on with a node that still has connections. */
  readonly mustBeIdle?: boolean;
}

/** How a node of a pair gets the data of its active peer. */
interface RoleData {
  /** Synchronizes a returning node that has data of its own; asks before any of that is lost. */
  readonly rejoin: (run: Run, pair: ReturningNode) => Promise<RejoinOutcome>;
  /**
   * For a plan: which data would be lost with the node's disks.
   * @param isActive the node is active, and will hand over first
   */
  readonly assessLoss: (context: PlanContext, pair: ReturningNode, isActive: boolean) => Promise<DataLoss>;
  /** Keeps Pacemaker from starting the service on a node that is about to lose its data. */
  readonly ban: (run: Run, pair: ReturningNode) => Promise<void>;
  /** Fills a new machine with the data of its peer, and lifts that ban. */
  readonly fill: (run: Run, pair: ReturningNode) => Promise<RejoinOutcome>;
}
