import { isExcusedBy, listDrained } from "#cluster/health/drained-nodes.ts";
import { identifyNagiosCheck } from "#cluster/admin/checks/nagios.ts";
import type { SuggestedCommand } from "#core/command/action.ts";
import type { Fact } from "#core/cluster/fact.ts";
import { pluralize } from "#core/util/format.ts";
import { isInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { type Run, type PlanContext, runInParallel } from "#core/run/playbook.ts";
import { isFine, summarizeFindings } from "#cluster/observation/finding.ts";
import { findProblems } from "#cluster/health/observe-cluster.ts";
import { formatChecked, type LastInspection } from "./compare-inspections.ts";
import { adminOf, loadCurrentStates } from "../load-cluster.ts";
import { reportBalancers } from "../machines/report-set-up.ts";
import { fetchPages } from "../status-page.ts";
import { waitUntilTrue, Condition } from "../wait-until-true.ts";
import { checkName, nagiosState } from "#cluster/admin/ops/facts/nagios.ts";
import { listeningPorts } from "#cluster/firewall/ops/facts/listening-ports.ts";
import { scan } from "#cluster/firewall/ops/facts/scan.ts";
import {
  reachabilityMismatches,
  expectedPorts,
  portsToScan,
  type Origin,
} from "#cluster/firewall/checks/reachability.ts";
import { readFact } from "#cluster/observation/query-node.ts";
import { probeFromOutside } from "./probe-from-outside.ts";

export interface VerificationResult {
  readonly ok: boolean;
  /** The commands that show the details of each failed check, and how to mend it. */
  readonly next: readonly SuggestedCommand[];
  readonly failed: readonly string[];
  readonly results: Readonly<Record<string, boolean>>;
}

/**
 * The checks, in groups that run in order, because later checks can pass only after earlier checks have. The checks of
 * one group run in parallel.
 */
const groups: readonly (readonly { name: string; title: string; verify: Verify; help: string }[])[] = [
  [{ name: "truth", title: "addresses and replication", verify: verifyConsistency, help: "/cluster status" }],
  [{ name: "page", title: "the page", verify: patiently(fetchPages), help: "/cluster status" }],
  [
    { name: "nagios", title: "Nagios", verify: patiently(checkNagiosState), help: "/inspect nagios" },
    { name: "flows", title: "the firewalls", verify: verifyFlows, help: "/inspect iptables" },
  ],
];

type Verify = (context: PlanContext, cluster: Cluster, fresh: readonly Node[]) => Promise<Condition>;

/** Repeats a check until it passes or its time is up. */
function patiently(check: Verify): Verify {
  return (context, cluster, fresh) => waitUntilTrue(context.services, context, () => check(context, cluster, fresh));
}

/** Formats the verdict of a run from what it has `done` and the result of the verification. */
export const formatVerified = (done: string, { ok, failed }: VerificationResult, last: LastInspection): string =>
  ok ? formatChecked(done, last) : `${done}, but these checks failed: ${failed.join(" ")}`;

/**
 * Verifies the cluster: addresses and replication, the page, Nagios and the firewalls. A failed check is a result, not an
 * error.
 * @param fresh nodes with a new network: only connections from or to them are probed
 */
export async function verifyCluster(run: Run, cluster: Cluster, fresh = cluster.nodes): Promise<VerificationResult> {
  const found: (Condition & { readonly name: string; readonly help: string })[] = [];
  for (const group of groups) {
    const results = await run.parallel(group, async ({ name, title, verify, help }) => {
      const step = { name: `prove ${name}`, title: `Verify ${title}`, value: Condition };
      const condition = await run.step(step, async (context) => {
        const value = await verify(context, await loadCurrentStates(context, cluster), fresh);
        return { sentence: value.sentence, value };
      });
      return { name, help, ...condition };
    });
    found.push(...results);
  }
  const failures = found.filter(({ ok }) => !ok);
  const failed = failures.map(({ sentence }) => sentence);
  const commands = new Set(failures.map(({ help }) => `${help} ${cluster.blueprint.name}`));
  const next = [...commands].map((command) => ({ command, label: "Show details" }));
  const results = Object.fromEntries(found.map(({ name, ok }) => [name, ok]));
  return { ok: failed.length === 0, failed, next, results };
}

async function verifyConsistency(context: PlanContext, cluster: Cluster, fresh: readonly Node[]): Promise<Condition> {
  const condition = await patiently(checkConsistency)(context, cluster, fresh);
  await reportBalancers(context, cluster, fresh);
  return condition;
}

async function checkConsistency(context: PlanContext, cluster: Cluster): Promise<Condition> {
  const findings = await findProblems(context, cluster);
  if (!isFine(findings)) return { ok: false, sentence: summarizeFindings(findings) };
  return { ok: true, sentence: "Floating addresses, database replication and disks are consistent." };
}

/** Nagios must know every node as a host, and all of its checks must have run and be OK. */
async function checkNagiosState(context: PlanContext, cluster: Cluster): Promise<Condition> {
  const { checks } = await readFact(context, cluster, adminOf(cluster), nagiosState, 15_000);
  const missing = cluster.nodes.filter(
    ({ name }) => !checks.some(({ host, service }) => host === name && service === null),
  );
  if (missing.length > 0) {
    return { ok: false, sentence: `Nagios does not monitor ${missing.map(({ name }) => name).join(", ")}.` };
  }
  const pending = checks.filter(({ checked }) => !checked);
  if (pending.length > 0) return { ok: false, sentence: `Nagios has ${pluralize(pending.length, "check")} pending.` };
  const failing = checks.filter(
    (check) => check.state !== "ok" && !isExcusedBy(listDrained(cluster), identifyNagiosCheck(check)),
  );
  const [first] = failing;
  if (first === undefined) return { ok: true, sentence: `All ${checks.length} hosts and services are OK.` };
  const sentence = `${failing.length} of ${checks.length} checks fail; ${checkName(first)}: ${first.message}`;
  return { ok: false, sentence };
}

/**
 * Probes all ports of the flow matrix, and all ports on which any node listens, between all nodes and from the
 * internet. Connections without a `fresh` node at either end are skipped.
 */
async function verifyFlows(context: PlanContext, whole: Cluster, fresh: readonly Node[]): Promise<Condition> {
  const cluster = { ...whole, nodes: whole.nodes.filter(isInService) };
  if (fresh.length === 0) return { ok: true, sentence: "Skipped: no node is new." };
  // Two attempts at a thousand ports take 10 s, and many times as long on a small machine under load.
  const read = <T>(node: Node, fact: Fact<T>) => readFact(context, cluster, node, fact, 180_000);
  const open = await runInParallel(cluster.nodes, (node) => read(node, listeningPorts));
  const ports = [...new Set([...portsToScan(), ...open.flat()])].toSorted((a, b) => a - b);
  const scanFromNodes = runInParallel(cluster.nodes, async (node) => {
    const wanted = expectedAtFresh(cluster, node, fresh);
    const targets = wanted.map(({ address, open: awaited }) => ({ address, ports, awaited }));
    const found = await read(node, scan(targets));
    return { probes: wanted.length * ports.length, wrong: reachabilityMismatches(node.name, wanted, found) };
  });
  const wanted = expectedAtFresh(cluster, "internet", fresh).filter(({ address }) => !address.includes(":"));
  const scanFromOutside = probeFromOutside(context.services.portScanner, wanted, ports, context.signal);
  const [fromNodes, fromOutside] = await Promise.all([scanFromNodes, scanFromOutside]);
  const wrong = [...fromNodes, fromOutside].flatMap((one) => one.wrong);
  if (wrong.length > 0) {
    return {
      ok: false,
      sentence: `${pluralize(wrong.length, "port probe")} did not match the declared firewall rules: ${wrong[0]}`,
    };
  }
  const probes = fromNodes.reduce((sum, one) => sum + one.probes, 0);
  const sentence = `${probes} port probes between ${cluster.nodes.length} nodes match the declared firewall rules. ${fromOutside.sentence}`;
  return { ok: true, sentence };
}

/** Expected ports of connections that begin or end at a fresh node. */
function expectedAtFresh(cluster: Cluster, from: Origin, fresh: readonly Node[]) {
  const all = expectedPorts(cluster, from);
  if (from !== "internet" && fresh.some(({ name }) => name === from.name)) return all;
  const freshAddresses = new Set(
    fresh.flatMap(({ ipv4, ipv6, privateIp }) => [ipv4.address, ipv6?.address, privateIp]),
  );
  return fresh.length >= cluster.nodes.length ? all : all.filter(({ address }) => freshAddresses.has(address));
}
