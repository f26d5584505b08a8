import { z } from "zod";
import { convergeNode, readFact } from "#cluster/observation/query-node.ts";
import { fileSystems } from "#cluster/machine/ops/facts/file-systems.ts";
import { formatTableName, TableName, tableRisks, type TableRisk } from "#cluster/database/ops/facts/table-risks.ts";
import { tableKey } from "#cluster/database/ops/table-key.ts";
import { nodesWith, peerOf, type Cluster } from "#core/cluster/cluster.ts";
import { desiredItem } from "#core/cluster/operation.ts";
import { playbook, type PlanContext, type Run } from "#core/run/playbook.ts";
import { OpsError, toFailure } from "#core/util/errors.ts";
import { formatSize, nameSome, pluralize } from "#core/util/format.ts";
import { requireCaughtUp, waitUntilApplied } from "../steps/database/catch-up.ts";
import { clusterInput } from "../steps/inspection/inspection.ts";
import { joinSentences } from "../steps/join-text.ts";
import { findNode, loadCluster } from "../steps/load-cluster.ts";
import { findActiveDatabase } from "./steps/read-sessions.ts";
import { watchedDeadlineMs } from "#cluster/machine/ops/watch-progress.ts";
import { createTableOption } from "./steps/table-option.ts";

/** Gives tables without a key an invisible one, and converts outdated ones, a table at a time. */
export const repairTables = playbook({
  name: "repair tables",
  summary: "Give tables without a primary key an invisible one, so that the standby keeps up",
  access: "operator",
  input: clusterInput.extend({
    table: createTableOption("site_shop.visits", "only this table; by default, all without a key"),
  }),
  risk: "outage",

  async plan(context, input) {
    const cluster = await loadCluster(context.services, input.cluster);
    const { node, keyless, outdated } = await findTables(context, cluster, input.table);
    if (keyless.length + outdated.length === 0 && input.table !== undefined && context.isAgain !== true) {
      const hint = `/repair tables ${input.cluster} shows the tables that have no primary key.`;
      throw new OpsError({
        code: "no_such_table",
        message: `${input.table} already has a key, or does not exist.`,
        hint,
      });
    }
    const bare = keyless.filter(({ obstacle }) => obstacle === null);
    const tables = [...bare, ...outdated];
    const [largest] = tables.toSorted((a, b) => b.bytes - a.bytes);
    if (largest === undefined) return { summary: describeLeft(keyless) || "No table lacks a key." };
    await requireRoom(context, cluster, largest);
    return {
      summary: joinSentences(
        bare.length > 0 &&
          `Adds the key nonet_row to ${nameSome(bare.map(formatTableName))}. SELECT * and INSERT do not see it.`,
        outdated.length > 0 &&
          `Converts the key nonet_row of ${nameSome(outdated.map(formatTableName))}, so that applications can add a primary key of their own. This rarely requires copying a table.`,
        describeLeft(keyless),
      ),
      impact: `Writes to each table wait while it is copied; the largest is ${formatSize(largest.bytes)}. A takeover would wait until the standby has done the same.`,
      changes: tables.map((table) => ({
        node: node.name,
        operation: tableKey.name,
        key: formatTableName(table),
        changes: [{ field: "column", have: table.hasKey ? "nonet_row AUTO_INCREMENT" : null, want: "nonet_row" }],
      })),
    };
  },

  async run(run, input) {
    const cluster = await loadCluster(run.services, input.cluster);
    const approved = new Set(run.coverage?.plan?.changes.map(({ key }) => key));
    const value = z.object({ tables: z.array(TableName), left: z.string() });
    const { tables, left } = await run.step({ name: "find", title: "Find the tables", value }, async (context) => {
      const { keyless, outdated } = await findTables(context, cluster, input.table);
      const due = [...keyless, ...outdated].filter((table) => approved.has(formatTableName(table)));
      return { sentence: `${pluralize(due.length, "table")}.`, value: { tables: due, left: describeLeft(keyless) } };
    });
    if (tables.length === 0) return { ok: true, verdict: left || "No table lacks a key." };
    for (const [index, table] of tables.entries()) await addKey(run, cluster, table, index);
    const added = `Repaired the key of ${nameSome(tables.map(formatTableName))} on both databases.`;
    const compare = { command: `/inspect replication ${input.cluster} checksums=yes`, label: "Compare both copies" };
    return { ok: true, verdict: joinSentences(added, left), next: [{ ...compare, isOptional: true }] };
  },
});

async function findTables(context: PlanContext, cluster: Cluster, only: string | undefined) {
  const node = findNode(cluster, await findActiveDatabase(context, cluster));
  const tables = await readFact(context, cluster, node, tableRisks, 300_000);
  if (tables === null) {
    const hint = `See /cluster status ${cluster.blueprint.name}.`;
    throw new OpsError({
      code: "no_writer",
      node: node.name,
      message: "This node is the active database, but it is read-only.",
      hint,
    });
  }
  const chosen = tables.filter((one) => only === undefined || only === formatTableName(one));
  return {
    node,
    keyless: chosen.filter(({ hasKey }) => !hasKey),
    outdated: chosen.filter((one) => one.hasKey && one.hasCountingKey === true && one.obstacle === null),
  };
}

function describeLeft(keyless: readonly TableRisk[]): string {
  const left = keyless.flatMap((one) => (one.obstacle === null ? [] : `${formatTableName(one)} (${one.obstacle})`));
  return left.length === 0 ? "" : `Nonet cannot add a key to ${nameSome(left)}; add one yourself.`;
}

/** Each database holds a second copy of the table for a while, and files to sort it. @throws OpsError `disk_too_full` */
async function requireRoom(context: PlanContext, cluster: Cluster, table: TableRisk): Promise<void> {
  // A row's hash and position are sorted in two files.
  const needed = 2 * table.bytes + 100 * table.rows;
  for (const node of nodesWith(cluster, "db")) {
    const free =
      (await readFact(context, cluster, node, fileSystems)).find(({ path }) => path === "/")?.bytes.free ?? 0;
    if (free >= needed) continue;
    throw new OpsError({
      code: "disk_too_full",
      node: node.name,
      message: `Copying ${formatTableName(table)} needs ${formatSize(needed)}, and ${formatSize(free)} are free.`,
      hint: `Free space with /repair disk ${cluster.blueprint.name} ${node.name}, or name a smaller table.`,
    });
  }
}

function addKey(run: Run, cluster: Cluster, table: TableName, index: number): Promise<void> {
  const name = formatTableName(table);
  return run.step({ name: `key ${index}`, title: `Add a key to ${name}` }, async (context) => {
    const node = findNode(cluster, await findActiveDatabase(context, cluster));
    const standby = peerOf(cluster, node) ?? node;
    const item = desiredItem(tableKey, { ...table, hasKey: true });
    const { changed } = await convergeNode(context, cluster, node, item, watchedDeadlineMs).catch((error: unknown) => {
      const failure = toFailure(error);
      if (failure.code !== "action_failed") throw error;
      throw new OpsError({
        ...failure,
        message: `MariaDB did not add a key to ${name}.`,
        state: `Its rows are unchanged; ${pluralize(index, "table")} got a key before it.`,
        hint: `If it timed out on a lock, /db sessions ${cluster.blueprint.name} shows who uses the table. Run the command again; it continues with this table.`,
      });
    });
    requireCaughtUp(
      cluster,
      standby,
      await waitUntilApplied(context, cluster, standby),
      `${name} has its key on ${node.name}.`,
    );
    return { sentence: "Both databases have the key.", changed: changed.length };
  });
}
