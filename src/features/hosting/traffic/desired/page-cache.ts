import { toWebServers } from "../../../../cluster/desired/forwarding.ts";
import { watchAnswers } from "./balancing.ts";
import { addProbes, removeExpiresProbe, responseRules } from "./cacheable-responses.ts";
import { applyLimits, limitCacheMisses, sendLimitKeys } from "./rate-limits.ts";
import { cloudflareHeader } from "./visitor-address.ts";

const cacheFolder = "/var/lib/nginx/pages";

/** Part of each cache key. Raise it when the rules get stricter, so that no page of the earlier rules is served. */
const rulesVersion = 2;

const toSocketPath = (name: string): string => `/run/nginx-${name}.sock`;

/** Sockets of the three internal servers of a balancer's page cache. */
export const cacheSockets = ["cache", "judge", "fetch"].map(toSocketPath);

const cache = `unix:${toSocketPath("cache")}`;
const judge = `unix:${toSocketPath("judge")}`;
const fetcher = `unix:${toSocketPath("fetch")}`;

/**
 * Cookies that only analytics scripts and Cloudflare read. An allowlist, because a denylist would miss the next
 * plugin's cookie. `CF_Authorization` is not among them: it names a user of Cloudflare Access.
 */
const harmlessCookies = [
  String.raw`_gat?|_ga[ct]?_[\w-]+|_gid|_gcl_\w+|__utm\w|__gads|__gpi`,
  String.raw`_fb[cp]|_pk_[\w.]+|_hj[A-Z]\w+|_clck|_clsk|_uet[sv]id|sbjs_\w+`,
  String.raw`__cf_bm|__cflb|__cfruid|__cfseq|__cfwaitingroom\w*|_cfuvid|cf_clearance|cf_chl_\w+|cf_ob_info|cf_use_ob`,
].join("|");
const trackingParameters = "utm_[a-z]+|gclid|gad_source|fbclid|msclkid|mc_[ce]id";

/** Headers that change a response but are not in the cache key. They are removed, against cache poisoning. */
const unkeyedHeaders = [
  "Cookie",
  "Forwarded",
  "X-Forwarded-Host",
  "X-Forwarded-Port",
  "X-Forwarded-Prefix",
  "X-Forwarded-Scheme",
  "X-Original-URL",
  "X-Rewrite-URL",
  "X-HTTP-Method-Override",
];

/** Headers of requests that bypass the cache: they identify a user, or ask for something other than the page. */
const personalHeaders = [
  "authorization",
  "x_api_key",
  "x_auth_token",
  "x_wp_nonce",
  "cf_access_jwt_assertion",
  "cart_token",
  "woocommerce_session",
  "range",
  "upgrade",
  "x_requested_with",
  "content_length",
  "transfer_encoding",
];

const personalHeaderValues = personalHeaders.map((name) => `$http_${name}`).join("");

const toNextStop = `proxy_http_version 1.1;
    proxy_set_header Host $host;`;

const listenAt = (socket: string): string => `listen ${socket} backlog=4096;
  access_log off;
  proxy_max_temp_file_size 0;`;

/** Maps that decide which requests go through the cache, and what becomes of their responses. */
const cacheRules = (cachedSites: readonly string[]): string => String.raw`
map $http_cookie $has_own_cookie {
  default 1;
  "" 0;
  "~^(?: *(?:${harmlessCookies})=[^;,]*(?:;|$))+$" 0;
}
map $site $is_cached_site {
  default 0;
${cachedSites.map((site) => `  "~^${site}$" 1;\n`).join("")}}
# Nodes of the cluster ask whether a site works now.
map "$is_cached_site$own$has_own_cookie $request_method ${personalHeaderValues}" $is_cacheable {
  default 0;
  "100 GET " 1;
  "100 HEAD " 1;
}
map $request_uri $cached_uri {
  default $request_uri;
  "~^(?<untracked>[^?]*)\?(?:(?:${trackingParameters})=[^&]*(?:&|$))+$" $untracked;
}
map "$cached_uri $request_uri" $tracked {
  default "";
  "~^[^?]* .*\?" tracked;
}
# A page is renewed for everybody. What is not stored yet may be a redirect or a link that works once, and is asked for as it came.
map $http_x_nonet_cache $fetched_uri {
  default $request_uri;
  REFRESH $cached_uri;
}
map $http_accept_encoding $cached_encoding {
  default "";
  "~*gzip(?!; ?q=0(?:\.0*)?(?:,|$))" gzip;
}
map "$upstream_status $upstream_http_x_nonet_storable" $skips_storing {
  default 1;
  "~^418 | 1$" 0;
}
# What has failed changes nothing. A public page may repeat the words that say where one visitor came from, so it is asked for without.
map "$http_x_nonet_cache $tracked $status $is_storable" $verdict {
  default "";
  "~ 50[024] " "";
  "~^REFRESH .* 0$" /.nonet/forget;
  "~^MISS tracked (?:200|404) 1$" /.nonet/untrack;
}
`;

/**
 * Chain of three servers through which cacheable requests reach the web servers.
 *
 * The first has the cache. It refreshes a stale page in the background, so that nobody waits for a hanging database.
 * Meanwhile nginx reads no further request on that connection, so it must not be the visitor's.
 *
 * If the new response is not cacheable, nginx would serve the stale page for ever, although it was withdrawn. So the
 * third server, which fetches, marks such a response, and the second turns the mark into status 418; no single server
 * can choose a status by a header. The 418 replaces the page in the cache, and sends visitors past it.
 *
 * The cache itself refuses a response with a cookie, because in nginx 1.22 only it sees every `Set-Cookie` line. The
 * 418 inherits those lines, so a refresh passes the second server twice, and the outer pass drops them.
 */
const cacheServers = `proxy_cache_path ${cacheFolder} levels=1:2 keys_zone=pages:16m max_size=1g min_free=1g inactive=10m use_temp_path=off;
# The address of a page has to fit in, together with the headers of its answer.
proxy_buffer_size 32k;
proxy_buffers 8 16k;
server {
  ${listenAt(cache)}
  location / {
    proxy_pass http://${judge};
    ${toNextStop}
    proxy_set_header X-Nonet-Cache $upstream_cache_status;
    proxy_set_header Accept-Encoding $cached_encoding;
${unkeyedHeaders.map((name) => `    proxy_set_header ${name} "";\n`).join("")}    proxy_cache pages;
    proxy_cache_key "${rulesVersion} $cached_encoding $http_x_forwarded_proto://$host$cached_uri";
    proxy_cache_valid 200 404 418 5s;
    proxy_ignore_headers Cache-Control Expires X-Accel-Expires;
    proxy_no_cache $skips_storing;
    proxy_hide_header X-Nonet-Storable;
    proxy_cache_use_stale updating error timeout invalid_header http_500 http_502 http_504;
    proxy_cache_background_update on;
    add_header X-Nonet-Cache $upstream_cache_status always;
  }
}
server {
  ${listenAt(judge)}
  recursive_error_pages on;
  location / {
    error_page 418 = @refresh;
    if ($http_x_nonet_cache = EXPIRED) {
      return 418;
    }
    proxy_pass http://${fetcher}:$fetched_uri;
    ${toNextStop}
    proxy_redirect off;
    ${removeExpiresProbe}
    ${limitCacheMisses}
  }
  location @refresh {
    proxy_pass http://${judge};
    ${toNextStop}
    proxy_set_header X-Nonet-Cache REFRESH;
    # Only the probe gets this far.
    proxy_hide_header Set-Cookie;
    proxy_redirect off;
    proxy_intercept_errors on;
    error_page 418 = /.nonet/forget;
  }
  location = /.nonet/forget {
    internal;
    return 418;
  }
  location = /.nonet/untrack {
    internal;
    return 420;
  }
}
server {
  ${listenAt(fetcher)}
  set_real_ip_from unix:;
  location / {
    ${toWebServers("$http_x_forwarded_proto", "$remote_addr")}
    ${watchAnswers}
    proxy_set_header X-Nonet-Cache $vary_probe_request;
    proxy_hide_header X-Nonet-Cache;
    proxy_hide_header X-Nonet-Refused;
    proxy_hide_header X-Nonet-Storable;
    ${addProbes}
    add_header X-Nonet-Storable $is_storable always;
    add_header X-Accel-Redirect $verdict always;
  }
}
`;

/** Directives for the `http` block of a balancer. */
export const cacheHttp = (cachedSites: readonly string[]): string =>
  responseRules + cacheRules(cachedSites) + cacheServers;

const toCache = (uri: string): string => `proxy_pass http://${cache}${uri};
  proxy_http_version 1.1;
  proxy_set_header Host $host;
  proxy_set_header X-Real-IP $visitor_address;
  proxy_set_header X-Forwarded-For $visitor_address;
  ${cloudflareHeader}
  proxy_set_header X-Forwarded-Proto $scheme;
  proxy_hide_header X-Nonet-Cache;
  add_header X-Cache $upstream_http_x_nonet_cache always;
  proxy_intercept_errors on;
  error_page 418 = @uncached;`;

/** Directives for each `server` block. Nothing needs purging, because a page is refreshed after five seconds. */
export const cacheServer = `recursive_error_pages on;
location @cache {
  ${toCache("")}
  ${sendLimitKeys(true)}
  error_page 420 = @untracked;
}
location @untracked {
  ${toCache(":$cached_uri")}
  ${sendLimitKeys(false)}
}
location @uncached {
  ${applyLimits}
  ${toWebServers("$scheme", "$visitor_address")}
  ${watchAnswers}
  ${cloudflareHeader}
}
`;

/** Directives for the `location` block that proxies to the web servers. */
export const cacheLocation = `error_page 418 = @cache;
if ($is_cacheable) {
  return 418;
}
`;
