import { pairRoles, type Cluster, type Floating, type Role } from "../../../core/cluster/cluster.ts";
import { readNodeProgram } from "../../../core/cluster/node-program.ts";
import { operationsOf, type Primitive } from "../ops/cib.ts";
import type { ArpTarget } from "../ops/facts/arp.ts";

/** Id of the resource that holds the address, in every pair. */
export const vip = "vip";

/**
 * The resource agent that puts an address on a network card and announces it by ARP. A failover waits for it: on a storage node of the
 * lab, `IPaddr2` took 3.2 s to take the address away and 6.4 s to bring it up, most of it for starting programs. This one
 * starts one to three.
 */
export const floatingAddressAgent = readNodeProgram("cluster/pair/programs/floating_address.sh");

/** Whether an address is reached by a route that its holder announces over BGP, and not by ARP on its own network. */
export const isBgpRouted = ({ nic }: Floating): boolean => nic === "eth0";

/**
 * How an address floats: the one place to replace when it should float in another way. Pacemaker puts it on a card. On
 * the VLAN, a layer 2 network of both nodes, it is announced there by gratuitous ARP. The public one is on `lo`, where
 * FRR finds it and announces it to Linode's route servers.
 * @param connections file that moves along and remembers open connections, for clients that must continue immediately
 */
export function floatingAddress(floating: Floating, connections?: string): Primitive {
  const { address, prefix, nic } = floating;
  const place = isBgpRouted(floating) ? { address, prefix: "32", nic: "lo" } : { address, prefix: String(prefix), nic };
  return {
    id: vip,
    agent: "ocf:nonet:floating_address",
    parameters: connections === undefined ? place : { ...place, connections },
    // A storage node in the lab took over 20 s to start once, and Pacemaker moved everything back. What happens to whole nodes is
    // noticed by Corosync, so the monitor is not urgent.
    operations: operationsOf({ start: 60, stop: 60, monitor: 60, interval: 15 }),
  };
}

/**
 * The ARP probes of a node: for all floating addresses but that of its own pair, because the node that holds an address
 * gets no reply for it.
 */
export const arpProbesFor = ({ floating }: Pick<Cluster, "floating">, role: Role): ArpTarget[] =>
  pairRoles
    .filter((other) => other !== role)
    .map((other) => floating[other])
    .map((one) => ({ address: one.address, nic: isBgpRouted(one) ? null : one.nic }));

/** Id of the resource that makes a database the active one. */
export const dbWriter = "db_writer";
