import type { Node } from "#core/cluster/cluster.ts";
import type { Observed } from "#core/cluster/fact.ts";
import { formatSize } from "#core/util/format.ts";
import type { SiteShare } from "../ops/facts/site-shares.ts";
import {
  createAlert,
  checkObserved,
  checkResult,
  type DetailedCheckResult,
  type Alert,
} from "#cluster/observation/alert.ts";

type QuotaNode = Pick<Node, "name" | "role">;

/**
 * Raises alerts for sites that have used nearly all of their quota of space or inodes. The keys of the alerts begin
 * with `share NODE`.
 */
export const checkSiteShares = (node: QuotaNode, observed: Observed<readonly SiteShare[]>): DetailedCheckResult =>
  checkObserved(observed, node.name, `share ${node.name}`, (shares) =>
    checkResult(...shares.map((one) => checkShare(node, one))),
  );

const formatMb = (mb: number): string => formatSize(mb * 2 ** 20);

function checkShare(node: QuotaNode, { site, usedMb, limitMb, inodes }: SiteShare): Alert | null {
  const ofSpace = limitMb === null ? 0 : usedMb / limitMb;
  const ofInodes = inodes === undefined ? 0 : inodes.used / inodes.limit;
  const taken = Math.max(ofSpace, ofInodes);
  if (taken < 0.9) return null;
  const isFull = taken >= 0.99;
  const quota = node.role === "web" ? `quota on the disk of ${node.name}` : "storage quota";
  return createAlert(
    "share",
    { node: node.name, site },
    {
      severity: isFull ? "critical" : "warning",
      title: isFull
        ? `${site} has reached its ${quota} and cannot write any more files`
        : `${site} has nearly reached its ${quota}`,
      ...(isFull && { headline: `${site} has reached its quota`, visitors: { but: `uploads to ${site} may fail` } }),
      text: `Other sites are not affected. ${suggestRemedy(node, ofInodes > ofSpace)}`,
      facts: [
        ...(limitMb === null ? [] : [["used", `${formatMb(usedMb)} of ${formatMb(limitMb)}`] as const]),
        ...(inodes === undefined ? [] : [["inodes", `${inodes.used} of ${inodes.limit}`] as const]),
      ],
    },
  );
}

function suggestRemedy({ role }: QuotaNode, lacksInodes: boolean): string {
  if (role === "web")
    return "Restart the site's PHP with /service restart, which deletes its temporary files, or delete files in its home folder.";
  return lacksInodes
    ? "The site has too many files. Delete those that it does not need, such as old sessions, or enlarge the storage with /cluster scale."
    : "Delete files that the site does not need, raise the site's “storageMb” in nonet.yaml, or enlarge the storage with /cluster scale.";
}
