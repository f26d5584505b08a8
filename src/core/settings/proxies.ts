import { z } from "zod";

/** Stands for all networks of Cloudflare among the proxies of a site. */
export const cloudflare = "cloudflare";

const Network = z.union([z.ipv4(), z.ipv6(), z.cidrv4(), z.cidrv6()]);

/** nginx never matches IPv4 in the notation of IPv6, and reads an invalid address as 255.255.255.255. */
const misreadByNginx = /:.*\.|^255\./;

const isNetwork = (text: string): boolean => Network.safeParse(text).success && !misreadByNginx.test(text);

function isNarrowEnough(text: string): boolean {
  const [address = "", prefix] = text.split("/");
  const shortestPrefix = address.includes(":") ? 16 : 8;
  return prefix === undefined || Number(prefix) >= shortestPrefix;
}

/** Proxy that may name the address of a site's visitor: `cloudflare`, an address or a network. */
const TrustedProxy = z
  .string()
  .refine((text) => text === cloudflare || isNetwork(text), {
    error: "a proxy is cloudflare, an address, or a network like 203.0.113.0/24",
    abort: true,
  })
  .refine(
    isNarrowEnough,
    "a proxy's network can be no larger than a /8 (a /16 in IPv6), because anybody in it can claim any visitor address",
  );

/** The key `proxies` of a site. */
export const TrustedProxies = z
  .array(TrustedProxy)
  .optional()
  .meta({
    description:
      "The site is behind these [proxies](sites/proxies.md), given as `cloudflare`, addresses or networks. " +
      "They are trusted to report a visitor's address.",
    examples: [[cloudflare]],
  });
