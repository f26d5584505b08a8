import { listDrained } from "../../src/cluster/health/drained-nodes.ts";
import { requestFirstComparison } from "../../src/cluster/database/checks/tables/comparison.ts";
import { findWayOut } from "../../src/cluster/observation/ways-out.ts";
import { Blueprint, peerOf, type Cluster } from "../../src/core/cluster/cluster.ts";
import { playbook, type Run } from "../../src/core/run/playbook.ts";
import { findLockouts } from "../firewall/steps/needed-networks.ts";
import { formatChecked, inspectAfter, inspectBefore } from "../steps/inspection/compare-inspections.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { returnLeftOut } from "../steps/maintenance/return-to-service.ts";
import { findEmptySites } from "../sites/steps/site-content.ts";
import { joinLines, joinSentences } from "../steps/join-text.ts";
import { checkAvailability } from "../steps/machines/availability.ts";
import { loadAppliedBlueprint, loadNodes } from "../steps/load-cluster.ts";
import { configure } from "../steps/setup/configure.ts";
import { createMachines } from "../steps/machines/create.ts";
import { withOutageMeasurementPerNode } from "../steps/measure-outage.ts";
import { updateDrained } from "./steps/nodes-out.ts";
import { planBuild } from "./steps/plan-build.ts";
import { resizeNodes, takeOverPlans } from "../steps/machines/resize-role.ts";
import { askForSheet, switchOnConfiguredBackups } from "../backups/steps/switch-on-backups.ts";
import { verifyCluster } from "../steps/inspection/verify.ts";
import { nameSome, pluralize } from "../../src/core/util/format.ts";
import { readMissingSafeguards } from "./steps/missing-safeguards.ts";
import { suggestSafeguards, summarizeMissingSafeguards } from "./steps/safeguard-advice.ts";
import type { Services } from "../../src/core/run/services.ts";

/** Builds a cluster, or restores it to its blueprint, and verifies it from outside. */
export const build = playbook({
  name: "build",
  command: "cluster build",
  summary: "Build a cluster, or bring it back to its blueprint, and check it from outside",
  access: "operator",
  version: 6,
  input: clusterInput,
  risk: "reversible",
  plan: (context, input) => planBuild(context, input.cluster),

  async run(run, input) {
    const step = { name: "blueprint", title: "Check the blueprint", value: Blueprint };
    const blueprint = await run.step(step, async (context) => {
      const value = await takeOverPlans(context, input.cluster);
      await checkAvailability(context, value);
      // Machines and who may log in count at once. All else counts once the nodes have accepted it.
      const { nodes, storageMb, operators, rootKeys } = value;
      const former = await loadAppliedBlueprint(run.services, input.cluster);
      await run.services.clusters.markApplied({ ...former, nodes, storageMb, operators, rootKeys });
      return { sentence: "Regions and plans are available.", value };
    });
    const before = await inspectBefore(run, blueprint);
    const started = await createMachines(run, blueprint);
    const keys = await updateDrained(run, await loadNodes(run.services, blueprint));
    const cluster = await loadNodes(run.services, blueprint);
    const result = await withOutageMeasurementPerNode(run, cluster, async (measure) => {
      const { checked, changed: configured, left } = await configure(run, cluster, { measure });
      const returned = await returnLeftOut(run, cluster);
      const resized = await resizeNodes(run, cluster, measure);
      const changed = started + keys + configured + returned + resized.changes;
      const backups = await switchOnConfiguredBackups(run, cluster);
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
        `Not applied, because the plan did not have it or a pair lacked a node: ${nameSome(left.map(({ key, node }) => `${key} on ${node}`))}. Run ${rejoins.map(({ command }) => `${command}, then `).join("")}${again} again.`;
      return {
        ok: verification.ok,
        ...(verification.ok && {
          brief: { verdict: `${built}${changed + left.length === 0 ? " No changes." : ""} ${address}` },
        }),
        verdict: verification.ok
          ? `${built} ${changed === 0 ? "No changes" : pluralize(changed, "change")} (${pluralize(checked, "check")}). ${address}`
          : `${input.cluster} is built, but these checks failed: ${verification.failed.join(" ")}`,
        ...after,
        ...(backups !== "" && askForSheet(blueprint)),
        text: joinLines(...lockouts.map(({ message }) => message), rest, backups, after.text),
        next: [...verification.next, ...lockouts.flatMap(({ next }) => next ?? []), ...(rest ? ways : [])],
        data: { checked, changed, nodes: cluster.nodes.length, proof: verification.results },
      };
    });
    await run.step({ name: "applied", title: "Record the build", isCleanup: true }, async () => {
      await run.services.clusters.markApplied(blueprint);
      const isNew = before === null && !(await wasBuiltBefore(run.services, input.cluster));
      const isRequested = await requestFirstComparison(run.services, input.cluster, { isNew });
      const comparison = isRequested && "The bot now compares the tables of both databases, and alerts if they differ.";
      return { sentence: joinSentences("Other commands start from this configuration.", comparison) };
    });
    if (await wasBuiltBefore(run.services, input.cluster)) return result;
    const missing = await readMissingSafeguards(run.services, input.cluster);
    const advice = [
      ...(before === null ? await describeEmptySites(run, cluster) : []),
      ...summarizeMissingSafeguards(missing.map(({ name }) => name)),
    ];
    if (advice.length === 0) return result;
    const brief = { verdict: result.verdict, ...result.brief, level: "advice" } as const;
    const next = [...(result.next ?? []), ...(missing.length === 0 ? [] : [suggestSafeguards(input.cluster)])];
    return { ...result, brief, next, text: joinLines(result.text, ...advice) };
  },
});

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
      const wordpress = site.editable === true ? ` or /site add ${name} ${site.name} ${domain} wordpress` : "";
      const fill =
        site.source === undefined
          ? `/site import ${name} ${site.name} ADDRESS${wordpress}`
          : `/site deploy ${name} ${site.name}`;
      return `${site.name} is empty: run ${fill}, and point ${domain} at ${floating.lb.address}.`;
    });
}

async function wasBuiltBefore({ runResults }: Services, cluster: string): Promise<boolean> {
  for (const name of ["build", "cluster restore"]) for await (const _ of runResults.list(cluster, name)) return true;
  return false;
}
