import type { Node } from "#core/cluster/cluster.ts";
import { identifyAlert, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import type { Observed } from "#core/cluster/fact.ts";
import { formatAgo } from "#core/util/format.ts";
import { checkName, type NagiosCheck, type NagiosState } from "../ops/facts/nagios.ts";
import {
  completeAlert,
  createAlert,
  mergeDetailedResults,
  notChecked,
  checkObserved,
  checkResult,
  type Alert,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";

/** Maximum age in seconds of the status file, written every 5 s, and of a check, made every 30 s. */
const maxFileAge = 120;
const maxCheckAge = 900;

/**
 * Reports problems that Nagios found, and problems of Nagios itself. Only hard states count, without those acknowledged or in
 * downtime. Keys are `nagios HOST` and `nagios HOST SERVICE`, and `monitoring` for Nagios itself.
 * @param nodes that Nagios should monitor
 */
export function checkNagios(admin: Node, nodes: readonly Node[], observed: Observed<NagiosState>): DetailedCheckResult {
  return checkObserved(observed, admin.name, ["monitoring", "nagios"], (state) => {
    const failure = findNagiosFailure(state);
    if (failure !== null) return nagiosDown(admin, failure);
    const down = new Set(state.checks.flatMap((one) => (one.service === null && one.state !== "ok" ? [one.host] : [])));
    return mergeDetailedResults(
      checkResult(...nodes.map((node) => checkMonitored(node, state))),
      ...state.checks.map((check) => checkService(check, state.now, down)),
    );
  });
}

/** Why Nagios's status cannot be trusted, as the end of a sentence about Nagios; `null` when it can. */
function findNagiosFailure({ written, now, checking, checks }: NagiosState): string | null {
  if (written === null || checks.length === 0) return "has no status file";
  if (now - written > maxFileAge) return `last wrote its status ${formatAgo((now - written) * 1000)}`;
  return checking ? null : "has its checks disabled";
}

/** Existing alerts from Nagios stay as they are, because their state is unknown. */
const nagiosDown = ({ name }: Node, why: string): DetailedCheckResult => ({
  unknown: ["nagios"],
  unknownReasons: [],
  alerts: [
    createAlert(
      "nagios down",
      {},
      {
        title: `Nagios on ${name} ${why}`,
      },
    ),
  ],
});

function checkMonitored({ name }: Node, { checks }: NagiosState): Alert | null {
  if (checks.some(({ host, service }) => host === name && service === null)) return null;
  return createAlert(
    "nagios unmonitored",
    { node: name },
    {
      title: `Nagios does not monitor ${name}`,
    },
  );
}

const isProblem = ({ checked, hard, state, flapping }: NagiosCheck): boolean =>
  checked && ((hard && state !== "ok") || flapping);

export const identifyNagiosCheck = ({ host: node, service }: NagiosCheck): AlertSubject =>
  service === null
    ? identifyAlert("nagios host", { node })
    : identifyAlert("nagios service", { node, detail: service });

function checkService(check: NagiosCheck, now: number, down: ReadonlySet<string>): DetailedCheckResult {
  const name = checkName(check);
  const subject = identifyNagiosCheck(check);
  const { key } = subject;
  if (!check.checked) return notChecked(key, `Nagios never checked ${name}`);
  if (now - check.last > maxCheckAge)
    return notChecked(key, `Nagios last checked ${name} ${formatAgo((now - check.last) * 1000)}`);
  // The state of services on a host that is down is unknown.
  if (check.service !== null && down.has(check.host)) return { alerts: [], unknown: [key], unknownReasons: [] };
  if (check.silenced || !isProblem(check)) return checkResult();
  const since = check.since === 0 ? [] : ([["found by Nagios", formatAgo((now - check.since) * 1000)]] as const);
  return checkResult(
    completeAlert(subject, {
      severity: check.state === "critical" && !check.flapping ? "critical" : "warning",
      title: check.flapping
        ? `${name} is flapping in Nagios`
        : `${name}: ${check.message || "problem without a message"}`,
      facts: [["message", check.message || "none"], ...since],
    }),
  );
}
