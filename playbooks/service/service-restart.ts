import { z } from "zod";
import { readNode } from "#cluster/observation/query-node.ts";
import { requiredUnits } from "#cluster/machine/desired/debian.ts";
import { replication } from "#cluster/database/ops/replication.ts";
import { restart, restartedSince, unitStartTime } from "#cluster/machine/ops/restart.ts";
import { unit as unitOperation } from "#cluster/machine/ops/systemd.ts";
import { roles, isInService, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { Stage } from "#core/cluster/converge.ts";
import type { ClusterSecrets } from "#core/cluster/secrets.ts";
import { NodeName } from "#core/command/option.ts";
import { playbook, runInParallel, type PlanContext } from "#core/run/playbook.ts";
import type { Services } from "#core/run/services.ts";
import { joinWithAnd, nameSome } from "#core/util/format.ts";
import { desiredState } from "#roles/desired-state.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { planLeave } from "../steps/maintenance/check-leave.ts";
import { withOutageMeasurementPerNode } from "../steps/measure-outage.ts";
import { loadAppliedCluster } from "../steps/load-cluster.ts";
import { planRollout } from "../steps/rollout/plan-rollout.ts";
import { rollOut } from "../steps/rollout/roll-out.ts";
import { findService, type NodeService } from "./steps/find-service.ts";

const Input = clusterInput.extend({
  service: z
    .string()
    .regex(/^[a-z][\w@.-]{0,63}$/, "a service has a name like nginx, php or mariadb")
    .describe("name of the service, such as nginx, php or mariadb")
    .meta({ examples: ["nginx"], suggestions: ["nginx", "php", "mariadb", "cron", "frr", "nagios"] }),
  node: NodeName.optional().meta({ examples: ["web1"] }),
  role: z
    .enum(roles)
    .optional()
    .describe("only on the nodes of this role")
    .meta({ examples: ["web"] }),
});

/** When each service was started, by `nameService`. */
const StartTimes = z.record(z.string(), z.string().nullable());
type StartTimes = z.infer<typeof StartTimes>;

const nameService = ({ node, unit }: NodeService): string => `${unit} on ${node.name}`;

/** Restarts a service on one node after the other, by the steps in which a build restarts it. */
export const serviceRestart = playbook({
  name: "service restart",
  summary: "Restart a service such as nginx, PHP or MariaDB, node by node, with a drain or failover if needed",
  access: "operator",
  input: Input,
  risk: "outage",
  checkInput: async (services, input) => void (await load(services, input)),

  async plan(context, input) {
    const { cluster, found, nodes } = await load(context.services, input);
    const starts = await readStartTimes(context, cluster, found);
    const stagesOf = (_cluster: Cluster, node: Node) => [restartStage(found, starts, node)];
    const { changes, risk, impact } = await planRollout(context, { cluster, nodes, stagesOf });
    const stopped = found.filter((one) => one.cost === "outage" && starts[nameService(one)] !== null);
    for (const node of new Set(stopped.map((one) => one.node))) await planLeave(context, cluster, node);
    const names = joinWithAnd(nodes.map(({ name }) => name));
    return {
      summary: `Restarts ${input.service} on ${names}${nodes.length > 1 ? ", one at a time" : ""}.`,
      changes,
      risk,
      impact,
    };
  },

  async run(run, input) {
    const { cluster, found, nodes } = await load(run.services, input);
    const read = (name: string, title: string) =>
      run.step({ name, title, value: StartTimes }, async (context) => {
        const value = await readStartTimes(context, cluster, found);
        const running = Object.values(value).filter((start) => start !== null);
        return { sentence: `${running.length} of ${found.length} running.`, value };
      });
    const before = await read("starts", "Read the start times");
    const stagesOf = (wanted: Cluster, node: Node, secrets: ClusterSecrets): Stage[] =>
      nodes.some(({ name }) => name === node.name)
        ? [restartStage(found, before, node), ...listReturningStages(wanted, node, secrets, found)]
        : [];
    return withOutageMeasurementPerNode(run, cluster, async (measure) => {
      await rollOut(run, cluster, { name: restart.name, title: `Restart ${input.service}`, stagesOf, measure });
      const after = await read("new starts", "Verify the restarts");
      const missed = found.map(nameService).filter((name) => after[name] === null || after[name] === before[name]);
      const names = joinWithAnd(nodes.map(({ name }) => name));
      if (missed.length === 0)
        return { ok: true, verdict: `${input.service} was restarted on ${names}, and is running.` };
      const next = [{ command: `/cluster status ${input.cluster}`, label: "Show status" }];
      return { ok: false, verdict: `Not restarted, or stopped again: ${nameSome(missed)}.`, next };
    });
  },
});

async function load(services: Services, input: z.infer<typeof Input>) {
  const cluster = await loadAppliedCluster(services, input.cluster);
  const all = findService(cluster, await services.vault.secrets(input.cluster), input);
  // A node that is out is left to those who work on it, unless it is named.
  const found = all.filter(({ node }) => isInService(node) || input.node !== undefined);
  return { cluster, found, nodes: [...new Set(found.map(({ node }) => node))] };
}

async function readStartTimes(
  context: PlanContext,
  cluster: Cluster,
  found: readonly NodeService[],
): Promise<StartTimes> {
  const byNode = await runInParallel([...Map.groupBy(found, ({ node }) => node)], async ([node, own]) => {
    const starts = await readNode(
      context,
      cluster,
      node,
      own.map(({ unit }) => unitStartTime(unit)),
    );
    return own.map((one, at) => [nameService(one), starts[at] ?? null] as const);
  });
  return Object.fromEntries(byNode.flat());
}

/** To start a service that does not run interrupts nothing. */
function restartStage(found: readonly NodeService[], starts: StartTimes, node: Node): Stage {
  const items = found
    .filter((one) => one.node.name === node.name)
    .map((one) => {
      const before = starts[nameService(one)] ?? null;
      return restartedSince(one.unit, before, one.validate, before === null ? undefined : one.cost);
    });
  return { name: "restart", items };
}

/** What stops with the service, or while its node is in standby, and has to run for the health check. */
function listReturningStages(
  cluster: Cluster,
  node: Node,
  secrets: ClusterSecrets,
  found: readonly NodeService[],
): Stage[] {
  if (!found.some((one) => one.node.name === node.name && one.cost === "outage")) return [];
  const required = requiredUnits(node).map((name) => `${name}.service`);
  return desiredState(cluster, node, secrets)
    .flatMap(({ stages }) => stages)
    .flatMap(({ name, items }) => {
      const own = items.filter(
        ({ operation, key }) => operation === replication || (operation === unitOperation && required.includes(key)),
      );
      return own.length === 0 ? [] : [{ name, items: own }];
    });
}
