import { defaultRegions, type Region } from "./api/catalog.ts";
import { names, type Lab } from "./lab.ts";
import { bridgeName } from "./network.ts";
import { listRouteServers } from "./route-servers.ts";
import { run } from "./shell.ts";

/** The regions of a lab with these first two bytes. */
export const listRegions = (net: Lab["net"]): Region[] => defaultRegions.map((region) => moveRegion(region, net));

/** The same region in this lab's part of the address space. */
function moveRegion(region: Region, net: Lab["net"]): Region {
  const v4 = (text: string): string => text.replace(/^198\.18/, net);
  const v6 = (text: string): string => text.replace(/^fd98:18/, `fd98:${net.slice(4)}`);
  return {
    ...region,
    ipv4Prefix: v4(region.ipv4Prefix),
    extraIpv4Prefix: v4(region.extraIpv4Prefix),
    ipv6Prefix: v6(region.ipv6Prefix),
    resolvers: { ipv4: region.resolvers.ipv4.map(v4), ipv6: region.resolvers.ipv6.map(v6) },
  };
}

/** The addresses at which the router is part of a region: as its gateway, DHCP server, resolver and route servers. */
const localAddresses = {
  iptables: ({ ipv4Prefix, extraIpv4Prefix }: Region) => [`${ipv4Prefix}.1`, `${extraIpv4Prefix}.1`, "255.255.255.255"],
  ip6tables: (region: Region) => [`${region.ipv6Prefix}::1`, "fe80::/10", "ff02::/16", ...listRouteServers(region)],
};

function listCutRules(region: string, local: readonly string[]): string[] {
  const bridge = bridgeName(region, { purpose: "public" });
  return [
    // Packets for a floating address come from the bridge and return to it.
    `-A FORWARD -i ${bridge} ! -o ${bridge} -j DROP`,
    `-A FORWARD ! -i ${bridge} -o ${bridge} -j DROP`,
    ...local.flatMap((address) => [
      `-A INPUT -i ${bridge} -d ${address} -j ACCEPT`,
      `-A OUTPUT -o ${bridge} -s ${address} -j ACCEPT`,
    ]),
    `-A INPUT -i ${bridge} -j DROP`,
    `-A OUTPUT -o ${bridge} -j DROP`,
  ];
}

/**
 * Lets the router drop all packets into and out of these regions, and connects all others. It replaces the router's table
 * `mangle`, which holds nothing else.
 */
export async function cutOffRegions(lab: Lab, ids: readonly string[]): Promise<void> {
  const regions = listRegions(lab.net).filter(({ id }) => ids.includes(id));
  for (const [program, listLocal] of Object.entries(localAddresses)) {
    const rules = regions.flatMap((region) => listCutRules(region.id, listLocal(region)));
    const input = ["*mangle", ...rules, "COMMIT", ""].join("\n");
    await run("ip", ["netns", "exec", names.router(lab.id), `${program}-restore`, "-w"], { input });
  }
}
