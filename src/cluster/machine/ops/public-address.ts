import { z } from "zod";
import { readShellFunctions } from "../../../core/cluster/node-program.ts";
import { operation } from "../../../core/cluster/operation.ts";
import { includeScript, runScript, sh } from "../../../core/cluster/shell.ts";

const PublicAddress = z.strictObject({
  address: z.cidrv4(),
  gateway: z.ipv4(),
  /** It belongs on `lo` of the active balancer. */
  floatingAddress: z.ipv4(),
  usesDhcp: z.boolean(),
  hasFloatingAddress: z.boolean(),
});

const functions = readShellFunctions("cluster/machine/programs/set_static_address.sh");

/**
 * A node's own address on `eth0`, whatever its first boot has left there. A lease ends, or changes to the floating address.
 * Network Helper gives that one to a rebuilt lb1, and the answers to all that lb1 sends from it go to lb2.
 */
export const publicAddress = operation({
  name: "public address",
  isConfiguration: true,
  state: PublicAddress,
  key: () => "eth0",
  read: () => sh`ip -o -4 address show dev eth0`,
  parse: (output, wants) =>
    wants.map((want) => ({
      ...want,
      usesDhcp: output.includes(" dynamic "),
      hasFloatingAddress: output.includes(` inet ${want.floatingAddress}/`),
    })),
  apply: ({ address, gateway, floatingAddress }) => [
    runScript(sh`set -eu
${includeScript(functions)}
set_static_address ${address} ${gateway} ${floatingAddress}`),
  ],
});
