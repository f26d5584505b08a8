import type { Cluster, Node } from "../core/cluster/cluster.ts";
import type { Stage } from "../core/cluster/converge.ts";
import type { ClusterSecrets } from "../core/cluster/secrets.ts";
import { adminStages } from "./admin.ts";
import { backupStages } from "../features/backups/desired/backup.ts";
import { baseStages } from "../cluster/machine/desired/base.ts";
import { corosyncKeyStage } from "../cluster/pair/desired/corosync.ts";
import { dbService, dbStages } from "./db.ts";
import { lbService, lbStages } from "./lb.ts";
import { nfsService, nfsStages } from "./nfs.ts";
import { nrpeStages } from "./nrpe.ts";
import { contentStages, webStages } from "./web.ts";

/** All phases, in order; `title` is completed by “on db1”. */
const phases = [
  /** What every node needs. */
  { name: "base", title: "Basics" },
  /** What each node does alone. */
  { name: "role", title: "Role" },
  /** What a pair does together; configured on one of its nodes. */
  { name: "pair", title: "Shared service" },
  /** What needs the addresses of other roles. */
  { name: "content", title: "Content" },
] as const;

/** Everything on one node up to a point at which all nodes wait for one another. */
export interface Phase {
  readonly name: (typeof phases)[number]["name"];
  readonly title: string;
  readonly stages: readonly Stage[];
}

/** The whole wanted state of a node, by phase. */
export function desiredState(cluster: Cluster, node: Node, secrets: ClusterSecrets): Phase[] {
  const stages: Record<Phase["name"], readonly Stage[]> = {
    base: [...baseStages(cluster, node), ...keyStages(node, secrets)],
    role: [
      ...roleStages[node.role](cluster, node, secrets),
      ...nrpeStages(cluster, node, secrets),
      ...backupStages(cluster, node, secrets),
    ],
    pair: node.index === 1 ? (pairStages[node.role]?.(cluster, secrets) ?? []) : [],
    content: node.role === "web" ? contentStages(cluster, node, secrets) : [],
  };
  return phases.map(({ name, title }) => ({ name, title, stages: stages[name] }));
}

const keyStages = ({ role }: Node, secrets: ClusterSecrets): Stage[] =>
  role === "web" || role === "admin" ? [] : [corosyncKeyStage(role, secrets)];

const roleStages = { lb: lbStages, web: webStages, db: dbStages, nfs: nfsStages, admin: adminStages };

const pairStages = { lb: lbService, web: null, db: dbService, nfs: nfsService, admin: null };
