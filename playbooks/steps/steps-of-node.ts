import type { Node } from "../../src/core/cluster/cluster.ts";
import type { Run } from "../../src/core/run/playbook.ts";

interface Named {
  readonly name: string;
  readonly title: string;
}

function renameSteps(run: Run, rename: (step: Named) => Partial<Named>): Run {
  return {
    id: run.id,
    actor: run.actor,
    services: run.services,
    coverage: run.coverage,
    step: (step, work) => run.step({ ...step, ...rename(step) }, work),
    ask: (question) => run.ask({ ...question, ...rename(question) }),
    parallel: (items, work) => run.parallel(items, work),
  };
}

/**
 * A run whose steps and questions carry the name of a node. What fills or synchronizes one node names its steps after what it
 * does; for both nodes of a pair in one run, these names must differ. Stored runs of a single node keep the names without it.
 */
export const stepsOfNode = (run: Run, { name: node }: Pick<Node, "name">): Run =>
  renameSteps(run, ({ name, title }) => ({
    name: `${name} for ${node}`,
    title: title.includes(node) ? title : `${title} (${node})`,
  }));

/** A run whose steps have unique names, although the same steps come elsewhere in it. */
export const withStepSuffix = (run: Run, suffix: string): Run =>
  renameSteps(run, ({ name }) => ({ name: name + suffix }));
