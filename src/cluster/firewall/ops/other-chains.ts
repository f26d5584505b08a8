// Chains of other tools, such as fail2ban's, which `firewall.chains` names.

const blockingTarget = String.raw`-j (DROP|REJECT|RETURN|LOG)( --[a-z-]+( [^ "]+| "[^"]*")?)*$`;

/**
 * A regular expression for the lines of iptables-save that declare another tool's chain, jump to it, or block in it. It
 * is valid for both JavaScript and `grep -E`.
 * @param patterns chain names, or prefixes followed by `*`
 */
export function matchOtherChains(patterns: readonly string[]): string {
  const chain = `(${patterns.map((pattern) => pattern.replace("*", "[^ ]*")).join("|")})`;
  return `^:${chain} - |^-A INPUT (.* )?-j ${chain}$|^-A ${chain} (.* )?${blockingTarget}`;
}

/**
 * Removes other tools' chains from a table. If any of them has a rule that may accept packets, the table is returned
 * unchanged, so that the effect of that rule can be evaluated.
 */
export function removeOtherChains(table: string, patterns: readonly string[] = []): string {
  if (patterns.length === 0) return table;
  const isOther = new RegExp(matchOtherChains(patterns));
  const lines = table.split("\n");
  const chains = lines.flatMap((line) => (isOther.test(line) && /^:(\S+)/.exec(line)?.[1]) || []);
  const rest = lines.filter((line) => !isOther.test(line));
  const doesMore = rest.some((line) => chains.some((chain) => line.startsWith(`-A ${chain} `)));
  return doesMore ? table : rest.join("\n");
}
