import { toFindings } from "#cluster/observation/alert.ts";
import { checkClusterDisks, percent } from "#cluster/health/alerts/disks.ts";
import { queryByName } from "#cluster/observation/query-node.ts";
import { mountPoint } from "#cluster/storage/desired/replicated-disk.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { largestFiles, searchSeconds } from "#cluster/machine/ops/facts/largest-files.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import { valueIfKnown, type Observed } from "#core/cluster/fact.ts";
import { NodeName } from "#core/command/option.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { formatSize } from "#core/util/format.ts";
import { findNode } from "../steps/load-cluster.ts";
import { clusterInput, inspection, uniqueCommands, type InspectionReport } from "../steps/inspection/inspection.ts";
import type { FileSystem } from "#cluster/machine/ops/facts/file-systems.ts";

/** Shows how full the disks of all nodes are, or what fills those of one. */
export const inspectDisk = inspection({
  name: "inspect disk",
  summary: "Show how full the disks are; for one node, its largest folders and files",
  access: "viewer",
  title: "Read the disks",
  input: clusterInput.extend({ node: NodeName.optional() }),
  otherwise: ({ cluster }) => `/cluster status ${cluster}`,
  inspect: (context, cluster, { node }) =>
    node === undefined ? inspectAll(context, cluster) : inspectOne(context, cluster, findNode(cluster, node)),
});

interface Reply {
  readonly node: Node;
  readonly disks: Observed<readonly FileSystem[]>;
}

/** The problems of some disks, what helps, and the disks themselves, the fullest first. */
function assess(cluster: Cluster, replies: readonly Reply[]) {
  const found = checkClusterDisks(
    cluster,
    replies.map(({ node, disks }) => ({ node, observed: disks })),
  );
  const all = replies.flatMap(({ node, disks }) =>
    (valueIfKnown(disks) ?? []).map((disk) => ({ node: node.name, ...disk })),
  );
  const disks = all.toSorted((a, b) => percent(b.bytes) - percent(a.bytes));
  const [fullest] = disks;
  const answer =
    fullest &&
    `The fullest disk is ${fullest.path} on ${fullest.node}: ${percent(fullest.bytes)} % used, ${formatSize(fullest.bytes.free)} free`;
  const findings = toFindings(found);
  const report = { findings, ...(answer && findings.length === 0 && { answer }) };
  return { disks, report, repairs: found.alerts.flatMap(({ next }) => next ?? []) };
}

async function inspectAll(context: PlanContext, cluster: Cluster): Promise<InspectionReport> {
  const replies = await Promise.all(
    cluster.nodes.map((node) => queryByName(context, cluster, node, { disks: fileSystems })),
  );
  const { disks, report, repairs } = assess(cluster, replies);
  const rows = disks.map(({ node, path, bytes }) => [node, path, `${percent(bytes)} %`, formatSize(bytes.free)]);
  const closer = disks.slice(0, 1).map(({ node }) => ({
    command: `/inspect disk ${cluster.blueprint.name} ${node}`,
    label: `What fills ${node}?`,
    isOptional: true,
  }));
  return {
    ...report,
    table: { columns: ["node", "disk", "used", "free"], rows },
    next: uniqueCommands([...repairs, ...closer]),
  };
}

const kindSuffixes = { folder: "/", file: "", deleted: " (deleted)" };

async function inspectOne(context: PlanContext, cluster: Cluster, node: Node): Promise<InspectionReport> {
  const facts = { disks: fileSystems, system: largestFiles("/"), storage: largestFiles(mountPoint) };
  const reply = await queryByName(context, cluster, node, facts);
  const { disks, report, repairs } = assess(cluster, [reply]);
  const searches = [reply.system, reply.storage];
  const found = searches.flatMap((one) => valueIfKnown(one) ?? []);
  const rows = found
    .flatMap(({ entries }) => entries)
    .map(({ bytes, kind, path }) => [formatSize(bytes), path.replace(/\/$/, "") + kindSuffixes[kind]]);
  const free = {
    command: `/repair disk ${cluster.blueprint.name} ${node.name}`,
    label: "Free space",
    isOptional: true,
  };
  return {
    ...report,
    ...(rows.length > 0 && { table: { columns: ["size", "path"], rows } }),
    lines: [
      ...disks.map(({ path, bytes }) => `${path}: ${formatSize(bytes.free)} of ${formatSize(bytes.total)} free`),
      ...(rows.length > 0 ? ["A folder's size excludes any subfolders that are listed separately."] : []),
      ...(found.some(({ isPartial }) => isPartial)
        ? [`The search was stopped after ${searchSeconds} s, so folders may be larger than shown.`]
        : []),
      ...searches.flatMap((one) => (one.known || reply.failure !== null ? [] : `Not searched: ${one.why}`)),
    ],
    next: repairs.length > 0 ? uniqueCommands(repairs) : [free],
  };
}
