import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Region } from "./api/catalog.ts";
import { names, paths, type Lab } from "./lab.ts";
import { ended, type ProcessRef } from "./process.ts";
import { LabError, run } from "./shell.ts";
import { startInLab } from "./start.ts";

/** Route servers of each data centre, by the last part of their address. */
const servers = [1, 2, 3, 4] as const;

/** Where FRR's programs are; they are on no search path. */
const programs = "/usr/lib/frr";

/** Where the sockets and configurations of a lab's route servers are: FRR's own user must get there. */
const home = (labId: string): string => join("/run/frr", names.router(labId));

/** The socket on which zebra receives routes. */
const zebraSocket = (labId: string): string => join(home(labId), "zebra", "api");

/** Linode's address of a route server of a data centre. */
const addressOf = (dataCentre: number, server: number): string => `2600:3c0f:${dataCentre}:34::${server}`;

/** The addresses of a region's route servers. */
export const listRouteServers = ({ dataCentre }: Region): string[] =>
  servers.map((server) => addressOf(dataCentre, server));

/**
 * Starts the route servers in the router: a bgpd for each, because a node connects to all four from one address, and a
 * zebra that puts the routes that the first of them receives into the router's table. The others only listen, so that each route has
 * one owner; a data centre of real ones would survive the loss of some.
 */
export async function startRouteServers(stateDir: string, lab: Lab, regions: readonly Region[]): Promise<void> {
  const router = names.router(lab.id);
  const addresses = regions.flatMap(listRouteServers);
  const lines = addresses.map((address) => `address add ${address}/128 dev lo nodad\n`);
  await run("ip", ["-n", router, "-batch", "-"], { input: lines.join("") });
  // Where bgpd has IPv6 next hops, FRR advertises a router of its own making; the nodes have one.
  const advertisements = ["-p", "ipv6-icmp", "-m", "icmp6", "--icmpv6-type", "134"];
  await run("ip", ["netns", "exec", router, "ip6tables", "-A", "OUTPUT", ...advertisements, "-j", "DROP"]);
  await run("install", ["-d", "-o", "frr", "-g", "frr", "-m", "0755", "/run/frr"]);
  const zebra = await startProgram(stateDir, lab, "zebra", "", []);
  // A bgpd that comes first would try again only after ten seconds.
  while (!existsSync(zebraSocket(lab.id))) {
    if (await ended(zebra, 50)) throw new LabError(`zebra ended at once; see ${paths.routesLog(stateDir, "zebra")}.`);
  }
  for (const server of servers) {
    const listen = regions.flatMap(({ dataCentre }) => ["-l", addressOf(dataCentre, server)]);
    const own = server === 1 ? listen : [...listen, "-n"];
    await startProgram(stateDir, lab, `rs${server}`, configuration(lab, regions, server), own);
  }
}

/** Removes what the route servers left; their processes ended with the lab's control group, their addresses with its router. */
export async function removeRouteServers(labId: string): Promise<void> {
  await run("rm", ["-rf", home(labId)]);
}

/** Accepts routes only from nodes of a region, only for single addresses that its Linodes may share; sends none. */
function configuration({ net }: Lab, regions: readonly Region[], server: number): string {
  const each = (of: (region: Region) => string): string => regions.map(of).join("");
  return `frr defaults traditional
hostname rs${server}
${each(({ id, extraIpv4Prefix }) => `ip prefix-list ${id} seq 5 permit ${extraIpv4Prefix}.0/24 ge 32\n`)}ip prefix-list nothing seq 5 deny any
router bgp 65000
 bgp router-id ${net}.254.1${server}
 no bgp default ipv4-unicast
${each(
  ({ id, ipv6Prefix }) => ` neighbor ${id} peer-group
 neighbor ${id} remote-as 65001
 neighbor ${id} ebgp-multihop 16
 neighbor ${id} capability extended-nexthop
 bgp listen range ${ipv6Prefix}::/64 peer-group ${id}
`,
)} address-family ipv4 unicast
${each(
  ({ id }) => `  neighbor ${id} activate
  neighbor ${id} prefix-list ${id} in
  neighbor ${id} prefix-list nothing out
`,
)} exit-address-family
exit
`;
}

/** Starts zebra, or under any other name a bgpd, with a folder of its own. */
async function startProgram(
  stateDir: string,
  lab: Lab,
  name: string,
  conf: string,
  more: readonly string[],
): Promise<ProcessRef> {
  const dir = join(home(lab.id), name);
  await run("install", ["-d", "-o", "frr", "-g", "frr", "-m", "0750", home(lab.id), dir]);
  const file = join(dir, "frr.conf");
  await writeFile(file, conf, { mode: 0o644 });
  const program = name === "zebra" ? "zebra" : "bgpd";
  const places = ["-f", file, "-i", join(dir, "pid"), "--vty_socket", dir, "-z", zebraSocket(lab.id)];
  const inside = ["nsenter", `--net=/run/netns/${names.router(lab.id)}`];
  const command = [...inside, join(programs, program), ...places, "-P", "0", "--log", "stdout", ...more];
  return startInLab(lab, `routes-${name}`, paths.routesLog(stateDir, name), command);
}
