import type { Role } from "#core/cluster/cluster.ts";
import { fillPlaceholders, findDefinition, type AlertSubject } from "#core/monitoring/alert-kinds.ts";
import type { VisitorEffect } from "#core/monitoring/alerts/definition.ts";
import { nameSites } from "#core/monitoring/site-health.ts";

/** The opening of an alert's chat card. The titles for its beginning and its end are both short enough for a phone. */
interface AlertWording {
  readonly headline: string;
  readonly allClear: string;
  readonly visitors: VisitorEffect;
}

/** The wording that a check can set on an alert, to override the default of its kind. */
export type OwnWording = Partial<Omit<AlertWording, "allClear">>;

const roleNames: Readonly<Record<Role, string>> = {
  lb: "balancer",
  web: "web server",
  db: "database",
  nfs: "storage",
  admin: "admin node",
};

/** The wording of an alert: that of its kind, unless the alert has its own. */
export function findWording(alert: AlertSubject & OwnWording): AlertWording {
  const { role, node, site, detail } = alert;
  const parts = { node, detail, role: role && roleNames[role], site: site && nameSites([{ site }]) };
  const { headline, allClear, visitors = "measured" } = findDefinition(alert);
  return {
    headline: alert.headline ?? fillPlaceholders(headline, parts),
    allClear: fillPlaceholders(allClear, parts),
    visitors: alert.visitors ?? visitors,
  };
}
