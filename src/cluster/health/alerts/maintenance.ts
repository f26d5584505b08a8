import { pairRoles, type PairRole } from "#core/cluster/blueprint.ts";
import type { CloudAnnouncements, CloudMaintenance, CloudNotification } from "#core/cluster/cloud-announcements.ts";
import { isOnlyEntrance, type Cluster, type Node } from "#core/cluster/cluster.ts";
import type { Observed } from "#core/cluster/fact.ts";
import { joinWithAnd, toSingleLine } from "#core/util/format.ts";
import { hourMs } from "#core/util/time-units.ts";
import { compose } from "#core/util/text.ts";
import { asDateTime } from "#core/util/spans.ts";
import {
  createAlert,
  checkObserved,
  checkResult,
  type Alert,
  type DetailedCheckResult,
} from "#cluster/observation/alert.ts";

/** Maintenance that begins sooner is a warning. */
const soonMs = 48 * hourMs;
/** With less time between their maintenance, both nodes of a pair may be down at once. */
const apartMs = 2 * hourMs;

/**
 * Finds Linode's announcements for the cluster's nodes and regions, and for the account. Keys are `maintenance NODE`,
 * `maintenance pair ROLE`, and `provider` with subject, type and text.
 * @param now milliseconds since 1970
 */
export function checkMaintenance(
  cluster: Cluster,
  observed: Observed<CloudAnnouncements>,
  now: number,
): DetailedCheckResult {
  return checkObserved(observed, "Linode", ["maintenance", "provider"], ({ maintenance, notifications }) => {
    const planned = cluster.nodes.flatMap((node) => {
      const [first] = maintenance.filter((one) => one.nodeId === node.linodeId).toSorted(soonest);
      return first === undefined ? [] : [{ node, maintenance: first }];
    });
    const reported = new Set(planned.map(({ node }) => node.linodeId));
    return checkResult(
      ...pairRoles.map((role) => checkPair(role, planned)),
      ...planned.map(({ node, maintenance: work }) => toAlert(cluster, node, work, now)),
      ...notifications.map((one) => checkNotification(cluster, one, reported, now)),
    );
  });
}

interface PlannedMaintenance {
  readonly node: Node;
  readonly maintenance: CloudMaintenance;
}

const soonest = (a: CloudMaintenance, b: CloudMaintenance): number => (a.at ?? 0) - (b.at ?? 0);

const actions: Readonly<Record<string, string>> = {
  reboot: "restarts",
  power_off_on: "powers off and on",
  cold_migration: "migrates, with downtime,",
  migrate: "migrates",
  live_migration: "live-migrates",
};

function toAlert(cluster: Cluster, node: Node, { type, started, at, reason }: CloudMaintenance, now: number): Alert {
  const { name } = node;
  const what = actions[type] ?? `does maintenance (${toSingleLine(type)}) on`;
  const when = started ? "now" : formatTimeUntil(at, now);
  return createAlert(
    "maintenance",
    { node: name },
    {
      severity: started || at === null || at - now < soonMs ? "warning" : "info",
      title: `Linode ${what} ${name} ${when}`,
      text: describeEffect(cluster, node, type),
      facts: [...(at === null ? [] : [["when", asDateTime(at)] as const]), ["reason", toSingleLine(reason)]],
    },
  );
}

function describeEffect(cluster: Cluster, node: Node, type: string): string {
  if (type === "live_migration") return "It keeps running, apart from a short pause.";
  const down = describeAbsence(cluster, node);
  // The type `migrate` does not say whether Linode can migrate the machine live.
  if (type === "migrate") return `It keeps running if Linode can migrate it live, and is down otherwise. ${down}`;
  return `It ${type in actions ? "is" : "may be"} down during the maintenance. ${down}`;
}

function describeAbsence(cluster: Cluster, node: Node): string {
  if (node.role === "web" || node.role === "admin") return "The cluster runs without it.";
  if (isOnlyEntrance(cluster, node))
    return `All sites go down with it, unless /cluster build ${cluster.blueprint.name} has added the floating address by then.`;
  return `If it is the active node at that time, its peer takes over. To avoid the interruption, run /failover ${node.role} beforehand.`;
}

function checkPair(role: PairRole, planned: readonly PlannedMaintenance[]): Alert | null {
  const both = planned.filter(({ node, maintenance }) => node.role === role && maintenance.type !== "live_migration");
  const [one, two] = both;
  if (one === undefined || two === undefined) return null;
  const apart = Math.abs((one.maintenance.at ?? 0) - (two.maintenance.at ?? 0));
  if (apart >= apartMs) return null;
  return createAlert(
    "maintenance pair",
    { role },
    {
      title: `Linode has scheduled maintenance on ${joinWithAnd(both.map(({ node }) => node.name))} at about the same time`,
      facts: both.flatMap(({ node, maintenance }) =>
        maintenance.at === null ? [] : [[node.name, asDateTime(maintenance.at)] as const],
      ),
    },
  );
}

const severities = { critical: "critical", major: "warning", minor: "info" } as const;

/** @param reported ids of nodes whose maintenance has an alert already */
function checkNotification(
  cluster: Cluster,
  { type, severity, message, nodeId, region, at }: CloudNotification,
  reported: ReadonlySet<number>,
  now: number,
): Alert | null {
  const node = cluster.nodes.find(({ linodeId }) => linodeId === nodeId);
  if (type === "promotion" || (nodeId !== null && (node === undefined || reported.has(nodeId)))) return null;
  const { regions } = cluster.blueprint;
  if (region !== null && !Object.values(regions).includes(region)) return null;
  const about = node?.name ?? region;
  // Notifications of one type differ only by their text.
  const detail = [about ?? "account", toSingleLine(type), toSingleLine(message, 80)].join(" ");
  return createAlert(
    "provider",
    { detail },
    {
      severity: severities[severity],
      title: `Linode announces${about === null ? "" : ` for ${about}`}: ${toSingleLine(message)}`,
      facts: at === null ? [] : [["when", compose`${asDateTime(at)}, ${formatTimeUntil(at, now)}`]],
    },
  );
}

/** `in about 2 h`, `in about 3 days`. */
function formatTimeUntil(at: number | null, now: number): string {
  if (at === null) return "at an unknown time";
  const hours = (at - now) / hourMs;
  if (hours <= 0) return "about now";
  if (hours < 1) return `in about ${Math.max(1, Math.round(hours * 60))} min`;
  return hours < 48 ? `in about ${Math.round(hours)} h` : `in about ${Math.round(hours / 24)} days`;
}
