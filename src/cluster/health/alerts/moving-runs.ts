import { siteCheck } from "#cluster/admin/ops/facts/nagios.ts";
import type { Cluster, PairRole } from "#core/cluster/cluster.ts";
import { hasTrait, findScope, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import type { ChangingRun } from "#core/monitoring/monitoring.ts";
import { isAboutPages } from "./consequences.ts";

/** Commands that never cause a failover. Any other command, such as one of an extension, may move any role. */
const leavesRoles =
  /^\/(site|repair|install|backup|weekly backup|firewall|db|mail) |^\/cluster (delete-copies|grow|spread) |^\/nights (?!upgrade )/;
/** Commands that touch only machines which a region failover has left behind. */
const concernsRetired = /^\/(retire machines|cluster (delete|export)-retired) /;
/** Commands that power machines off, or that deal with a machine that is off. */
const switchesOff =
  /^\/node (reboot|replace|confirm-dead) |^\/cluster (upgrade|scale|destroy) |^\/nights upgrade |^\/cluster drill \S+ hard$/;
/** Commands that leave every machine running. */
const leavesMachines = /^\/(site|repair|install|backup|weekly backup|firewall|db|mail|failover) /;

/** Whether a command moves the cluster to another region. It takes all roles out of service, and so explains any alert about them. */
export const isRegionFailover = (command: string): boolean => command.startsWith("/failover region ");

/** Whether a run can move the active role of a pair: `/failover db prod` only that of the databases. */
export function canMoveRole({ command }: ChangingRun, { nodes }: Cluster, role: PairRole): boolean {
  if (isRegionFailover(command)) return true;
  if (concernsRetired.test(command)) return false;
  const [, moved] = /^\/failover (\w+)/.exec(command) ?? [];
  const node = nodes.find(({ name }) => name === nodeOf(command));
  return !leavesRoles.test(command) && (moved ?? role) === role && (node?.role ?? role) === role;
}

/** Whether a run can have powered off a node, or caused it to be fenced. */
export const canSwitchOff = ({ command }: ChangingRun, node: string): boolean =>
  isRegionFailover(command) || (switchesOff.test(command) && (nodeOf(command) ?? node) === node);

/** Whether a run can have caused an alert about a lost node or a failing role. */
function canCause({ command }: ChangingRun, { nodes }: Cluster, alert: AlertSubject): boolean {
  if (isRegionFailover(command)) return true;
  if (concernsRetired.test(command)) return findScope(alert) !== "role";
  const named = nodes.find(({ name }) => name === nodeOf(command));
  if (alert.kind === "node gone") return named === undefined && !leavesMachines.test(command);
  const role = command.startsWith("/repair ") ? "db" : (/^\/failover (\w+)/.exec(command)?.[1] ?? named?.role);
  // Every pair depends on the admin node, and the web servers on the storage.
  const dependsOnIt = role === "admin" || (role === "nfs" && alert.role === "web");
  return findScope(alert) !== "role" || role === undefined || role === alert.role || dependsOnIt;
}

/** Nagios tells neither which site fails, nor lag from other faults of replication. Nonet's own alerts do. */
const passingNagiosChecks = new Set([siteCheck, "Database and replication"]);

/** Whether a run for one site can cause this alert, which names no site, without any harm. */
const mayFollowSiteRun = ({ kind, detail = "" }: AlertSubject): boolean =>
  hasTrait({ kind }, "followsSiteRun") || (kind === "nagios service" && passingNagiosChecks.has(detail));

/**
 * The alerts that a run cannot have caused. If there is one, the result also has the other alerts about the same role,
 * and the alerts about failing pages.
 */
export function listUnexplained<T extends AlertSubject>(run: ChangingRun, cluster: Cluster, alerts: readonly T[]): T[] {
  const { sites } = run;
  // Runs for sites may follow each other without a gap, so they must not hide what happens to the rest.
  const isElsewhere = (alert: T) =>
    sites !== undefined && (alert.site === undefined ? !mayFollowSiteRun(alert) : !sites.includes(alert.site));
  return [...new Set([...listUnexplainedRoles(run, cluster, alerts), ...alerts.filter(isElsewhere)])];
}

function listUnexplainedRoles<T extends AlertSubject>(run: ChangingRun, cluster: Cluster, alerts: readonly T[]): T[] {
  const others = alerts.filter(({ node }) => node === undefined || node !== nodeOf(run.command));
  const roles = others.filter((alert) => !canCause(run, cluster, alert)).map(({ role }) => role);
  if (roles.length === 0) return [];
  return others.filter((alert) => isAboutPages(alert) || (findScope(alert) === "role" && roles.includes(alert.role)));
}

/** The node that a `/node` command names: `db1` in `/node reboot prod db1`. */
const nodeOf = (command: string): string | undefined => /^\/node \S+ \S+ (\S+)/.exec(command)?.[1];
