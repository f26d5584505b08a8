import { installPendingUpdates } from "../node/steps/install-updates.ts";
import { scaleWebs } from "../cluster/steps/scale-webs.ts";
import { planScaling } from "../cluster/steps/plan-scale.ts";
import { adoptOwnPlan } from "../steps/rollout/own-plan.ts";
import { OpsError } from "#core/util/errors.ts";
import { addServerForLoad } from "./steps/add-server.ts";
import { returnToService } from "../steps/maintenance/return-to-service.ts";
import { joinSentences } from "../steps/join-text.ts";
import { proveTask } from "./steps/prove-task.ts";
import { formatPrice } from "#core/cards/plan-lines.ts";
import { loadBlueprint, loadCluster, loadNode } from "../steps/load-cluster.ts";
import { nameSome, endSentence, joinWithAnd } from "#core/util/format.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { compose, type Text } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import { findConsent, type Consent } from "#features/nights/consent.ts";
import { unattendedActor, permitCheck } from "#features/nights/records.ts";
import { forgetBookings } from "#features/nights/temporary-servers.ts";
import { allNodes, isRemoval, type NightTask } from "#core/run/unattended-runs.ts";
import { type Run, type HelpfulResult, type PlanContext, type StepOutcome, playbook } from "#core/run/playbook.ts";
import { NodeName } from "#core/command/option.ts";
import { ClusterName } from "#core/cluster/blueprint.ts";
import { z } from "zod";

/** Longest wait in the queue; after it, the reasons for a run are out of date. */
const maxQueueMs = 2 * minuteMs;

/** `at` is when Nonet decided on the run, in milliseconds since 1970. */
const TaskInput = z.object({ cluster: ClusterName, node: z.union([NodeName, z.literal(allNodes)]), at: z.number() });
type TaskInput = z.infer<typeof TaskInput>;

export const nightsRejoin = defineUnattendedPlaybook("rejoin", async (run, name, nodeName) => {
  const { cluster, node } = await loadNode(run.services, { cluster: name, node: nodeName });
  return returnToService(run, cluster, node);
});

export const nightsGrow = defineUnattendedPlaybook("grow", async (run, name, web) => {
  await adoptScalingPlan(run, name, parseWebIndex(web));
  const result = await addServerForLoad(run, name, parseWebIndex(web));
  // Nobody has seen a plan, so the verdict carries the price into the morning report.
  const price = await describePrice(run, name, web);
  return { ...result, verdict: joinSentences(endSentence(result.verdict), price) };
});

export const nightsShrink = defineUnattendedPlaybook("shrink", removeServer);

export const nightsScaleBack = defineUnattendedPlaybook("scale-back", async (run, name, web) => {
  const result = await removeServer(run, name, web);
  await run.step({ name: "end booking", title: "Clear the scheduled removal" }, async ({ services }) => {
    const isLeft = (await services.clusters.inventory(name))?.nodes[web] !== undefined;
    if (!isLeft) await forgetBookings(services, name, [web]);
    return { sentence: isLeft ? `${web} still exists.` : `${web} is no longer billed.` };
  });
  return { ...result, verdict: compose`The period for which ${web} was added has ended. ${result.verdict}` };
});

export const nightsUpgrade = defineUnattendedPlaybook("upgrade", (run, name) => installPendingUpdates(run, name, true));

async function removeServer(run: Run, name: string, web: string): Promise<HelpfulResult> {
  await adoptScalingPlan(run, name, parseWebIndex(web) - 1);
  return scaleWebs(run, name, parseWebIndex(web) - 1);
}

/** Limits the run to the scaling that people have allowed. */
const adoptScalingPlan = (run: Run, name: string, count: number): Promise<void> =>
  adoptOwnPlan(run, async (context) => {
    const { plan, entangled } = await planScaling(context, name, count);
    if (entangled.length === 0) return plan;
    throw new OpsError({
      code: "not_in_plan",
      message: `It would also apply changes in ${nameSome(entangled)} that nobody has approved.`,
      state: "Nothing was changed.",
      hint: `/cluster build ${name} shows and applies them.`,
    });
  });

/** A playbook that no command starts. Its first step proves everything again, and ends the run if it cannot. */
function defineUnattendedPlaybook(
  task: NightTask,
  work: (run: Run, name: string, node: string) => Promise<HelpfulResult>,
) {
  return playbook({
    name: `nights ${task}`,
    version: task === "rejoin" ? 1 : 2,
    input: TaskInput,
    risk: "reversible",
    async run(run, input) {
      const step = { name: "grounds", title: "Repeat the safety checks", value: z.string().nullable() };
      const obstacle = await run.step(step, (context) => proveAgain(context, run.actor, task, input));
      if (obstacle !== null) {
        return { ok: true, verdict: `Nothing was done, because ${obstacle}`, data: { dropped: true } };
      }
      return work(rejectQuestions(run), input.cluster, input.node);
    },
  });
}

/** The value of the step is the reason to drop the run; `null` if it may go on. */
async function proveAgain(
  context: PlanContext,
  actor: string,
  task: NightTask,
  { cluster: name, node, at }: TaskInput,
): Promise<StepOutcome<string | null>> {
  const { services } = context;
  const drop = (why: string) => ({ sentence: endSentence(`Skipped, because ${why}`), value: why });
  if (actor !== unattendedActor) return drop("only Nonet itself starts such a run");
  if (services.clock.now() - at > maxQueueMs) return drop("the run had to wait in the queue");

  const cluster = await loadCluster(services, name);
  const proof = await proveTask(context, cluster, { task, node });
  if (!proof.isProven) return drop(proof.why);

  // Consent comes last, so that a stop counts up to the last moment.
  const allowed = await findConsent(services, cluster, { task, node });
  if (!allowed.isGiven) return drop(allowed.why);

  const approval = isRemoval(task) ? null : await permitCheck.read(services.snapshots, name);
  const consent = describeConsent(allowed.consent, approval?.agreed ?? []);
  return { sentence: joinSentences(consent, ...proof.evidence), value: null };
}

function describeConsent({ by, at }: Consent, approvers: readonly string[]): Text {
  const allowed = compose`Allowed by ${by} on ${asDateTime(at)}`;
  return approvers.length === 0
    ? compose`${allowed}.`
    : compose`${allowed}, and approved by ${joinWithAnd(approvers)}.`;
}

/** Nobody is there to answer, so the run ends where it would ask, and deletes nothing. */
function rejectQuestions(run: Run): Run {
  return {
    id: run.id,
    actor: run.actor,
    services: run.services,
    coverage: run.coverage,
    step: (step, work) => run.step(step, work),
    parallel: (items, work) => run.parallel(items, work),
    ask: () => Promise.resolve("rejected"),
  };
}

function describePrice(run: Run, name: string, web: string): Promise<string> {
  return run.step({ name: "price", title: "Look up the server's price", value: z.string() }, async (context) => {
    const { nodes, regions } = await loadBlueprint(context, name);
    const prices = await run.services.cloud.prices([nodes.web.type], regions.cluster, context).catch(() => null);
    const monthlyUsd = prices?.get(nodes.web.type)?.monthlyUsd ?? null;
    const sentence = `The price of ${web} is ${formatPrice(monthlyUsd)}.`;
    return { sentence, value: sentence };
  });
}

const parseWebIndex = (web: string): number => Number(web.replace("web", ""));
