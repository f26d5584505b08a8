import { z } from "zod";
import { bgpStages } from "#cluster/balancer/desired/bgp.ts";
import { lbService } from "#cluster/balancer/desired/resources.ts";
import { publicAddressItem } from "#cluster/machine/desired/base.ts";
import { httpGet } from "#cluster/machine/ops/facts/http.ts";
import { livenessPath } from "#cluster/nginx/desired/nginx.ts";
import { readFact } from "#cluster/observation/query-node.ts";
import { createCluster, Inventory, isDrained, nodesWith, type Cluster } from "#core/cluster/cluster.ts";
import { asProcedure } from "#core/cluster/converge.ts";
import { nodeStep, type PlanContext, type Run } from "#core/run/playbook.ts";
import { nrpeStages } from "#roles/nrpe.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { adminOf, firstOf } from "#playbooks/steps/load-cluster.ts";
import {
  allocateAddress,
  describeTicket,
  requireCloudFailure,
  savePublicAddress,
  shareAddress,
} from "#playbooks/steps/machines/public-address.ts";
import { waitForCheck } from "#playbooks/steps/wait-until-true.ts";

/** The floating address or, without one, what people can do to get it. */
const Request = z.object({ granted: Inventory.shape.publicAddress, advice: z.string() });

/**
 * Asks Linode for the floating address that a configured cluster lacks, and has the load balancers announce it. That
 * interrupts nothing: lb1's own address depends on neither FRR nor the resource that Pacemaker restarts. The inventory
 * gets the address only once it serves, so monitoring never asks an address that is not up yet.
 * @returns the cluster with its new address; or `null`, and advice for people
 * @throws OpsError `address_not_served`
 */
export async function addFloatingAddress(
  run: Run,
  cluster: Cluster,
): Promise<{ readonly cluster: Cluster | null; readonly advice: string }> {
  const step = { name: "ask for address", title: "Ask for the floating address", value: Request };
  const { granted, advice } = await run.step(step, async (context) => {
    const value = await requestAddress(context, cluster);
    const sentence =
      value.granted === null ? value.advice : `Both load balancers are allowed to use ${value.granted.address}.`;
    return { sentence, value };
  });
  if (granted === null) return { cluster: null, advice };
  const target = createCluster(cluster.blueprint, cluster.nodes, granted, cluster.temporaryRules);
  await announceAddress(run, target);
  await run.step({ name: "use address", title: "Record the floating address" }, async () => {
    await savePublicAddress(run.services, cluster.blueprint, granted);
    return { sentence: `The public address is ${granted.address}.`, changed: 1 };
  });
  return { cluster: target, advice };
}

async function requestAddress(context: PlanContext, cluster: Cluster): Promise<z.infer<typeof Request>> {
  const { blueprint } = cluster;
  const refuse = (why: string) => ({
    granted: null,
    advice: `There is still no floating address, so lb2 cannot take over. ${why}, run /cluster build ${blueprint.name} again.`,
  });
  const drained = nodesWith(cluster, "lb").find(isDrained);
  if (drained !== undefined)
    return refuse(`Adding the address requires both load balancers. Once ${drained.name} is rejoined`);
  try {
    const granted = await allocateAddress(context, blueprint);
    await shareAddress(context, blueprint, granted.address);
    return { granted, advice: "" };
  } catch (error) {
    const { code, message } = requireCloudFailure(context, error);
    if (code === "cloud_quota") return refuse(`${describeTicket(firstOf(cluster, "lb"))} Once it is granted`);
    return refuse(`${message} Once that is fixed`);
  }
}

/** Applies what differs on load balancers with a floating address, and waits until that address serves. */
async function announceAddress(run: Run, cluster: Cluster): Promise<void> {
  const { name } = cluster.blueprint;
  const { address } = cluster.floating.lb;
  const secrets = await run.services.vault.secrets(name);
  const balancers = nodesWith(cluster, "lb");
  await run.parallel(balancers, (lb) => {
    const stages = [{ name: "public address", items: [publicAddressItem(cluster, lb)] }, ...bgpStages(cluster, lb)];
    return convergeStep(run, cluster, lb, nodeStep(lb, "announce", "Configure BGP"), asProcedure(stages));
  });
  const lb1 = firstOf(cluster, "lb");
  const resources = asProcedure(lbService(cluster, secrets));
  await convergeStep(run, cluster, lb1, nodeStep(lb1, "hold address", "Bring the floating address up"), resources);
  await waitForCheck(
    run,
    { name: "address serves", title: "Verify the floating address" },
    async (context) => {
      const [answer] = await readFact(
        context,
        cluster,
        adminOf(cluster),
        httpGet(`http://${address}${livenessPath}`, 1),
      );
      const ok = answer?.status === 200;
      return { ok, sentence: `${address} ${ok ? "serves" : "does not serve"} requests from admin1.` };
    },
    (sentence) => ({
      code: "address_not_served",
      message: `Linode has granted the floating address, but ${sentence}`,
      state: "The sites are still served at lb1's own address, and no DNS record was changed.",
      hint: `Check the BGP sessions on lb1 with “vtysh -c 'show bgp summary'”, then run /cluster build ${name} again.`,
    }),
  );
  await run.parallel(balancers, (lb) => {
    const stages = asProcedure(nrpeStages(cluster, lb, secrets));
    return convergeStep(run, cluster, lb, nodeStep(lb, "watch address", "Monitor the BGP announcement"), stages);
  });
}
