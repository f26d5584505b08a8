import { expect, test } from "vitest";
import { findFencingProblems } from "#cluster/pair/checks/pairs.ts";
import { pairStatus, type PairStatus } from "#cluster/pair/ops/facts/pacemaker-status.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";

const failed = { target: "nfs2", action: "reboot", status: "failed", at: "2026-12-28 12:16:31.842059Z" };

test.each([
  ["is over after a later success", "nfs2", "12:19:48", []],
  ["counts after an earlier success", "nfs2", "12:11:11", ["fencing failed nfs2"]],
  ["counts after a success against the other node", "nfs1", "12:19:48", ["fencing failed nfs2"]],
])("a failed fencing %s", (_name, target, time, problems) => {
  const status: PairStatus = {
    quorate: true,
    online: {},
    aside: [],
    running: {},
    promotable: [],
    broken: [],
    failures: [],
    fencing: true,
    maintenance: false,
    fenced: [{ target, action: "reboot", status: "success", at: `2026-12-28 ${time}.145245Z` }, failed],
  };
  expect(findFencingProblems(aCluster(), "nfs", status).map(({ subject }) => subject?.key)).toEqual(problems);
});

test.each([
  ['online="true" unclean="false"', 0],
  ['online="true" unclean="true"', 1],
  ['online="false" unclean="true"', 1],
])("a failed fencing of a node that is %s counts %i times", (state, count) => {
  const { fenced } = pairStatus.parse(`<pacemaker-result><summary><current_dc/><cluster_options/></summary>
<nodes><node name="db1" ${state}/></nodes>
<fence_history><fence_event action="reboot" target="db1" status="failed"/></fence_history><status code="0"/></pacemaker-result>`);
  expect(fenced).toHaveLength(count);
});
