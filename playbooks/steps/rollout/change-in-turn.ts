import { drbdResource } from "#cluster/storage/ops/drbd.ts";
import { revertChange } from "./revert-change.ts";
import { checkLeave } from "../maintenance/check-leave.ts";
import { shortId } from "#core/cards/run-summary.ts";
import { isOnlyEntrance, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { type Stage } from "#core/cluster/converge.ts";
import { nodeStep, type PlanContext, type Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import type { Measure } from "../measure-outage.ts";
import { withStepSuffix } from "../steps-of-node.ts";
import { withNodeInMaintenance, withWebPaused } from "../maintenance/with-node-in-maintenance.ts";
import { convergeStep, type ConvergeOutcome, type StepLabel } from "../converge-step.ts";
import { joinSentences } from "../join-text.ts";
import { waitUntilHealthy } from "../maintenance/node-health.ts";
import { guardStages, prepareTurn, Turn } from "./prepare-turn.ts";
import { findServingNodes } from "./serving-nodes.ts";

/** A change of one node that serves. */
export interface NodeChange extends StepLabel {
  readonly stages: readonly Stage[];
  /** Measures what a disruption costs. Left out where the caller measures already. */
  readonly measure?: Measure | undefined;
  /** The only site that it changes. */
  readonly site?: string;
}

/** Failures that the new files may have caused, unlike a lost connection or diverged data. */
const revertedFailures = ["action_failed", "not_converged", "not_healthy"];

/**
 * Changes a node that serves. It is drained or taken out of service as far as the change needs it, and must work as well afterwards as
 * it did before; otherwise it gets its old files back.
 * @throws OpsError `change_reverted`, or another failure with the state of the node
 */
export async function changeInTurn(
  run: Run,
  cluster: Cluster,
  node: Node,
  change: NodeChange,
): Promise<ConvergeOutcome> {
  return takeTurn(run, cluster, node, change, await lookBeforeTurn(run, cluster, node, change));
}

const identifyChange = (run: Run, name: string): string => `${shortId(run.id)}-${name.replaceAll(/\W/g, "-")}`;

/** The first step of `changeInTurn`. It changes nothing that the node uses. */
export function lookBeforeTurn(
  run: Run,
  cluster: Cluster,
  node: Node,
  { name, stages, site }: NodeChange,
): Promise<Turn> {
  const look = { ...nodeStep(node, `before ${name}`, "Check the configuration"), value: Turn };
  return run.step(look, async (context) => {
    const value = await prepareTurn(context, cluster, node, stages, identifyChange(run, name), site);
    if (value.disruption === "outage") await requirePlannedFailover(context, run, cluster, node);
    return { sentence: describeTurn(cluster, value), value };
  });
}

/** The other steps of `changeInTurn`. */
export async function takeTurn(
  run: Run,
  cluster: Cluster,
  node: Node,
  { name, title, stages, measure }: NodeChange,
  turn: Turn,
): Promise<ConvergeOutcome> {
  const id = identifyChange(run, name);
  const left = [...new Set([...turn.left, ...turn.owed])];
  if (turn.due === 0) return { checked: turn.checked, changed: 0, left };

  const outcomes: ConvergeOutcome[] = [];
  let refusal: OpsError | undefined;
  const attempt = (work: () => Promise<void>): Promise<void> =>
    work().catch(async (error: unknown) => {
      const failure = toFailure(error);
      if (!revertedFailures.includes(failure.code) || turn.paths.length === 0) throw error;
      // The node returns to service before the run ends.
      refusal = await revertChange(run, cluster, node, { name, stages, turn, id, failure });
    });
  const apply = async (label: StepLabel, part: readonly Stage[]): Promise<void> => {
    outcomes.push(await convergeStep(run, cluster, node, nodeStep(node, label.name, label.title), part));
  };
  // Files are checked and written while the node still serves: a service that is stopped might not start again with those it has.
  const guarded = guardStages(stages, turn, id);
  const first = Math.max(
    0,
    guarded.findIndex(({ items }) => items.some(({ key }) => turn.interrupting.includes(key))),
  );
  if (first > 0) {
    await checkLeave(withStepSuffix(run, ` before ${name}`), cluster, node);
    await attempt(() =>
      apply({ name: `files of ${name}`, title: "Check and write the files" }, guarded.slice(0, first)),
    );
  }
  if (refusal !== undefined) throw refusal;

  const work = () =>
    attempt(async () => {
      // Pacemaker has stopped services of the stages before, too.
      await apply({ name, title }, turn.disruption === "outage" ? guarded.map(withoutDisk) : guarded);
      await verifyHealth(run, cluster, node, name, turn);
    });
  const own = withStepSuffix(run, ` for ${name} ${node.name}`);
  const disturb = async (): Promise<void> => {
    if (turn.disruption === "outage") await withNodeInMaintenance(own, cluster, node, work);
    else await (node.role === "web" ? withWebPaused(own, cluster, node, work, turn) : work());
  };
  if (turn.disruption === null) await work();
  else await (measure?.(node, disturb, own) ?? disturb());
  if (refusal !== undefined) throw refusal;
  return {
    ...outcomes.at(-1),
    checked: turn.checked,
    changed: outcomes.reduce((sum, { changed }) => sum + changed, 0),
    left: [...new Set([...left, ...(outcomes.at(-1)?.left ?? [])])],
  };
}

/** The replicated disk is down in standby, and is Pacemaker's to bring up again. */
export const withoutDisk = (stage: Stage): Stage => ({
  ...stage,
  items: stage.items.filter(({ operation }) => operation !== drbdResource),
});

/** @throws OpsError `not_in_plan` if the node has become active since the plan was approved */
async function requirePlannedFailover(context: PlanContext, run: Run, cluster: Cluster, node: Node): Promise<void> {
  // Its plan has the outage of all sites instead of a failover.
  if (isOnlyEntrance(cluster, node)) return;
  const planned = run.coverage?.plan?.changes;
  if (planned === undefined || planned.some(({ operation, key }) => operation === "placement" && key === node.role))
    return;
  if ((await findServingNodes(context, cluster, node.role)).active !== node.name) return;
  throw new OpsError({
    code: "not_in_plan",
    message: "It is now the active node, so changing it requires a failover, which the approved plan does not include.",
    state: `${node.name} was not changed.`,
    hint: "Run the command again for a new plan.",
  });
}

function describeTurn({ blueprint }: Cluster, { checked, due, renewed, owed, left }: Turn): string {
  return joinSentences(
    due === 0 ? `No changes (${pluralize(checked, "check")}).` : `${pluralize(due, "change")} to apply.`,
    renewed.length > 0 && `To restart or reload: ${joinWithAnd(renewed)}.`,
    owed.length > 0 && `Not restarted while a pair is missing a node: ${joinWithAnd(owed)}.`,
    left.length > 0 && `Not in the plan, so left alone: ${joinWithAnd(left)}.`,
    owed.length + left.length > 0 && `A later /cluster build ${blueprint.name} applies these remaining changes.`,
  );
}

function verifyHealth(run: Run, cluster: Cluster, node: Node, name: string, turn: Turn): Promise<void> {
  return run.step(nodeStep(node, `after ${name}`, "Check the services"), async (context) => {
    const { ok, sentence } = await waitUntilHealthy(context, cluster, node, turn);
    if (ok) return { sentence };
    throw new OpsError({ code: "not_healthy", message: `It does not work with the new configuration: ${sentence}` });
  });
}
