import type { SuggestedCommand } from "#core/command/action.ts";
import { valueIfKnown, type Observed } from "#core/cluster/fact.ts";
import { nameSome, pluralize } from "#core/util/format.ts";
import { formatTableName, type TableRisk } from "../ops/facts/table-risks.ts";
import {
  createAlert,
  checkResult,
  notChecked,
  type Alert,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";

/**
 * Up to this many rows, a table without a key cannot delay replication much. The time to apply a change grows with the
 * square of the rows: deleting 30,000 took a standby 8 minutes, so deleting this many takes it 2 s.
 */
const harmlessRows = 2000;
const maxListed = 10;

/**
 * Raises alerts for tables without a primary key (only as information while all are small), and for AUTO_INCREMENT
 * columns that run out of values. The keys of the alerts begin with `tables`.
 * @param readings one for each database server; the standby's is `null`
 */
export function checkTables(
  cluster: string,
  readings: readonly Observed<readonly TableRisk[] | null>[],
): DetailedCheckResult {
  const tables = readings.map(valueIfKnown).find(Boolean);
  if (tables) return checkResult(checkKeys(cluster, tables), checkIds(tables));
  const [why = "no database is active"] = readings.flatMap((one) => (one.known ? [] : one.why));
  return notChecked("tables", `the tables were not checked: ${why}`);
}

function checkKeys(cluster: string, tables: readonly TableRisk[]): Alert | null {
  const keyless = tables.filter(({ hasKey }) => !hasKey).toSorted((a, b) => b.rows - a.rows);
  if (keyless.length === 0) return null;
  const repair: SuggestedCommand = { command: `/repair tables ${cluster}`, label: "Add invisible keys" };
  return createAlert(
    "tables keyless",
    {},
    {
      severity: keyless.some(({ rows }) => rows > harmlessRows) ? "warning" : "info",
      title: `${nameSome(keyless.map(formatTableName))} ${keyless.length === 1 ? "has" : "have"} no primary key`,
      facts: keyless
        .slice(0, maxListed)
        .map((one) => [
          formatTableName(one),
          `about ${pluralize(one.rows, "row")}${one.obstacle === null ? "" : `; ${one.obstacle}, so add a key yourself`}`,
        ]),
      next: keyless.some(({ obstacle }) => obstacle === null) ? repair : null,
    },
  );
}

function checkIds(tables: readonly TableRisk[]): Alert | null {
  const scarce = tables
    .flatMap((one) => (one.idsLeft === null ? [] : { name: formatTableName(one), left: one.idsLeft }))
    .toSorted((a, b) => a.left - b.left);
  if (scarce.length === 0) return null;
  const names = scarce.map(({ name }) => name);
  return createAlert(
    "tables ids",
    {},
    {
      title: `the ids of ${nameSome(names)} are running out`,
      facts: scarce.slice(0, maxListed).map(({ name, left }) => [name, `ids for ${pluralize(left, "more row")}`]),
      cause: names.toSorted().join(),
    },
  );
}
