import { toWebServers } from "./forwarding.ts";

const cacheFolder = "/var/lib/nginx/pages";
const [judge, fetcher] = ["unix:/run/nginx-judge.sock", "unix:/run/nginx-fetch.sock"];

/** Cookies that only scripts of statistics read. A list of harmful ones would miss the next plugin's. */
const harmlessCookies = String.raw`_ga\w*|_gid|_gcl_\w+|__utm\w|_fbp|_pk_[\w.]+|_hj\w+|_clck|_clsk`;
const trackingWords = "utm_[a-z]+|gclid|gad_source|fbclid|msclkid|mc_[ce]id";

/** Headers by which applications change an answer: one visitor's would change the page of all. */
const unkeyedHeaders = [
  ...["Cookie", "Forwarded", "X-Forwarded-Host", "X-Forwarded-Port", "X-Forwarded-Prefix", "X-Forwarded-Scheme"],
  ...["X-Original-URL", "X-Rewrite-URL", "X-HTTP-Method-Override"],
];

const toNextStop = `proxy_http_version 1.1;
    proxy_set_header Host $host;`;

/**
 * Which requests and answers are the same for everybody, and the way of those requests to the web servers.
 *
 * nginx renews an old page in the background, so that nobody waits for a database that hangs. If the new answer must not be stored, it would
 * serve the old one for ever, although the page was withdrawn. It forgets a page only for an error that it intercepts. So the server that
 * fetches marks such an answer, and the one before it makes that the status 418; no single server can choose a status by a header.
 */
export const cacheHttp = (cachedSites: readonly string[]): string => String.raw`
proxy_cache_path ${cacheFolder} levels=1:2 keys_zone=pages:16m max_size=1g min_free=1g inactive=10m use_temp_path=off;

map $http_cookie $has_own_cookie {
  default 1;
  "" 0;
  "~^(?: *(?:${harmlessCookies})=[^;,]*(?:;|$))+$" 0;
}
map $site $is_cached_site {
  default 0;
${cachedSites.map((site) => `  "~^${site}$" 1;\n`).join("")}}
# Nodes of the cluster ask whether a site works now.
map "$is_cached_site$own$has_own_cookie $request_method $http_authorization$http_range$http_upgrade$http_x_requested_with" $is_cacheable {
  default 0;
  "100 GET " 1;
  "100 HEAD " 1;
}
map $request_uri $cached_uri {
  default $request_uri;
  "~^(?<untracked>[^?]*)\?(?:(?:${trackingWords})=[^&]*(?:&|$))+$" $untracked;
}
map "$cached_uri $request_uri" $tracked {
  default "";
  "~^[^?]* .*\?" " tracked";
}
map "$upstream_status|$sent_http_content_length|$sent_http_cache_control $upstream_http_pragma|$upstream_http_expires|$upstream_http_vary|$upstream_http_set_cookie" $is_private {
  volatile;
  default 1;
  "~*(?:private|no-cache|no-store|max-?age=0)|\|(?:0|-1|[^|]* 19\d\d [^|]*)\|[^|]*\|$|\*" 1;
  "~^(?:[^|]*, )?(?:200|404)\|\d{0,7}\|[^|]*\|[^|]*\|[^|]*\|$" 0;
}
# What has failed changes nothing. A redirect is asked for again, with the words that say where the visitor came from.
map "$http_x_nonet_cache $status $is_private" $forget {
  default "";
  "~ 50[024] " "";
  "~^EXPIRED .* 1$" /.nonet/forget;
  "~^\w+ tracked 30[12378] " /.nonet/forget;
}

server {
  listen ${judge};
  access_log off;
  proxy_max_temp_file_size 0;
  location / {
    proxy_pass http://${fetcher};
    ${toNextStop}
  }
  location = /.nonet/forget {
    internal;
    return 418;
  }
}
server {
  listen ${fetcher};
  access_log off;
  proxy_max_temp_file_size 0;
  set_real_ip_from unix:;
  location / {
    ${toWebServers("$http_x_forwarded_proto")}
    proxy_set_header X-Nonet-Cache "";
    add_header X-Accel-Redirect $forget always;
  }
}
`;

/** For each server of a balancer. Nothing has to be purged, because a page is renewed after five seconds. */
export const cacheServer = `recursive_error_pages on;
location @cache {
  proxy_pass http://${judge}:$cached_uri;
  proxy_http_version 1.1;
  proxy_set_header Host $host;
  proxy_set_header X-Real-IP $remote_addr;
  proxy_set_header X-Forwarded-Proto $scheme;
  proxy_set_header X-Nonet-Cache "$upstream_cache_status$tracked";
${unkeyedHeaders.map((name) => `  proxy_set_header ${name} "";\n`).join("")}  proxy_cache pages;
  proxy_cache_key $scheme://$host$cached_uri;
  proxy_cache_valid 200 404 418 5s;
  proxy_ignore_headers Cache-Control Expires X-Accel-Expires Set-Cookie;
  proxy_no_cache $is_private;
  proxy_cache_use_stale updating error timeout invalid_header http_500 http_502 http_504;
  proxy_cache_background_update on;
  proxy_intercept_errors on;
  error_page 418 = @uncached;
  add_header X-Cache $upstream_cache_status always;
}
location @uncached {
  ${toWebServers("$scheme")}
}
`;

/** Where requests are passed on. */
export const cacheLocation = `error_page 418 = @cache;
if ($is_cacheable) {
  return 418;
}
`;
