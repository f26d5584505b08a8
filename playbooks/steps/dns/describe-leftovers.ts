import { formatRecord } from "#core/cluster/dns-zone.ts";
import { joinWithAnd, joinWithOr } from "#core/util/format.ts";
import type { Leftover, Release } from "./assess-release.ts";

/** Whether people have to change something. */
export const needsAction = ({ why }: Leftover): boolean => !["needed", "shared", "alias", "reserved"].includes(why);

/** One line for each record that stays, and one for all names whose records Nonet does not see. */
export function describeLeftovers({ publicAddresses, addresses }: Release, left: readonly Leftover[]): string[] {
  const address = joinWithOr(publicAddresses.length > 0 ? publicAddresses : addresses);
  const unseen = {
    elsewhere: `delete the records that point at ${address}. They are not at Linode, or the token lacks the scope domains:read_write.`,
    proxy: `stop the proxy from forwarding to ${address}.`,
    unreadable: `Linode's API did not show the records; delete those that point at ${joinWithOr(addresses)}.`,
  };
  const ofNames = Object.entries(unseen).flatMap(([reason, advice]) => {
    const names = left.flatMap((one) => (one.why === reason && "name" in one ? one.name : []));
    return names.length === 0 ? [] : `${joinWithAnd(names)}: ${advice}`;
  });
  const ofRecords = left.flatMap((one) => ("record" in one ? `${formatRecord(one.record)}: ${adviseOn(one)}` : []));
  return [...ofNames, ...ofRecords];
}

function adviseOn(left: Extract<Leftover, { record: unknown }>): string {
  switch (left.why) {
    case "zone_not_allowed":
      return "delete it yourself, because “zones” in nonet.yaml leaves its zone out.";
    case "read_only":
      return "delete it yourself, because the token lacks the scope domains:read_write.";
    case "unchecked":
      return "delete it yourself, unless another site is an alias of it. Nonet could not look that up.";
    case "unplanned":
      return "delete it yourself, because the approved plan did not include it.";
    case "failed":
      return `delete it yourself, because Nonet could not. ${left.message}`;
    case "spf":
      return "remove the deleted machines' addresses from it, or their next owner may send mail in your name.";
    case "dependent":
      return `change it, because ${left.name} loses its address${left.record.type === "MX" ? " and receives no mail" : ""}.`;
    case "reserved":
      return "stays, because the address is reserved. Delete it before you release the address.";
    case "needed":
      return `stays, because ${left.name} needs it.`;
    case "shared":
      return `stays, and still points ${left.name} to the cluster.`;
    case "alias":
      return `stays, and follows ${left.name}.`;
  }
}
