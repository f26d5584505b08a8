import { z } from "zod";
import { findBlocks } from "#cluster/firewall/checks/rule-overlaps.ts";
import { describeExposure } from "#cluster/firewall/desired/flows.ts";
import { isHugeNetwork, parseCidr } from "#cluster/firewall/desired/cidr.ts";
import { roles, type Cluster } from "#core/cluster/cluster.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import type { Drain } from "#core/cluster/temporary-rules.ts";
import { freeText } from "#core/command/option.ts";
import { playbook } from "#core/run/playbook.ts";
import type { Opening } from "#core/settings/firewall.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { joinSentences, listSentences } from "../steps/join-text.ts";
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
import { everybody, namePort, parsePort, PortOption, RuleDuration, Source } from "./steps/rule-options.ts";

const Input = clusterInput.extend({
  port: PortOption,
  role: z
    .enum(roles)
    .describe("the nodes on which to open the port")
    .meta({ examples: ["lb"] }),
  network: Source,
  for: RuleDuration,
  reason: freeText,
});

/** Opens a port on the public addresses of a role. */
export const firewallOpen = playbook({
  name: "firewall open",
  summary: "Open a port to a network for a while; risky rules need a second person's approval",
  access: "operator",
  input: Input,
  risk: "outage",

  async plan(context, input) {
    const cluster = await loadAppliedCluster(context.services, input.cluster);
    const opening = toOpening(input);
    const { changes, note } = await planRules(context, cluster, open(opening, planOrder(input)));
    const isWide = opening.from.map(parseCidr).some(isHugeNetwork);
    const exposure = describeExposure(opening);
    const blocks = findBlockedSources(cluster, opening, context.services.clock.now());
    const what = `${describeOpening(input)} ${describeLength(input)}`;
    return {
      summary: joinSentences(`Opens ${what}.`, "When the port closes again, its connections are dropped.", note),
      warnings: listSentences(
        exposure !== undefined && `This opens ${exposure}, which requires a second person's approval.`,
        ...blocks.map(({ message }) => message),
      ),
      risk: exposure === undefined ? "reversible" : "outage",
      impact: `No outage expected. ${isWide ? "Strangers on the internet" : "Anyone in that network"} can reach whatever listens on this port.`,
      changes: [plannedRule(input.role, `Open ${what}`), ...changes],
    };
  },

  async run(run, input) {
    const cluster = await loadAppliedCluster(run.services, input.cluster);
    const order = await startOrder(run, input);
    const lacking = await applyRules(run, cluster, open(toOpening(input), order));
    const undo = { command: `/firewall close ${input.cluster} ${input.port} ${input.role}`, label: "Close it" };
    const done = compose`Opened ${describeOpening(input)} until ${asDateTime(order.until ?? 0)}`;
    const overlaps = findBlockedSources(cluster, toOpening(input), order.since);
    return reportRules(cluster, { done, lacking, overlaps, undo });
  },
});

/** Blocks come before openings. Who opens a port to everybody does not mean those who are blocked. */
function findBlockedSources(cluster: Cluster, { role, from }: Opening, now: number) {
  const named = role === "lb" ? from.filter((network) => !isHugeNetwork(parseCidr(network))) : [];
  return findBlocks(
    cluster,
    named.map((network) => [network, network]),
    now,
  );
}

const toOpening = ({ port, role, network }: z.infer<typeof Input>): Opening => ({
  role,
  ...parsePort(port),
  from: network === everybody ? ["0.0.0.0/0", "::/0"] : [parseCidr(network).text],
});

const describeOpening = ({ port, role, network }: z.infer<typeof Input>): string =>
  `${namePort(parsePort(port))} on the ${role} nodes to ${network === everybody ? network : parseCidr(network).text}`;

const open = (opening: Opening, order: Drain): RuleChange => ({
  role: opening.role,
  removes: (rule) => rule.kind === "open" && deepEqual(rule.opening, opening),
  adds: { kind: "open", opening, ...order },
});
