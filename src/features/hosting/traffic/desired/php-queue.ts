import { contentPath } from "../../../../cluster/desired/content.ts";
import { webUser } from "../../../../cluster/desired/nginx.ts";
import { fileItem } from "../../../../cluster/ops/file.ts";
import { luaPath } from "./nginx-lua.ts";

const probeFile = `${contentPath}/.nonet-probe`;

/** An empty file, by which web servers tell a storage failover from overload. */
export const storageProbeItem = fileItem(probeFile, "", { owner: webUser, mode: "0600" });

/** Directive for the main context of a web server. */
export const queueMain = "thread_pool storage threads=1;\n";

/** Directives for its `http` block. */
export const queueHttp = `${luaPath}  lua_shared_dict php_pools 4m;
  init_by_lua_block { require("php_queue") require("site_rules") }
  init_worker_by_lua_block { require("php_queue").start("${probeFile}") }
  log_by_lua_block { require("php_queue").leave() }
  # The queue sets this one.
  map "" $held_pool {
    default "";
  }
`;

/** Directives for a site's `server` block. A download that PHP has handed to nginx by `X-Accel-Redirect` needs no worker. */
export const leaveQueue = `    if ($held_pool) {
      set_by_lua_block $held_pool { require("php_queue").leave() }
    }
`;

/** Directives for the `location` that runs scripts. @param poolFile has the pool's `pm.max_children` */
export const enterQueue = (poolFile: string): string => `      set $php_pool ${poolFile};
      access_by_lua_block { require("php_queue").enter() }
      # PHP goes on when a visitor leaves, so its worker is not free yet.
      fastcgi_ignore_client_abort on;
`;
