import { readFact } from "#cluster/observation/query-node.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import type { Fact } from "#core/cluster/fact.ts";
import type { Run, PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { sh } from "#core/cluster/shell.ts";
import { pluralize } from "#core/util/format.ts";

/**
 * Milliseconds without progress after which a boot has failed. A new machine answers after 65 s at Linode, and after 10 to
 * 60 s in the lab; a slow one still prints new lines.
 */
const stalledMs = 300_000;
const tryMs = 15_000;
const pauseMs = 1000;

/** Whether the machine has finished booting. */
export const bootFinished: Fact<boolean> = {
  name: "ready",
  // With cloud-init, the boot ends when cloud-init does.
  script: sh`if command -v cloud-init >/dev/null; then cloud-init status --wait >/dev/null 2>&1 || true; fi; echo ready`,
  parse: (output) => output.trim() === "ready",
};

/** Waits until a node answers over SSH, as one step. */
export async function waitForNode(run: Run, cluster: Cluster, node: Node): Promise<void> {
  await run.step({ name: `reach ${node.name}`, title: `Connect to ${node.name}`, node: node.name }, async (context) => {
    await waitForSsh(context, cluster, node);
    return { sentence: `${node.name} answers at ${node.ipv4.address}.` };
  });
}

/** Waits until a node answers over SSH, for as long as its boot makes progress. @throws OpsError `unreachable`, `host_key_changed` */
export async function waitForSsh(context: PlanContext, cluster: Pick<Cluster, "blueprint">, node: Node): Promise<void> {
  const { services } = context;
  const boot = followBoot(services, node.linodeId);
  for (;;) {
    try {
      await readFact(context, cluster, node, bootFinished, tryMs);
      return;
    } catch (error) {
      context.signal.throwIfAborted();
      const { code, message } = toFailure(error);
      if (code === "host_key_changed") throw error;
      const { isStalled, printed } = await boot(message);
      if (isStalled) throw sshTimeoutError(node, message, printed);
      const [last] = printed.slice(-1);
      context.report(`waiting for SSH: ${message}${last === undefined ? "" : ` Last console line: ${last}`}`);
      await services.clock.sleep(pauseMs, context.signal);
    }
  }
}

/**
 * The same for a machine that holds nothing yet: one whose first boot stands still is restarted once by its power, as a person
 * would do it. @throws OpsError `unreachable`, `host_key_changed`
 */
export async function waitForNewMachine(
  context: PlanContext,
  cluster: Pick<Cluster, "blueprint">,
  node: Node,
): Promise<void> {
  try {
    await waitForSsh(context, cluster, node);
  } catch (error) {
    context.signal.throwIfAborted();
    const failure = toFailure(error);
    if (failure.code === "host_key_changed") {
      // Not rebuilt without a person: the machine may belong to another bot with a cluster of this name.
      const hint = `A new machine has a random key if cloud-init missed Linode's Metadata service at its first boot. If Linode ${node.linodeId} was created for this command, delete it in Cloud Manager and run the command again.`;
      throw new OpsError({ ...failure, hint });
    }
    if (failure.code !== "unreachable") throw error;
    context.report("restarting the machine, because its first boot has stalled");
    await context.services.cloud.shutdown(node.linodeId, context);
    await context.services.cloud.boot(node.linodeId, context);
    await waitForSsh(context, cluster, node);
  }
}

/**
 * Watches the boot of a machine: why it does not answer, and its console output where the API offers it. Returns the last
 * lines of the console, and whether the boot has stalled.
 */
function followBoot({ clock, cloud }: Services, id: number) {
  const known = new Set<string>();
  let changedAt = clock.monotonic();
  return async (reason: string): Promise<{ readonly isStalled: boolean; readonly printed: readonly string[] }> => {
    const printed = ((await cloud.readConsole?.(id)) ?? "").split("\n").filter((line) => line.trim() !== "");
    const before = known.size;
    // A boot loop prints the same lines with other numbers, which is no progress.
    for (const line of [reason, ...printed]) known.add(line.replaceAll(/\d+/g, ""));
    if (known.size > before) changedAt = clock.monotonic();
    return { isStalled: clock.monotonic() - changedAt > stalledMs, printed: printed.slice(-8) };
  };
}

function sshTimeoutError(node: Node, reason: string, printed: readonly string[]): OpsError {
  return new OpsError({
    code: "unreachable",
    node: node.name,
    message: `It does not answer over SSH, and its boot has made no progress for ${pluralize(stalledMs / 60_000, "minute")} (${reason}).`,
    ...(printed.length === 0 ? {} : { output: printed.join("\n") }),
    state: `The machine exists (Linode ${node.linodeId}) and costs money; nothing was changed on it.`,
    hint: "Check its console in Linode's Cloud Manager, then run the same command again; it continues here.",
  });
}
