import { z } from "zod";
import { connectNode, convergeNode, observeValue, uninterruptible } from "#cluster/observation/query-node.ts";
import { replication } from "#cluster/database/ops/replication.ts";
import { savedFilesItem } from "#cluster/machine/ops/saved-files.ts";
import type { Unit } from "#cluster/machine/ops/systemd.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { asProcedure, type Stage } from "#core/cluster/converge.ts";
import type { DesiredItem } from "#core/cluster/operation.ts";
import { nodeStep, type Run } from "#core/run/playbook.ts";
import { OpsError, type Failure } from "#core/util/errors.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { Condition } from "../wait-until-true.ts";
import { waitUntilHealthy } from "../maintenance/node-health.ts";
import { isRunningUnit, type Turn } from "./prepare-turn.ts";

/** The change broke a node that had worked, and was taken back. */
export const revertedCode = "change_reverted";

/** Whether a change did not work on a node that had worked, so that no other node may get anything. */
export const isBrokenByChange = ({ code }: Failure): boolean => [revertedCode, "not_reverted"].includes(code);

interface FailedChange {
  readonly name: string;
  readonly stages: readonly Stage[];
  readonly turn: Turn;
  /** Of the saved files. */
  readonly id: string;
  readonly failure: Failure;
}

/**
 * Gives a node its old files back, and has the services read them that have read the new ones. Returns the error that the run ends with.
 * @throws OpsError `not_reverted` if the node does not work with them either
 */
export async function revertChange(run: Run, cluster: Cluster, node: Node, change: FailedChange): Promise<OpsError> {
  const { name, turn, id, failure } = change;
  const items = change.stages.flatMap((stage) => stage.items);
  const units = items.filter((item) => isRunningUnit(item, turn));
  const untouched = await listUntouched(run, cluster, node, name, units);
  const isNeeded = (item: DesiredItem) =>
    item.operation === replication || (units.includes(item) && !untouched.includes(item.key));
  const stages = [savedFilesItem(id, turn.paths, "restored"), ...items.filter(isNeeded)].map((item) => ({
    name: item.key,
    items: [item],
  }));
  const step = { ...nodeStep(node, `revert ${name}`, "Restore the old files"), isCleanup: true, value: Condition };
  const { ok, sentence } = await run.step(step, async (context) => {
    const restored = await observeValue(context, () =>
      convergeNode(uninterruptible(context), cluster, node, asProcedure(stages)),
    );
    const value = restored.known
      ? await waitUntilHealthy(context, cluster, node, turn)
      : { ok: false, sentence: restored.why };
    return { sentence: `Restored ${pluralize(turn.paths.length, "file")}. ${value.sentence}`, value };
  });
  if (!ok) {
    const state = `Nonet tried to restore the node's old files, but the node still does not work: ${sentence}`;
    throw new OpsError({
      ...failure,
      code: "not_reverted",
      state,
      hint: `See /inspect logs ${cluster.blueprint.name} ${node.name}.`,
    });
  }
  return new OpsError({
    ...failure,
    // A node that was broken before says little about the change, and must not keep others from being repaired.
    ...(turn.failing.length === 0 && { code: revertedCode }),
    state: `${node.name} has its old files back and works as before. Changes to packages, accounts and firewall rules are not rolled back.`,
    hint: "Correct the setting, then run the command again.",
  });
}

/** Units that run and have not read their files yet. They work, and might not start again with the old ones, which nobody has tried. */
function listUntouched(
  run: Run,
  cluster: Cluster,
  node: Node,
  name: string,
  units: readonly DesiredItem[],
): Promise<string[]> {
  const step = {
    ...nodeStep(node, `untouched by ${name}`, "Check which services read the new files"),
    isCleanup: true,
    value: z.array(z.string()),
  };
  return run.step(step, async (context) => {
    const options = { signal: context.shutdownSignal, deadlineMs: 60_000 };
    const states = (await connectNode(context, cluster, node).check(units, options)) as readonly (Unit | undefined)[];
    const value = states.flatMap((state) => (state?.running === true && !state.fresh ? [state.unit] : []));
    return {
      sentence: value.length === 0 ? "No service waits for a restart." : `Left running: ${joinWithAnd(value)}.`,
      value,
    };
  });
}
