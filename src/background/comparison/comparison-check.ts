import { createAlert, checkObserved, checkResult, type Alert } from "#cluster/observation/alert.ts";
import { periodicCheck } from "#cluster/observation/periodic-check.ts";
import { diffTables, explainUncompared, nameTables } from "#cluster/database/checks/tables/comparison-report.ts";
import { listDifferences, loadComparison, type TableComparison } from "#cluster/database/checks/tables/comparison.ts";
import { findWayOut } from "#cluster/observation/ways-out.ts";
import { loadAttempt } from "./job.ts";

/** A day of hourly attempts. A database that is down has an alert of its own long before. */
const reportedFailures = 24;

const suggestComparison = (cluster: string) => ({
  command: `/inspect replication ${cluster} checksums=yes`,
  label: "Compare again",
});

function checkDifferences(cluster: string, last: TableComparison | undefined): Alert | null {
  if (last === undefined || last.different.length === 0) return null;
  return createAlert(
    "comparison differs",
    {},
    {
      title: `Tables differ between the databases: ${nameTables(last.different)}`,
      text: `Sites used the rows of ${listDifferences(last)[0]?.found.active}, which was active when the difference was found. After a takeover they would see different rows, and backups may be wrong.`,
      diff: diffTables(last),
      next: findWayOut("unequal", cluster, last.standby),
      more: [{ command: `/inspect replication ${cluster}`, label: "Show the details" }, suggestComparison(cluster)],
      cause: last.standby,
    },
  );
}

function checkCoverage(cluster: string, reasons: readonly string[]): Alert | null {
  if (reasons.length === 0) return null;
  return createAlert(
    "comparison incomplete",
    {},
    {
      title: "Not all tables of the databases could be compared",
      facts: [["why", reasons.slice(0, 3).join("; ")]],
      next: suggestComparison(cluster),
    },
  );
}

/** Reports what the last comparison has stored; it asks no node. */
export const comparisonCheck = periodicCheck({
  name: "comparison",
  everyMs: 5 * 60_000,
  readExternal: (services, { blueprint: { name } }) =>
    Promise.all([loadComparison(services, name), loadAttempt(services, name)]),
  evaluate(_readings, { cluster, external }) {
    const { name } = cluster.blueprint;
    const result = checkObserved(external, "the last comparison", "comparison", ([last, attempt]) => {
      const keepsFailing =
        attempt !== undefined && attempt.failures >= reportedFailures && attempt.at > (last?.at ?? 0);
      const reasons = [...(keepsFailing ? [attempt.why] : []), ...(last === undefined ? [] : explainUncompared(last))];
      return checkResult(checkDifferences(name, last), checkCoverage(name, reasons));
    });
    return { results: [result] };
  },
});
