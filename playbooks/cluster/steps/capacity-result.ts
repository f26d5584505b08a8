import type { CapacityDrawing } from "#core/cards/drawing.ts";
import type { Table } from "#core/cards/table.ts";
import { roles, type Blueprint } from "#core/cluster/blueprint.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Capacity, DiskForecast, ResourcePeak } from "#core/monitoring/capacity.ts";
import type { HelpfulResult } from "#core/run/playbook.ts";
import { listSiteNames } from "#core/settings/served-site.ts";
import { formatDuration, formatSize, pluralize } from "#core/util/format.ts";
import { ownZone } from "#core/util/moment.ts";
import { dayMs } from "#core/util/time-units.ts";
import { plainText } from "#core/util/text.ts";
import { comfortableShare, type ScalingAdvice, suggestAdvice } from "#features/hosting/capacity/advice.ts";
import { leastRequests } from "#features/hosting/capacity/capacity.ts";
import { describeUse, formatShare, formatFactor, saturatedShare } from "#features/hosting/capacity/resources.ts";
import { warnIf } from "#core/cards/result-state.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import type { Card } from "#core/cards/card.ts";

interface CapacityInput {
  readonly blueprint: Blueprint;
  readonly capacity: Capacity;
  readonly advice: ScalingAdvice | null;
  readonly drawing: CapacityDrawing;
  readonly now: number;
}

const urgentDiskDays = 30;
const namedCount = 3;

/** A past peak is no problem of the present, so the result is always ok for scripts. */
export function createCapacityResult(input: CapacityInput): HelpfulResult {
  const { capacity, advice, drawing } = input;
  const period = { from: new Date(drawing.from).toISOString(), to: new Date(drawing.to).toISOString() };
  const notes = listNotes(input);
  const warnings = listWarnings(input);
  const verdict = joinSentences(
    describePeak(input),
    ...warnings,
    advice?.direction === "smaller" && "A smaller cluster would do.",
  );
  const scarcest = capacity.basis === "measured" ? capacity.peaks[0] : undefined;
  const isTight = (scarcest?.share ?? 0) > comfortableShare;
  return warnIf(isTight || warnings.length > 0, {
    ok: true,
    verdict,
    brief: { verdict, facts: notes, ...(scarcest && { impact: describeImpact(scarcest) }) },
    table: createTable(input),
    ...(notes.length > 0 && { text: notes.map(([name, value]) => `${name}: ${plainText(value)}.`).join("\n") }),
    ...(drawing.times.length > 1 && { drawing }),
    next: suggestCommand(input),
    data: { ...period, ...capacity, advice, isSample: drawing.isSample },
  } as const);
}

function describeImpact({ kind, share }: ResourcePeak): string {
  if (share > 1 && kind !== "slow queries")
    return "The cluster is too small: at peak traffic, visitors are turned away.";
  if (share >= saturatedShare) return "The cluster is at its limit: at peak traffic, visitors have to wait.";
  return `Large enough for all visitors${share > comfortableShare ? ", with little to spare" : ""}.`;
}

function describePeak({ blueprint, capacity: { basis, measuredMs, factor, peaks }, now }: CapacityInput): string {
  const [peak] = peaks;
  if (listSiteNames(blueprint).length === 0) return `${blueprint.name} has no site yet, so no traffic is measured.`;
  if (basis === "little_traffic")
    return `There was too little traffic to tell what runs out first: that requires at least ${leastRequests} requests in a minute.`;
  if (basis === "little_history" || peak === undefined) {
    const measured = measuredMs === 0 ? "none" : `only ${formatDuration(measuredMs)}`;
    return `There is too little history to tell what runs out first: monitoring has measured ${measured} of this period.`;
  }
  const use = `At ${namePeak(Date.parse(peak.at), now)}, ${describeUse(peak)}`;
  if (factor === null) return `${use}.`;
  if (factor === 1) return `${use}; there is no room for more traffic.`;
  if (factor < 1) return `${use}; about ${formatShare(1 - factor)} of that traffic exceeds the capacity.`;
  return `${use}; this resource runs out first, at ${formatFactor(factor)} that traffic.`;
}

function namePeak(at: number, now: number): string {
  const timeZone = ownZone();
  const formatDate = (time: number) =>
    new Date(time).toLocaleDateString("en-GB", { timeZone, day: "numeric", month: "long" });
  if (now - at > 6 * dayMs) return `the peak of ${formatDate(at)}`;
  if (formatDate(at) === formatDate(now)) return "today's peak";
  return `${new Date(at).toLocaleDateString("en-GB", { timeZone, weekday: "long" })}'s peak`;
}

const countDaysLeft = ({ fullAt }: DiskForecast, now: number): number =>
  fullAt === null ? Infinity : Math.ceil((Date.parse(fullAt) - now) / dayMs);

const findUrgentDisk = ({ capacity, now }: CapacityInput): DiskForecast | undefined =>
  capacity.disks.find((disk) => countDaysLeft(disk, now) <= urgentDiskDays);

const formatGb = (gb: number): string => `${gb.toLocaleString("en")} GB`;

function listWarnings(input: CapacityInput): string[] {
  const { capacity, now } = input;
  const warnings = [];
  if (capacity.survivesWebLoss === false && (capacity.factor ?? 1) >= 1)
    warnings.push("With one web server down, the cluster could not handle that peak.");
  const { monthlyGb = 0, includedGb = 0 } = capacity.transfer ?? {};
  // Where plans include none, all transfer is billed anyway.
  if (includedGb > 0 && monthlyGb > includedGb)
    warnings.push(
      `The monthly transfer is ${formatGb(monthlyGb - includedGb)} more than the cluster's Linode plans include; Linode may bill that.`,
    );
  const disk = findUrgentDisk(input);
  if (disk !== undefined) {
    const subject = disk.path === "/" ? `The disk of ${disk.node}` : "The storage";
    warnings.push(`${subject} will be full in ${pluralize(countDaysLeft(disk, now), "day")}.`);
  }
  return warnings;
}

const shortKinds = { processors: "CPU", workers: "workers", "slow queries": "queries", link: "link" } as const;

/** Narrow enough for a phone. */
function createTable({ capacity: { peaks, disks }, now }: CapacityInput): Table {
  const describeDisk = (disk: DiskForecast | undefined) => {
    if (disk?.growthPerDay == null) return "unknown";
    return disk.fullAt === null ? "> 1 year" : pluralize(countDaysLeft(disk, now), "day");
  };
  const rows = roles.map((role) => {
    const peak = peaks.find((one) => one.role === role);
    const use = peak === undefined ? ["–", "–"] : [shortKinds[peak.kind], formatShare(peak.share)];
    return [role, ...use, describeDisk(disks.find((one) => one.role === role))];
  });
  return { columns: ["role", "scarcest", "peak", "disk full"], rows };
}

function listNotes({ capacity, advice, drawing }: CapacityInput): Card["facts"] {
  const { basis, measuredMs, factor, transfer } = capacity;
  const sites = capacity.sites
    .filter(({ peakRequestsPerMinute }) => peakRequestsPerMinute > 0)
    .map(({ site, peakRequestsPerMinute }) => `${site} ${peakRequestsPerMinute.toLocaleString("en")}`);
  const databases = capacity.databases.map(({ database, bytes }) => `${database} ${formatSize(bytes)}`);
  const notes: [string, string][] = [];
  if (advice !== null) notes.push([`With ${advice.size}`, `room for ${formatFactor(advice.factor)} that traffic`]);
  else if (factor !== null && factor < 1 / comfortableShare)
    notes.push(["Larger plans", "Linode currently lists none of this type"]);
  if (sites.length > 0) notes.push(["Busiest sites", `${sites.slice(0, namedCount).join(", ")} requests a minute`]);
  if (databases.length > 0) notes.push(["Largest databases", databases.slice(0, namedCount).join(", ")]);
  if (transfer !== null)
    notes.push(["Transfer", `${formatGb(transfer.monthlyGb)} a month; ${formatGb(transfer.includedGb)} are included`]);
  if (basis === "measured" && measuredMs < 0.75 * (drawing.to - drawing.from))
    notes.push(["Measured", `only ${formatDuration(measuredMs)} of this period`]);
  if (drawing.isSample) notes.push(["Source", "sample data, as the nodes are simulated"]);
  return notes;
}

function suggestCommand(input: CapacityInput): SuggestedCommand[] {
  const { blueprint, capacity, advice } = input;
  const disk = findUrgentDisk(input);
  if (advice !== null && (advice.direction === "larger" || disk === undefined)) return [suggestAdvice(advice)];
  const [busiest] = capacity.sites;
  if (capacity.peaks[0]?.kind === "slow queries" && busiest !== undefined)
    return [{ command: `/site logs ${blueprint.name} ${busiest.site} database`, label: "Show the slow queries" }];
  return disk === undefined
    ? []
    : [{ command: `/inspect disk ${blueprint.name} ${disk.node}`, label: "What fills it?" }];
}
