import { livenessPath } from "../../../src/cluster/nginx/desired/nginx.ts";
import { type Condition, waitUntilTrue } from "../wait-until-true.ts";
import { queryNode, type QueryTimeouts } from "../../../src/cluster/observation/query-node.ts";
import { requiredUnits } from "../../../src/cluster/machine/desired/debian.ts";
import { bgpSessionCount } from "../../../src/cluster/balancer/ops/facts/bgp-sessions.ts";
import { databaseState } from "../../../src/cluster/database/ops/facts/database.ts";
import { drbdState } from "../../../src/cluster/storage/ops/facts/drbd.ts";
import { httpGet } from "../../../src/cluster/machine/ops/facts/http.ts";
import { quorumState } from "../../../src/cluster/pair/ops/facts/quorum.ts";
import { unitStates } from "../../../src/cluster/machine/ops/facts/units.ts";
import { peerOf, listInService, type Cluster, type Node } from "../../../src/core/cluster/cluster.ts";
import { notObserved, type Fact, type Observed } from "../../../src/core/cluster/fact.ts";
import { runInParallel, type PlanContext } from "../../../src/core/run/playbook.ts";
import { siteAnswer } from "../../../src/features/hosting/sites/ops/facts/site-answer.ts";
import { describeAnswer } from "../web/visit-site.ts";
import { findMissing } from "../status-page.ts";

/** One thing that a node does when it works. */
interface HealthCheck {
  readonly name: string;
  /** Who is asked. */
  readonly from: Node;
  readonly fact: Fact<unknown>;
  /** Says what is wrong; `null` if nothing is. */
  readonly judge: (value: unknown) => string | null;
}

const check = <T>(name: string, from: Node, fact: Fact<T>, judge: (value: T) => string | null): HealthCheck => ({
  name,
  from,
  fact,
  judge: (value) => judge(value as T),
});

const checkUnit = (node: Node, unit: string): HealthCheck =>
  check(unit, node, unitStates([unit]), (states) => (states[unit] === "active" ? null : `${unit} is ${states[unit]}.`));

const checkStatusPage = (node: Node): HealthCheck =>
  check("page", node, httpGet(`http://${node.privateIp}/?json`, 1, 5), (answers) => findMissing(answers)[0] ?? null);

/** Asks for no page, so that a slow database or PHP is not blamed on a load balancer's change. */
const checkForwarding = (node: Node): HealthCheck =>
  check("page", node, httpGet(`http://${node.privateIp}${livenessPath}`, 1, 10), ([answer]) =>
    answer?.status === 200 ? null : `It reaches no web server (status ${answer?.status ?? 0}).`,
  );

const checkQuorum = (node: Node): HealthCheck =>
  check("votes", node, quorumState, (quorum) => {
    if (quorum === null) return "Corosync does not answer.";
    return quorum.votes >= quorum.expected ? null : `It sees ${quorum.votes} of ${quorum.expected} votes.`;
  });

const checkReplication = (node: Node): HealthCheck =>
  check(`replication to ${node.name}`, node, databaseState, (state) =>
    state?.source?.receives === "Yes" && state.source.applies === "Yes" ? null : `${node.name} does not replicate.`,
  );

export const namePagesUnit = (site: string): string => `site-${site}-pages.service`;

/** A site counts as broken by a server error only: many answer 401 or 404 on their first page. */
function listSiteChecks({ blueprint }: Cluster, node: Node, running: readonly string[]): HealthCheck[] {
  const hosted = blueprint.sites.filter(({ name }) => running.includes(namePagesUnit(name)));
  return [...hosted, { ...blueprint.site, check: "/" }].flatMap(({ domains: [domain], check: path }) => {
    if (domain === undefined) return [];
    const request = { domain, path, at: { address: node.privateIp ?? "", isWebServer: true } };
    return check(domain, node, siteAnswer(request), (answer) =>
      answer.isBusy === true || (answer.status > 0 && answer.status < 500)
        ? null
        : `${domain}${path} ${describeAnswer(answer)}.`,
    );
  });
}

function listRoleChecks(cluster: Cluster, node: Node, running: readonly string[]): HealthCheck[] {
  switch (node.role) {
    case "web":
      return [checkStatusPage(node), ...listSiteChecks(cluster, node, running)];
    case "lb":
      return [
        checkQuorum(node),
        checkForwarding(node),
        check("BGP", node, bgpSessionCount, (count) =>
          count > 0 ? null : "No BGP session with a route server opens.",
        ),
      ];
    case "db":
      return [checkQuorum(node), ...[node, peerOf(cluster, node) ?? node].map(checkReplication)];
    case "nfs":
      return [
        checkQuorum(node),
        check("DRBD", node, drbdState, (disk) => (disk?.peerDisk === "UpToDate" ? null : "DRBD has lost its peer.")),
      ];
    case "admin":
      return [];
  }
}

const timeouts: QueryTimeouts = { factSeconds: 20, deadlineMs: 120_000 };

/** After a restart, each site compiles its code anew. Fifty at once on one CPU would all be late. */
const checksPerRound = 8;

/** Reads the facts of a few checks at a time. A node that does not answer is not waited for again. */
async function observeInRounds(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  checks: readonly HealthCheck[],
): Promise<Observed<unknown>[]> {
  if (checks.length === 0) return [];
  const facts = checks.slice(0, checksPerRound).map(({ fact }) => fact);
  const { observed, failure } = await queryNode(context, cluster, node, facts, timeouts);
  if (failure !== null) return checks.map(() => notObserved(failure));
  return [...observed, ...(await observeInRounds(context, cluster, node, checks.slice(checksPerRound)))];
}

/**
 * What does not work on a node, by the name of the check. What cannot be read counts as not working.
 * @param running the units that ran before a change: sites that it adds have no page yet
 */
export async function findHealthProblems(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  running: readonly string[],
): Promise<Record<string, string>> {
  const checks = [
    ...requiredUnits(node).map((unit) => checkUnit(node, unit)),
    ...listRoleChecks(cluster, node, running),
  ];
  const problems = await Promise.all(
    [...Map.groupBy(checks, ({ from }) => from.name).values()].map(async (own) => {
      const observed = await observeInRounds(context, cluster, own[0]?.from ?? node, own);
      return own.flatMap(({ name, judge }, at) => {
        const found = observed[at];
        const problem = found?.known === true ? judge(found.value) : `${name} is unknown: ${found?.why}`;
        return problem === null ? [] : [[name, problem] as const];
      });
    }),
  );
  return Object.fromEntries(problems.flat());
}

/** The checks of sites that fail on every other web server in service, too, and so say nothing about this one. */
export async function listBrokenSites(
  context: PlanContext,
  cluster: Cluster,
  web: Node,
  running: readonly string[],
): Promise<string[]> {
  const names = listSiteChecks(cluster, web, running).map(({ name }) => name);
  if (names.length === 0) return [];
  const others = listInService(cluster, "web").filter(({ name }) => name !== web.name);
  const problems = await runInParallel(others, (other) => findHealthProblems(context, cluster, other, running));
  return names.filter((name) => problems.every((found) => name in found));
}

/** What a node is expected to do: the units of sites that run, and the checks that may fail. */
export type HealthBaseline = Readonly<Record<"running" | "failing", readonly string[]>>;

/** Milliseconds until it has to work again. Linode's route servers take up to 20 s to open a session. */
const healthMs = { web: 15_000, lb: 40_000, db: 60_000, nfs: 60_000, admin: 30_000 };

/** Waits until every check passes that passed before. */
export function waitUntilHealthy(
  context: PlanContext,
  cluster: Cluster,
  node: Node,
  turn: HealthBaseline,
  timeoutMs = healthMs[node.role],
): Promise<Condition> {
  const look = async (): Promise<Condition> => {
    const problems = Object.entries(await findHealthProblems(context, cluster, node, turn.running));
    const fresh = problems.flatMap(([check, problem]) => (turn.failing.includes(check) ? [] : [problem]));
    if (fresh.length > 0) return { ok: false, sentence: fresh.join(" ") };
    const old = problems.map(([, problem]) => problem).join(" ");
    return { ok: true, sentence: old === "" ? "Its services work." : `No new problems. As before: ${old}` };
  };
  return waitUntilTrue(context.services, context, look, timeoutMs);
}
