import { lastResortPort } from "../../../../cluster/desired/flows.ts";
import { balancerConfPath } from "../../../../cluster/ops/facts/nginx-upstreams.ts";
import type { Node } from "../../../../core/cluster/cluster.ts";
import { luaPath } from "./nginx-lua.ts";

/** Idle connections that a balancer keeps for each web server, because a new one costs a TLS handshake. */
const idleConnections = 128;

const renderServer = ({ name, privateIp }: Node): string => `    # ${name}
    server ${privateIp}:443;
    server ${privateIp}:${lastResortPort} backup;
`;

/** Directives for the `http` block of a balancer. `balancer.lua` reads the list of servers, and chooses among them. */
export const renderUpstream = (webs: readonly Node[]): string => `${luaPath}  lua_shared_dict ejections 2m;
  lua_socket_log_errors off;
  init_by_lua_block {
    require("balancer").load("${balancerConfPath}")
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
  proxy_next_upstream_tries 3;
`;

/** Directives for a `location` whose own header filter calls that of `balancer.lua`. */
export const watchBodies = `body_filter_by_lua_block { if ngx.arg[2] then require("balancer").read_end_of_body() end }
  log_by_lua_block { require("balancer").finish() }`;

/** Directives for each other `location` that passes requests to `upstream web`. */
export const watchAnswers = `header_filter_by_lua_block { require("balancer").read_header() }
  ${watchBodies}`;

/** For the server that only the node itself can reach. */
export const ejectionsLocation = `    location = /ejections {
      content_by_lua_block { require("balancer").print_ejections() }
    }
`;
