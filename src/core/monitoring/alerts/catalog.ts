import { addressAlerts } from "./addresses.ts";
import { backupAlerts } from "./backups.ts";
import { databaseAlerts } from "./databases.ts";
import { driftAlerts } from "./drift.ts";
import { linodeAlerts } from "./linode.ts";
import { machineAlerts } from "./machines.ts";
import { monitoringAlerts } from "./monitoring.ts";
import { nodeAlerts } from "./nodes.ts";
import { pairAlerts } from "./pairs.ts";
import { siteAlerts } from "./sites.ts";
import { storageAlerts } from "./storage.ts";
import { syncAlerts } from "./sync.ts";

/** Every kind of alert, by its name. */
export const alertCatalog = {
  ...nodeAlerts,
  ...addressAlerts,
  ...databaseAlerts,
  ...storageAlerts,
  ...syncAlerts,
  ...pairAlerts,
  ...machineAlerts,
  ...driftAlerts,
  ...monitoringAlerts,
  ...linodeAlerts,
  ...backupAlerts,
  ...siteAlerts,
};
