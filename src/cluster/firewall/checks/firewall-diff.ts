import { markLine, type DiffHunk } from "#core/cards/diff-hunks.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { pluralize } from "#core/util/format.ts";
import { lineDiff, type LineChange } from "#core/util/line-diff.ts";
import type { Change } from "#core/cluster/operation.ts";
import { ipFamilies, type FirewallState, type IpFamily } from "../ops/facts/firewall.ts";
import { cutComment } from "../desired/firewall.ts";
import { firewallEffects } from "./firewall-effects.ts";

export const ipVersionLabels = { v4: "IPv4", v6: "IPv6" } as const;
const maxRules = 40;

/** Identifies a set of firewall rules: the node, and IPv4 or IPv6. */
interface RuleSet {
  readonly cluster: Cluster;
  readonly node: Node;
  readonly family: IpFamily;
}

/** How the running and the saved rules of a node differ from the declared ones. */
export function diffFirewall(cluster: Cluster, node: Node, { declared, running, saved }: FirewallState): DiffHunk[] {
  return ipFamilies.flatMap((family) => {
    const compare = (real: string, when: string) =>
      diffRules({ cluster, node, family }, declared[family], real, { when, format: formatDrift });
    if (running[family] === saved[family]) return [compare(running[family], "")];
    return [compare(running[family], ", running"), compare(saved[family], ", at boot")];
  });
}

/** Formats a changed rule and the effect of the change as lines of a diff. */
type RuleFormat = (change: LineChange, effect: string) => string[];

const formatChange: RuleFormat = ({ sign, line }, effect) => [`${sign} ${line}`, `    ↳ ${effect}`];

/**
 * Formats drift from the declared rules: an added or moved rule is marked as wrong, and a missing rule as the right
 * one.
 */
const formatDrift: RuleFormat = ({ sign, line }, effect) =>
  sign === "-"
    ? [markLine("right", line), `    ↳ missing: ${effect}`]
    : [markLine("wrong", line), `    ↳ ${sign === "+" ? "not declared: " : ""}${effect}`];

/**
 * The rules that differ between two tables, each with its effect on a line below it. The changes are judged in turn, removals
 * first, so of two equal rules only the first one opens anything.
 * `when` completes the heading: `, at boot`
 */
export function diffRules(
  rules: RuleSet,
  before: string,
  after: string,
  { when = "", format = formatChange } = {},
): DiffHunk {
  const old = listRules(before);
  const current = listRules(after);
  const changes = lineDiff(old, current);
  const shown = changes.slice(0, maxRules);
  const explain = ({ sign, line }: LineChange): string => {
    if (sign === "~") return "moved";
    const same = changes.filter((change) => change.sign === sign).map((change) => change.line);
    const at = same.indexOf(line);
    const leaveOut = (table: readonly string[], lines: readonly string[]) =>
      table.filter((rule) => !lines.includes(rule)).join("\n");
    const effect =
      sign === "-"
        ? describeEffect(rules, leaveOut(old, same.slice(0, at)), leaveOut(old, same.slice(0, at + 1)))
        : describeEffect(rules, leaveOut(current, same.slice(at)), leaveOut(current, same.slice(at + 1)));
    if (effect === "" && line.includes(cutComment))
      return "affects connections that remain after a temporary opening expires";
    // The sample packets cover little outgoing traffic, so an OUTPUT rule may have an effect that they miss.
    return effect || (line.startsWith("-A OUTPUT ") ? "affects this node's outgoing traffic" : "has no effect");
  };
  const lines = shown.flatMap((change) => format(change, explain(change)));
  const rest = changes.length > maxRules ? [`  … and ${pluralize(changes.length - maxRules, "more rule")}`] : [];
  const subject = `iptables, ${ipVersionLabels[rules.family]}${when}`;
  return { node: rules.node.name, subject, lines: [...lines, ...rest] };
}

function describeEffect({ cluster, node, family }: RuleSet, before: string, after: string): string {
  const effects = firewallEffects(cluster, node, family, before, after).map(({ change }) => change);
  return effects.join("; ");
}

/** The rule and policy lines of a table. An empty table counts as three ACCEPT policies. */
function listRules(table: string): string[] {
  const lines = table.split("\n").filter((line) => /^[-:]/.test(line));
  return lines.length === 0 ? [":INPUT ACCEPT [0:0]", ":FORWARD ACCEPT [0:0]", ":OUTPUT ACCEPT [0:0]"] : lines;
}

/** What the changes of the operation `firewall` open and close, for a plan. */
export function explainFirewallChanges(cluster: Cluster, node: Node, changes: readonly Change[]): string[] {
  const effects = ipFamilies.flatMap((family) => {
    const rules = changes.find(({ field }) => field === `rules ip${family}`);
    return rules === undefined ? [] : firewallEffects(cluster, node, family, rules.have ?? "", rules.want);
  });
  const lines = effects.map(({ change, closesVlan }) =>
    closesVlan ? `${change}, except the nodes that need it` : change,
  );
  return [...new Set(lines)];
}
