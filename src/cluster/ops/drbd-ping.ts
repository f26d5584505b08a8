import { z } from "zod";
import { runScript, sh } from "../../core/cluster/shell.ts";
import { lineOperation } from "./operation-helpers.ts";

const DrbdPing = z.strictObject({
  resource: z.string().regex(/^[a-z][a-z0-9]*$/),
  intervalSeconds: z.int(),
  timeoutTenths: z.int(),
});

/** How soon a running DRBD misses its peer. Without a connection there is nothing to change: the next one reads the configuration. */
export const drbdPing = lineOperation({
  name: "disk ping",
  isConfiguration: true,
  state: DrbdPing,
  key: ({ resource }) => resource,
  read: ({
    resource,
  }) => sh`drbdsetup show --show-defaults ${resource} 2>/dev/null | awk '/ping-/ { printf "%s=%d ", $1, $2 }'
echo end`,
  parse: (want, line = "") => ({
    resource: want.resource,
    intervalSeconds: Number(/ping-int=(\d+)/.exec(line)?.[1] ?? want.intervalSeconds),
    timeoutTenths: Number(/ping-timeout=(\d+)/.exec(line)?.[1] ?? want.timeoutTenths),
  }),
  apply: ({ resource, intervalSeconds, timeoutTenths }) => [
    runScript(sh`drbdadm net-options --ping-int=${intervalSeconds} --ping-timeout=${timeoutTenths} ${resource}`),
  ],
});
