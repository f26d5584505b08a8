import type { Blueprint, Role } from "#core/cluster/blueprint.ts";
import { withMachineType, withSiteWorkers, withWebCount } from "#core/cluster/cluster.ts";
import type { Capacity, ResourcePeak, MemoryUse } from "#core/monitoring/capacity.ts";
import { dayMs, minuteMs } from "#core/util/time-units.ts";
import { countFittingWorkers, estimateUsableMb, findLimit, findNodeLimit } from "./resources.ts";
import type { PlanList } from "./plan-list.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import { formatDateTime } from "#core/util/format.ts";

/** Below it, the traffic can double, or one of two web servers can fail. */
export const comfortableShare = 0.5;
/** Lower, so that the advice does not swing back after it was followed. */
const shareAfterShrinking = 0.4;
/** A smaller cluster has to do on every day of the week. */
const historyForShrinkingMs = 6.5 * dayMs;
/** A server takes minutes to set up, and would otherwise leave before it has served. */
const shortestStayMs = 5 * minuteMs;
const webCounts = Array.from({ length: 19 }, (_, index) => index + 2);

export interface AdviceInput {
  readonly blueprint: Blueprint;
  readonly capacity: Pick<Capacity, "basis" | "peaks" | "measuredMs">;
  readonly plans: PlanList;
  readonly memoryMb: MemoryUse;
  /** When the next booked web servers leave; `null` without any. */
  readonly bookedUntil: number | null;
  /** Whether visitors have waited in the last minutes. */
  readonly isRush: boolean;
  readonly now: number;
}

export type ScalingAdvice = {
  readonly direction: "larger" | "smaller";
  readonly role: Role;
  readonly kind: "workers" | "servers" | "booked servers" | "plan";
  readonly command: string;
  /** `4 web servers` */
  readonly size: string;
  /** What it adds to the bill. */
  readonly monthlyUsd: number | null;
  /** As in `Capacity`, after the change. */
  readonly factor: number;
};

interface Candidate extends Pick<ScalingAdvice, "role" | "kind" | "command" | "size"> {
  readonly blueprint: Blueprint;
}

/** The cheapest change that gives the scarcest resource room, or else the one that saves most; `null` if there is none. */
export function findScalingAdvice(input: AdviceInput): ScalingAdvice | null {
  const { basis, peaks } = input.capacity;
  const [scarcest] = peaks;
  if (basis !== "measured" || scarcest === undefined || scarcest.kind === "slow queries") return null;
  const direction = scarcest.share > comfortableShare ? "larger" : "smaller";
  const chosen = direction === "larger" ? chooseLarger(input, scarcest) : chooseSmaller(input);
  if (chosen === undefined) return null;
  return {
    direction,
    role: chosen.role,
    kind: chosen.kind,
    command: chosen.command,
    size: chosen.size,
    monthlyUsd: computeExtraCost(input, chosen),
    factor: Number((1 / predictShare(chosen, peaks, input.plans)).toPrecision(2)),
  };
}

/** The button of an advice, on the overload alert and on the card of `/cluster capacity`. */
export const suggestAdvice = ({ kind, command, size, monthlyUsd }: ScalingAdvice): SuggestedCommand => ({
  command,
  label: kind === "booked servers" ? size : `${size}: ${describeCost(monthlyUsd)}`,
});

function describeCost(monthlyUsd: number | null): string {
  if (monthlyUsd === null) return "price unknown";
  if (monthlyUsd === 0) return "free";
  const amount = Math.abs(monthlyUsd).toFixed(Number.isInteger(monthlyUsd) ? 0 : 2);
  return `${monthlyUsd > 0 ? "+" : "−"}$${amount} a month`;
}

const predictShare = ({ blueprint }: Candidate, peaks: readonly ResourcePeak[], plans: PlanList): number =>
  Math.max(...peaks.map((peak) => peak.used / findLimit(blueprint, peak, plans)));

function chooseLarger(input: AdviceInput, scarcest: ResourcePeak): Candidate | undefined {
  const { role } = scarcest;
  const ofRole = input.capacity.peaks.filter((peak) => peak.role === role);
  const temporary = role === "web" ? listTemporaryServers(input) : [];
  const lasting = [...(role === "web" ? listWebCounts(input.blueprint) : []), ...listLargerPlans(input, role)];
  const all = [...listMoreWorkers(input, scarcest), ...(temporary.length > 0 ? temporary : lasting)];
  const helpful = all.filter((one) => predictShare(one, ofRole, input.plans) < scarcest.share);
  // All that are enough rank the same.
  const rankEffect = (one: Candidate) => Math.max(comfortableShare, predictShare(one, ofRole, input.plans));
  const rankCost = (one: Candidate) => computeExtraCost(input, one) ?? Number.MAX_VALUE;
  return helpful.toSorted((a, b) => rankEffect(a) - rankEffect(b) || rankCost(a) - rankCost(b))[0];
}

/** Only fewer web servers: what a smaller plan's memory would do to caches cannot be told from here. */
function chooseSmaller({ blueprint, capacity, plans }: AdviceInput): Candidate | undefined {
  if (capacity.measuredMs < historyForShrinkingMs) return undefined;
  const ofWebs = capacity.peaks.filter(({ role }) => role === "web");
  return listWebCounts(blueprint).find(
    (one) =>
      one.blueprint.nodes.web.count < blueprint.nodes.web.count &&
      predictShare(one, ofWebs, plans) <= shareAfterShrinking,
  );
}

function listMoreWorkers({ blueprint, memoryMb, plans }: AdviceInput, peak: ResourcePeak): Candidate[] {
  const site = blueprint.sites.find(({ name }) => name === peak.site);
  if (site === undefined || memoryMb.web === null) return [];
  const total = estimateUsableMb(blueprint.nodes.web.type, plans);
  const workers = findNodeLimit(blueprint, peak, plans);
  const usedMb = memoryMb.sites[site.name];
  // Workers that were never needed may never have been started.
  const siteMb = usedMb === undefined ? undefined : usedMb / Math.min(1, peak.share);
  const fitting = countFittingWorkers({ total, available: total - memoryMb.web }, workers, siteMb);
  const count = Math.min(fitting, Math.ceil((workers * peak.share) / comfortableShare));
  if (count <= workers) return [];
  const command = `/site workers ${blueprint.name} ${site.name} ${count}`;
  return [
    {
      role: "web",
      kind: "workers",
      command,
      size: `${count} workers`,
      blueprint: withSiteWorkers(blueprint, site.name, count),
    },
  ];
}

const listWebCounts = (blueprint: Blueprint): Candidate[] =>
  webCounts.map((count) => ({
    role: "web",
    kind: "servers",
    command: `/cluster scale ${blueprint.name} web ${count}`,
    size: `${count} web servers`,
    blueprint: withWebCount(blueprint, count),
  }));

/** A number without a duration would make all web servers permanent, so a sale keeps its end, and autoscaling its way back. */
function listTemporaryServers({ blueprint, bookedUntil, isRush, now }: AdviceInput): Candidate[] {
  const { count, max = 0 } = blueprint.nodes.web;
  const more = listWebCounts(blueprint).filter((one) => one.blueprint.nodes.web.count > count);
  if (bookedUntil !== null) {
    const [period, words] =
      bookedUntil - now > shortestStayMs
        ? [`until ${formatDateTime(bookedUntil)}`, "until the scheduled end"]
        : ["for 1d", "for a day"];
    return more.map((one) => ({
      ...one,
      kind: "booked servers",
      command: `${one.command} ${period}`,
      size: `${one.size} ${words}`,
    }));
  }
  if (!isRush || count >= max) return [];
  return more
    .slice(0, 1)
    .map((one) => ({ ...one, command: `/cluster grow ${blueprint.name}`, size: "1 temporary server" }));
}

/** Of the same kind as today's: dedicated processors stay dedicated. */
function listLargerPlans({ blueprint, plans }: AdviceInput, role: Role): Candidate[] {
  const { type } = blueprint.nodes[role];
  const nameFamily = (plan: string) => plan.replace("nanode", "standard").split("-", 2).join("-");
  const isEligible = (plan: string) =>
    nameFamily(plan) === nameFamily(type) && estimateUsableMb(plan, plans) >= estimateUsableMb(type, plans);
  return [...plans]
    .filter(([plan, { inStock }]) => inStock && isEligible(plan))
    .map(([plan]) => ({
      role,
      kind: "plan",
      command: `/cluster scale ${blueprint.name} ${role} ${plan}`,
      size: `${plan} for ${role}`,
      blueprint: withMachineType(blueprint, role, plan),
    }));
}

function computeExtraCost({ blueprint, plans }: AdviceInput, { role, blueprint: changed }: Candidate): number | null {
  const describeNodes = ({ nodes }: Blueprint) => ({
    type: nodes[role].type,
    count: role === "web" ? nodes.web.count : 2,
  });
  const before = describeNodes(blueprint);
  const after = describeNodes(changed);
  if (before.type === after.type && before.count === after.count) return 0;
  const [oldPrice, newPrice] = [before, after].map(({ type }) => plans.get(type)?.monthlyUsd);
  if (oldPrice == null || newPrice == null) return null;
  return Number((after.count * newPrice - before.count * oldPrice).toFixed(2));
}
