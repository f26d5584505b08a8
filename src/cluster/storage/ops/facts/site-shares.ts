import type { Fact } from "../../../../core/cluster/fact.ts";
import { sh } from "../../../../core/cluster/shell.ts";

/** Where `limit_sites` writes down what it found. */
export const siteSharesState = "/run/nonet/site-shares";

/** What a site has on the storage, or on a web server's own disk. */
export interface SiteShare {
  readonly site: string;
  readonly usedMb: number;
  /** What it may take; `null` while there is enough for all. */
  readonly limitMb: number | null;
  /** Left out while there are enough for all. */
  readonly inodes?: { readonly used: number; readonly limit: number };
}

/** What sites take of a node's disk; none on the standby storage node. Nodes of earlier versions count no inodes. */
export const siteShares: Fact<readonly SiteShare[]> = {
  name: "site shares",
  script: sh`cat ${siteSharesState} 2>/dev/null || true`,
  parse: (output) =>
    [...output.matchAll(/^(\S+) (\d+) (\d+)(?: (\d+) (\d+))?$/gm)].map(([, site = "", used, limit, inodes, most]) => ({
      site,
      usedMb: Number(used),
      limitMb: limit === "0" ? null : Number(limit),
      ...(Number(most) > 0 && { inodes: { used: Number(inodes), limit: Number(most) } }),
    })),
};
