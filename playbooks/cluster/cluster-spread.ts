import { z } from "zod";
import { Cluster, type Blueprint, type Node } from "#core/cluster/cluster.ts";
import { playbook, type HelpfulResult, type Run } from "#core/run/playbook.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { changeCluster } from "../steps/inspection/change-cluster.ts";
import { joinLines, joinSentences } from "../steps/join-text.ts";
import { findNode, loadAppliedCluster } from "../steps/load-cluster.ts";
import { describeDueMoves, describeGroupLimits, nameWebs, readWebGroups } from "../steps/machines/web-groups.ts";
import { planRecreation, recreateWeb } from "./steps/recreate-web.ts";
import { reportRelease, type ReleasedRecords } from "../steps/dns/release-records.ts";

const operation = "placement group";

/** Brings web servers into their placement groups. No other command moves one that exists. */
export const clusterSpread = playbook({
  name: "cluster spread",
  summary: "Keep web servers on different hosts, apart from the storage",
  access: "operator",
  input: clusterInput,
  risk: "reversible",

  async plan(context, { cluster: name }) {
    const cluster = await loadAppliedCluster(context.services, name);
    const webs = await readWebGroups(context, cluster.blueprint);
    const joining = webs.filter(({ move }) => move === "assign");
    const [sharing, ...later] = webs.filter(({ move }) => move === "recreate");
    const recreation = sharing && (await planRecreation(context, cluster, findNode(cluster, sharing.node)));
    const assignments = joining.map(({ node, group }) => ({
      node,
      operation,
      key: node,
      changes: [{ field: "group", have: null, want: group ?? "" }],
    }));
    const summary = joinSentences(
      recreation?.summary,
      joining.length > 0 && `Adds ${nameWebs(joining)} to a placement group, without a restart.`,
      later.length > 0 && `Leaves ${nameWebs(later)} for another run.`,
    );
    return {
      impact: "None; no machine moves.",
      ...recreation,
      summary: summary || "No changes: no more web servers can be placed on separate hosts.",
      explanation: [...(recreation?.explanation ?? []), ...describeGroupLimits(cluster.blueprint, webs)],
      changes: [...assignments, ...(recreation?.changes ?? [])],
    };
  },

  async run(run, { cluster: name }) {
    // Stored, because a replay must not take the new machine for the old one.
    const cluster = await run.step({ name: "find", title: "List the machines", value: Cluster }, async () => ({
      sentence: "Read the inventory.",
      value: await loadAppliedCluster(run.services, name),
    }));
    const { creates = [], changes = [] } = run.coverage?.plan ?? {};
    const joining = changes.filter((change) => change.operation === operation);
    for (const { node, changes: groups } of joining)
      for (const { want } of groups) await assignWeb(run, findNode(cluster, node), want);

    const web = cluster.nodes.find((one) => creates.some(({ node }) => node === one.name));
    const joined = joinWithAnd(joining.map(({ node }) => node));
    let released: ReleasedRecords | null = null;
    const result: HelpfulResult =
      web === undefined
        ? { ok: true, verdict: joining.length > 0 ? `${joined} joined a placement group.` : "No web server can move." }
        : await changeCluster(run, cluster, async (measure) => {
            const { after, released: records } = await recreateWeb(run, cluster, web, measure);
            released = records;
            const fresh = findNode(after, web.name);
            return { done: `${web.name} has a new machine, at ${fresh.ipv4.address}`, after, fresh: [fresh] };
          });

    const left = await describeRest(run, cluster.blueprint);
    return reportRelease(left.length === 0 ? result : { ...result, text: joinLines(...left, result.text) }, released);
  },
});

const assignWeb = (run: Run, { name, linodeId, region }: Node, group: string): Promise<void> =>
  run.step({ name: `assign ${name}`, title: `Add ${name} to ${group}`, node: name }, async (context) => {
    await run.services.cloud.ensurePlacementGroup(group, region, context);
    await run.services.cloud.setPlacementGroup(linodeId, group, context);
    return {
      sentence: `${name} stays on its host, and Linode keeps the group's other machines off that host.`,
      changed: 1,
    };
  });

const describeRest = (run: Run, blueprint: Blueprint): Promise<string[]> =>
  run.step({ name: "groups", title: "Check the placement groups", value: z.array(z.string()) }, async (context) => {
    const webs = await readWebGroups(context, blueprint);
    const value = [...describeDueMoves(blueprint, webs), ...describeGroupLimits(blueprint, webs)];
    return { sentence: joinSentences(...value) || "Web servers and storage nodes are in one group.", value };
  });
