import type { Metrics } from "./metrics.ts";

/** A connection (`failed`: the code of its error, else `null`) or a script on a node. */
type RoundTrip = Readonly<{ kind: "connect" | "run"; milliseconds: number; failed: string | null }>;

export type IoMetrics = ReturnType<typeof createIoMetrics>;

/** Counts what goes in and out: to nodes, Linode and chat, and people's requests. */
export function createIoMetrics({ counter, histogram }: Metrics) {
  const tripBuckets = [0.005, 0.02, 0.1, 0.5, 1, 5, 10, 60, 600];
  const tripHelp = "Time to connect to nodes and run scripts.";
  const trips = histogram("nonet_ssh_round_trip_seconds", tripHelp, tripBuckets, "kind");
  const failures = counter("nonet_ssh_connect_failures_total", "Failed connections to nodes, by error.", "code");
  for (const code of ["unreachable", "ssh_denied", "host_key_changed"]) failures.inc({ code }, 0);
  const statusHelp = "status is a class such as 2xx, 429, or none without a response";
  const calls = counter("nonet_linode_calls_total", `Requests to the Linode API; ${statusHelp}.`, "method", "status");
  const fateHelp = "fate is gone for permanent errors and again for a retry";
  const undelivered = counter("nonet_chat_failures_total", `Undelivered chat messages; ${fateHelp}.`, "chat", "fate");
  const requests = counter("nonet_requests_total", "Requests from people; result is ok or the error.", "result");
  const limits = counter("nonet_chat_rate_limits_total", "Chat responses that limit the rate (429).", "chat");
  return {
    roundTrip: ({ kind, milliseconds, failed }: RoundTrip) => {
      if (failed === null) trips.observe({ kind }, milliseconds / 1000);
      else failures.inc({ code: failed });
    },
    /** `status`: HTTP status, `null` without a response. */
    linodeCall: ({ method, status }: Readonly<{ method: string; status: number | null }>) =>
      calls.inc({ method, status: statusClass(status) }),
    /** A message could not be delivered to a chat (`slack`). It is retried unless the error is permanent (`gone`). */
    chatFailure: (chat: string, gone: boolean) => undelivered.inc({ chat, fate: gone ? "gone" : "again" }),
    /** The result of a request: `ok`, or the code of its error. */
    request: (result: string) => requests.inc({ result }),
    /** A chat (`slack`) limited the rate of requests. */
    rateLimit: (chat: string) => limits.inc({ chat }),
  };
}

function statusClass(status: number | null): string {
  if (status === null) return "none";
  return status === 429 ? "429" : `${Math.floor(status / 100)}xx`;
}
