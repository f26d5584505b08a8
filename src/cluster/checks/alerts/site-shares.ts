import type { Observed } from "../../../core/cluster/fact.ts";
import { identifyAlert } from "../../../core/monitoring/alert-kinds.ts";
import { formatSize } from "../../../core/util/format.ts";
import type { SiteShare } from "../../ops/facts/site-shares.ts";
import { checkObserved, checkResult, type DetailedCheckResult, type Alert } from "./alert.ts";

/** Finds sites that have taken nearly all that they may take of the storage. Keys begin with `share NODE`. */
export const checkSiteShares = (name: string, observed: Observed<readonly SiteShare[]>): DetailedCheckResult =>
  checkObserved(observed, name, `share ${name}`, (shares) =>
    checkResult(...shares.map((one) => checkShare(name, one))),
  );

function checkShare(node: string, { site, usedMb, limitMb }: SiteShare): Alert | null {
  if (limitMb === null || usedMb < limitMb * 0.9) return null;
  const isFull = usedMb >= limitMb * 0.99;
  const [used, limit] = [usedMb, limitMb].map((mb) => formatSize(mb * 2 ** 20));
  return {
    ...identifyAlert("share", { node, site }),
    severity: isFull ? "critical" : "warning",
    title: isFull
      ? `${site} has reached its storage quota and cannot write any more files`
      : `${site} has nearly reached its storage quota`,
    text: "Other sites are not affected. Delete files that it does not need, raise the site's “storageMb” in nonet.yaml, or enlarge the storage with /cluster scale.",
    facts: [["used", `${used} of ${limit}`]],
  };
}
