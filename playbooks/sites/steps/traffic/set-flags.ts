import { asProcedure, type Stage } from "#core/cluster/converge.ts";
import type { PlannedChange } from "#core/run/plan.ts";
import { Duration } from "#core/util/duration.ts";
import { OpsError } from "#core/util/errors.ts";
import { convergeNode } from "#cluster/observation/query-node.ts";
import { unlessUnreachable } from "#playbooks/steps/web/ask-web-server.ts";
import { z } from "zod";
import { dayMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import type { Change, DesiredItem } from "#core/cluster/operation.ts";
import { nodesWith, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { type Run, nodeStep, type PlanContext } from "#core/run/playbook.ts";

/**
 * Writes or removes flag files on both balancers. Returns a warning if one did not answer, otherwise an empty string.
 * @throws OpsError `no_balancer` when neither answers
 */
export function setFlags(
  run: Run,
  cluster: Cluster,
  title: string,
  wanted: readonly DesiredItem[] | ((context: PlanContext) => Promise<readonly DesiredItem[]>),
): Promise<string> {
  return changeBalancers(run, cluster, title, async (context) => [
    { name: "gates", items: typeof wanted === "function" ? await wanted(context) : wanted },
  ]);
}

/** The same for any stages, which may depend on what a balancer has. */
export async function changeBalancers(
  run: Run,
  cluster: Cluster,
  title: string,
  listStages: (context: PlanContext, lb: Node) => Promise<readonly Stage[]>,
): Promise<string> {
  const balancers = nodesWith(cluster, "lb");
  const missed = await run.parallel(balancers, (lb) =>
    run.step({ ...nodeStep(lb, "gates", title), value: z.array(z.string()) }, async (context) => {
      const result = await unlessUnreachable(context, async () =>
        convergeNode(context, cluster, lb, asProcedure(await listStages(context, lb))),
      );
      if (!result.known) return { sentence: result.why, value: [lb.name] };
      return { sentence: "Done.", changed: result.value.changed.length, value: [] };
    }),
  );

  const unreachable = missed.flat();
  if (unreachable.length === 0) return "";
  if (unreachable.length === 1) return `${unreachable[0]} does not answer; repeat the command when it is back.`;
  throw new OpsError({
    code: "no_balancer",
    message: "Neither load balancer answers.",
    state: "Nothing was changed.",
    hint: `Run /cluster status ${cluster.blueprint.name}.`,
  });
}

const isFlagDuration = (text: string): boolean => (Duration.safeParse(text).data ?? Infinity) <= 7 * dayMs;
const durationRule = "a duration is written like 30m, 2h or 1d, and is at most 7d";

/** Duration of a throttle. It stays text, because the input of a run is stored and parsed again. */
export const FlagDuration = z
  .string()
  .refine(isFlagDuration, durationRule)
  .describe("how long, such as 30m, 2h or 1d")
  .meta({ examples: ["30m"] });

/** The duration of a pause without an end. */
export const forever = "forever";

export const PauseDuration = z
  .string()
  .refine(
    (text) => text === forever || isFlagDuration(text),
    `${durationRule}; “${forever}” pauses the site and its jobs indefinitely`,
  )
  .describe(`how long, such as 30m, 2h or 7d; “${forever}” also stops its jobs`)
  .meta({ examples: ["30m"], suggestions: ["30m", "2h", "1d", "7d", forever] });

/** Expiry of a flag that is set now, in seconds since 1970. */
export function chooseExpiry(run: Run, duration: string): Promise<number> {
  return run.step({ name: "end", title: "Set the end time", value: z.int() }, () => {
    const end = run.services.clock.now() + Duration.parse(duration);
    return Promise.resolve({ sentence: compose`${asDateTime(end)}.`, value: Math.ceil(end / 1000) });
  });
}

/** The same change on both balancers, as part of a plan. */
export const planFlagChanges = (cluster: Cluster, key: string, change: Change): PlannedChange[] =>
  nodesWith(cluster, "lb").map(({ name }) => ({ node: name, operation: "gate", key, changes: [change] }));
