import { withoutDrainRule } from "#core/cluster/temporary-rules.ts";
import { observeValue, convergeNode } from "#cluster/observation/query-node.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { unmountedContent } from "#cluster/storage/ops/unmounted-content.ts";
import { handOverMail } from "#playbooks/steps/web/hand-over-mail.ts";
import {
  createCluster,
  clusterTag,
  nodesWith,
  plannedNodes,
  Cluster,
  isInService,
  type Blueprint,
  type Node,
} from "#core/cluster/cluster.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { runInSequence, nodeStep, type HelpfulResult, type Run } from "#core/run/playbook.ts";
import { joinWithAnd, pluralize } from "#core/util/format.ts";
import { connectionLimitStages, webAccessStages, webScalingStages } from "#roles/web-scaling.ts";
import { inspectAfter, inspectBefore } from "#playbooks/steps/inspection/compare-inspections.ts";
import { withOutageMeasurementPerNode } from "#playbooks/steps/measure-outage.ts";
import { loadCurrentStates } from "#playbooks/steps/load-cluster.ts";
import { recordMisses } from "#playbooks/steps/rollout/missed-changes.ts";
import { rollOut, hasPlannedChange } from "#playbooks/steps/rollout/roll-out.ts";
import { verifyBalancer } from "#playbooks/steps/balancer/verify-balancer.ts";
import { convergeStep } from "#playbooks/steps/converge-step.ts";
import { mountContent, setUpNodes } from "#playbooks/steps/setup/configure.ts";
import { createMachine, updateInventory } from "#playbooks/steps/machines/create.ts";
import { groupLabel } from "#playbooks/steps/machines/labels.ts";
import { mayCloseConnections, waitForLastRequests, type Undrained } from "#playbooks/steps/web/drain.ts";
import { formatVerified, verifyCluster } from "#playbooks/steps/inspection/verify.ts";
import { waitUntilServing } from "#playbooks/steps/wait-until-serving.ts";
import { clusterWithAllWebs, findWebScaling, WebScaling } from "./web-scaling.ts";
import { findMachineRelease } from "#playbooks/steps/dns/find-release.ts";
import { releaseRecords, reportRelease } from "#playbooks/steps/dns/release-records.ts";

/**
 * Changes the number of web servers. New ones get traffic only after all checks have passed; others are drained before they
 * lose their access to database and storage, and are deleted last.
 */
export async function scaleWebs(run: Run, cluster: string, count: number): Promise<HelpfulResult> {
  const set = await run.step({ name: "find", title: "List the web servers", value: WebScaling }, async (context) => {
    const { set: value } = await findWebScaling(context, cluster, count);
    return { sentence: describeScaling(value), value };
  });
  const before = await inspectBefore(run, set.blueprint);
  await create(run, set);
  const { wide, target } = await registerWebs(run, set);
  const named = (names: readonly string[]) => wide.nodes.filter((node) => names.includes(node.name));
  await recordMisses(run, wide);
  await setUpWebs(run, wide, named(set.fresh));
  return withOutageMeasurementPerNode(run, target, async (measure) => {
    const steps = { stagesOf: webScalingStages, measure };
    await rollOut(run, target, { ...steps, name: "prepare", title: "Prepare for the load balancers", roles: ["web"] });
    const webs = joinWithAnd(nodesWith(target, "web").map(({ name }) => name));
    const verify = (lb: Node) => verifyBalancer(run, target, lb);
    await rollOut(run, target, { ...steps, name: "use", title: `Use ${webs}`, roles: ["lb"], verify });
    const undrained = await waitForLastRequests(run, wide, named(set.alive));
    if (!(await mayCloseConnections(run, undrained))) return reportUndrained(set, undrained);
    // While they still reach the storage.
    await run.parallel(named(set.alive), async (web) => {
      await handOverMail(run, wide, web);
      await unmountContent(run, wide, web);
    });
    await updateOthers(run, target, set);
    const gone = named(set.gone).map(({ name }) => name);
    const ids = named(set.gone).map(({ linodeId }) => linodeId);
    const released =
      ids.length === 0 ? null : await releaseRecords(run, (context) => findMachineRelease(context, set.target, ids));
    await remove(run, set, gone);
    const verification = await verifyCluster(run, target, named(set.fresh));
    const after = await inspectAfter(run, target, before);
    const result = {
      ok: verification.ok,
      verdict: formatVerified(formatVerdict(set), verification, after),
      ...after,
      next: verification.next,
      data: { web: count, added: set.fresh.length, removed: set.gone.length, proof: verification.results },
    };
    return reportRelease(result, released);
  });
}

/** Errors of the provider that a retry does not solve. */
const refusals = new Set(["cloud_quota", "cloud_out_of_stock"]);

async function create(run: Run, { target, fresh, missing }: WebScaling): Promise<void> {
  const { name, nodes } = target;
  const plans = plannedNodes(target).filter((plan) => fresh.includes(plan.name));
  try {
    await run.parallel(plans, (plan) => createMachine(run, target, plan));
  } catch (error) {
    const failure = toFailure(error);
    if (refusals.has(failure.code)) {
      await deleteMachines(run, name, missing);
      await deleteEmptyGroup(run, target);
      throw new OpsError({ ...failure, state: `${name} is unchanged; the new machines were deleted.` });
    }
    throw new OpsError({
      ...failure,
      state: `${name} serves as before; no other node was changed. New machines exist and cost money: run the command again with ${nodes.web.count} to use them, or with the old number to delete them.`,
    });
  }
}

/** The web servers' own placement group is made for the first that needs it, before Linode may refuse that machine. */
function deleteEmptyGroup(run: Run, blueprint: Blueprint): Promise<void> {
  const { cloud } = run.services;
  const label = groupLabel(blueprint, "web");
  return run.step({ name: "delete group", title: "Delete an unused placement group" }, async (context) => {
    const group = (await cloud.listPlacementGroups(label, context)).find((found) => found.label === label);
    if (group === undefined || group.members.length > 0) return { sentence: "No group is unused." };
    await cloud.deletePlacementGroup(label, context);
    return { sentence: `${label} is deleted.`, changed: 1 };
  });
}

/**
 * Returns the cluster with all existing web servers (`wide`), and with the wanted ones only (`target`). When scaling up, stores
 * the new number as the wanted one.
 */
async function registerWebs(run: Run, { blueprint, target }: WebScaling): Promise<Record<"wide" | "target", Cluster>> {
  const { clusters } = run.services;
  // The nodes are part of the step's value, because the inventory loses some of them later.
  const wide = await run.step({ name: "take up", title: "Register the web servers", value: Cluster }, async () => {
    const inventory = await clusters.inventory(target.name);
    const value = inventory && clusterWithAllWebs(target, inventory);
    if (value === undefined) throw new TypeError(`${target.name} has lost nodes from its inventory`);
    const { count } = target.nodes.web;
    const more = count > blueprint.nodes.web.count;
    if (more) await clusters.setWebCount(target.name, count);
    const existing = `${joinWithAnd(nodesWith(value, "web").map((node) => node.name))} exist.`;
    return {
      sentence: more ? `${existing} Set the number of web servers to ${count}.` : existing,
      value,
      changed: more ? 1 : 0,
    };
  });
  const wanted = new Set(plannedNodes(target).map((node) => node.name));
  const nodes = wide.nodes.filter((node) => wanted.has(node.name));
  return { wide, target: createCluster(target, nodes, wide.floating.lb, wide.temporaryRules) };
}

/** Sets up new web servers while database and storage open their firewalls for them. */
async function setUpWebs(run: Run, wide: Cluster, fresh: readonly Node[]): Promise<void> {
  if (fresh.length === 0) return;
  const lanes = [setUpNodes(run, wide, fresh), updateAccess(run, wide, "open", "Allow new web servers")];
  await run.parallel(lanes, (lane) => lane);
  await mountContent(run, wide, fresh);
  await run.parallel(fresh, (node) => waitUntilServing(run, wide, node));
}

/** A server that cannot do this is deleted all the same: the storage forgets it after five minutes. */
export function unmountContent(run: Run, cluster: Cluster, web: Node): Promise<void> {
  return run.step(nodeStep(web, "unmount", "Unmount the storage"), async (context) => {
    const item = desiredItem(unmountedContent, { isMounted: false });
    const done = await observeValue(context, () => convergeNode(context, cluster, web, item, 60_000));
    return done.known
      ? { sentence: "Unmounted.", changed: done.value.changed.length }
      : { sentence: `Not unmounted: ${done.why}` };
  });
}

/** The plan decides about nodes that are out of service. */
const isReached = (run: Run, cluster: Cluster, node: Node): boolean =>
  isInService(node) || hasPlannedChange(run, node, webAccessStages(cluster, node));

/** One node after the other, so that a mistake in the rules hits only one node of a pair. */
async function updateAccess(run: Run, cluster: Cluster, name: "open" | "close", title: string): Promise<void> {
  const nodes = (["db", "nfs", "lb"] as const).flatMap((role) => nodesWith(cluster, role));
  // The rules of load balancers depend on drains, whose ends the run may have removed.
  const { temporaryRules } = await loadCurrentStates(run, cluster);
  const secrets = await run.services.vault.secrets(cluster.blueprint.name);
  // New web servers need their connections to the databases before they get visitors.
  const limits = name === "open" ? connectionLimitStages(cluster, secrets) : [];
  const listLimits = (node: Node) => (node.role === "db" && hasPlannedChange(run, node, limits) ? limits : []);
  await runInSequence(
    nodes.filter((node) => isReached(run, cluster, node)),
    (node) =>
      convergeStep(run, cluster, node, nodeStep(node, name, title), [
        ...webAccessStages({ ...cluster, temporaryRules }, node),
        ...listLimits(node),
      ]),
  );
}

/** Updates host names, Nagios, firewall rules for web servers that are no longer used, and the limits of the databases. */
async function updateOthers(run: Run, target: Cluster, { fresh, gone }: WebScaling): Promise<void> {
  const others = (["web", "admin"] as const).flatMap((role) => nodesWith(target, role));
  await run.parallel(
    others.filter((node) => isReached(run, target, node)),
    (node) =>
      convergeStep(run, target, node, nodeStep(node, "names", "Update host names"), webAccessStages(target, node)),
  );
  await rollOut(run, target, { name: "tell", title: "Update Nagios", stagesOf: webScalingStages, roles: ["admin"] });
  if (gone.length > 0 || fresh.length === 0) await updateAccess(run, target, "close", "Close unused access");
  await rollOut(run, target, {
    name: "limits",
    title: "Adjust the connection limits",
    stagesOf: webScalingStages,
    roles: ["db"],
  });
}

/** Stores a smaller number as the wanted one, then deletes the drained machines. */
async function remove(run: Run, { blueprint, target }: WebScaling, gone: readonly string[]): Promise<void> {
  const { clusters } = run.services;
  const { name, nodes } = target;
  if (nodes.web.count < blueprint.nodes.web.count) {
    await run.step({ name: "let go", title: "Save the number of web servers" }, async () => {
      await clusters.setWebCount(name, nodes.web.count);
      return { sentence: `Set the number of web servers to ${nodes.web.count}.`, changed: 1 };
    });
  }
  await deleteMachines(run, name, gone);
}

/** Deletes unused machines; skips those that are no longer in the inventory. */
async function deleteMachines(run: Run, cluster: Blueprint["name"], names: readonly string[]): Promise<void> {
  const { services } = run;
  await run.parallel(names, (node) =>
    run.step({ name: `delete ${node}`, title: `Delete ${node}`, node }, async (context) => {
      const machine = (await services.clusters.inventory(cluster))?.nodes[node];
      if (machine === undefined) return { sentence: `${node} is deleted already.` };
      await services.cloud.deleteNode(machine.linodeId, clusterTag(cluster), context);
      await updateInventory(services, cluster, ({ nodes: { [node]: _gone, ...nodes }, ...rest }) => ({
        ...rest,
        nodes,
        // A later web server of this name must not be drained.
        ...(rest.temporaryRules && { temporaryRules: withoutDrainRule(rest.temporaryRules, node) }),
      }));
      return { sentence: `${machine.label} is deleted.`, changed: 1 };
    }),
  );
}

function describeScaling({ fresh, gone }: WebScaling): string {
  const parts = [
    ...(fresh.length === 0 ? [] : [`to add: ${joinWithAnd(fresh)}`]),
    ...(gone.length === 0 ? [] : [`to delete: ${joinWithAnd(gone)}`]),
  ];
  return parts.length === 0 ? "No changes." : `${parts.join("; ")}.`;
}

function formatVerdict({ target, fresh, gone }: WebScaling): string {
  const parts = [
    ...(fresh.length === 0 ? [] : [`added ${joinWithAnd(fresh)}`]),
    ...(gone.length === 0 ? [] : [`deleted ${joinWithAnd(gone)}`]),
  ];
  const what = parts.length === 0 ? "" : ` (${parts.join("; ")})`;
  return `${target.name} now has ${pluralize(target.nodes.web.count, "web server")}${what}`;
}

function reportUndrained({ blueprint, target }: WebScaling, undrained: readonly Undrained[]): HelpfulResult {
  const { name, nodes } = blueprint;
  const reasons = undrained.map(({ node, why }) => `${node}: ${why}`).join(" ");
  const again = `/cluster scale ${name} web ${target.nodes.web.count}`;
  const back = `/cluster scale ${name} web ${nodes.web.count}`;
  const undo = back === again ? "" : `, or ${back} to use all web servers again`;
  return {
    ok: false,
    verdict: `Nothing was deleted, because clients are still connected. ${reasons} The load balancers send no new requests there. Run ${again} to wait again${undo}.`,
    next: [
      { command: again, label: "Wait again" },
      ...(back === again ? [] : [{ command: back, label: "Use all web servers again" }]),
    ],
  };
}
