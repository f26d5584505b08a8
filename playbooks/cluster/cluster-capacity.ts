import { z } from "zod";
import { badTime } from "#core/command/said-moment.ts";
import type { Period } from "#core/monitoring/availability.ts";
import { playbook, type HelpfulResult, type PlanContext } from "#core/run/playbook.ts";
import { ownZone } from "#core/util/moment.ts";
import { dayMs, minuteMs } from "#core/util/time-units.ts";
import { createPeriodOption, findPeriod, splitZone } from "#features/hosting/availability/period.ts";
import { findScalingAdvice, type ScalingAdvice, type AdviceInput } from "#features/hosting/capacity/advice.ts";
import { countPermanentServers, readBookedEnd } from "#features/nights/temporary-servers.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { loadAppliedCluster } from "../steps/load-cluster.ts";
import { drawCapacity } from "./steps/capacity-drawing.ts";
import { createCapacityResult } from "./steps/capacity-result.ts";
import { readAdviceInput } from "#features/hosting/capacity/advice-input.ts";

const keptDays = 30;

const PeriodText = createPeriodOption("30d", ["1h", "24h", "7d", "30d", "yesterday"]);

/** What runs out first, and what helps. It asks no node, so it also answers while they are overloaded. */
export const clusterCapacity = playbook({
  name: "cluster capacity",
  summary: "Show whether to scale to more servers: what runs out first, the busiest sites, the size of databases",
  access: "viewer",
  input: clusterInput.extend({
    period: PeriodText.default("7d").describe(`such as 24h, 30d or yesterday; within the last ${keptDays} days`),
  }),
  risk: "read",

  async checkInput({ clock }, { period }) {
    findKeptPeriod(period, clock.now());
  },

  async run(run, { cluster: name, period: typed }) {
    const cluster = await loadAppliedCluster(run.services, name);
    const step = { name: "capacity", title: "Read the history of the load", value: z.custom<HelpfulResult>() };
    return run.step(step, async (context) => {
      const { services } = context;
      const period = findKeptPeriod(typed, services.clock.now());
      const bookedEnd = await readBookedEnd(services, name);
      const [input, drawing] = await Promise.all([
        readAdviceInput(context, cluster, period, bookedEnd),
        drawCapacity(services, cluster, period),
      ]);
      const advice = await advise(context, input, period);
      return { sentence: "Done.", value: createCapacityResult({ ...input, advice, drawing }) };
    });
  },
});

/** @throws OpsError `bad_time` */
function findKeptPeriod(text: string, now: number): Period {
  const { typed, zone = ownZone() } = splitZone(text);
  const hint = "Use a period such as 24h, 7d, 30d or yesterday.";
  const { from, to } = findPeriod(typed, now, zone, hint);
  // A month of the calendar may have a day more.
  if (from < now - (keptDays + 1) * dayMs)
    throw badTime(`“${typed}” starts too far back: the load history is kept for ${keptDays} days.`, hint);
  if (to - from < minuteMs) throw badTime(`“${typed}” is too short: the load is measured once a minute.`, hint);
  return { from, to };
}

async function advise({ services }: PlanContext, input: AdviceInput, { to }: Period): Promise<ScalingAdvice | null> {
  const { blueprint } = input;
  const advice = findScalingAdvice(input);
  if (advice?.direction !== "smaller") return advice;
  // Temporary servers are there for a peak that is yet to come, and a period that is over may lack the latest one.
  const hasTemporary = (await countPermanentServers(services, blueprint)) < blueprint.nodes.web.count;
  return hasTemporary || services.clock.now() - to > minuteMs ? null : advice;
}
