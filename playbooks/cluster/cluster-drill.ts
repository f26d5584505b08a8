import { z } from "zod";
import { Drill, drillPlaybook, findLastDrill } from "#cluster/health/drills/drill-results.ts";
import { pairRoles, type Cluster } from "#core/cluster/cluster.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { playbook, type HelpfulResult, type Run } from "#core/run/playbook.ts";
import { drillRegion, planRegionDrill } from "../region/steps/drill-region.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { joinSentences } from "../steps/join-text.ts";
import { loadCluster } from "../steps/load-cluster.ts";
import { regionOption } from "../steps/machines/choose-regions.ts";
import { measureMove, type MeasuredMove } from "./steps/drill-move.ts";
import { findOriginalActives, OriginalActives, listMoves, planDrill } from "./steps/drill-plan.ts";
import { createDrillResult } from "./steps/drill-result.ts";
import { readDrillState, verifyRestored } from "./steps/drill-state.ts";

const input = clusterInput.extend({
  mode: z
    .enum(["hard", "region"])
    .optional()
    .describe("hard cuts the power of each active node instead of moving its role; region rehearses /failover region"),
  region: regionOption()
    .optional()
    .describe("in region mode: where to build the copy; by default, Nonet proposes a region")
    .meta({ examples: ["us-sea"] }),
});

/** Proves that each pair can fail over: moves its role to the standby and back, and measures what users notice. */
export const clusterDrill = playbook({
  name: drillPlaybook,
  summary: "Fail each pair over and back, and measure what users notice",
  access: "operator",
  input,
  risk: "outage",
  isApart: (given) => input.safeParse(given).data?.mode === "region",

  async plan(context, { cluster, mode, region }) {
    if (mode === "region") return planRegionDrill(context, cluster, region);
    if (region !== undefined) {
      throw new OpsError({
        code: "bad_region",
        message: "Only the drill of a region failover takes a region.",
        hint: `Run /cluster drill ${cluster} region ${region}, or leave the region out.`,
      });
    }
    return planDrill(context, await loadCluster(context.services, cluster), mode === "hard");
  },

  async run(run, { cluster, mode, region }) {
    if (mode === "region") return drillRegion(run, cluster, region);
    return runDrill(run, await loadCluster(run.services, cluster), mode === "hard");
  },
});

async function runDrill(run: Run, cluster: Cluster, hard: boolean): Promise<HelpfulResult> {
  const { originals, last } = await prepareDrill(run, cluster, hard);
  const measured: MeasuredMove[] = [];
  try {
    for (const move of listMoves(cluster, originals, hard)) {
      const outcome = await measureMove(run, cluster, move);
      measured.push(outcome);
      if (outcome.stopReason !== null) break;
    }
  } catch (error) {
    const failure = toFailure(error);
    if (failure.code !== "cancelled") throw error;
    const { sentences, commands } = await readDrillState(run, cluster, originals);
    const wayBack = commands.map(({ command }) => command).join(", then ");
    const state = joinSentences(...sentences, wayBack !== "" && `To restore the cluster: ${wayBack}.`);
    throw new OpsError({ ...failure, state });
  }
  const hasStopped = measured.some(({ stopReason }) => stopReason !== null);
  const state = await (hasStopped ? readDrillState : verifyRestored)(run, cluster, originals);
  return createDrillResult({ cluster, hard, measured, last, state });
}

const Preparation = z.object({ originals: OriginalActives, last: Drill.nullable() });

/** In a step of its own, because other nodes are active when the run continues after an interruption. */
function prepareDrill(run: Run, cluster: Cluster, hard: boolean): Promise<z.infer<typeof Preparation>> {
  return run.step({ name: "find", title: "Find the active nodes", value: Preparation }, async (context) => {
    const originals = await findOriginalActives(context, cluster);
    const last = await findLastDrill(run.services.runResults, cluster.blueprint.name, hard);
    const sentence = `${joinWithAnd(pairRoles.map((role) => originals[role]))} are active.`;
    return { sentence, value: { originals, last } };
  });
}
