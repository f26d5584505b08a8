import { checkedFiles } from "../../src/cluster/machine/ops/checked-files.ts";
import { z } from "zod";
import { convergeNode, type WantedState } from "../../src/cluster/observation/query-node.ts";
import type { Cluster, Node } from "../../src/core/cluster/cluster.ts";
import type { ConvergeResult } from "../../src/core/cluster/converge.ts";
import type { Run, PlanContext, StepName, StepOutcome } from "../../src/core/run/playbook.ts";
import { pluralize } from "../../src/core/util/format.ts";
import { joinSentences } from "./join-text.ts";

/** The longest action installs packages from a slow mirror. */
const defaultDeadlineMs = 600_000;

/** Names a step whose node is given separately. */
export type StepLabel = Pick<StepName, "name" | "title">;

interface ConvergeStep extends StepLabel {
  /** Milliseconds for all of it; ten minutes when left out. */
  readonly deadlineMs?: number;
  /** Finds a stage that has to wait for a later run, and says why; asked within the same step, before anything changes. */
  readonly postpone?: (context: PlanContext) => Promise<PostponedStage | null>;
  /** Runs within the same step, after the node has converged. */
  readonly atEnd?: () => Promise<void>;
}

/** The name of a stage, and a sentence for the card. */
export interface PostponedStage {
  readonly stage: string;
  readonly sentence: string;
}

/** What a step did: the numbers of checked and changed items, the stage that it left out, and the keys of differences that stay. */
const ConvergeOutcome = z.object({
  checked: z.int(),
  changed: z.int(),
  postponed: z.string().exactOptional(),
  left: z.array(z.string()).exactOptional(),
});
export type ConvergeOutcome = z.infer<typeof ConvergeOutcome>;

/** Brings a node to a state, as one step. */
export function convergeStep(
  run: Run,
  cluster: Cluster,
  node: Node,
  { name, title, postpone, atEnd, deadlineMs = defaultDeadlineMs }: ConvergeStep,
  wanted: WantedState,
): Promise<ConvergeOutcome> {
  return run.step({ name, title, node: node.name, value: ConvergeOutcome }, async (context) => {
    const postponed = await postpone?.(context);
    const due = postponed && !("operation" in wanted) ? wanted.filter(({ name }) => name !== postponed.stage) : wanted;
    const { checked, changed: applied, left } = await convergeNode(context, cluster, node, due, deadlineMs);
    const changed = applied.filter(({ item }) => item.operation !== checkedFiles);
    await atEnd?.();
    const operations = [...new Set(changed.map(({ item }) => item.operation.name))].join(", ");
    const sentence =
      changed.length === 0
        ? `No changes (${pluralize(checked, "check")}).`
        : `${changed.length} of ${checked} changed: ${operations}.`;
    const keys = left.map(({ item }) => item.key);
    const rest =
      keys.length > 0 && `Not in the plan, so left to /cluster build ${cluster.blueprint.name}: ${keys.join(", ")}.`;
    const value = {
      checked,
      changed: changed.length,
      ...(postponed && { postponed: postponed.stage }),
      ...(keys.length > 0 && { left: keys }),
    };
    return { sentence: joinSentences(postponed?.sentence, sentence, rest), changed: changed.length, value };
  });
}

/** The sentence of a step if it has changed something, and if it had nothing to do. */
export interface ChangeSentences {
  readonly changed: string;
  readonly unchanged: string;
}

/** The outcome of a step that converges a node and says in its own words what it did. */
export const toStepOutcome = ({ changed }: ConvergeResult, sentences: ChangeSentences): StepOutcome<void> => ({
  sentence: changed.length === 0 ? sentences.unchanged : sentences.changed,
  changed: changed.length,
});
