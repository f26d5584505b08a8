import { removeOtherChains } from "../other-chains.ts";
import type { Fact } from "../../../../core/cluster/fact.ts";
import { sendPython } from "../../../../core/cluster/node-program.ts";
import { joinScripts, includeScript, sh, type Script } from "../../../../core/cluster/shell.ts";
import { pluralize } from "../../../../core/util/format.ts";
import { unreadableFactError } from "../../../../core/cluster/unreadable-fact.ts";

export const ipFamilies = ["v4", "v6"] as const;
/** IPv4 or IPv6. */
export type IpFamily = (typeof ipFamilies)[number];

/** A filter table in the spelling of iptables-save, without counters and comments; empty where there is none. */
export type FirewallTables = Readonly<Record<IpFamily, string>>;

/** The packet filter of a node in three versions, all in the spelling of the node's own iptables. */
export interface FirewallState {
  readonly declared: FirewallTables;
  readonly running: FirewallTables;
  /** What is loaded at boot. */
  readonly saved: FirewallTables;
  /** Nothing would load them. */
  readonly lacksLoader?: true;
  /** Tables beside those, with their number of rules: `nat (ip, 3 rules)`, `nft inet fail2ban`. */
  readonly others: readonly string[];
}

const commands = { v4: sh`iptables`, v6: sh`ip6tables` } as const;

/** Rules as the kernel understands them: loaded into a network namespace that ends with the command. */
const spelled = (family: IpFamily, rules: Script): Script =>
  sh`${includeScript(rules)} | unshare --net sh -c ${
    family === "v4" ? "iptables-restore && iptables-save -t filter" : "ip6tables-restore && ip6tables-save -t filter"
  }`;

const listNftables = sendPython("cluster/firewall/programs/list_nftables.py");

/**
 * The rules a node should have, has, and would have after a restart. Those it should have and those of the files are
 * loaded into a throw-away network namespace and read back, so that only what differs for the kernel differs here.
 * @param otherChains those of other tools that are no difference
 */
export function firewallState(declared: FirewallTables, otherChains?: readonly string[]): Fact<FirewallState> {
  const parts = ipFamilies.flatMap((family) => [
    sh`rules=${declared[family].trimEnd()} file=${`/etc/iptables/rules.${family}`}
loaded=$(${includeScript(spelled(family, sh`printf '%s\n' "$rules"`))}) || exit 1
printf '%s\n' ${`@declared ${family}`} "$loaded"`,
    sh`echo ${`@running ${family}`}; ${includeScript(commands[family])}-save -t filter || exit 1`,
    sh`echo ${`@saved ${family}`}
if printf '%s\n' "$rules" | cmp -s - "$file"; then printf '%s\n' "$loaded"
elif [ -s "$file" ]; then ${includeScript(spelled(family, sh`cat "$file"`))} || echo "# unreadable"; fi`,
    sh`echo ${`@all ${family}`}; ${includeScript(commands[family])}-save || exit 1`,
  ]);
  return {
    name: "packet filter",
    script: sh`for tool in iptables ip6tables; do
  command -v $tool-save >/dev/null || { echo "$tool is missing" >&2; exit 1; }
done
${includeScript(joinScripts(parts))}
[ -x /usr/sbin/netfilter-persistent ] && [ -e /etc/systemd/system/multi-user.target.wants/netfilter-persistent.service ] || echo @no loader
echo @tables; ${listNftables} || exit 1
sed 's/^/legacy ip /' /proc/net/ip_tables_names 2>/dev/null; sed 's/^/legacy ip6 /' /proc/net/ip6_tables_names 2>/dev/null
for tool in ip ip6; do case $("\${tool}tables-save" -V) in *legacy*) echo "@legacy $tool" ;; esac; done
echo @end`,
    parse: (output) => parseFilter(output, declared, otherChains),
    query: declared,
  };
}

/** Parts under their headings, the last of which is `@end`. */
function parseFilter(output: string, intended: FirewallTables, otherChains?: readonly string[]): FirewallState {
  const parts = new Map(
    output.split(/^@/m).map((part) => [part.slice(0, part.indexOf("\n")), part.slice(part.indexOf("\n") + 1)] as const),
  );
  if (!parts.has("end")) throw unreadableFactError("The output of iptables-save was truncated.");
  const part = (name: string): string => {
    const text = parts.get(name);
    if (text === undefined) throw unreadableFactError(`The firewall output lacks the section “${name}”.`);
    return text;
  };
  const whole = (name: string): string => removeOtherChains(normalizeRules(part(name)), otherChains);
  const tables = (kind: string): FirewallTables => ({
    v4: filterOf(whole(`${kind} v4`)),
    v6: filterOf(whole(`${kind} v6`)),
  });
  const declared = tables("declared");
  for (const family of ipFamilies) {
    if (ruleCount(declared[family]) !== ruleCount(intended[family]))
      throw unreadableFactError("iptables on the node loaded a different number of rules than Nonet sent.");
  }
  const shown = ["ip", "ip6"].map((tool) => `${parts.has(`legacy ${tool}`) ? "legacy" : "nft"} ${tool}`);
  return {
    declared,
    running: tables("running"),
    saved: tables("saved"),
    ...(parts.has("no loader") && { lacksLoader: true }),
    others: [
      ...ipFamilies.flatMap((family) => otherTables(family, part(`all ${family}`))),
      ...foreign(part("tables"), shown),
    ],
  };
}

const ruleCount = (table: string): number => table.match(/^-A /gm)?.length ?? 0;

/** @throws OpsError for anything but whole tables */
function filterOf(text: string): string {
  if (text === "") return "";
  const lines = text.trimEnd().split("\n");
  const isComplete = lines.every((line, at) => {
    if (at === 0) return line === "*filter";
    return at === lines.length - 1 ? line === "COMMIT" : /^(:\S+ (ACCEPT|DROP|-) \[0:0\]|-A \S+ .*)$/.test(line);
  });
  if (!isComplete) throw unreadableFactError("iptables-save did not print a complete filter table.");
  return text;
}

/** Tables of iptables beside `filter` that do anything. */
function otherTables(family: IpFamily, text: string): string[] {
  const found = [...text.matchAll(/^\*(\w+)\n([^]*?)^COMMIT$/gm)];
  return found.flatMap(([, name = "", body = ""]) => {
    const rules = body.match(/^-A /gm)?.length ?? 0;
    const closed = / (DROP) /.test(body);
    if (name === "filter" || (rules === 0 && !closed)) return [];
    return [`${name} (${family === "v4" ? "ip" : "ip6"}, ${pluralize(rules, "rule")})`];
  });
}

/** Tables that iptables does not show: of nftables itself, and of the backend that it does not use. @param shown such as `nft ip` */
function foreign(text: string, shown: readonly string[]): string[] {
  const known = new RegExp(`^(${shown.join("|")}) (filter|nat|mangle|raw|security)$`);
  return [...new Set(text.split("\n"))].filter((line) => line !== "" && !known.test(line));
}

/** What iptables-save prints, without comments and counters. */
export function normalizeRules(text: string): string {
  return text
    .split("\n")
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line) => `${line.replace(/^(:\S+ \S+) \[\d+:\d+\]$/, "$1 [0:0]")}\n`)
    .join("");
}
