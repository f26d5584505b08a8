import { findDefinition, parseAlertKey } from "#core/monitoring/alert-kinds.ts";
import type { ClusterEvents } from "./explanations.ts";

/**
 * The events that the customer of one site may learn of. Runs for other sites are left out. The title of an alert can name any
 * site, so it is written anew from the alert's kind and node.
 */
export function selectSiteEvents({ runs, alerts, failovers }: ClusterEvents, site: string): ClusterEvents {
  return {
    runs: runs.filter((run) => (run.site ?? site) === site),
    alerts: alerts.map((alert) => {
      const subject = parseAlertKey(alert.key);
      const { forCustomers = "had a problem" } = findDefinition(subject);
      return { ...alert, title: `${subject.node ?? "the cluster"} ${forCustomers}` };
    }),
    failovers,
  };
}
