import type { Cluster, Role } from "../../../src/core/cluster.ts";
import type { PlannedChange } from "../../../src/core/plan.ts";

/** What is made anew on a node, beside its keys of SSH: few words, so that a card shows all nodes. */
const secretsOf: Readonly<Record<Role, string>> = {
  lb: ", Corosync, Pacemaker, certificates",
  web: ", database password",
  db: ", database passwords, Corosync, Pacemaker, certificate",
  nfs: ", DRBD, Corosync, Pacemaker, certificate",
  admin: ", certificate",
};

/** The secrets of each node, as part of a plan. */
export const plannedSecrets = ({ nodes }: Cluster): PlannedChange[] =>
  nodes.map(({ name: node, role }) => {
    const field = `SSH keys${secretsOf[role]}`;
    return { node, operation: "exchange", key: "secrets", changes: [{ field, have: "old", want: "new" }] };
  });

/** Who can get in after an exchange of secrets, and what it leaves as it is. */
export const describeRekey = ({ blueprint }: Cluster): string =>
  `Only Nonet's new key${(blueprint.rootKeys ?? []).length === 0 ? "" : " and those in `rootKeys`"} can log in as root afterwards. Not made anew: tokens for Linode and chats, settings of sites, and people's one-time codes (see docs/security.md).`;
