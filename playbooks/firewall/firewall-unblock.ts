import { findBlocks } from "#cluster/firewall/checks/rule-overlaps.ts";
import { parseCidr } from "#cluster/firewall/desired/cidr.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { ruleRemoval } from "./steps/remove-rule.ts";
import { Address } from "./steps/rule-options.ts";

export const firewallUnblock = ruleRemoval({
  name: "firewall unblock",
  summary: "Unblock an address, to let it back in before its block expires",
  input: clusterInput.extend({ address: Address }),
  find({ address }) {
    const { text } = parseCidr(address);
    return { role: "lb", rule: `block of ${text}`, removes: (rule) => rule.kind === "block" && rule.network === text };
  },
  findOverlaps: (cluster, { address }, now) =>
    findBlocks(cluster, [[address, address]], now).filter(({ network }) => network !== parseCidr(address).text),
});
