import { heldAddresses, plannedEndText, withoutRoom } from "../desired/firewall.ts";
import { cidrContains, parseCidr, type Cidr } from "../desired/cidr.ts";

export interface Packet {
  readonly chain: "INPUT" | "FORWARD" | "OUTPUT";
  /** The incoming interface; for `OUTPUT`, the outgoing one. */
  readonly nic: string;
  readonly source: string;
  /** The destination address; absent when it is unknown. */
  readonly destination?: string;
  /** The uid of the sending process; absent when it is unknown. */
  readonly user?: number;
  readonly protocol: "tcp" | "udp" | "icmp" | "ipv6-icmp";
  /** TCP or UDP port. */
  readonly port?: number;
  /** ICMP type. */
  readonly type?: number;
  /** The packet's conntrack state. */
  readonly state: "NEW" | "ESTABLISHED";
}

/** What a filter does with a packet; `unknown` when that depends on an unsupported match. */
export type FilterVerdict = "accept" | "drop" | "reject" | "unknown";

export interface PacketFilter {
  readonly policies: Readonly<Record<string, string>>;
  /** The rules of each chain, in their order. */
  readonly rules: Readonly<Record<string, readonly Rule[]>>;
}

interface Rule {
  readonly matches: readonly Match[];
  /** `ACCEPT`, a chain …; empty for a rule that only counts packets. */
  readonly target: string;
}

/** Whether a packet matches an option; `undefined` when unknown. */
type Match = (packet: Packet) => boolean | undefined;

/** Parses the output of iptables-save; an empty table accepts everything. */
export function parsePacketFilter(table: string): PacketFilter {
  const policies: Record<string, string> = {};
  const rules: Record<string, Rule[]> = {};
  for (const line of table.split("\n")) {
    const [, chain, policy] = /^:(\S+) (\S+)/.exec(line) ?? [];
    if (chain !== undefined && policy !== undefined) policies[chain] = policy;
    const [, ruleChain, rest] = /^-A (\S+) ?(.*)$/.exec(line) ?? [];
    if (ruleChain !== undefined) (rules[ruleChain] ??= []).push(readRule(rest ?? ""));
  }
  return { policies, rules };
}

export function evaluatePacket(filter: PacketFilter, packet: Packet): FilterVerdict {
  const policy = toVerdict(filter.policies[packet.chain] ?? "ACCEPT");
  return walk(filter, packet.chain, packet, policy, 0);
}

/** Maximum nesting of chains, which also ends loops. */
const maxDepth = 12;

/** @param after verdict for a packet that reaches the end of the chain */
function walk(filter: PacketFilter, chain: string, packet: Packet, after: FilterVerdict, depth: number): FilterVerdict {
  if (depth > maxDepth) return "unknown";
  /** @param rest verdict of the rules that follow */
  const follow = (target: string, rest: FilterVerdict): FilterVerdict => {
    if (["ACCEPT", "DROP", "REJECT"].includes(target)) return toVerdict(target);
    if (target === "RETURN") return after;
    if (filter.policies[target] !== undefined) return walk(filter, target, packet, rest, depth + 1);
    // These targets only log or mark. Any other target may do anything.
    return ["", "LOG", "NFLOG", "MARK", "CONNMARK"].includes(target) ? rest : "unknown";
  };
  // From the last rule to the first, because an unmatched packet goes on to the next rule.
  return (filter.rules[chain] ?? []).reduceRight((rest, { matches, target }) => {
    const isHit = allMatch(matches, packet);
    if (isHit === false) return rest;
    const verdict = follow(target, rest);
    return isHit === true || verdict === rest ? verdict : "unknown";
  }, after);
}

const toVerdict = (target: string): FilterVerdict =>
  target === "ACCEPT" ? "accept" : target === "REJECT" ? "reject" : target === "DROP" ? "drop" : "unknown";

/** Whether a packet matches all options of a rule: `false` if any fails, otherwise `undefined` if any is unknown. */
function allMatch(matches: readonly Match[], packet: Packet): boolean | undefined {
  let all: boolean | undefined = true;
  for (const match of matches) {
    const one = match(packet);
    if (one === false) return false;
    if (one === undefined) all = undefined;
  }
  return all;
}

/** Options that match every packet. */
const neutralOptions = new Set([
  "-m",
  "--comment",
  "--limit",
  "--limit-burst",
  "--reject-with",
  "--log-prefix",
  "--log-level",
]);

function readRule(text: string): Rule {
  const words = text.match(/"(?:[^"\\]|\\.)*"|\S+/g) ?? [];
  const matches: Match[] = [];
  let target = "";
  let negated = false;
  for (let at = 0; at < words.length; at += 1) {
    const name = words[at] ?? "";
    if (name === "!") {
      negated = true;
      continue;
    }
    const values: string[] = [];
    while (words[at + 1] !== undefined && !/^(!$|--?[a-z])/i.test(words[at + 1] ?? ""))
      values.push(words[(at += 1)] ?? "");
    if (name === "-j" || name === "-g") target = name === "-g" ? `goto ${values[0]}` : (values[0] ?? "");
    // Options after the target belong to the target.
    else if (target === "" && !neutralOptions.has(name)) {
      const match = toMatch(name, values.join(" "));
      matches.push(negated ? negate(match) : match);
    }
    negated = false;
  }
  return { matches, target };
}

const negate =
  (match: Match): Match =>
  (packet) => {
    const hit = match(packet);
    return hit === undefined ? undefined : !hit;
  };

/** Parses an option once, because thousands of packets are evaluated with a few rules. */
function toMatch(name: string, value: string): Match {
  switch (name) {
    case "-i":
    case "-o": {
      const other = name === "-i" ? "OUTPUT" : "INPUT";
      return (packet) => packet.chain !== other && matchesNic(value, packet.nic);
    }
    case "-s":
      return fromNetwork(value);
    case "-d":
      return toNetwork(value);
    case "--uid-owner":
      return ({ user }) => (user === undefined || !/^\d+$/.test(value) ? undefined : user === Number(value));
    case "-p":
      return ({ protocol }) => value === protocol || (value === "icmpv6" && protocol === "ipv6-icmp");
    case "--dport":
    case "--dports":
      return toPorts(value);
    case "--ctstate":
    case "--state": {
      const states = value.split(",");
      return ({ state }) => states.includes(state);
    }
    case "--ctdir":
      // The samples of established connections are replies.
      return ({ state }) => (value === "ORIGINAL") === (state === "NEW");
    case "--datestop":
      return () => value === plannedEndText || Date.now() <= Date.parse(`${value}Z`);
    case "--icmp-type":
    case "--icmpv6-type":
      return ({ type }) => (/^\d+$/.test(value) ? Number(value) === type : undefined);
    case "--name":
      // These lists of the `recent` module are empty unless a disk is full or the databases are failing over.
      return () => (value === withoutRoom || value === heldAddresses ? false : undefined);
    case "--tcp-flags":
      return ({ protocol, state }) => (value.endsWith(" SYN") ? protocol === "tcp" && state === "NEW" : undefined);
    default:
      return () => undefined;
  }
}

const matchesNic = (pattern: string, nic: string): boolean =>
  pattern.endsWith("+") ? nic.startsWith(pattern.slice(0, -1)) : nic === pattern;

function toPorts(list: string): Match {
  const ranges = list.split(",").map((range) => {
    const [from = 0, to = from] = range.split(":").map(Number);
    return { from, to };
  });
  const understood = !ranges.some(({ from, to }) => Number.isNaN(from + to));
  return ({ port }) => {
    if (port === undefined) return false;
    return understood ? ranges.some(({ from, to }) => port >= from && port <= to) : undefined;
  };
}

function fromNetwork(text: string): Match {
  const network = parseRange(text);
  if (network === undefined) return () => undefined;
  return ({ source }) => cidrContains(network, source);
}

function toNetwork(text: string): Match {
  const network = parseRange(text);
  return ({ destination }) =>
    network === undefined || destination === undefined ? undefined : cidrContains(network, destination);
}

function parseRange(text: string): Cidr | undefined {
  try {
    return parseCidr(text);
  } catch {
    return undefined;
  }
}
