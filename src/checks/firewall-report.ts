import type { Cluster, Node } from "../core/cluster.ts";
import { lineDiff, type LineChange } from "../core/line-diff.ts";
import { pluralize } from "../core/format.ts";
import { ipFamilies, type IpFamily, type FirewallState, type FirewallTables } from "../ops/facts/firewall.ts";
import { firewallEffects, type FirewallEffect } from "./firewall-effects.ts";
import type { Finding } from "./finding.ts";
import { addressesOn } from "../desired/flows.ts";

export interface FirewallReport {
  /** The most severe first. */
  readonly findings: readonly (Finding & Pick<FirewallEffect, "rank">)[];
  /** Each rule that differs: `+ db2 IPv4: -A INPUT …`. */
  readonly diff: readonly string[];
}

export const ipVersionLabels = { v4: "IPv4", v6: "IPv6" } as const;
const maxRules = 40;

export function firewallReport(cluster: Cluster, node: Node, state: FirewallState): FirewallReport {
  const found = [...describeEffects(cluster, node, state), ...findForeignRules(state)];
  return {
    findings: found
      .map(({ rank, message, level }) => ({ rank, level, message: `${node.name}: ${message}` }))
      .toSorted((a, b) => a.rank - b.rank),
    diff: ipFamilies.flatMap((family) => ruleLines(cluster, node, state, family)),
  };
}

type FirewallFinding = Omit<FirewallEffect, "level"> & Pick<Finding, "level">;

/** The effects of running and saved rules; merges those that are the same for IPv4 and IPv6. */
function describeEffects(cluster: Cluster, node: Node, { declared, running, saved }: FirewallState): FirewallFinding[] {
  const of = (real: FirewallTables, family: IpFamily) =>
    firewallEffects(cluster, node, family, declared[family], real[family]);
  const all = ipFamilies.flatMap((family) => {
    const now = of(running, family);
    const later = of(saved, family);
    const has = (list: readonly FirewallEffect[], { message }: FirewallEffect) =>
      list.some((one) => one.message === message);
    const harmless = (real: FirewallTables, list: readonly FirewallEffect[]) =>
      real[family] !== declared[family] && list.length === 0;
    const harmlessChange: FirewallEffect = { rank: 6, message: "rules differ without opening or closing anything" };
    return [
      ...now.map((effect) => ({ effect, family, when: has(later, effect) ? "" : ", until the next restart" })),
      ...later.flatMap((effect) => (has(now, effect) ? [] : [{ effect, family, when: ", after the next restart" }])),
      ...(harmless(running, now) ? [{ effect: harmlessChange, family, when: ", until the next restart" }] : []),
      ...(harmless(saved, later) ? [{ effect: harmlessChange, family, when: ", after the next restart" }] : []),
    ];
  });
  const same = Map.groupBy(all, ({ effect: { message }, when }) => `${message}${when}`);
  return [...same].flatMap(([text, [one, ...others]]) => {
    if (one === undefined) return [];
    const over = others.length > 0 ? " (IPv4 and IPv6)" : one.family === "v6" ? " (IPv6)" : "";
    const message = one.when === "" ? `${text}${over}` : `${one.effect.message}${over}${one.when}`;
    return [{ rank: one.effect.rank, level: one.effect.level ?? "degraded", message } as const];
  });
}

/** Chains and tables that other tools have added. */
function findForeignRules({ declared, running, others }: FirewallState): FirewallFinding[] {
  const chains = ipFamilies.flatMap((family) => {
    const own = new Set(listChains(declared[family]));
    const rules = running[family].split("\n");
    return listChains(running[family]).flatMap((chain) => {
      if (own.has(chain)) return [];
      const count = rules.filter((line) => line.startsWith(`-A ${chain} `)).length;
      return [`the chain ${chain} of another tool (${ipVersionLabels[family]}, ${pluralize(count, "rule")})`];
    });
  });
  const tables = others.map((name) => `the table ${name} of another tool; it may block more connections`);
  return [
    ...chains.map((what) => ({ rank: 7, level: "degraded", message: `there is ${what}` }) as const),
    ...tables.map((what) => ({ rank: 8, level: "note", message: `there is ${what}` }) as const),
  ];
}

const listChains = (table: string): string[] => [...table.matchAll(/^:(\S+) /gm)].flatMap(([, chain]) => chain ?? []);

function ruleLines(cluster: Cluster, node: Node, state: FirewallState, family: IpFamily): string[] {
  const { declared, running, saved } = state;
  const compare = (real: string) => lineDiff(listRules(declared[family]), listRules(real));
  const now = compare(running[family]);
  const later = compare(saved[family]);
  const text = (changes: readonly LineChange[]) => JSON.stringify(changes);
  const show = (changes: readonly LineChange[], when: string) => {
    const shown = changes.slice(0, maxRules).map(({ sign, line }) => {
      const known = sign === "+" ? "" : `  (${describeFirewallRule(cluster, line)})`;
      return `${sign} ${node.name} ${ipVersionLabels[family]}${when}: ${line}${known}`;
    });
    const left = changes.length - shown.length;
    return left === 0
      ? shown
      : [...shown, `  ${node.name} ${ipVersionLabels[family]}${when}: … and ${pluralize(left, "more rule")}`];
  };
  if (text(now) === text(later)) return show(now, "");
  return [...show(now, ", running"), ...show(later, ", at boot")];
}

/** Rules and policies; an empty table accepts everything. */
function listRules(table: string): string[] {
  const lines = table.split("\n").filter((line) => /^[-:]/.test(line));
  return lines.length === 0 ? [":INPUT ACCEPT [0:0]", ":FORWARD ACCEPT [0:0]", ":OUTPUT ACCEPT [0:0]"] : lines;
}

const protocols: Record<string, string> = { tcp: "TCP", udp: "UDP", icmp: "ping", "ipv6-icmp": "ping" };
const fixed: readonly (readonly [RegExp, string])[] = [
  [/^-A INPUT -i lo -j ACCEPT$/, "Local connections are allowed."],
  [/--ctstate RELATED,ESTABLISHED -j ACCEPT$/, "Replies to existing connections are allowed."],
  [/--ctstate INVALID -j DROP$/, "Packets that belong to no connection are dropped."],
  [/^-A OUTPUT .*--icmpv6-type 134 .*-j DROP$/, "The node sends no router advertisements."],
  [/^-A OUTPUT .*! --uid-owner 0 .*-j REJECT/, "Only root reads the metadata, which hold the node's private host key."],
  [/ --name no_room .*-j REJECT/, "Load balancers are refused while the disk is full, and use another web server."],
  [/^:INPUT DROP/, "All other incoming packets are dropped."],
  [/^:FORWARD DROP/, "The node forwards no packets."],
  [/^:OUTPUT ACCEPT/, "All outgoing connections are allowed."],
];

/**
 * Explains a firewall rule in one sentence, with names instead of addresses; also says when Nonet did not write it.
 */
export function describeFirewallRule(cluster: Cluster, rule: string): string {
  const known = fixed.find(([pattern]) => pattern.test(rule));
  if (known !== undefined) return known[1];
  const pick = (pattern: RegExp): string | undefined => pattern.exec(rule)?.[1];
  const why = pick(/--comment (?:"([^"]*)"|\S+)/) ?? pick(/--comment ([A-Za-z0-9_-]+)/);
  const target = pick(/ -j ([A-Z]+)/);
  if (!rule.startsWith("-A INPUT ") || why === undefined || target === undefined) {
    return `Not a rule of Nonet: ${rule}`;
  }
  const type = pick(/--icmp(?:v6)?-type (\d+)/);
  if (type !== undefined && type !== "8" && type !== "128") return `ICMP type ${type} is allowed: ${why}.`;
  const ports = pick(/--dports? (\S+)/);
  const service = [protocols[pick(/ -p (\S+)/) ?? ""] ?? "anything", ports?.replaceAll(":", "-").replaceAll(",", ", ")];
  const network = pick(/ -i (\S+)/) === "eth1" ? "over the VLAN" : "over the public network";
  const verb = target === "ACCEPT" ? "can reach" : "cannot reach";
  return `${nameSource(cluster, pick(/ -s (\S+)/))} ${verb} ${service.filter(Boolean).join(" ")} ${network}: ${why}.`;
}

function nameSource(cluster: Cluster, source: string | undefined): string {
  if (source === undefined) return "Anybody";
  const node = cluster.nodes.find((one) => [...addressesOn(one, "eth0"), ...addressesOn(one, "eth1")].includes(source));
  if (node !== undefined) return node.name;
  return source === `${cluster.blueprint.network.vlan}.0/24` ? "Any other node" : source;
}
