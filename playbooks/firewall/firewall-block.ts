import { type Services } from "#core/run/services.ts";
import { cidrsOverlap, isHugeNetwork, parseCidr } from "#cluster/firewall/desired/cidr.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import type { Drain } from "#core/cluster/temporary-rules.ts";
import { freeText } from "#core/command/option.ts";
import { playbook } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { joinSentences } from "../steps/join-text.ts";
import { loadAppliedCluster } from "../steps/load-cluster.ts";
import {
  applyRules,
  describeLength,
  plannedRule,
  planOrder,
  planRules,
  reportRules,
  startOrder,
  type RuleChange,
} from "./steps/change-rules.ts";
import { listNeededNetworks, listProxies } from "./steps/needed-networks.ts";
import { Address, RuleDuration } from "./steps/rule-options.ts";

/** Has both load balancers drop what comes from an address. Other nodes take nothing from strangers anyway. */
export const firewallBlock = playbook({
  name: "firewall block",
  summary: "Block an address or a network at the load balancers for a while",
  access: "operator",
  input: clusterInput.extend({ address: Address, for: RuleDuration, reason: freeText }),
  risk: "reversible",
  checkInput: async (services, input) =>
    refuseOwnAddresses(services, await loadAppliedCluster(services, input.cluster), input.address),

  async plan(context, input) {
    const cluster = await loadAppliedCluster(context.services, input.cluster);
    refuseOwnAddresses(context.services, cluster, input.address);
    const { text: network } = parseCidr(input.address);
    const { changes, note } = await planRules(context, cluster, block(network, planOrder(input)));
    const isBehindProxy = listProxies(cluster).length > 0;
    return {
      summary: joinSentences(
        `Blocks ${network} at the load balancers of ${input.cluster} ${describeLength(input)}.`,
        isBehindProxy &&
          "This does not stop requests that come through a site's proxy. Block those requests at the proxy.",
        note,
      ),
      impact: `Visitors from ${network} cannot reach any site, and their open connections are closed.`,
      changes: [plannedRule("lb", `Block ${network} ${describeLength(input)}`), ...changes],
    };
  },

  async run(run, input) {
    const cluster = await loadAppliedCluster(run.services, input.cluster);
    const { text: network } = parseCidr(input.address);
    const order = await startOrder(run, input);
    const lacking = await applyRules(run, cluster, block(network, order));
    const undo = { command: `/firewall unblock ${input.cluster} ${network}`, label: "Unblock" };
    return reportRules(cluster, {
      done: compose`${network} is blocked until ${asDateTime(order.until ?? 0)}`,
      lacking,
      undo,
    });
  },
});

const block = (network: string, order: Drain): RuleChange => ({
  role: "lb",
  removes: (rule) => rule.kind === "block" && rule.network === network,
  adds: { kind: "block", network, ...order },
});

/** @throws OpsError `own_address` where the block would lock out somebody whom the cluster needs */
function refuseOwnAddresses(services: Services, cluster: Cluster, address: string): void {
  const network = parseCidr(address);
  const hit = listNeededNetworks(services, cluster).find(([own]) => cidrsOverlap(network, parseCidr(own)))?.[1];
  const who = hit ?? (isHugeNetwork(network) ? "a large part of the internet" : undefined);
  if (who === undefined) return;
  throw new OpsError({
    code: "own_address",
    message: `${network.text} cannot be blocked: that would lock out ${who}.`,
    state: "Nothing was changed.",
    hint: "Specify a smaller network. To slow down one visitor of a site, use /site throttle.",
  });
}
