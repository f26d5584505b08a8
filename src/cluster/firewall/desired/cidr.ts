import ipaddr from "ipaddr.js";

/** A network of IPv4 or IPv6 addresses. */
export interface Cidr {
  readonly family: "v4" | "v6";
  /** First address of the network. */
  readonly address: ipaddr.IPv4 | ipaddr.IPv6;
  readonly prefix: number;
  /** As iptables prints it: host bits cleared, IPv6 in the short form of RFC 5952, always with the prefix. */
  readonly text: string;
}

/** A cache, because comparing two firewalls parses the same few networks thousands of times. */
const parsed = new Map<string, Cidr>();
const maxParsed = 10_000;

/** Reads `198.18.0.0/24`, `2001:db8::/64`, or an address alone. The text was checked by a schema before. */
export function parseCidr(text: string): Cidr {
  const known = parsed.get(text);
  if (known !== undefined) return known;
  if (parsed.size >= maxParsed) parsed.clear();
  const cidr = parseNetwork(text);
  parsed.set(text, cidr);
  return cidr;
}

function parseNetwork(text: string): Cidr {
  const family = text.includes(":") ? "v6" : "v4";
  const cidr = text.includes("/") ? text : `${text}/${family === "v4" ? 32 : 128}`;
  const address = (family === "v4" ? ipaddr.IPv4 : ipaddr.IPv6).networkAddressFromCIDR(cidr);
  const prefix = Number(cidr.split("/")[1]);
  return { family, address, prefix, text: `${address.toString()}/${prefix}` };
}

/** An address as the kernel prints it: IPv6 in the short form of RFC 5952. */
export const normalizeAddress = (address: string): string => ipaddr.parse(address).toString();

/** Whether the address is in the network. */
export function cidrContains(network: Cidr, address: string | Cidr): boolean {
  const { family, address: own } = typeof address === "string" ? parseCidr(address) : address;
  return family === network.family && own.match(network.address, network.prefix);
}

/** Ranges of addresses that no machine on the internet has. */
const localRanges = ["unspecified", "loopback", "private", "linkLocal", "uniqueLocal", "carrierGradeNat", "reserved"];

/** Whether a host in a URL is this machine, or one that is not reached over the internet. */
export function isLocalHost(host: string): boolean {
  const address = host.replace(/^\[(.*)\]$/, "$1");
  return ipaddr.isValid(address)
    ? localRanges.includes(ipaddr.process(address).range())
    : /(^|\.)localhost$/.test(host);
}

/** Whether two networks have an address in common. */
export const cidrsOverlap = (one: Cidr, other: Cidr): boolean => cidrContains(one, other) || cidrContains(other, one);

/** Whether a network is larger than that of any single organization. */
export const isHugeNetwork = ({ family, prefix }: Cidr): boolean => prefix < (family === "v4" ? 8 : 16);
