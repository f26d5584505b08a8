import { queryRole, slowQueryTimeouts, queryFact } from "#cluster/observation/query-node.ts";
import { databaseSessions, type DatabaseSession } from "#cluster/database/ops/facts/database-sessions.ts";
import { interfaces } from "#cluster/machine/ops/facts/address.ts";
import { addressHolders } from "#cluster/observation/observation.ts";
import type { Cluster, Node } from "#core/cluster/cluster.ts";
import type { PlanContext } from "#core/run/playbook.ts";
import { OpsError } from "#core/util/errors.ts";
import { findNode } from "#playbooks/steps/load-cluster.ts";
import { z } from "zod";

export const DatabaseNode = z
  .enum(["db1", "db2"], "the databases are db1 and db2")
  .optional()
  .describe("the database; by default, the active one");

/**
 * The sessions of a database, or else of the one that has the floating address.
 * @throws OpsError `no_holder`, or `not_known` when it does not answer
 */
export async function readSessions(
  context: PlanContext,
  cluster: Cluster,
  wanted: string | undefined,
): Promise<{ readonly node: Node; readonly sessions: readonly DatabaseSession[] }> {
  const node = findNode(cluster, wanted ?? (await findActiveDatabase(context, cluster)));
  const sessions = await queryFact(context, cluster, node, databaseSessions, slowQueryTimeouts);
  if (sessions.known) return { node, sessions: sessions.value };
  const hint = `/cluster status ${cluster.blueprint.name} shows whether MariaDB runs.`;
  throw new OpsError({
    code: "not_known",
    node: node.name,
    message: `Its sessions are unknown: ${sessions.why}`,
    hint,
  });
}

/** The name of the database that has the floating address. @throws OpsError `no_holder` */
export async function findActiveDatabase(context: PlanContext, cluster: Cluster): Promise<string> {
  const [active, other] = addressHolders(
    await queryRole(context, cluster, "db", { interfaces }),
    cluster.floating.db.address,
  );
  if (active !== undefined && other === undefined) return active;
  throw new OpsError({
    code: "no_holder",
    message: "It is not known which database is active.",
    hint: `See /cluster status ${cluster.blueprint.name}. You can also name db1 or db2 in the command.`,
  });
}

/** `shop from web1`. */
export function describeClient({ nodes }: Cluster, { user, host }: DatabaseSession): string {
  const address = host.replace(/:\d+$/, "");
  return `${user} from ${nodes.find(({ privateIp }) => privateIp === address)?.name ?? address}`;
}

/** Its query, or what it holds while it is idle. */
export function describeWork({ query, transaction, holdsTable }: DatabaseSession): string {
  if (query !== null) return query.text;
  if (transaction !== null) return "idle in a transaction";
  return holdsTable ? "idle with a table lock" : "idle";
}
