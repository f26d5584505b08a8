/** Roles of nodes: load balancer, web server, database, storage, administration. */
export const roles = ["lb", "web", "db", "nfs", "admin"] as const;
export type Role = (typeof roles)[number];
/** The roles whose two nodes form a Corosync cluster and share a floating address. */
export const pairRoles = ["lb", "db", "nfs"] as const;
export type PairRole = (typeof pairRoles)[number];

/** Whether the nodes of a role are a pair. */
export const isPairRole = (role: Role): role is PairRole => (pairRoles as readonly Role[]).includes(role);
