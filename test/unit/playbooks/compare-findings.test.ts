import { expect, test } from "vitest";
import type { Finding } from "#cluster/observation/finding.ts";
import { compareFindings } from "#playbooks/steps/inspection/compare-findings.ts";

const off: Finding = { level: "unknown", message: "db2: unreachable" };
const open: Finding = { level: "degraded", message: "db1: MariaDB is open" };

test.each([
  [[off], [], []],
  [[off, open], [], ["The firewall now has the declared rules. Before this run: db1: MariaDB is open."]],
  [[], [off], ["The firewall could not be checked completely: db2: unreachable."]],
  [[off], [open], ["The firewall has a problem: db1: MariaDB is open."]],
  [[], [open], ["The firewall has a problem: db1: MariaDB is open. It was healthy before this run."]],
  [[open], [open], ["The firewall has the same problem as before: db1: MariaDB is open."]],
])("a firewall that could not be read is neither broken nor repaired: %j, then %j", (before, after, lines) => {
  expect(compareFindings("Firewall", before, after)).toEqual(lines);
});
