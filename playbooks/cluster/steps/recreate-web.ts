import { requireInService } from "#cluster/health/drained-nodes.ts";
import { Cluster, clusterTag, type Node } from "#core/cluster/cluster.ts";
import type { PlanDetails } from "#core/run/plan.ts";
import type { PlanContext, Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { webAccessStages, webScalingStages } from "#roles/web-scaling.ts";
import { listDiskLosses } from "#playbooks/steps/machines/disk-losses.ts";
import { handOverMail } from "#playbooks/steps/web/hand-over-mail.ts";
import { checkLeave, describeLeaveImpact, planLeave } from "#playbooks/steps/maintenance/check-leave.ts";
import type { Measure } from "#playbooks/steps/measure-outage.ts";
import { takeOut } from "#playbooks/steps/maintenance/take-out.ts";
import { withNagiosDowntime } from "#playbooks/steps/admin/with-nagios-downtime.ts";
import { requireAdmission } from "#playbooks/steps/maintenance/with-node-in-maintenance.ts";
import { joinSentences } from "#playbooks/steps/join-text.ts";
import { findNode, loadNodes } from "#playbooks/steps/load-cluster.ts";
import { checkAvailability, priceKey } from "#playbooks/steps/machines/availability.ts";
import { checkCreation } from "#playbooks/steps/machines/check-creation.ts";
import { createMachine } from "#playbooks/steps/machines/create.ts";
import { requireUnlocked } from "#playbooks/steps/machines/require-unlocked.ts";
import { firstUpdatesNote } from "#playbooks/steps/machines/update-new-machine.ts";
import { addOutage } from "#playbooks/steps/rollout/assess-rollout.ts";
import { planRollout, type StagesOf } from "#playbooks/steps/rollout/plan-rollout.ts";
import { rollOut } from "#playbooks/steps/rollout/roll-out.ts";
import { verifyBalancer } from "#playbooks/steps/balancer/verify-balancer.ts";
import { mountContent, setUpNodes } from "#playbooks/steps/setup/configure.ts";
import { listOwnStages } from "./plan-build.ts";
import { nameNewAddresses, planCluster } from "./plan-changes.ts";
import { unmountContent } from "./scale-webs.ts";
import { findMachineRelease } from "#playbooks/steps/dns/find-release.ts";
import { planRelease, releaseRecords, type ReleasedRecords } from "#playbooks/steps/dns/release-records.ts";

/** What may name the public addresses of a web server. */
const stagesOf: StagesOf = (cluster, node, secrets) => [
  ...webAccessStages(cluster, node),
  ...webScalingStages(cluster, node, secrets),
];

/** The plan for a new machine in place of that of a web server. @throws OpsError the first check that fails */
export async function planRecreation(context: PlanContext, cluster: Cluster, web: Node): Promise<PlanDetails> {
  const { blueprint } = cluster;
  const { name: node, label, region, type, linodeId } = web;
  requireInService(cluster, cluster.nodes, `Moving ${node}`);
  const machines = await context.services.cloud.listNodes(clusterTag(blueprint.name), context);
  requireUnlocked(machines.filter(({ id }) => id === linodeId));
  const leave = await planLeave(context, cluster, web);
  await requireNoDifferences(context, cluster);
  const prices = await checkAvailability(context, blueprint);
  const monthlyUsd = prices.get(priceKey(type, region))?.monthlyUsd ?? null;
  const creates = [{ node, label, region, type, monthlyUsd }];
  const warnings = await checkCreation(context, blueprint, creates, prices);

  const kept = machines.filter(({ id }) => id !== linodeId);
  const planned = planCluster(blueprint, await context.services.clusters.inventory(blueprint.name), kept);
  const nodes = cluster.nodes.filter((other) => other !== web);
  const request = { cluster: planned.cluster, nodes, stagesOf, bases: [cluster], isTentative: true };
  const rollout = await planRollout(context, request);
  const { risk, impact } = addOutage(rollout, describeLeaveImpact(web, leave));
  return planRelease(context, await findMachineRelease(context, blueprint, [linodeId]), {
    summary: joinSentences(
      `Moves ${node} to another host: drains it, deletes its machine with its logs, and creates a new one.`,
      rollout.note,
    ),
    warnings,
    explanation: ["Linode does not move machines within a region on request.", firstUpdatesNote],
    risk,
    impact,
    losses: await listDiskLosses(context, cluster, [web]),
    creates,
    deletes: [{ node, label, id: linodeId, monthlyUsd }],
    changes: nameNewAddresses(rollout.changes, planned),
  });
}

/** After an update of Nonet, a new machine may need what the other nodes do not have yet. @throws OpsError `needs_build` */
async function requireNoDifferences(context: PlanContext, cluster: Cluster): Promise<void> {
  const { changes } = await planRollout(context, { cluster, nodes: cluster.nodes, stagesOf: listOwnStages });
  if (changes.length === 0) return;
  const { name } = cluster.blueprint;
  throw new OpsError({
    code: "needs_build",
    message: `${name} differs from its blueprint, so a new web server might not work with the other nodes.`,
    state: "Nothing was changed.",
    hint: `Run /cluster build ${name} first.`,
  });
}

interface Recreation {
  /** The cluster with the new machine. */
  readonly after: Cluster;
  readonly released: ReleasedRecords;
}

/** Gives a web server a new machine while the others serve, and tells the other nodes its addresses. */
export async function recreateWeb(run: Run, cluster: Cluster, web: Node, measure: Measure): Promise<Recreation> {
  const leave = await checkLeave(run, cluster, web);
  const recreate = async () => {
    await takeOut(run, cluster, web, leave, { order: "move to another host", mustBeIdle: true });
    const released = await releaseRecords(run, (context) =>
      findMachineRelease(context, cluster.blueprint, [web.linodeId]),
    );
    const after = await exchangeMachine(run, cluster, web).catch((error: unknown) => {
      const failure = toFailure(error);
      const command = `/cluster build ${cluster.blueprint.name}`;
      const state = `${web.name} stays out of service, and may have no machine. Once the cause is fixed, run ${command}.`;
      throw new OpsError({ ...failure, state, next: [{ command, label: "Build" }] });
    });
    await requireAdmission(run, after, findNode(after, web.name));
    const verify = async (node: Node) => (node.role === "lb" ? verifyBalancer(run, after, node) : undefined);
    await rollOut(run, after, { name: "tell", title: `Update the addresses of ${web.name}`, stagesOf, verify });
    return { after, released };
  };
  return measure(web, () => withNagiosDowntime(run, cluster, web, recreate));
}

async function exchangeMachine(run: Run, cluster: Cluster, web: Node): Promise<Cluster> {
  const { services } = run;
  const { blueprint } = cluster;
  const { name } = web;
  await handOverMail(run, cluster, web);
  await unmountContent(run, cluster, web);
  await run.step({ name: `delete ${name}`, title: `Delete ${name}`, node: name }, async (context) => {
    await services.cloud.deleteNode(web.linodeId, clusterTag(blueprint.name), context);
    return { sentence: `Linode ${web.linodeId} is deleted.`, changed: 1 };
  });
  await createMachine(run, blueprint, web);
  const after = await run.step({ name: "take up", title: `Register ${name}`, value: Cluster }, async () => {
    const value = await loadNodes(services, blueprint);
    // As the run leaves it. Until then, the inventory says that the web server is out.
    const nodes = value.nodes.map(({ drain: _drain, ...node }) => node);
    return { sentence: `Its address is ${findNode(value, name).ipv4.address}.`, value: { ...value, nodes } };
  });
  await setUpNodes(run, after, [findNode(after, name)]);
  await mountContent(run, after, [findNode(after, name)]);
  return after;
}
