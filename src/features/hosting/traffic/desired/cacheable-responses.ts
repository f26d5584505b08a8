/**
 * Rules for the responses that the page cache may store. Each map lists what is known to be safe, and refuses the rest.
 *
 * nginx 1.22 (Debian 12) shows only the first line of a repeated header, except for `Cache-Control`, and its cache
 * obeys only the last line of `Vary`. It cannot tell one line from several, so it stores no page with a site's `Vary`.
 */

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
# s-maxage overrides max-age, which overrides Expires (RFC 9111, 4.2.1).
map $sent_http_cache_control $lifetime {
  default unstated;
  "~*s-maxage=(?!${fiveOrMore})" short;
  "~*^(?=.*-revalidate(?!=)).*s-maxage=(?!${sixHundredOrMore})" short;
  "~*s-maxage=" long;
  "~*max-age=(?!${fiveOrMore})" short;
  "~*^(?=.*-revalidate(?!=)).*max-age=(?!${sixHundredOrMore})" short;
  "~*max-age=" long;
  "~*-revalidate(?!=)" short;
}
# A map cannot compare dates, so Expires alone counts as expired.
map "$lifetime $upstream_http_expires" $has_long_lifetime {
  default 0;
  "unstated " 1;
  "~^long " 1;
}
# Web servers add Vary for compression, which is in the cache key. They say when the site has sent none of its own.
map "$sees_all_lines $upstream_http_x_nonet_vary:$upstream_http_vary" $has_known_vary {
  default 0;
  "~^\d [a-z, ]*:$" 1;
  "~^0 none:Accept-Encoding$" 1;
  "~*^1 [a-z, ]*:[a-z0-9, -]{1,${maxVaryLength}}$" 1;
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
map "$upstream_http_set_cookie|$upstream_http_age|$upstream_http_x_accel_expires" $has_no_other_objection {
  default 0;
  "~^\|0?\|(?:${fiveOrMore})?$" 1;
}
map "${conditions.join("")}" $is_storable {
  default 0;
  "~^1+$" 1;
}
`;

/** Directives for the `http` block of a web server, which tell the balancers what they could not see otherwise. */
export const cacheHints = `  map $upstream_http_vary $vary_of_site {
    default "";
    "" none;
  }
  fastcgi_pass_header X-Accel-Expires;
  proxy_pass_header X-Accel-Expires;
`;

/** Directive for each site of a web server. A `server` block with an `add_header` inherits none from `http`. */
export const varyHint = "    add_header X-Nonet-Vary $vary_of_site always;\n";
