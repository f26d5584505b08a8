import { requestsPerSite } from "../../../../cluster/desired/nginx.ts";
import { jetpackNetworks } from "./published-networks.ts";

const genericCrawler = String.raw`[\w-]{0,30}(?:bot|spider|crawler)`;
const knownCrawlers = "meta-external[a-z]+|facebookexternalhit|ChatGPT-User|GoogleOther|Scrapy|Slurp";
/** Crawlers are recognized by their user agent, because each uses many addresses. CUBOT is a maker of phones. */
const crawlerName = String.raw`(?<![\w-])(?!cubot)(?<named>${genericCrawler}|${knownCrawlers})(?:[/;)-]|$)`;
const staticFile = String.raw`\.(?:css|m?js|png|jpe?g|gif|webp|avif|svg|ico|woff2?|ttf)$`;

/** After that long, even the strictest limit, ten requests a minute, lets another request through. */
const retryAfterSeconds = 6;

/** Directives for the `http` block. A request counts against a limit if its key for that limit is not empty. */
export const limitsHttp = String.raw`map $http_user_agent $crawler {
  default "";
  "~*${crawlerName}" $named;
}
map "$request_method $request_uri" $is_robots_txt {
  default 0;
  "~^(?:GET|HEAD) /robots\.txt$" 1;
}
geo $visitor_address $is_jetpack_network {
  default 0;
${jetpackNetworks.map((network) => `  ${network} 1;\n`).join("")}}
map "$arg_for $uri" $claims_jetpack {
  default 0;
  "~^jetpack (?:(?!\.php/).)*/xmlrpc\.php$" 1;
}
map "$own$is_jetpack_network$claims_jetpack $request_method $uri" $login_client {
  default "";
  "~^011 " "";
  "~*^0\d\d POST .*/(?:wp-login|xmlrpc)\.php(?:/|$)" "$site $visitor_address";
}
map $claims_jetpack $password_client {
  default $login_client;
  1 "";
}
map "$own$is_robots_txt$request_method $crawler $uri" $crawling_client {
  default "";
  "~*${staticFile}" "";
  "~^00(?:GET|HEAD) \S" "$site $crawler";
}
# Gates set this one.
map "" $throttled_client {
  default "";
}
# There is no limit for all who share an address: that would hit offices and mobile networks.
limit_req_zone $login_client zone=logins:4m rate=10r/m;
# Anybody can claim to be Jetpack, so that claim earns a longer burst, but no higher rate.
limit_req_zone $password_client zone=passwords:4m rate=10r/m;
# The first logins of a flood would take all workers at once, so they wait for their turn.
limit_req_zone $login_client zone=login_turns:4m rate=5r/s;
limit_req_zone $crawling_client zone=crawlers:1m rate=1r/s;
limit_req_zone $throttled_client zone=throttled:1m rate=10r/m;
# Refused by this server, or by the one behind the cache.
map "$limit_req_status $status $upstream_http_x_nonet_refused" $refused {
  default "";
  "~^REJECTED | 429 REJECTED$" REJECTED;
}
limit_conn_zone "$site $pid" zone=sites:1m;
map $limit_conn_status $is_over_share {
  default "";
  REJECTED 1;
}
map $limit_req_status$is_over_share $retry_after {
  default "";
  "~^REJECTED|1$" ${retryAfterSeconds};
}
`;

/** Directives for each `location` whose requests reach the web servers. The cache has none of them before it. */
export const applyLimits = `limit_req zone=logins burst=60 nodelay;
  limit_req zone=passwords burst=20 nodelay;
  limit_req zone=login_turns burst=61;
  limit_req zone=crawlers burst=20 nodelay;
  limit_req zone=throttled burst=5 nodelay;
  limit_req_status 429;
  limit_req_log_level info;
  limit_conn sites ${requestsPerSite};
  limit_conn_log_level info;
  add_header X-Nonet-Busy $is_over_share always;
  add_header Retry-After $retry_after always;`;

/** Directives that send the keys of a request's limits through the cache. Without `isCounted` it has none. */
export const sendLimitKeys = (isCounted: boolean): string =>
  `proxy_set_header X-Nonet-Crawler ${isCounted ? "$crawling_client" : '""'};
  proxy_set_header X-Nonet-Throttled ${isCounted ? "$throttled_client" : '""'};
  proxy_hide_header X-Nonet-Refused;`;

/** Directives for the `location` behind the cache. A refresh is free, because its visitor got the stored page. */
export const limitCacheMisses = `set $crawling_client $http_x_nonet_crawler;
    set $throttled_client $http_x_nonet_throttled;
    if ($http_x_nonet_cache = REFRESH) {
      set $crawling_client "";
      set $throttled_client "";
    }
    ${applyLimits.replaceAll("\n", "\n  ")}
    add_header X-Nonet-Refused $refused always;
    proxy_set_header X-Nonet-Crawler "";
    proxy_set_header X-Nonet-Throttled "";`;
