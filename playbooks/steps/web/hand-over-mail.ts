import { bootId } from "#cluster/machine/ops/reboot.ts";
import { convergeNode, queryFact, readFact } from "#cluster/observation/query-node.ts";
import { unlessUnreachable } from "./ask-web-server.ts";
import { handedOverMail } from "#features/hosting/mail/ops/mail.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { Loss } from "#core/run/loss.ts";
import { OpsError } from "#core/util/errors.ts";
import { type PlanContext, type Run, nodeStep } from "#core/run/playbook.ts";
import { minuteMs } from "#core/util/time-units.ts";

const deadlineMs = 30 * minuteMs;

/** The web servers among these nodes, if the cluster sends mail. */
export const listMailSenders = ({ blueprint }: Cluster, nodes: readonly Node[]): Node[] =>
  blueprint.mail === undefined ? [] : nodes.filter(({ role }) => role === "web");

/** For a plan: the queues of the web servers that do not answer, and so cannot hand them over. */
export async function listMailLosses(context: PlanContext, cluster: Cluster, nodes: readonly Node[]): Promise<Loss[]> {
  const losses = listMailSenders(cluster, nodes).map(async (node): Promise<Loss[]> => {
    const { known } = await queryFact(context, cluster, node, bootId);
    return known ? [] : [{ kind: "mail", onlyOn: node.name, isPossible: true }];
  });
  return (await Promise.all(losses)).flat();
}

/** Whether the plan of a run allows that. One without a list of losses has promised nothing. */
export const mayLoseMail = ({ coverage }: Run, { name }: Node): boolean =>
  coverage?.plan?.losses?.some((loss) => loss.kind === "mail" && (loss.onlyOn ?? name) === name) ?? true;

/**
 * Moves the mail queue of a web server that is about to lose its disk to the shared storage, from where the other web
 * servers send it.
 * @throws OpsError `mail_not_saved` if the web server is unreachable, unless the plan has declared its queue as lost
 */
export async function handOverMail(run: Run, cluster: Cluster, node: Node): Promise<void> {
  if (listMailSenders(cluster, [node]).length === 0) return;

  await run.step(nodeStep(node, "mail", "Hand over the mail queue"), async (context) => {
    // Reachability is tested separately: once the handover has begun, any failure must stop the run, so that the disk
    // is kept.
    const probe = await unlessUnreachable(context, () => readFact(context, cluster, node, bootId));
    if (!probe.known && !mayLoseMail(run, node)) {
      throw new OpsError({
        code: "mail_not_saved",
        node: node.name,
        message: `It has stopped answering, so its undelivered mail cannot be handed over: ${probe.why}`,
        state: "Its disk is kept.",
        hint: "Run the command again. If it still does not answer, the new plan will list that mail as lost.",
      });
    }
    if (!probe.known)
      return { sentence: `The mail queued on this node is lost, because the node does not answer: ${probe.why}` };

    await convergeNode(context, cluster, node, desiredItem(handedOverMail, { isLeft: true }), deadlineMs);
    return {
      sentence: "Its queued mail is now on the shared storage, and another web server will send it.",
      changed: 1,
    };
  });
}
