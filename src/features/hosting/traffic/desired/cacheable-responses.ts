import { varyProbeRequest } from "./cache-hints.ts";

/**
 * Rules for the responses that the page cache may store. Each map lists what is known to be safe, and refuses the rest.
 *
 * nginx 1.22 (Debian 12) shows only the first line of a repeated header, except for `Cache-Control`, and its cache
 * obeys only the last line of `Vary`. It cannot tell one line from several, so it stores no page with a site's `Vary`.
 *
 * No variable of nginx tells an empty header from an absent one. So where a header looks absent, a probe is added as a
 * further line. If the probe is then all that nginx shows of that header, no empty line stands before it.
 */

const expiresProbe = "nonet-absent";

/** At least the five seconds for which the cache calls a page fresh. */
const fiveOrMore = String.raw`0*(?:[5-9]|[1-9]\d+)\b`;
/** At least the ten minutes for which the cache keeps a stale page. */
const sixHundredOrMore = String.raw`0*(?:[6-9]\d\d|[1-9]\d{3,})\b`;

const harmlessDirectives = [
  "public|immutable|no-transform|must-revalidate|proxy-revalidate",
  String.raw`(?:max-age|s-maxage|stale-while-revalidate|stale-if-error)=\d+`,
].join("|");

/** Longest `Vary` that nginx stores (NGX_HTTP_CACHE_VARY_LEN). */
const maxVaryLength = 128;

const conditions = [
  "$has_storable_status",
  "$has_known_directives",
  "$has_long_lifetime",
  "$has_known_vary",
  "$has_known_pragma",
  "$has_public_type",
  "$has_no_cookie",
  "$has_no_other_objection",
];

/** Maps that set `$is_storable` in the server that talks to the web servers. */
export const responseRules = String.raw`
map $nginx_version $sees_all_lines {
  default 1;
  "~^1\.22\." 0;
}
map "$status $sent_http_content_length" $has_storable_status {
  default 0;
  "~^(?:200|404) \d{0,7}$" 1;
}
map $sent_http_cache_control $has_known_directives {
  default 0;
  "" 1;
  "~*^[, ]*(?:(?:${harmlessDirectives}) *(?:,[, ]*|$))*$" 1;
}
# s-maxage overrides max-age, which overrides Expires (RFC 9111, 4.2.1). It also forbids stale pages (5.2.2.10).
map $sent_http_cache_control $lifetime {
  default unstated;
  "~*s-maxage=(?!${sixHundredOrMore})" short;
  "~*s-maxage=" long;
  "~*max-age=(?!${fiveOrMore})" short;
  "~*^(?=.*-revalidate(?!=)).*max-age=(?!${sixHundredOrMore})" short;
  "~*max-age=" long;
  "~*-revalidate(?!=)" short;
}
# A map cannot compare dates, so Expires alone counts as expired.
map "$lifetime $sent_http_expires" $has_long_lifetime {
  default 0;
  "unstated ${expiresProbe}" 1;
  "~^long " 1;
}
map $upstream_http_expires $expires_probe {
  default "";
  "" ${expiresProbe};
}
# An empty Expires is an invalid date, and means the same as 0 (RFC 9111, 5.3).
map $upstream_http_expires $expires_of_site {
  default $upstream_http_expires;
  "" 0;
  ${expiresProbe} "";
}
# Web servers add Vary for compression, which is in the cache key. They say whether the site has sent its own. One that
# does not say it is of an earlier version, and also withholds X-Accel-Expires.
map "$sees_all_lines $upstream_http_x_nonet_vary:$upstream_http_vary" $has_known_vary {
  default 0;
  "~^0 none:(?:Accept-Encoding)?$" 1;
  "~*^1 [a-z, ]+:[a-z0-9, -]{0,${maxVaryLength}}$" 1;
}
map $sees_all_lines $vary_probe_request {
  default "";
  0 ${varyProbeRequest};
}
# The cache refuses every response with Set-Cookie. After a refresh, it would then keep the old page for ever.
map "$http_x_nonet_cache $upstream_http_set_cookie" $cookie_probe {
  default "";
  "REFRESH " probe;
}
map "$cookie_probe|$sent_http_set_cookie" $has_no_cookie {
  default 0;
  "|" 1;
  "probe|probe" 1;
}
map "$sees_all_lines $upstream_http_pragma" $has_known_pragma {
  default 0;
  "~^\d $" 1;
  "~*^1 (?:public|cache)$" 1;
}
# Programs name their user in headers that no list can know, and get JSON or XML.
map "$sent_http_cache_control|$upstream_http_content_type|$sent_http_content_type" $has_public_type {
  default 1;
  "~*^[^|]*public" 1;
  "~*\|(?!image/svg\+xml)[^;|]*(?:json|xml)" 0;
}
map "$upstream_http_age|$upstream_http_x_accel_expires" $has_no_other_objection {
  default 0;
  "~^0?\|(?:${fiveOrMore})?$" 1;
}
map "${conditions.join("")}" $is_storable {
  default 0;
  "~^1+$" 1;
}
`;

/** Directives that add the probes. They must precede the first use of `$is_storable`. */
export const addProbes = `add_header Expires $expires_probe always;
    add_header Set-Cookie $cookie_probe always;`;

/** Directives for the next server, which keep the probe for `Expires` from visitors. */
export const removeExpiresProbe = `proxy_hide_header Expires;
    add_header Expires $expires_of_site always;`;
