import { cidrContains, parseCidr } from "../../../cluster/desired/cidr.ts";
import { cloudflare } from "../../../core/settings/proxies.ts";
import { cloudflareNetworks } from "./desired/published-networks.ts";

/** Whether an IP address belongs to one of a site's proxies. */
export function isProxyAddress(proxies: readonly string[], address: string): boolean {
  const networks = proxies.flatMap((proxy) => (proxy === cloudflare ? cloudflareNetworks : [proxy]));
  return networks.some((network) => cidrContains(parseCidr(network), address));
}
