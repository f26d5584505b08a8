import { webServerName } from "../../../core/cluster/secrets.ts";
import { balancerNamePath } from "../../pair/ops/facts/arp.ts";
import { fileItem } from "../../machine/ops/file.ts";

/** The cluster's own authority, by which web servers prove themselves to balancers. */
export const authority = "/etc/nginx/authority.pem";

/** What a balancer does with requests, for each of its servers. */
export const forwardingFile = "/etc/nginx/forwarding.conf";

/** What balancers do for each site. A balancer that an earlier version has set up has no such folder. */
export const trafficFolder = "/etc/nginx/traffic";

/**
 * Passes a request on to the web servers.
 * @param scheme by which the visitor came
 * @param address of the visitor
 */
export const toWebServers = (scheme: string, address: string): string => `proxy_pass https://web;
  proxy_ssl_trusted_certificate ${authority};
  proxy_ssl_verify on;
  proxy_ssl_name ${webServerName};
  proxy_http_version 1.1;
  proxy_set_header Upgrade $http_upgrade;
  proxy_set_header Connection $connection_to_web;
  proxy_set_header Host $host;
  proxy_set_header X-Real-IP ${address};
  # Replaced, not extended: what a visitor sends here may be made up.
  proxy_set_header X-Forwarded-For ${address};
  proxy_set_header X-Forwarded-Proto ${scheme};
  proxy_hide_header X-Nonet-Vary;
  proxy_hide_header X-Nonet-File;
  # With the TLS handshake, which a busy web server may have to compute again for whoever gives up too early.
  proxy_connect_timeout 4s;
  # After no status: a page may have done its work. A web server hands back what it has not begun.
  proxy_next_upstream error timeout;
  # What takes longer is computed once only.
  proxy_next_upstream_timeout 10s;`;

/**
 * Everything goes to the web servers, but for the name of the balancer, which nodes of the cluster may ask for. It is brought with
 * certificates as well as by a build, so it needs only what `nginx.conf` had when the first certificates came; its patterns may match nothing.
 */
export const forwardingItem = fileItem(
  forwardingFile,
  `include ${trafficFolder}/server*.conf;
location = ${balancerNamePath} {
  if ($own = 0) {
    return 404;
  }
  return 200 "$hostname\\n";
}
location / {
  # The included file replaces it for a site behind a proxy.
  set $forwarded_address $remote_addr;
  include ${trafficFolder}/location*.conf;
  ${toWebServers("$scheme", "$forwarded_address")}
}
`,
);
