import { z } from "zod";
import { desiredItem, type DesiredItem } from "../../../core/cluster/operation.ts";
import { runScript, sh } from "../../../core/cluster/shell.ts";
import { lineOperation } from "../../../core/cluster/operation-helpers.ts";

/** Asking takes 30 ms, so each run of Corosync is asked once. */
const checkedStamp = "/run/nonet/majority-quorum";

/**
 * Whether the Corosync that runs has `wait_for_all`, as earlier versions set it up. It reads that option only when it starts, and
 * takes Pacemaker and the quorum device through its restart.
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

/** A running Corosync that has quorum with any two of the three votes. @param services what Pacemaker runs on the node */
export const majorityQuorum = (services: readonly string[]): DesiredItem =>
  desiredItem(corosyncQuorum, { services: [...services], waitsForAll: false });
