import { OpsError } from "#core/util/errors.ts";
import { minuteMs } from "#core/util/time-units.ts";

export const maxRequestBytes = 16 * 1024;
export const requestsPerMinute = 60;
export const callsAtOnce = 4;

/** The limits of each agent, in this process. Those of its runs are the engine's. */
export interface RequestLimits {
  /** Counts requests. Returns 0 if they are within the limit, and else the seconds until the count begins anew. */
  count(agent: string, requests: number): number;
  /** Runs a call of a tool. @throws OpsError `agent_limit` if too many are under way. */
  run<T>(agent: string, call: () => Promise<T>): Promise<T>;
}

/** `monotonic` returns milliseconds by a clock that never jumps. */
export function createRequestLimits(monotonic: () => number): RequestLimits {
  const windows = new Map<string, { readonly endsAt: number; requests: number }>();
  const underWay = new Map<string, number>();
  const addCalls = (agent: string, calls: number) => underWay.set(agent, (underWay.get(agent) ?? 0) + calls);
  return {
    count(agent, requests) {
      const at = monotonic();
      const known = windows.get(agent);
      const window = known !== undefined && at < known.endsAt ? known : { endsAt: at + minuteMs, requests: 0 };
      windows.set(agent, window);
      window.requests += requests;
      return window.requests <= requestsPerMinute ? 0 : Math.ceil((window.endsAt - at) / 1000);
    },
    async run(agent, call) {
      if ((underWay.get(agent) ?? 0) >= callsAtOnce) {
        const message = `${agent} has ${callsAtOnce} calls in progress, which is the limit for an agent.`;
        throw new OpsError({
          code: "agent_limit",
          message,
          state: "Nothing was started.",
          hint: "Try again when one of them has finished.",
        });
      }
      addCalls(agent, 1);
      return call().finally(() => addCalls(agent, -1));
    },
  };
}
