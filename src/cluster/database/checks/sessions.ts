import type { SuggestedCommand } from "../../../core/command/action.ts";
import { monitorUser, replicationUser } from "../desired/db-accounts.ts";
import type { DatabaseSession } from "../ops/facts/database-sessions.ts";

/** The server's own threads, replication, monitoring, and the account of the sync guard and the backups. */
const clusterUsers = ["system user", "event_scheduler", replicationUser, monitorUser, "mysql"];

/** Whether the sessions of this account must never be ended. */
export const isClusterUser = (user: string): boolean => clusterUsers.includes(user);

/** Seconds for which it has been in its transaction or query. */
export const ageOf = ({ transaction, query }: DatabaseSession): number =>
  Math.max(transaction?.seconds ?? 0, query?.seconds ?? 0);

export const isBusy = ({ query, transaction, holdsTable }: DatabaseSession): boolean =>
  query !== null || transaction !== null || holdsTable;

export const suggestKill = (cluster: string, id: number, node?: string): SuggestedCommand => ({
  command: `/db kill ${cluster} ${id}${node === undefined ? "" : ` ${node}`}`,
  label: `End session ${id}`,
});
