/**
 * A web server that reloads closes its idle connections, perhaps just as a balancer sends a request on one. To the balancer,
 * that looks the same as a failure in the middle of the request, so it may not repeat a `POST`. `keepalive_min_timeout`
 * would keep such connections open, but needs nginx 1.27.4.
 *
 * So each request that may change something carries a ticket, which the web server notes on arrival. A balancer that gets no
 * answer asks that web server to withdraw the ticket, and repeats the request only if it confirms that the ticket has not come.
 */

/** Directives for the `http` block of a web server. */
export const ticketsHttp = `  lua_shared_dict tickets 16m;
  init_worker_by_lua_block { require("tickets").start() }
  map "" $is_withdrawn {
    default "";
  }
`;

/** The first directives of each `server` block that takes a site's requests from the balancers. */
export const noteTicket = `    if ($http_x_nonet_ticket) {
      set_by_lua_block $is_withdrawn { return require("tickets").note() }
    }
    if ($is_withdrawn) {
      return 410;
    }
`;

/** For a web server's default `server` block. */
export const withdrawalLocation = `    location = /.nonet/withdraw {
      access_log off;
      content_by_lua_block { require("tickets").withdraw() }
    }
`;
