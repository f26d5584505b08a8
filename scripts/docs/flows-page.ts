import { roles, type Role } from "#core/cluster/cluster.ts";
import { flowMatrix, portWords, type Flow } from "#cluster/firewall/desired/flows.ts";
import { markdownTable } from "./markdown-table.ts";

/** What nodes begin to places outside of the cluster. The firewall lets every node begin anything; this is what for. */
const outgoingFlows: readonly {
  readonly from: readonly Role[];
  readonly to: string;
  readonly what: string;
  readonly reason: string;
}[] = [
  { from: ["lb"], to: "the region's route servers (IPv6)", what: "TCP 179", reason: "public address over BGP" },
  { from: ["admin"], to: "Linode's API", what: "TCP 443", reason: "fencing" },
  { from: roles, to: "Debian mirrors", what: "TCP 80", reason: "packages" },
  { from: roles, to: "Debian's NTP pool", what: "UDP 123", reason: "time synchronization" },
  { from: roles, to: "the region's resolvers", what: "UDP and TCP 53", reason: "DNS lookups" },
  { from: ["db", "nfs"], to: "object storage", what: "TCP 443", reason: "backups and restores" },
  {
    from: ["web", "admin"],
    to: "mail relay",
    what: "TCP 2525, or the relay's port",
    reason: "mail from sites; alarms",
  },
  { from: ["web"], to: "git hosts", what: "TCP 443 or 22, or the URL's port", reason: "deployments" },
  { from: ["web"], to: "hosts of archives and libraries", what: "TCP 443", reason: "imports; builds of sites" },
];

const nics = { eth0: "public (eth0)", eth1: "VLAN (eth1)" } as const;

/** The page of the documentation about the flow matrix, as Markdown. */
export function flowTable(flows: readonly Flow[] = flowMatrix): string {
  const groups = Map.groupBy(flows, (flow) =>
    JSON.stringify([flow.from, flow.protocol, flow.ports, flow.interface, flow.reason]),
  );
  const rows = [...groups.values()].flatMap((group) => {
    const [flow] = group;
    if (flow === undefined) return [];
    const to = group.map((one) => one.to).join(", ");
    const what = flow.protocol === "icmp" ? "ICMP echo" : `${flow.protocol.toUpperCase()} ${portWords(flow)}`;
    return [[flow.from, to, what, nics[flow.interface], flow.reason]];
  });
  return `# Ports

A node accepts the connections below, and those that you allow with \`firewall.open\` or \`/firewall open\`. It drops all others.
\`peer\` is the other node of the same pair, and \`operators\` stands for the networks under \`operators\` in \`nonet.yaml\`.

Packets of established connections, ICMP errors and IPv6 neighbour discovery are always accepted. On the VLAN, a database
rejects other connections to port 3306 instead of dropping them.

This page is generated from \`src/cluster/firewall/desired/flows.ts\`.

${markdownTable([["from", "to", "what", "interface", "reason"], ...rows])}

The firewall does not limit outgoing connections. Nonet needs the following ones, over the public interface. Your sites' code
may open others. Linode's API has no fixed address.

${markdownTable([["from", "to", "what", "reason"], ...outgoingFlows.map(({ from, to, what, reason }) => [from.join(", "), to, what, reason])])}
`;
}
