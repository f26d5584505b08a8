import type { Blueprint } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";

/**
 * Linode's number of each data centre, by region. The API does not list it. From the table "IP Sharing availability" of
 * Linode's guide "Configure failover on a Compute Instance", as Linode's own linode-cloud-controller-manager has it
 * (cloud/linode/cilium_loadbalancers.go, regionIDMap). Fremont (us-west, 3) is left out there and here: its network did
 * not know BGP yet. That list lacks de-fra-2 and jp-tyo-3, whose numbers are from two other projects that agree, one of which
 * cites the guide of November 2026.
 */
export const dataCentres: Readonly<Record<string, number>> = {
  "ap-northeast": 11,
  "ap-south": 9,
  "ap-southeast": 16,
  "ap-west": 14,
  "au-mel": 45,
  "br-gru": 21,
  "ca-central": 15,
  "de-fra-2": 47,
  "es-mad": 24,
  "eu-central": 10,
  "eu-west": 7,
  "fr-par": 19,
  "gb-lon": 44,
  "id-cgk": 29,
  "in-bom-2": 46,
  "in-maa": 25,
  "it-mil": 27,
  "jp-osa": 26,
  "jp-tyo-3": 49,
  "nl-ams": 22,
  "se-sto": 23,
  "sg-sin-2": 48,
  "us-central": 2,
  "us-east": 6,
  "us-iad": 17,
  "us-lax": 30,
  "us-mia": 28,
  "us-ord": 18,
  "us-sea": 20,
  "us-southeast": 4,
};

/**
 * The IPv6 addresses of the four route servers in a cluster's data centre. They contain the data centre's number in its
 * decimal digits, not converted to hexadecimal (linode/lelastic, main.go).
 * @throws OpsError `unknown_data_centre` when neither the table nor the blueprint has a number.
 */
export function routeServers({ name, regions, network }: Pick<Blueprint, "name" | "regions" | "network">): string[] {
  const number = network.dataCentre ?? dataCentres[regions.cluster];
  if (number === undefined) {
    throw new OpsError({
      code: "unknown_data_centre",
      message: `Nonet does not know Linode's ID for the data centre ${regions.cluster}, so the load balancers cannot announce their public address.`,
      state: "Nothing was changed.",
      hint: `Look it up in Linode's guide "Configure failover on a Compute Instance" (column ID) and put it into the blueprint of ${name} as network.dataCentre, or choose one of: ${Object.keys(dataCentres).join(", ")}.`,
    });
  }
  return [1, 2, 3, 4].map((server) => `2600:3c0f:${number}:34::${server}`);
}
