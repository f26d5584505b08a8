import { nodesWith, type Cluster, type Node } from "#core/cluster/cluster.ts";
import { findDifferences } from "#core/cluster/converge.ts";
import { toFailure } from "#core/util/errors.ts";
import { deepEqual } from "#core/cluster/operation.ts";
import { runInParallel, type PlanContext } from "#core/run/playbook.ts";
import { joinWithAnd } from "#core/util/format.ts";
import { connectNode, queryByName, slowQueryTimeouts } from "#cluster/observation/query-node.ts";
import { httpGet } from "#cluster/machine/ops/facts/http.ts";
import { balancerStages, healthUrl } from "#roles/lb.ts";
import type { PlannedRoleMove } from "#cluster/pair/checks/move-preconditions.ts";
import { blockingFinding, type Precondition } from "#cluster/observation/precondition.ts";
import { moveRole, type RoleMove } from "../pair/move-role.ts";
import { checkPages, fetchPages } from "../status-page.ts";
import type { Condition } from "../wait-until-true.ts";

/**
 * The planned failover of the load balancer, which moves the public address. The standby must be configured as
 * declared, or like the active load balancer.
 */
export const lbMove: RoleMove = {
  impact: "Open connections to the public address close. For a moment, new ones wait or fail.",
  checks,
  move: (run, cluster, { role, to }) => moveRole(run, cluster, role, to),
  postconditions: [
    { name: "page", title: "page on the public address", verify: fetchPages },
    { name: "outside", title: "public ports from outside", verify: checkPublicPorts },
  ],
};

async function checks(context: PlanContext, cluster: Cluster, { to }: PlannedRoleMove): Promise<Precondition[]> {
  const requests = nodesWith(cluster, "web").length * 4;
  const facts = { health: httpGet(healthUrl, 1), pages: httpGet(`http://${to.privateIp}/?json`, requests) };
  const [{ health, pages }, configuration] = await Promise.all([
    queryByName(context, cluster, to, facts, slowQueryTimeouts),
    compareConfiguration(context, cluster, to),
  ]);
  const nginx = `Check nginx on ${to.name} with “nginx -t” and “systemctl status nginx”.`;
  const upstream: Condition = pages.known
    ? await checkPages(context, cluster, pages.value)
    : { ok: false, sentence: `${pages.why}.` };
  const server =
    health.known && health.value[0]?.status === 200
      ? { finding: "Healthy." }
      : blockingFinding(
          "not_healthy",
          `nginx on ${to.name} is not healthy${health.known ? "" : `: ${health.why}`}.`,
          nginx,
        );
  const balancing = upstream.ok
    ? { finding: upstream.sentence }
    : blockingFinding(
        "does_not_balance",
        `Through ${to.name}: ${upstream.sentence}`,
        `Check the named web server. ${nginx}`,
      );
  return [
    { name: "nginx", title: `nginx on ${to.name}`, ...server },
    { name: "configuration", title: "Load balancer configuration", ...configuration },
    { name: "upstream", title: `Web servers through ${to.name}`, ...balancing },
  ];
}

/**
 * Checks that the load balancer `to` is configured as declared, or differs from that only in the same way as the active
 * load balancer, which visitors use now.
 */
async function compareConfiguration(context: PlanContext, cluster: Cluster, to: Node) {
  const { name } = cluster.blueprint;
  const items = balancerStages(cluster, await context.services.vault.secrets(name)).flatMap((stage) => stage.items);
  const hint = `/cluster build ${name} restores the configuration.`;
  const options = { signal: context.signal, deadlineMs: 30_000 };
  try {
    const found = await runInParallel(nodesWith(cluster, "lb"), async (lb) => {
      const different = await findDifferences(connectNode(context, cluster, lb), items, options);
      return different.map(({ item, have }) => ({ key: item.key, have, lb: lb.name }));
    });
    // A difference that both load balancers share, such as a pending certificate or the changes of a new Nonet version,
    // changes nothing for visitors.
    const all = found.flat();
    const isOnBoth = ({ key, have, lb }: (typeof all)[number]): boolean =>
      all.some((other) => other.lb !== lb && other.key === key && deepEqual(other.have, have));
    const different = all.filter((one) => one.lb === to.name && !isOnBoth(one)).map(({ key, lb }) => `${key} on ${lb}`);
    if (all.length === 0) return { finding: "Both are configured as declared." };
    if (different.length === 0)
      return {
        finding: `${to.name} is configured correctly. /cluster build ${name} applies the pending changes to both.`,
      };
    return blockingFinding("not_as_declared", `Not configured as declared: ${joinWithAnd(different)}.`, hint);
  } catch (error) {
    context.signal.throwIfAborted();
    return blockingFinding("not_known", `The configuration could not be read: ${toFailure(error).message}`, hint);
  }
}

/** Checks from outside the cluster that ports 80 and 443 of the public address are open. */
async function checkPublicPorts({ services, signal }: PlanContext, cluster: Cluster): Promise<Condition> {
  const { address } = cluster.floating.lb;
  const targets = [{ address, ports: [80, 443] }];
  const asStranger = await services.portScanner.scan(targets, signal);
  const found = asStranger ?? (await services.portScanner.scanAsOperator?.(targets, signal));
  const closed = [80, 443].filter((port) => found?.[address]?.[port] !== "open").join(" and ");
  if (closed === "") return { ok: true, sentence: `Ports 80 and 443 of ${address} are open.` };
  return asStranger === null
    ? { ok: true, sentence: `Not confirmed, perhaps because of Nonet's own network: port ${closed} of ${address}.` }
    : { ok: false, sentence: `Not reachable on ${address}: port ${closed}.` };
}
