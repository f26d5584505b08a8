import { listArguments, parseBodySize, parseSeconds } from "./nginx-values.ts";
import type { Directives, NginxRole, NginxSettings } from "./own-settings.ts";
import {
  explainProtection,
  isAmong,
  listNames,
  toProblems,
  type ProtectedNames,
  type SettingProblem,
} from "./setting-names.ts";

const refusedEverywhere: ProtectedNames = {
  "nginx does not allow it as a line of its http block": listNames(`
    worker_* accept_mutex* multi_accept use user pid daemon master_process env load_module pcre_jit thread_pool
    timer_resolution events http server location upstream map geo split_clients types if limit_except listen server_name
    return rewrite set break try_files alias internal valid_referers stub_status *_pass keepalive ip_hash least_conn hash`),
  "it would collide with Nonet's own rate limits, and would count Nonet's health checks":
    listNames("limit_req* limit_conn*"),
  "Nonet's checks must reach the sites": listNames("auth_basic* auth_request* satisfy ssl_reject_handshake"),
  "a new node would not have that file or folder": listNames(`
    *_temp_path ssl_dhparam ssl_crl ssl_*_certificate ssl_*_file ssl_session_ticket_key`),
  "deploys and pauses must take effect at once": listNames("open_file_cache*"),
  "requests must reach the sites unchanged": listNames(`
    proxy_method proxy_set_body proxy_bind *_pass_request_* fastcgi_split_path_info merge_slashes`),
  "the page cache depends on it": listNames(`
    proxy_ignore_headers *_no_cache proxy_store* fastcgi_store* recursive_error_pages add_header_inherit`),
  "Nonet sizes it for the longest domains": listNames("server_names_hash_bucket_size map_hash_bucket_size"),
  "the queue in front of PHP and the choice of web servers depend on it": listNames(
    "lua_* *_by_lua* fastcgi_ignore_client_abort",
  ),
  "Nonet reads and shortens the logs": listNames("log_format"),
};

const belongsElsewhere: Readonly<Record<NginxRole, string>> = {
  lb: "files, PHP and error pages come from the web servers; move it to nginx.web",
  web: "visitors connect to the load balancers, which also serve cached pages; move it to nginx.lb",
};

const refusedByRole: Readonly<Record<NginxRole, ProtectedNames>> = {
  lb: { [belongsElsewhere.lb]: listNames("error_page dav_*") },
  web: {
    [belongsElsewhere.web]: listNames("allow deny ssl_*"),
    "only the load balancers know a visitor's scheme and port": listNames("absolute_redirect *_in_redirect"),
  },
};

const unusedModules = listNames("uwsgi_* scgi_* grpc_* memcached_* http3* quic_* mp4_* secure_link*");

const unusedByRole: Readonly<Record<NginxRole, readonly string[]>> = {
  lb: listNames("fastcgi_* index autoindex* gzip_static etag default_type"),
  web: listNames("http2* server_tokens proxy_hide_header proxy_cookie_* proxy_redirect"),
};

/** Why a directive is refused on a role, whatever its value; `undefined` if it is not. */
const explainRefusal = (role: NginxRole, name: string): string | undefined =>
  explainProtection(refusedEverywhere, name) ?? explainProtection(refusedByRole[role], name);

function explainUnused(role: NginxRole, name: string): string | undefined {
  if (isAmong(unusedModules, name)) return `${name} does nothing, because no request passes through that module`;
  return isAmong(unusedByRole[role], name) ? `${name} does nothing here, because ${belongsElsewhere[role]}` : undefined;
}

/** Why a directive is refused on a role or does nothing there, whatever its value. */
export const explainDirective = (role: NginxRole, name: string): string | undefined =>
  explainRefusal(role, name) ?? explainUnused(role, name);

/** Whether a line lets caches keep what a site has not allowed them to. It would apply to PHP's pages as well as to files. */
function widensCaching(name: string, line: string): boolean {
  const words = line.replaceAll(/["']/g, "").toLowerCase();
  if (name === "expires") return !/^(?:off$|epoch$|-)/.test(words);
  if (name.endsWith("_hide_header")) return ["cache-control", "expires", "vary", "set-cookie"].includes(words);
  return name === "add_header" && /^cache-control .*(?:public|max-?age=0*[1-9])/.test(words);
}

function explainValue(name: string, directives: Directives): string | undefined {
  const lines = listArguments(directives[name]);
  if (lines.length === 0) return "an empty list sets nothing; write a value, or remove the line";
  if (lines.some((line) => /^["']?x-nonet-/i.test(line))) return "headers that begin with X-Nonet- are Nonet's own";
  if (lines.some((line) => widensCaching(name, line)))
    return "it also applies to private pages, which caches could then show to other visitors; remove it, and let the site send its own headers";
  if (name === "error_page" && lines.some((line) => /(?:^| )50[24] /.test(line)))
    return "the load balancer relies on 502 and 504 to know when to prefer another web server; remove these codes";
  const denied = name === "allow" ? listArguments(directives["deny"]) : [];
  const both = lines.find((network) => denied.includes(network));
  return both && `${both} is denied as well; remove one of them`;
}

function explainIdleValue(role: NginxRole, name: string, directives: Directives): string | undefined {
  if (role === "lb" && name === "gzip" && listArguments(directives[name]).includes("off"))
    return "compression happens on the web servers; move it to nginx.web";
  if (name === "allow" && listArguments(directives["deny"]).length === 0)
    return "nginx allows everybody who is not denied; add deny: all";
  return undefined;
}

/** A limit of the web servers has no effect behind a lower one of the balancers. */
function findHiddenLimits({ lb = {}, web = {} }: NginxSettings): SettingProblem[] {
  const limits = [
    { name: "client_max_body_size", outer: parseBodySize(lb), inner: parseBodySize(web) },
    {
      name: "proxy_read_timeout",
      outer: parseSeconds(lb["proxy_read_timeout"]),
      inner: parseSeconds(web["fastcgi_read_timeout"]),
    },
  ];
  const message =
    "it overrides the higher limit in nginx.web; remove it, and the load balancers will use that higher limit";
  return limits
    .filter(({ outer = Infinity, inner = 0 }) => outer < inner)
    .map(({ name }) => ({ path: ["nginx", "lb", name], message, isHarmless: true }));
}

/** Directives that would have no effect on a visitor's request, or harm the cluster. */
export function findNginxProblems(settings: NginxSettings = {}): SettingProblem[] {
  const problems = (["lb", "web"] as const).flatMap((role) => {
    const directives = settings[role] ?? {};
    return Object.keys(directives).flatMap((name) =>
      toProblems(["nginx", role, name], {
        harm: explainRefusal(role, name) ?? explainValue(name, directives),
        noEffect: explainUnused(role, name) ?? explainIdleValue(role, name, directives),
      }),
    );
  });
  return [...problems, ...findHiddenLimits(settings)];
}
