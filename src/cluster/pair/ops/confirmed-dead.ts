import { z } from "zod";
import { operation } from "../../../core/cluster/operation.ts";
import { includeScript, joinScripts, sh } from "../../../core/cluster/shell.ts";
import { findElements, parseElements } from "./facts/pacemaker-status.ts";
import { changePacemaker } from "./pacemaker.ts";

/** Whether a pair is still waiting for a node that is missing. */
const ConfirmedDead = z.strictObject({
  node: z.string().regex(/^[a-z]+\d+$/),
  /**
   * Whether the pair waits for the node: Pacemaker for it to be fenced, or a newly started Corosync for it to join
   * (`wait_for_all`).
   */
  awaited: z.boolean(),
});

/** Tells whether Corosync still waits for both nodes since it started (`wait_for_all`, votequorum(5)). */
const waitForAllStatus = sh`corosync-cmapctl -g runtime.votequorum.wait_for_all_status 2>/dev/null || true`;

/**
 * Confirms to Pacemaker, in place of the fence agent, that a node is off, and has Corosync go on without it, in the order of
 * `pcs quorum unblock`. If the node is not off, data can be lost.
 */
export const confirmedDead = operation({
  name: "node death",
  state: ConfirmedDead,
  key: ({ node }) => node,
  read: () => joinScripts([sh`crm_mon -1 --output-as=xml 2>/dev/null || true`, waitForAllStatus]),
  parse(output, wants) {
    const isWaitingForAll = /^runtime\.votequorum\.wait_for_all_status \(u8\) = 1$/m.test(output);
    const members = parseElements(output.replace(/^runtime\..*$/m, "")).flatMap((root) =>
      findElements(root, "nodes").flatMap(({ children }) => children),
    );
    return wants.map(({ node }) => {
      const member = members.find(({ attributes }) => attributes["name"] === node);
      if (member === undefined) return undefined;
      const { unclean, online } = member.attributes;
      return { node, awaited: unclean === "true" || (isWaitingForAll && online !== "true") };
    });
  },
  apply: ({ node }) => [
    changePacemaker(sh`stonith_admin --confirm ${node}
case $(${includeScript(waitForAllStatus)}) in *'= 1') corosync-cmapctl -s quorum.cancel_wait_for_all u8 1 ;; esac
# Both take a moment to believe it.
tries=0
while crm_mon -1 --output-as=xml | grep -q ${`<node name="${node}" .*unclean="true"`} || ! corosync-quorumtool -s | grep -q '^Quorate: *Yes'; do
  tries=$((tries + 1))
  if [ $tries -ge 30 ]; then echo 'The pair is still waiting for the node, or has no quorum. Check that it can reach the quorum server.' >&2; exit 1; fi
  sleep 1
done`),
  ],
});
