/** Rounds that once lost writes (1 and 2), or stopped them for as long as they lasted (4 and 5). */
export const cases: Readonly<Record<string, readonly string[]>> = {
  1: ["standby-db:cut-replication", "active-db:power@25"],
  2: ["api:slow", "active-db:cut-peer", "active-db:cut-admin"],
  4: ["api:down", "standby-nfs:power"],
  5: ["active-db:no-network"],
};
