import { z } from "zod";
import { listInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { asProcedure } from "#core/cluster/converge.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { nodeStep, playbook, type Run } from "#core/run/playbook.ts";
import { convergeNode, observeValue } from "#cluster/observation/query-node.ts";
import { certificateItems, certificateReload } from "#features/hosting/traffic/desired/certificates.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { loadAppliedCluster } from "../steps/load-cluster.ts";

const deadlineMs = 60_000;

/**
 * Installs the certificates of sites on the balancers. Nonet starts it by itself and needs no approval: whoever
 * configured certificates wanted this. A balancer that is off or out of service gets them when it is back.
 */
export const installCertificate = playbook({
  name: "install certificate",
  input: clusterInput,
  risk: "reversible",
  // Certificates expire during a freeze, too.
  isUrgent: true,
  scope: () => ({ sites: [], isBrief: true }),
  async run(run, { cluster: name }) {
    await run.services.turns?.hold();
    const cluster = await loadAppliedCluster(run.services, name);
    const balancers = listInService(cluster, "lb");
    const missed: string[] = [];
    for (const lb of balancers) {
      const isInstalled = await installOnBalancer(run, cluster, lb);
      if (!isInstalled) missed.push(lb.name);
    }

    const verdict = "The load balancers serve the current certificates";
    if (missed.length === 0) return { ok: true, verdict };

    const ok = missed.length < balancers.length;
    return {
      ok,
      verdict: `${verdict}, but not ${joinWithAnd(missed)}, which will get them later`,
      next: ok ? [] : [{ command: `/cluster status ${name}`, label: "Show status" }],
    };
  },
});

/** Returns whether it succeeded. */
function installOnBalancer(run: Run, cluster: Cluster, lb: Node): Promise<boolean> {
  const step = { ...nodeStep(lb, "certificate", "Install the certificates"), value: z.boolean() };
  return run.step(step, async (context) => {
    const secrets = await run.services.vault.secrets(cluster.blueprint.name);
    // They are all that this playbook may change, so it needs no plan.
    const stages = asProcedure([
      { name: "certificates", items: certificateItems(cluster, secrets) },
      { name: "balancer", items: [certificateReload] },
    ]);

    const result = await observeValue(context, () => convergeNode(context, cluster, lb, stages, deadlineMs));
    if (!result.known) return { sentence: result.why, value: false };
    return { sentence: "nginx has the certificates.", value: true, changed: result.value.changed.length };
  });
}
