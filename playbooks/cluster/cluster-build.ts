import { z } from "zod";
import { listDrained } from "#cluster/health/drained-nodes.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { Blueprint, peerOf, type Cluster } from "#core/cluster/cluster.ts";
import { playbook, type Run } from "#core/run/playbook.ts";
import { findLockouts } from "../firewall/steps/needed-networks.ts";
import { formatChecked, inspectAfter, inspectBefore } from "../steps/inspection/compare-inspections.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { returnLeftOut } from "../steps/maintenance/return-to-service.ts";
import { isClosed } from "#core/cluster/closed-sites.ts";
import { closeDestroyedSites } from "../sites/steps/guard-installer.ts";
import { findEmptySites } from "../sites/steps/site-content.ts";
import { joinLines } from "../steps/join-text.ts";
import { checkAvailability } from "../steps/machines/availability.ts";
import { storeAdminRegion } from "../steps/machines/first-admin-region.ts";
import { loadAppliedBlueprint, loadNodes } from "../steps/load-cluster.ts";
import { configure } from "../steps/setup/configure.ts";
import { createMachines, updateInventory } from "../steps/machines/create.ts";
import { withOutageMeasurementPerNode, type Measure } from "../steps/measure-outage.ts";
import { updateDrained } from "./steps/nodes-out.ts";
import { planBuild } from "./steps/plan-build.ts";
import { resizeNodes, takeOverPlans } from "../steps/machines/resize-role.ts";
import { installBucketKey } from "../backups/steps/own-bucket-key.ts";
import { switchOnPlannedBackups } from "../backups/steps/backups-in-build.ts";
import { askForSheet } from "../backups/steps/switch-on-backups.ts";
import { verifyCluster } from "../steps/inspection/verify.ts";
import { nameSome, pluralize } from "#core/util/format.ts";
import { readMissingSafeguards } from "./steps/missing-safeguards.ts";
import { suggestSafeguards, summarizeMissingSafeguards } from "./steps/safeguard-advice.ts";
import type { Services } from "#core/run/services.ts";
import { addFloatingAddress } from "./steps/add-floating-address.ts";
import { isPlanned } from "./steps/plan-address.ts";
import { switchDomains } from "../steps/balancer/domain-records.ts";
import { withStepSuffix } from "../steps/steps-of-node.ts";
import { settleRecords } from "./steps/settle-records.ts";

/** Builds a cluster, or restores it to its blueprint, and verifies it from outside. */
export const build = playbook({
  name: "build",
  command: "cluster build",
  summary: "Build a cluster, or bring it back to its blueprint, and check it from outside",
  access: "operator",
  version: 6,
  input: clusterInput.extend({
    sites: z
      .enum(["empty"])
      .optional()
      .describe("empty: start from scratch, even if a deleted cluster has left backups"),
  }),
  risk: "reversible",
  plan: (context, input) => planBuild(context, input.cluster, input.sites === "empty"),

  async run(run, input) {
    const step = { name: "blueprint", title: "Check the blueprint", value: Blueprint };
    const blueprint = await run.step(step, async (context) => {
      await closeDestroyedSites(run.services, input.cluster);
      await storeAdminRegion(context, input.cluster);
      const value = await takeOverPlans(context, input.cluster);
      await checkAvailability(context, value);
      // Machines and who may log in count at once. All else counts once the nodes have accepted it.
      const { nodes, storageMb, operators, rootKeys } = value;
      const former = await loadAppliedBlueprint(run.services, input.cluster);
      await run.services.clusters.markApplied({ ...former, nodes, storageMb, operators, rootKeys });
      return { sentence: "Regions and plans are available.", value };
    });
    const before = await inspectBefore(run, blueprint);
    // A cluster that has run without a floating address gets it later, when it is in order again.
    const floatingAddress = isPlanned(run, "floating address") ? "none" : "required";
    const started = await createMachines(run, blueprint, { floatingAddress });
    const keys = await updateDrained(run, await loadNodes(run.services, blueprint));
    const found = await loadNodes(run.services, blueprint);
    const result = await withOutageMeasurementPerNode(run, found, async (measure) => {
      const first = await configure(run, found, { measure });
      const returned = await returnLeftOut(run, found);
      const { cluster, totals, advice } = await settlePublicAddress(run, found, measure);
      const { checked, left } = totals ?? first;
      const configured = first.changed + (totals?.changed ?? 0);
      const resized = await resizeNodes(run, cluster, measure);
      const bucketKey = await installBucketKey(run, cluster);
      const backups = await switchOnPlannedBackups(run, cluster);
      const changed = started + keys + configured + returned + resized.changes + bucketKey + Number(backups !== "");
      const verification = await verifyCluster(run, cluster);
      const after = await inspectAfter(run, cluster, before);
      const built = formatChecked(`${input.cluster} runs on ${pluralize(cluster.nodes.length, "node")}`, after);
      const lockouts = findLockouts(run.services, cluster);
      const address = `Public address: ${cluster.floating.lb.address}.`;
      const again = `/cluster build ${input.cluster}`;
      const rejoins = listDrained(cluster)
        .filter((node) => left.some((what) => what.node === peerOf(cluster, node)?.name))
        .map((node) => findWayOut("unused", input.cluster, node.name));
      const ways = rejoins.length > 0 ? rejoins : [{ command: again, label: "Build again" }];
      const rest =
        left.length > 0 &&
        `These changes were not applied, because they were not in the plan or a pair was missing a node: ${nameSome(left.map(({ key, node }) => `${key} on ${node}`))}. Run ${rejoins.map(({ command }) => `${command}, then `).join("")}${again} again.`;
      return settleRecords(run, cluster, {
        ok: verification.ok,
        ...(verification.ok && {
          brief: {
            verdict: `${built}${changed + left.length === 0 ? " No changes." : ""} ${address}`,
            ...(advice !== "" && ({ level: "advice" } as const)),
          },
        }),
        verdict: verification.ok
          ? `${built} ${changed === 0 ? "No changes" : pluralize(changed, "change")} (${pluralize(checked, "check")}). ${address}`
          : `${input.cluster} is built, but these checks failed: ${verification.failed.join(" ")}`,
        ...after,
        ...(backups !== "" && askForSheet(blueprint)),
        text: joinLines(advice, ...lockouts.map(({ message }) => message), rest, backups, after.text),
        next: [...verification.next, ...lockouts.flatMap(({ next }) => next ?? []), ...(rest ? ways : [])],
        data: { checked, changed, nodes: cluster.nodes.length, proof: verification.results },
      });
    });
    await run.step({ name: "applied", title: "Record the build", isCleanup: true }, async () => {
      await run.services.clusters.markApplied(blueprint);
      await updateInventory(run.services, blueprint.name, ({ formerAddresses: _switched, ...rest }) => rest);
      return { sentence: "Other commands start from this configuration." };
    });
    if (await wasBuiltBefore(run.services, input.cluster)) return result;
    const missing = await readMissingSafeguards(run.services, input.cluster);
    const advice = [
      ...(before === null ? await describeEmptySites(run, await loadNodes(run.services, blueprint)) : []),
      ...summarizeMissingSafeguards(missing.map(({ name }) => name)),
    ];
    if (advice.length === 0) return result;
    const brief = { verdict: result.verdict, ...result.brief, level: "advice" } as const;
    const next = [...(result.next ?? []), ...(missing.length === 0 ? [] : [suggestSafeguards(input.cluster)])];
    return { ...result, brief, next, text: joinLines(result.text, ...advice) };
  },
});

/**
 * Adds the floating address and switches DNS records, as far as the plan has that. `totals` are those of telling all
 * nodes a new address; `advice` says what is left to people.
 */
async function settlePublicAddress(run: Run, found: Cluster, measure: Measure) {
  const added = isPlanned(run, "floating address")
    ? await addFloatingAddress(run, found)
    : { cluster: null, advice: "" };
  const cluster = added.cluster ?? found;
  const totals = added.cluster && (await configure(withStepSuffix(run, " for the address"), cluster, { measure }));
  const from = isPlanned(run, "DNS records") ? await readFormerAddresses(run, cluster) : [];
  const domains = from.length > 0 ? await switchDomains(run, cluster, from) : undefined;
  const switched = domains?.switched ?? [];
  const done = switched.length > 0 && `Switched the DNS records of ${nameSome(switched)} at Linode.`;
  return { cluster, totals, advice: joinLines(added.advice, done, domains?.advice) };
}

/** Reads them in a step, because the end of the run forgets them. A new lb1 leaves one too, whatever Linode grants. */
function readFormerAddresses(run: Run, { blueprint }: Cluster): Promise<readonly string[]> {
  const step = { name: "former addresses", title: "Find the former addresses", value: z.array(z.string()).readonly() };
  return run.step(step, async () => {
    const value = (await run.services.clusters.inventory(blueprint.name))?.formerAddresses ?? [];
    return {
      sentence: value.length === 0 ? "The address is the same." : `Visitors went to ${nameSome(value)}.`,
      value,
    };
  });
}

/** What the sites of a new cluster need before visitors see them. */
async function describeEmptySites(run: Run, cluster: Cluster): Promise<string[]> {
  const { blueprint, floating } = cluster;
  const { name, sites } = blueprint;
  if (sites.length === 0) return [];
  const empty = await findEmptySites(
    run,
    cluster,
    sites.map((site) => site.name),
  );
  return sites
    .filter((site) => empty.includes(site.name))
    .map((site) => {
      const [domain] = site.domains;
      const wordpress = site.editable !== false ? ` or /site add ${name} ${site.name} ${domain} wordpress` : "";
      const fill =
        site.source === undefined
          ? `/site import ${name} ${site.name} ADDRESS${wordpress}`
          : `/site deploy ${name} ${site.name}`;
      return `${site.name} is empty${isClosed(blueprint, site) ? " and closed" : ""}: run ${fill}, and point ${domain} at ${floating.lb.address}.`;
    });
}

async function wasBuiltBefore({ runResults }: Services, cluster: string): Promise<boolean> {
  for (const name of ["build", "cluster restore"]) for await (const _ of runResults.list(cluster, name)) return true;
  return false;
}
