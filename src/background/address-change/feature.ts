import { checkResult, createAlert, type CheckResult } from "#cluster/observation/alert.ts";
import type { Cluster } from "#core/cluster/cluster.ts";
import {
  describeStaleDomains,
  loadAddressChange,
  refreshAddressChange,
  type AddressChange,
} from "#features/hosting/sites/address-change.ts";
import { forBuiltClusters, type Feature } from "../feature.ts";

export function checkAddressChange({ floating }: Cluster, change: AddressChange): CheckResult {
  if (change.stale.length === 0) return checkResult();
  const title = describeStaleDomains(change);
  const text = `Change each A record to ${floating.lb.address} at your DNS provider. This alert ends once admin1's DNS lookups no longer return the old address, which can take as long as the TTL.`;
  return checkResult(createAlert("dns stale", {}, { title, text }));
}

/** Warns while domains still point to a public address that their cluster has left. */
export const addressChange: Feature = {
  // The all-clear of a region failover names the open alerts, so this one cannot wait for the turn of a periodic check.
  checkEveryRound: async (services, cluster) => checkAddressChange(cluster, await loadAddressChange(services, cluster)),
  createBackgroundJob: (context) => ({
    failure: "The domains of a cluster with a new address could not be resolved.",
    visit: forBuiltClusters(context, async (cluster) => void (await refreshAddressChange(context, cluster))),
  }),
};
