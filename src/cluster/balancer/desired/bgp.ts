import type { Cluster, Node } from "../../../core/cluster/cluster.ts";
import type { Stage } from "../../../core/cluster/converge.ts";
import { readNodeProgram } from "../../../core/cluster/node-program.ts";
import { operationsOf, type Cib, type Primitive } from "../../pair/ops/cib.ts";
import { fileItem } from "../../machine/ops/file.ts";
import { ocfAgentItems } from "../../pair/ops/pacemaker.ts";
import { unitItem } from "../../machine/ops/systemd.ts";
import { vip } from "../../pair/desired/floating.ts";
import { routeServers } from "./route-servers.ts";

/**
 * `frr.conf` of a balancer. Whatever has the public address on `lo` announces it, so that Pacemaker moves the
 * announcement by moving the address; the sessions stand on both nodes all the time. Nothing else is ever announced and
 * nothing is accepted. Both nodes announce with the community of a primary, so that nothing moves back by itself.
 *
 * AS 65001, the community, TTL 16 and IPv6 next hops are Linode's (linode/lelastic, client.go). Two numbers are not: a
 * silent node is given up after 6 s instead of 9, because Corosync gives it up after 6.6 s (token and consensus) and the
 * the route must not take longer; and a lost session is opened again every second instead of every 5. Without graceful restart a session that ends takes its route along at once.
 */
function frrConf(cluster: Cluster, node: Node): string {
  const { address } = cluster.floating.lb;
  const peers = routeServers(cluster.blueprint);
  return `frr defaults traditional
hostname ${node.name}
log syslog informational
service integrated-vtysh-config
!
ip prefix-list public seq 5 permit ${address}/32
!
route-map announced permit 10
 match interface lo
 match ip address prefix-list public
 set community 65000:1
exit
!
route-map nothing deny 10
exit
!
ipv6 nht resolve-via-default
!
router bgp 65001
 bgp router-id ${node.ipv4.address}
 no bgp default ipv4-unicast
 bgp graceful-restart-disable
 coalesce-time 0
 neighbor RS peer-group
 neighbor RS remote-as external
 neighbor RS ebgp-multihop 16
 neighbor RS capability extended-nexthop
 neighbor RS timers 2 6
 neighbor RS timers connect 1
 neighbor RS advertisement-interval 0
${peers.map((peer) => ` neighbor ${peer} peer-group RS\n`).join("")} !
 address-family ipv4 unicast
  redistribute connected route-map announced
  neighbor RS activate
  neighbor RS prefix-list public out
  neighbor RS route-map nothing in
 exit-address-family
exit
!
`;
}

/**
 * The resource agent that reports to Pacemaker whether a node could announce the public address. FRR runs on both balancers all
 * the time, started by systemd and restarted by its own watchfrr; this agent only counts its sessions. A node without
 * any is no failure: the count decides where the address is better off, and without a better place it stays.
 */
const bgpSessionsAgent = readNodeProgram("cluster/balancer/programs/bgp_sessions.sh");

/** No daemon but bgpd; it listens on no port (`-p 0`), and both are spoken to over their Unix sockets only. */
const daemons = `bgpd=yes
vtysh_enable=yes
zebra_options="-P 0 -s 90000000"
bgpd_options="-P 0 -p 0"
staticd_options="-P 0"
`;

/** FRR on a balancer: it runs on both at all times, and its agent reports to Pacemaker how many sessions it has. */
export function bgpStages(cluster: Cluster, node: Node): Stage[] {
  const conf = "/etc/frr/frr.conf";
  const daemonsFile = "/etc/frr/daemons";
  const frrOwner = { mode: "0640", owner: "frr", group: "frr" };
  return [
    {
      name: "announcement configuration",
      items: [
        fileItem(conf, frrConf(cluster, node), frrOwner),
        fileItem(daemonsFile, daemons, frrOwner),
        ...ocfAgentItems("bgp_sessions", bgpSessionsAgent),
      ],
      validate: [["vtysh", "-C"]],
    },
    {
      name: "announcement",
      items: [
        unitItem("frr.service", { restartCost: "outage", watch: [conf, daemonsFile], validate: ["vtysh", "-C"] }),
      ],
    },
  ];
}

/** The count of sessions on each balancer. */
export const bgpSessions: Primitive = {
  id: "bgp_sessions",
  agent: "ocf:nonet:bgp_sessions",
  operations: operationsOf({ start: 20, stop: 20, monitor: 20, interval: 5 }),
};

/**
 * The public address is better off where there are sessions, more than staying is worth (`resource-stickiness`, 100). A
 * preference and no condition: while no node has a session, the address stays where it is.
 */
export const bgpLocationRule: NonNullable<Cib["prefers"]> = [{ resource: vip, attribute: "bgp-sessions", score: 200 }];
