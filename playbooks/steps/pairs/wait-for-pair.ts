import { nodesWith, type Cluster, type PairRole } from "../../../src/core/cluster.ts";
import type { Run, PlanContext } from "../../../src/core/playbook.ts";
import { drbdState } from "../../../src/ops/facts/drbd.ts";
import { pairStatus } from "../../../src/ops/facts/pacemaker-status.ts";
import { pairNotReady } from "../../../src/checks/pairs.ts";
import { addressNotReady, drbdNotReady } from "../../../src/checks/readiness.ts";
import { waitForCheck } from "../wait-until-true.ts";
import { readNode } from "../../../src/checks/collect/query-node.ts";

/** Waits until both nodes of a pair are online, whatever the state of their disks. */
export async function waitForMembership(run: Run, cluster: Cluster, role: PairRole): Promise<void> {
  await waitForPairState(run, `members ${role}`, role, "Both nodes are online", async (context) => {
    const views = await Promise.all(
      nodesWith(cluster, role).map(async (node) => {
        const [status] = await readNode(context, cluster, node, [pairStatus]);
        return pairNotReady(cluster, node, role, status);
      }),
    );
    return views.find((reason) => reason !== undefined);
  });
}

/** Waits until both nodes of a pair are online, and the disks of the storage pair are connected. */
export async function waitForPair(run: Run, cluster: Cluster, role: PairRole): Promise<void> {
  await waitForPairState(run, `online ${role}`, role, "Both nodes are online", async (context) => {
    const waiting = await Promise.all(
      nodesWith(cluster, role).map(async (node) => {
        const [status, disk] = await readNode(context, cluster, node, [pairStatus, drbdState]);
        return pairNotReady(cluster, node, role, status) ?? (role === "nfs" ? drbdNotReady(disk) : undefined);
      }),
    );
    return waiting.find((reason) => reason !== undefined);
  });
}

/** Waits until a node of a pair has the floating address. */
export async function waitForPairService(run: Run, cluster: Cluster, role: PairRole): Promise<void> {
  await waitForPairState(run, `serves ${role}`, role, "The floating address is up", async (context) => {
    const [node] = nodesWith(cluster, role);
    if (node === undefined) return "there is no such node";
    const [status] = await readNode(context, cluster, node, [pairStatus]);
    return addressNotReady(status);
  });
}

/** Repeats `look` until it returns no reason to wait. */
async function waitForPairState(
  run: Run,
  name: string,
  role: PairRole,
  title: string,
  look: (context: PlanContext) => Promise<string | undefined>,
): Promise<void> {
  await waitForCheck(
    run,
    { name, title: `${role}: ${title.toLowerCase()}` },
    async (context) => {
      const reason = await look(context);
      return { ok: reason === undefined, sentence: `${reason ?? title}.` };
    },
    (sentence) => ({
      code: "not_settled",
      message: `The ${role} pair did not become ready: ${sentence}`,
      state: "All changes so far are kept.",
      hint: `Check crm_mon on ${role}1 and ${role}2, then run the same command again; it continues here.`,
    }),
  );
}
