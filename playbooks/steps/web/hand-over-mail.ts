import { bootId } from "../../../src/cluster/machine/ops/reboot.ts";
import { readFact, convergeNode } from "../../../src/cluster/observation/query-node.ts";
import { unlessUnreachable } from "./ask-web-server.ts";
import { handedOverMail } from "../../../src/features/hosting/mail/ops/mail.ts";
import { desiredItem } from "../../../src/core/cluster/operation.ts";
import type { Cluster, Node } from "../../../src/core/cluster/cluster.ts";
import { type Run, nodeStep } from "../../../src/core/run/playbook.ts";
import { minuteMs } from "../../../src/core/util/time-units.ts";

const deadlineMs = 30 * minuteMs;

/**
 * Moves the mail queue of a web server that is about to lose its disk to the shared storage, from where the other web
 * servers send it. If the web server is unreachable, its queue is lost.
 */
export async function handOverMail(run: Run, cluster: Cluster, node: Node): Promise<void> {
  if (node.role !== "web" || cluster.blueprint.mail === undefined) return;

  await run.step(nodeStep(node, "mail", "Hand over the mail queue"), async (context) => {
    // Reachability is tested separately: once the handover has begun, any failure must stop the run, so that the disk
    // is kept.
    const probe = await unlessUnreachable(context, () => readFact(context, cluster, node, bootId));
    if (!probe.known) return { sentence: `Mails that wait there are lost, because it does not answer: ${probe.why}` };

    await convergeNode(context, cluster, node, desiredItem(handedOverMail, { isLeft: true }), deadlineMs);
    return { sentence: "Its mails are on the storage, from where another web server sends them.", changed: 1 };
  });
}
