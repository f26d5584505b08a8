import { createAlert, type Alert, type CheckResult } from "#cluster/observation/alert.ts";
import type { CheckStates, FailedReading } from "#cluster/observation/periodic-check.ts";
import { isInService } from "#core/cluster/cluster.ts";
import { nameSome } from "#core/util/format.ts";
import type { NodeAnswer } from "./query-nodes.ts";

/** A busy node misses a check now and then. */
const toleratedFailures = 2;

/**
 * The nodes on which a periodic check could not read everything, and how many times in a row.
 * @param isExplained whether a run or a known fault may be the cause, so that this time does not count
 */
export function countFailedReadings(
  replies: readonly NodeAnswer[],
  before: readonly FailedReading[],
  unreachable: readonly string[],
  isExplained: boolean,
): FailedReading[] {
  return replies.flatMap(({ observation: { node }, reading, checkFailure: why }) => {
    const earlier = before.filter((one) => one.node === node.name);
    // A node that is away was not asked, which does not show that it can be read again.
    if (reading === null && unreachable.includes(node.name)) return earlier;
    if (why === null || !isInService(node)) return [];
    const times = earlier[0]?.times ?? 0;
    return { node: node.name, why, times: isExplained ? times : times + 1 };
  });
}

/** One alert for all checks that keep failing, whose silence would otherwise pass for health. Its key is `unchecked`. */
export function checkFailedReadings(cluster: string, states: CheckStates): CheckResult {
  const lasting = Object.entries(states).flatMap(([check, { failed = [] }]) =>
    failed.filter(({ times }) => times > toleratedFailures).map(({ node, why }) => ({ check, node, why })),
  );
  const [first] = lasting;
  if (first === undefined) return { alerts: [], unknown: [] };
  const nameAll = (part: "check" | "node") => nameSome([...new Set(lasting.map((one) => one[part]))]);
  const alert: Alert = createAlert(
    "unchecked",
    {},
    {
      title: `Nonet cannot check ${nameAll("check")} on ${nameAll("node")}`,
      facts: lasting.map(({ check, node, why }) => [`${check} on ${node}`, why]),
      next: { command: `/inspect node ${cluster} ${first.node}`, label: `Inspect ${first.node}` },
    },
  );
  return { alerts: [alert], unknown: [] };
}
