import { z } from "zod";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { findDifferences } from "#core/cluster/converge.ts";
import { isUnreachable, OpsError, toFailure } from "#core/util/errors.ts";
import { nodeStep, type Run, type PlanContext } from "#core/run/playbook.ts";
import type { Target } from "#core/cluster/target.ts";
import { pluralize } from "#core/util/format.ts";
import { connectNode, observeValue, readFact } from "#cluster/observation/query-node.ts";
import { bootId, rebooted } from "#cluster/machine/ops/reboot.ts";
import { bootFinished } from "./wait-for-ssh.ts";

/** A Linode restarts within a minute; a service that does not stop can delay that for minutes. */
const timeoutMs = 600_000;
/** After so many milliseconds without an answer, the machine may have powered off instead of restarting. */
const offMs = 60_000;
const pauseMs = 1000;

/**
 * Restarts a machine with a clean shutdown, and returns once it answers again. The boot id of the kernel proves the restart.
 * @throws OpsError `did_not_return` when it does not answer within ten minutes
 */
export async function restartMachine(run: Run, cluster: Cluster, node: Node): Promise<void> {
  const before = await run.step(
    { ...nodeStep(node, "boot", "Read the boot ID"), value: z.string() },
    async (context) => {
      const value = await readFact(context, cluster, node, bootId);
      return { sentence: `Boot ${shortenBootId(value)}.`, value };
    },
  );
  await run.step({ name: `restart ${node.name}`, title: `Restart ${node.name}`, node: node.name }, async (context) => {
    const after = await waitForNewBoot(context, cluster, node, before);
    return { sentence: `${node.name} has restarted; its boot ID is now ${shortenBootId(after)}.`, changed: 1 };
  });
}

const shortenBootId = (id: string): string => id.slice(0, 8);

/** Restarts a machine within a step, and returns its new boot id. @param before boot id before the restart */
export async function waitForNewBoot(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  before: string,
): Promise<string> {
  const { services } = context;
  const target = connectNode(context, cluster, node);
  const began = services.clock.monotonic();
  let lastReplyAt = began;
  let lastError = "it has not rebooted yet";
  for (;;) {
    try {
      await requestRestart(target, before, context);
      const [id] = await target.read([bootId, bootFinished], { signal: context.signal, deadlineMs: 15_000 });
      if (id !== before) return id;
      lastReplyAt = services.clock.monotonic();
      context.report("waiting for the shutdown");
    } catch (error) {
      context.signal.throwIfAborted();
      const { code, message } = toFailure(error);
      if (!isUnreachable({ code })) throw error;
      lastError = message;
      context.report(`waiting for the restart: ${message}`);
    }
    const now = services.clock.monotonic();
    if (now - began > timeoutMs) throw restartError(node, lastError);
    if (now - lastReplyAt > offMs) {
      // Does nothing to a running machine. Without the Linode API, the machine may still restart.
      await observeValue(context, () => services.cloud.boot(node.linodeId, context));
      lastReplyAt = now;
    }
    await services.clock.sleep(pauseMs, context.signal);
  }
}

/** Requests the restart unless it has happened. Safe to repeat while the node is shutting down. */
async function requestRestart(target: Target, before: string, { signal, shutdownSignal }: PlanContext): Promise<void> {
  const due = await findDifferences(target, [rebooted(before)], { signal, deadlineMs: 15_000 });
  if (due.length > 0) await target.apply(due, { signal: shutdownSignal, deadlineMs: 30_000 });
}

const restartError = (node: Node, lastError: string): OpsError =>
  new OpsError({
    code: "did_not_return",
    node: node.name,
    message: `It did not come back from its restart within ${pluralize(timeoutMs / 60_000, "minute")} (${lastError}).`,
    hint: "Check its console in Linode's Cloud Manager; once it answers, run the same command again.",
  });
