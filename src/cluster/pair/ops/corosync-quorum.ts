import { z } from "zod";
import { desiredItem, type DesiredItem } from "../../../core/cluster/operation.ts";
import { runScript, sh } from "../../../core/cluster/shell.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";

/**
 * A stamp file that is newer than Corosync's pid file once that process is known to run without `wait_for_all`. It
 * saves repeating a query that takes 30 ms.
 */
const checkedStamp = "/run/nonet/majority-quorum";

/**
 * Restarts a Corosync that still runs with `wait_for_all`, which earlier versions of Nonet configured. Corosync reads
 * that option only when it starts, and its restart also restarts Pacemaker and the quorum device.
 */
export const corosyncQuorum = lineOperation({
  name: "corosync",
  isConfiguration: true,
  state: z.strictObject({ waitsForAll: z.boolean(), services: z.array(z.string()) }),
  key: ({ services }) => ["corosync.service", "pacemaker.service", ...services].join(", "),
  read: () => sh`if [ ${checkedStamp} -nt /run/corosync.pid ]; then echo 0; else
  case $(corosync-quorumtool -s 2>/dev/null) in
    *WaitForAll*) echo 1 ;;
    *Flags:*) echo 0; touch ${checkedStamp} 2>/dev/null || true ;;
    *) echo 0 ;;
  esac
fi`,
  parse: (want, line) => ({ ...want, waitsForAll: line === "1" }),
  diff: (have) =>
    have?.waitsForAll === false ? [] : [{ field: "configuration", have: "waits for all votes", want: "restart" }],
  disruption: () => "outage",
  apply: () => [
    runScript(sh`set -eu
systemctl restart corosync
systemctl start corosync-qdevice pacemaker
for _ in $(seq 120); do
  ! crm_mon -1 --output-as=xml 2>/dev/null | grep -q "<node name=\"$(uname -n)\" .*online=\"true\"" || exit 0
  sleep 0.5
done
echo 'The node has not returned to its pair after the restart of Corosync.' >&2
exit 1`),
  ],
});

/**
 * The desired state in which the running Corosync has quorum with any two of the three votes.
 * @param services the systemd units that Pacemaker runs on the node, which a restart of Corosync interrupts
 */
export const majorityQuorum = (services: readonly string[]): DesiredItem =>
  desiredItem(corosyncQuorum, { services: [...services], waitsForAll: false });
