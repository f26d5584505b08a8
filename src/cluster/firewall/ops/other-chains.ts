// Chains of other tools, such as fail2ban's, which `firewall.chains` names.

const blockingTarget = String.raw`-j (DROP|REJECT|RETURN|LOG)( --[a-z-]+( [^ "]+| "[^"]*")?)*$`;

/**
 * Matches the lines of iptables-save that declare such a chain, jump to it, or block in it. JavaScript and `grep -E` read it alike.
 * @param patterns names, or their beginnings with `*`
 */
export function matchOtherChains(patterns: readonly string[]): string {
  const chain = `(${patterns.map((pattern) => pattern.replace("*", "[^ ]*")).join("|")})`;
  return `^:${chain} - |^-A INPUT (.* )?-j ${chain}$|^-A ${chain} (.* )?${blockingTarget}`;
}

/** The table without those chains. If one of them may let anything in, all stay, so that its effect can be worked out. */
export function removeOtherChains(table: string, patterns: readonly string[] = []): string {
  if (patterns.length === 0) return table;
  const isOther = new RegExp(matchOtherChains(patterns));
  const lines = table.split("\n");
  const chains = lines.flatMap((line) => (isOther.test(line) && /^:(\S+)/.exec(line)?.[1]) || []);
  const rest = lines.filter((line) => !isOther.test(line));
  const doesMore = rest.some((line) => chains.some((chain) => line.startsWith(`-A ${chain} `)));
  return doesMore ? table : rest.join("\n");
}
