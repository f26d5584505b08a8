import { z } from "zod";
import { Port } from "#core/settings/firewall.ts";
import { LimitedDuration } from "#core/util/duration.ts";

const isAddress = (text: string): boolean =>
  z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]).safeParse(text).success &&
  // No packet has an IPv4 address in the notation of IPv6.
  (text === "::/0" || !/^(?:0*:){2}|:.*\./.test(text));

const addressHint = "an address looks like 203.0.113.7 or 2001:db8::7, and a network like 203.0.113.0/24";

export const Address = z
  .string()
  .refine(isAddress, addressHint)
  .describe("an IP address, or a network such as 203.0.113.0/24")
  .meta({ examples: ["203.0.113.7"] });

export const everybody = "everybody";

export const Source = z
  .string()
  .refine((text) => text === everybody || isAddress(text), `${addressHint}; everybody is the whole internet`)
  .describe("who may reach the port: an address, a network, or everybody")
  .meta({ examples: ["198.51.100.0/24"] });

export const PortOption = z
  .string()
  .refine(
    (text) => /^[1-9]\d*(?:\/(?:tcp|udp))?$/.test(text) && Port.safeParse(Number.parseInt(text, 10)).success,
    "a port is a number from 1 to 65535, optionally with a protocol, as in 53/udp",
  )
  .describe("a TCP port, or a UDP port such as 53/udp")
  .meta({ examples: ["8080"] });

export const parsePort = (text: string) =>
  ({ port: Number.parseInt(text, 10), protocol: text.endsWith("/udp") ? "udp" : "tcp" }) as const;

/** `TCP 8080`. */
export const namePort = ({ protocol, port }: ReturnType<typeof parsePort>): string =>
  `${protocol.toUpperCase()} ${port}`;

export const RuleDuration = LimitedDuration.default("1d").describe(
  "how long the rule lasts, such as 2h; 1d by default",
);
