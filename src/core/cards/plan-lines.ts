import { lineDiff } from "../util/line-diff.ts";
import type { Change } from "../cluster/operation.ts";
import type { Plan, PlannedChange } from "../run/plan.ts";
import { describeAction } from "./plan-actions.ts";
import { formatHunks, type DiffHunk } from "./diff-hunks.ts";

/** All of a plan, line by line: deletions first, so that they are not overlooked. */
export function formatPlan(plan: Plan): string[] {
  const price = (usd: number | null) => (usd === null ? "" : `, ${formatPrice(usd)}`);
  const actions = plan.changes.flatMap((planned) => describeAction(planned) ?? []);
  return [
    ...plan.deletes.map(({ node, label, region, id, monthlyUsd }) =>
      region === undefined
        ? `- delete ${node} (${label}, Linode ${id}${price(monthlyUsd)})`
        : `- delete ${label} in ${region} (Linode ${id}${price(monthlyUsd)})`,
    ),
    ...plan.creates.map(
      ({ node, label, type, region, monthlyUsd }) =>
        `+ create ${node} (${label}, ${type} in ${region}${price(monthlyUsd)})`,
    ),
    ...new Set(actions.map(({ node, text }) => `~ ${node === null ? "" : `${node}: `}${text}`)),
    ...formatPlanDiff(plan),
  ];
}

/** What changes in the files, rules, packages and services of nodes, as a diff. Firewalls come first. */
export function formatPlanDiff({ changes }: Pick<Plan, "changes">): string[] {
  const onNodes = changes.filter((planned) => describeAction(planned) === undefined);
  const hunks = onNodes.flatMap(toHunks);
  const byRank = hunks.toSorted((a, b) => Number(isFirewall(b)) - Number(isFirewall(a)));
  // A node may have several changes of one subject, such as a line for each package.
  const merged = Map.groupBy(byRank, ({ node, subject }) => `${node} ${subject}`);
  return formatHunks(
    [...merged.values()].flatMap((group) =>
      group.slice(0, 1).map((first) => ({ ...first, lines: group.flatMap(({ lines }) => lines) })),
    ),
  );
}

const isFirewall = ({ subject }: DiffHunk): boolean => subject.startsWith("iptables");

const firewallSubjects: Readonly<Record<string, string>> = {
  "rules ipv4": "iptables, IPv4",
  "rules ipv6": "iptables, IPv6",
};

function toHunks({ node, operation, key, changes }: PlannedChange): DiffHunk[] {
  return changes.map((change) => {
    const { field, have, want } = change;
    switch (operation) {
      case "firewall": {
        const subject = firewallSubjects[field];
        if (subject !== undefined) return { node, subject, lines: formatTextChange(change) };
        const what = field === "at boot" ? "save the rules for the next boot" : "confirm an interrupted change";
        return { node, subject: "iptables", lines: [`~ ${what}`] };
      }
      case "file":
        return {
          node,
          subject: key,
          lines: field === "content" ? formatTextChange(change) : formatFieldChange(change),
        };
      case "update":
      case "security update":
        return { node, subject: `${operation}s`, lines: [`~ ${key} ${have} → ${want}`] };
      case "apt packages":
        return { node, subject: "packages", lines: [`+ ${field}`] };
      case "systemd unit":
        return { node, subject: "services", lines: [`~ ${describeUnitChange(change)} ${key}`] };
      case "restart":
        return { node, subject: "services", lines: [`~ restart ${key}`] };
      default:
        return { node, subject: `${operation} ${key}`, lines: formatFieldChange(change) };
    }
  });
}

function describeUnitChange({ field, want }: Change): string {
  if (field === "at boot") return want === "started" ? "enable" : "disable";
  return { running: "start", stopped: "stop" }[want] ?? want;
}

/** Plans have either a whole text, or a change for each of its lines: one that goes wants `gone`. */
function formatTextChange({ have, want }: Change): string[] {
  if (want === "gone") return [`- ${have}`];
  if (have === "at another place") return [`~ ${want}  (moved)`];
  if (have === "current lines") return [`~ ${want}`];
  const toLines = (text: string | null) => (text === null ? [] : text.replace(/\n$/, "").split("\n"));
  // Secrets look alike, whatever they hold.
  if (have === want) return [`~ ${want}`];
  return lineDiff(toLines(have), toLines(want)).map(({ sign, line }) =>
    sign === "~" ? `~ ${line}  (moved)` : `${sign} ${line}`,
  );
}

function formatFieldChange(change: Change): string[] {
  const { field, have, want } = change;
  if (want === "gone" || want.includes("\n")) return formatTextChange(change);
  return [have === null ? `+ ${field}: ${want}` : `~ ${field}: ${have} → ${want}`];
}

/** `$24.00 a month`. */
export const formatPrice = (usd: number | null): string => (usd === null ? "unknown" : `$${usd.toFixed(2)} a month`);
