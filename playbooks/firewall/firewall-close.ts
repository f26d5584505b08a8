import { z } from "zod";
import { findLastingOpenings } from "#cluster/firewall/checks/rule-overlaps.ts";
import { roles } from "#core/cluster/cluster.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { ruleRemoval } from "./steps/remove-rule.ts";
import { namePort, parsePort, PortOption } from "./steps/rule-options.ts";

export const firewallClose = ruleRemoval({
  name: "firewall close",
  summary: "Close a port that /firewall open has opened",
  impact: "No outage expected. Connections that depend on this firewall rule are closed.",
  input: clusterInput.extend({
    port: PortOption,
    role: z
      .enum(roles)
      .describe("the nodes on which the port is open")
      .meta({ examples: ["lb"] }),
  }),
  find({ port, role }) {
    const name = namePort(parsePort(port));
    return {
      role,
      rule: `opening of ${name} on the ${role} nodes`,
      removes: (rule) => rule.kind === "open" && rule.opening.role === role && namePort(rule.opening) === name,
    };
  },
  findOverlaps: (cluster, { port, role }) => findLastingOpenings(cluster, { role, ...parsePort(port) }),
});
