import { formatPrice } from "#core/cards/plan-lines.ts";
import { observeValue } from "#cluster/observation/query-node.ts";
import { hasUnexportedWrites, type Generation } from "#core/cluster/generation.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { nameSome, pluralize } from "#core/util/format.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { listGenerationMachines, priceMachines, sumPrices } from "./generations.ts";
import { listUnretired } from "./retire.ts";

const origins: Readonly<Record<Generation["state"], string>> = {
  retired: "Retired",
  next: "Built by a region failover that has not finished",
  drill: "Built by a drill",
};

/** Names the machines beside a cluster with their price, a line for each generation. */
export async function describeGenerations(context: PlanContext, name: string): Promise<string[]> {
  const describe = async (generation: Generation) => {
    const { state, blueprint, inventory } = generation;
    const priced = await observeValue(context, async () =>
      priceMachines(context, await listGenerationMachines(context, generation)),
    );
    const count = priced.known ? priced.value.length : Object.keys(inventory.nodes).length;
    const price = formatPrice(priced.known ? sumPrices(priced.value) : null);
    const unretired = (await listUnretired(context.services, generation)).map(({ label }) => label);
    return joinSentences(
      `${origins[state]}: ${pluralize(count, "machine")} for ${blueprint.regions.cluster}. Their price is ${price}, until you run /cluster delete-retired ${name}.`,
      unretired.length > 0 && `Nonet has not reached ${nameSome(unretired)} since the failover.`,
      hasUnexportedWrites(generation) &&
        `Their last writes have not been exported. Run /cluster export-retired ${name}.`,
    );
  };
  return Promise.all((await context.services.clusters.generations.list(name)).map(describe));
}
