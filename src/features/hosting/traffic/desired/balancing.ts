import { lastResortPort } from "../../../../cluster/firewall/desired/flows.ts";
import { balancerConfPath } from "../../../../cluster/balancer/ops/facts/nginx-upstreams.ts";
import { authority, trafficFolder } from "../../../../cluster/balancer/desired/forwarding.ts";
import { fileItem } from "../../../../cluster/machine/ops/file.ts";
import { nodesWith, type Cluster, type Node } from "../../../../core/cluster/cluster.ts";
import type { DesiredItem } from "../../../../core/cluster/operation.ts";
import { estimateMemoryGb, countSingleSiteWorkers } from "../../../../core/cluster/plan-size.ts";
import { webServerName } from "../../../../core/cluster/secrets.ts";
import { countWorkers, listServedSites } from "../../../../core/settings/served-site.ts";
import { toWebLocation } from "./hand-back.ts";
import { luaPath } from "./nginx-lua.ts";
import { staticFile } from "./rate-limits.ts";

/** Idle connections that a balancer keeps for each web server, because a new one costs a TLS handshake. */
const idleConnections = 128;

const renderServer = ({ name, privateIp }: Node): string => `    # ${name}
    server ${privateIp}:443;
    server ${privateIp}:${lastResortPort} backup;
`;

const healthChecksFile = `${trafficFolder}/health-checks`;

/** The pages that `health_check.lua` asks for. */
export function createHealthChecksItem({ blueprint }: Cluster): DesiredItem {
  const paths = new Map(blueprint.sites.map(({ name, check }) => [name, check]));
  const lines = listServedSites(blueprint).map(({ key, domains }) => `${key} ${domains[0]} ${paths.get(key) ?? "/"}\n`);
  return fileItem(healthChecksFile, lines.join(""));
}

const workersFile = `${trafficFolder}/workers`;

/** The pools that `workers.lua` gives out. */
export function createWorkersItem(cluster: Cluster): DesiredItem {
  const lines = listServedSites(cluster.blueprint).flatMap(({ key }) => {
    const hosted = cluster.blueprint.sites.find(({ name }) => name === key);
    const count = (plan: string) =>
      hosted === undefined ? countSingleSiteWorkers(estimateMemoryGb(plan) * 1024) : countWorkers(hosted, plan);
    return nodesWith(cluster, "web").map(({ name, type }) => `${key} ${name} ${count(type)}\n`);
  });
  return fileItem(workersFile, lines.join(""));
}

const attempts = 3;

/** Directives for the `http` block of a balancer. `balancer.lua` reads the list of servers, and chooses among them. */
export function renderUpstream(cluster: Cluster): string {
  const webs = nodesWith(cluster, "web");
  return `${luaPath}  lua_shared_dict ejections 2m;
  lua_shared_dict workers 8m;
  lua_shared_dict worker_claims 256k;
  lua_socket_log_errors off;
  lua_check_client_abort on;
  lua_ssl_trusted_certificate ${authority};
  init_by_lua_block {
    require("balancer").load("${balancerConfPath}")
    require("health_check").load("${healthChecksFile}")
    require("workers").load("${workersFile}")
    require("cache_fetcher")
    require("cache_lock")
  }
  init_worker_by_lua_block { require("balancer").start() }
  upstream web {
${webs.map(renderServer).join("")}    balancer_by_lua_block { require("balancer").choose() }
    keepalive ${idleConnections * webs.length};
    keepalive_requests 10000;
    # A drain waits for the last connection.
    keepalive_timeout 5s;
  }
  # For what may not be repeated once a web server has it.
  upstream web_once {
${"    server unix:/dev/null;\n".repeat(attempts)}    balancer_by_lua_block { require("balancer").choose_until_sent() }
    keepalive ${idleConnections * webs.length};
    keepalive_requests 10000;
    # What is sent to a machine that has just lost its power fails, so only a busy balancer keeps these connections.
    keepalive_timeout 1s;
  }
  proxy_next_upstream_tries ${attempts};
`;
}

/** Directives for the `http` block: the variables that `visit.lua` reads, and those that it sets. */
export const visitMaps = `map $request_method $is_unsafe {
  default 1;
  GET 0;
  HEAD 0;
}
map $uri $has_file_name {
  default 0;
  "~*${staticFile}" 1;
}
${["visit", "permit", "ticket", "queue_time"].map((name) => `map "" $${name} {\n  default "";\n}\n`).join("")}map "" $gate_of_leaving {
  default -;
}
`;

/** Directives for a `location` whose own header filter calls that of `balancer.lua`. */
export const followRequests = `# Lua can set only a variable that the configuration uses.
  set $visit $visit;
  access_by_lua_block { require("balancer").admit() }
  proxy_set_header X-Nonet-Permit $permit;
  proxy_set_header X-Nonet-Ticket $ticket;
  body_filter_by_lua_block { if ngx.arg[2] then require("balancer").read_end_of_body() end }
  log_by_lua_block { require("balancer").note_leaving() require("balancer").finish() }`;

const unanswered = "@unanswered";

/** For each `server` block: what becomes of a request that may change something, and has got no answer. See `tickets.ts`. */
export const unansweredLocation = `location ${unanswered} {
  content_by_lua_block { require("balancer").repeat_if_unseen("${toWebLocation}", "${webServerName}") }
  header_filter_by_lua_block { require("balancer").read_header() }
  log_by_lua_block { require("balancer").finish() }
}
`;

/** Directives for each other `location` that passes requests on. They come last, because only the last `if` that holds counts. */
export const followVisitors = `${followRequests}
  header_filter_by_lua_block { require("balancer").read_header() }
  if ($is_unsafe) {
    proxy_pass https://web_once;
    error_page 502 = ${unanswered};
    header_filter_by_lua_block { require("balancer").read_header() require("cache_freshness").read_header() }
  }`;

/** For the server that only the node itself can reach. */
export const ejectionsLocation = `    location = /ejections {
      content_by_lua_block { require("balancer").print_ejections() }
    }
`;
