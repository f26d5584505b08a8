import type { PairRole } from "../../../src/core/cluster/cluster.ts";

/** What users notice when the role of a pair moves. */
export const failoverImpact: Readonly<Record<PairRole, string>> = {
  db: "Requests wait up to 2 s. Database connections that last over 1 s close, and their open transactions roll back. Acknowledged writes are kept.",
  lb: "Open connections to the public address close. For a moment, new ones wait or fail.",
  nfs: "Visitors get slow pages while the storage moves, which can take about half a minute; on a busy site, some get errors. Open files are kept.",
};
