import { z } from "zod";
import { namePort } from "#playbooks/firewall/steps/rule-options.ts";
import { loadAppliedCluster } from "#playbooks/steps/load-cluster.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { hasEnded, type TemporaryRule } from "#core/cluster/temporary-rules.ts";
import { command, respond } from "#core/command/command.ts";
import type { Opening } from "#core/settings/firewall.ts";
import { formatDateTime, pluralize, toSingleLine } from "#core/util/format.ts";

export default command({
  name: "firewall list",
  summary: "List the blocked addresses and opened ports, with who, why and until when",
  access: "viewer",
  changes: "nothing",
  input: z.object({ cluster: ClusterName }),
  async run({ services }, { cluster: name }) {
    const { blueprint, temporaryRules = [] } = await loadAppliedCluster(services, name);
    const current = temporaryRules.filter((rule) => !hasEnded(rule, services.clock.now()));
    const rows = [
      ...current.map((rule) => {
        const until = rule.until === null ? "further notice" : formatDateTime(rule.until);
        return [describeRule(rule), until, rule.by, toSingleLine(rule.reason)];
      }),
      ...(blueprint.firewall?.open ?? []).map((opening) => [describeOpening(opening), "–", "nonet.yaml", "–"]),
    ];
    const next = [{ command: `/inspect iptables ${name}`, label: "Compare with the nodes", isOptional: true }];
    if (rows.length === 0)
      return respond({ ok: true, verdict: `${name} declares only the rules that the cluster needs.`, next });
    const verdict = `${name} declares ${pluralize(rows.length, "rule")} in addition to those that the cluster needs.`;
    return respond({ ok: true, verdict, table: { columns: ["rule", "until", "by", "reason"], rows }, next });
  },
});

const describeOpening = (opening: Opening): string =>
  `open ${namePort(opening)} on ${opening.role} to ${opening.from.join(", ")}`;

function describeRule(rule: TemporaryRule): string {
  if (rule.kind === "open") return describeOpening(rule.opening);
  return rule.kind === "block" ? `block ${rule.network}` : `drain ${rule.node}`;
}
