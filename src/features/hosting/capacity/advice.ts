import type { Blueprint, Role } from "../../../core/cluster/blueprint.ts";
import type { NodePrice } from "../../../core/cluster/cloud.ts";
import { withMachineType, withSiteWorkers, withWebCount } from "../../../core/cluster/cluster.ts";
import { estimateMemoryGb } from "../../../core/cluster/plan-memory.ts";
import type { Capacity, ResourcePeak } from "../../../core/monitoring/capacity.ts";
import { dayMs } from "../../../core/util/time-units.ts";
import { countFittingWorkers, estimateUsableMb, findLimit, findNodeLimit } from "./resources.ts";

/** Below it, the traffic can double, or one of two web servers can fail. */
export const comfortableShare = 0.5;
/** Lower, so that the advice does not swing back after it was followed. */
const shareAfterShrinking = 0.4;
/** A smaller cluster has to do on every day of the week. */
const historyForShrinkingMs = 6.5 * dayMs;
const webCounts = Array.from({ length: 19 }, (_, index) => index + 2);

export interface AdviceInput {
  readonly blueprint: Blueprint;
  readonly capacity: Capacity;
  /** Of the plans that Linode sells in the region; empty if it did not answer. */
  readonly prices: ReadonlyMap<string, NodePrice>;
  /** The most that was in use on one web server: in all, and by the site with the scarcest workers. */
  readonly memoryMb: { readonly web: number | undefined; readonly site: number | undefined };
}

export type ScalingAdvice = {
  readonly direction: "larger" | "smaller";
  readonly command: string;
  /** `4 web servers` */
  readonly size: string;
  /** What it adds to the bill. */
  readonly monthlyUsd: number | null;
  /** As in `Capacity`, after the change. */
  readonly factor: number;
};

interface Candidate extends Pick<ScalingAdvice, "command" | "size"> {
  readonly role: Role;
  readonly blueprint: Blueprint;
}

/** The cheapest change that gives the scarcest resource room, or else the one that saves most; `null` if there is none. */
export function findScalingAdvice(input: AdviceInput): ScalingAdvice | null {
  const { factor, peaks } = input.capacity;
  const [scarcest] = peaks;
  if (factor === null || scarcest === undefined) return null;
  const direction = scarcest.share > comfortableShare ? "larger" : "smaller";
  const chosen = direction === "larger" ? chooseLarger(input, scarcest) : chooseSmaller(input);
  if (chosen === undefined) return null;
  return {
    direction,
    command: chosen.command,
    size: chosen.size,
    monthlyUsd: computeExtraCost(input, chosen),
    factor: Number((1 / predictShare(chosen, peaks)).toPrecision(2)),
  };
}

const predictShare = ({ blueprint }: Candidate, peaks: readonly ResourcePeak[]): number =>
  Math.max(...peaks.map((peak) => peak.used / findLimit(blueprint, peak)));

function chooseLarger(input: AdviceInput, scarcest: ResourcePeak): Candidate | undefined {
  const { role } = scarcest;
  const ofRole = input.capacity.peaks.filter((peak) => peak.role === role);
  const all = [
    ...listMoreWorkers(input, scarcest),
    ...(role === "web" ? listWebCounts(input.blueprint) : []),
    ...listLargerPlans(input, role),
  ];
  const helpful = all.filter((one) => predictShare(one, ofRole) < scarcest.share);
  // All that are enough rank the same.
  const rankEffect = (one: Candidate) => Math.max(comfortableShare, predictShare(one, ofRole));
  const rankCost = (one: Candidate) => computeExtraCost(input, one) ?? Number.MAX_VALUE;
  return helpful.toSorted((a, b) => rankEffect(a) - rankEffect(b) || rankCost(a) - rankCost(b))[0];
}

/** Only fewer web servers: what a smaller plan's memory would do to caches cannot be told from here. */
function chooseSmaller({ blueprint, capacity }: AdviceInput): Candidate | undefined {
  if (capacity.measuredMs < historyForShrinkingMs) return undefined;
  const ofWebs = capacity.peaks.filter(({ role }) => role === "web");
  return listWebCounts(blueprint).find(
    (one) =>
      one.blueprint.nodes.web.count < blueprint.nodes.web.count && predictShare(one, ofWebs) <= shareAfterShrinking,
  );
}

function listMoreWorkers({ blueprint, memoryMb }: AdviceInput, peak: ResourcePeak): Candidate[] {
  const site = blueprint.sites.find(({ name }) => name === peak.site);
  if (site === undefined || memoryMb.web === undefined) return [];
  const total = estimateUsableMb(blueprint.nodes.web.type);
  const workers = findNodeLimit(blueprint, peak);
  // Workers that were never needed may never have been started.
  const siteMb = memoryMb.site === undefined ? undefined : memoryMb.site / Math.min(1, peak.share);
  const fitting = countFittingWorkers({ total, available: total - memoryMb.web }, workers, siteMb);
  const count = Math.min(fitting, Math.ceil((workers * peak.share) / comfortableShare));
  if (count <= workers) return [];
  const command = `/site workers ${blueprint.name} ${site.name} ${count}`;
  return [{ role: "web", command, size: `${count} workers`, blueprint: withSiteWorkers(blueprint, site.name, count) }];
}

const listWebCounts = (blueprint: Blueprint): Candidate[] =>
  webCounts.map((count) => ({
    role: "web",
    command: `/cluster scale ${blueprint.name} web ${count}`,
    size: `${count} web servers`,
    blueprint: withWebCount(blueprint, count),
  }));

/** Of the same kind as today's: dedicated processors stay dedicated. */
function listLargerPlans({ blueprint, prices }: AdviceInput, role: Role): Candidate[] {
  const { type } = blueprint.nodes[role];
  const nameFamily = (plan: string) => plan.replace("nanode", "standard").split("-", 2).join("-");
  const isLarger = (plan: string) =>
    nameFamily(plan) === nameFamily(type) && estimateMemoryGb(plan) > estimateMemoryGb(type);
  return [...prices]
    .filter(([plan, { inStock }]) => inStock && isLarger(plan))
    .map(([plan]) => ({
      role,
      command: `/cluster scale ${blueprint.name} ${role} ${plan}`,
      size: `${plan} for ${role}`,
      blueprint: withMachineType(blueprint, role, plan),
    }));
}

function computeExtraCost({ blueprint, prices }: AdviceInput, { role, blueprint: changed }: Candidate): number | null {
  const describeNodes = ({ nodes }: Blueprint) => ({
    type: nodes[role].type,
    count: role === "web" ? nodes.web.count : 2,
  });
  const [before, after] = [describeNodes(blueprint), describeNodes(changed)];
  if (before.type === after.type && before.count === after.count) return 0;
  const [oldPrice, newPrice] = [before, after].map(({ type }) => prices.get(type)?.monthlyUsd);
  if (oldPrice == null || newPrice == null) return null;
  return Number((after.count * newPrice - before.count * oldPrice).toFixed(2));
}
