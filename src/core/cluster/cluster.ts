import { TemporaryRule, Drain } from "./temporary-rules.ts";
import { HostedSite } from "../settings/hosted-site.ts";
import { listClaims } from "../settings/hosted-sites.ts";
import { z } from "zod";
import {
  ClusterName,
  operatingSystems,
  pairRoles,
  roles,
  Blueprint,
  type OperatingSystem,
  type Role,
} from "./blueprint.ts";
import { OpsError } from "../util/errors.ts";
import { plainMessages } from "../util/schema-messages.ts";

export * from "./blueprint.ts";

/** A node as the blueprint defines it, whether or not it exists. */
export const NodePlan = z.object({
  /** Short name and host name: `db1`. */
  name: z.string(),
  role: z.enum(roles),
  /** 1, 2, … within the role. */
  index: z.int(),
  region: z.string(),
  type: z.string(),
  /** Address on the VLAN; `null` for admin, which is in another region. */
  privateIp: z.string().nullable(),
});
export type NodePlan = Readonly<z.infer<typeof NodePlan>>;

/** A node's machine at the provider, as stored in the inventory. */
export const InventoryNode = z.object({
  linodeId: z.int(),
  label: z.string(),
  ipv4: z.object({ address: z.ipv4(), gateway: z.ipv4(), prefix: z.int() }),
  ipv6: z.object({ address: z.ipv6(), gateway: z.ipv6(), prefix: z.int() }).nullable(),
  /** The only accepted host key: `ssh-ed25519 AAAA…`. */
  hostKey: z.string(),
  /** What is installed on it; machines of older entries run Debian 12. */
  os: z.enum(operatingSystems).default("debian12"),
  /** 22 until the build has moved sshd to 322. */
  sshPort: z.union([z.literal(22), z.literal(322)]),
  /** Linode plan that it had when Nonet last worked on it; older inventories do not say. */
  machineType: z.string().optional(),
  /** Only while it is out of service. */
  drain: Drain.optional(),
  /** Whether another machine has taken its name. It still has `hostKey`, whatever has become of the node's key since. */
  isRetired: z.boolean().optional(),
});
export type InventoryNode = z.infer<typeof InventoryNode>;

/** Whether a machine has its base configuration, which moves sshd off the port of a new one. */
export const isSetUp = ({ sshPort }: Pick<InventoryNode, "sshPort">): boolean => sshPort === 322;

/** The existing machines and the public address of a cluster. */
export const Inventory = z.object({
  cluster: ClusterName,
  nodes: z.record(z.string(), InventoryNode),
  /** Where visitors go: the floating address of the load balancers or, with `isOwn`, lb1's own address. */
  publicAddress: z.object({ address: z.ipv4(), prefix: z.int(), isOwn: z.literal(true).optional() }).nullable(),
  /** Own addresses of lb1 that visitors went to before, until a build has switched their DNS records. */
  formerAddresses: z.array(z.ipv4()).readonly().optional(),
  /** Those that have ended stay until the next command that changes them, because the nodes still have them. */
  temporaryRules: z.array(TemporaryRule).readonly().optional(),
});
export type Inventory = z.infer<typeof Inventory>;

/** An existing node. */
export const Node = NodePlan.extend(InventoryNode.shape);
export type Node = NodePlan & InventoryNode;

/** An address that is active on one node of a pair at a time. */
const Floating = z.object({
  address: z.string(),
  prefix: z.int(),
  /** `eth0` public, `eth1` VLAN. */
  nic: z.enum(["eth0", "eth1"]),
  /** Set while the load balancers have no floating address: `address` is then lb1's own, and cannot move. */
  isOwn: z.literal(true).optional(),
});
export type Floating = Readonly<z.infer<typeof Floating>>;

/** A cluster all of whose nodes exist. */
export const Cluster = z.object({
  blueprint: Blueprint,
  nodes: z.array(Node).readonly(),
  floating: z.object({ lb: Floating, db: Floating, nfs: Floating }),
  temporaryRules: Inventory.shape.temporaryRules,
});
export type Cluster = Readonly<z.infer<typeof Cluster>>;

/** Whether the sites are served at lb1's own address, so that the load balancers cannot fail over. */
export const lacksFloatingAddress = ({ floating }: Pick<Cluster, "floating">): boolean => floating.lb.isOwn === true;

/** Whether a node is lb1 of a cluster without a floating address: all sites are down while it is out of service. */
export const isOnlyEntrance = (cluster: Pick<Cluster, "floating">, { name }: Pick<Node, "name">): boolean =>
  lacksFloatingAddress(cluster) && name === "lb1";

/**
 * The address that Pacemaker puts on the active node of a pair. Load balancers without a floating address get a loopback
 * address, which only marks lb1 as active: Pacemaker must never remove the address that lb1 is reached by.
 */
export const toManagedAddress = ({ address, isOwn }: Floating): string => (isOwn === true ? "127.0.0.2" : address);

/** Linode tag of all machines of a cluster, of whatever generation. */
export const clusterTag = (name: string): string => `ha:${name}`;

/** A blueprint, as far as labels at Linode depend on it. */
export type Labelled = Pick<Blueprint, "generation"> & { readonly name: string };

/** What the labels of a cluster's machines, placement groups and VLAN begin with: `prod`, and `prod-2` after a region failover. */
export const labelPrefix = ({ name, generation }: Labelled): string =>
  generation === undefined ? name : `${name}-${generation}`;

/** Linode label of a node, unique per account. The name of a cluster stands for its first generation. */
export const nodeLabel = (cluster: Labelled | string, node: string): string =>
  `${typeof cluster === "string" ? cluster : labelPrefix(cluster)}-${node}`;

const firstHost: Record<Role, number> = { lb: 10, db: 20, nfs: 30, web: 40, admin: 0 };

/** All nodes of a blueprint, in the order lb, web, db, nfs, admin. */
export function plannedNodes(blueprint: Blueprint): NodePlan[] {
  return roles.flatMap((role) =>
    Array.from({ length: blueprint.nodes[role].count }, (_, offset) => nodePlan(blueprint, role, offset + 1)),
  );
}

/** A node of a role; `index` counts from 1 and may exceed the blueprint's count. */
export function nodePlan(blueprint: Blueprint, role: Role, index: number): NodePlan {
  return {
    name: `${role}${index}`,
    role,
    index,
    region: role === "admin" ? blueprint.regions.admin : blueprint.regions.cluster,
    type: blueprint.nodes[role].type,
    privateIp: role === "admin" ? null : `${blueprint.network.vlan}.${firstHost[role] + index}`,
  };
}

/** What a new cluster runs unless its blueprint says otherwise. */
export const defaultSystem: OperatingSystem = "debian13";

/**
 * The operating system that a node's machine gets: its own from before, or the newest of its role or cluster. The blueprint
 * has a say only where there are no machines.
 */
export function systemFor(
  blueprint: Blueprint,
  inventory: Inventory | undefined,
  { name, role }: Pick<NodePlan, "name" | "role">,
): OperatingSystem {
  const known = Object.entries(inventory?.nodes ?? {});
  const newestOf = (prefix: string) =>
    operatingSystems.findLast((os) => known.some(([other, node]) => other.startsWith(prefix) && node.os === os));
  return inventory?.nodes[name]?.os ?? newestOf(role) ?? newestOf("") ?? blueprint.os ?? defaultSystem;
}

/** Returns the blueprint with another number of web servers. */
export function withWebCount({ nodes, ...rest }: Blueprint, count: number): Blueprint {
  return { ...rest, nodes: { ...nodes, web: { ...nodes.web, count } } };
}

/** Returns the blueprint with another Linode plan for the nodes of a role. */
export function withMachineType({ nodes, ...rest }: Blueprint, role: Role, type: string): Blueprint {
  return { ...rest, nodes: { ...nodes, [role]: { ...nodes[role], type } } };
}

/** Returns the blueprint with another size of the replicated disk. */
export const withStorageMb = (blueprint: Blueprint, storageMb: number): Blueprint => ({ ...blueprint, storageMb });

/** Returns the blueprint with other regions for the cluster and admin1. */
export function withRegions(blueprint: Blueprint, regions: Blueprint["regions"]): Blueprint {
  // The number of a data centre belongs to its region.
  const { dataCentre: _old, ...elsewhere } = blueprint.network;
  return {
    ...blueprint,
    regions,
    network: regions.cluster === blueprint.regions.cluster ? blueprint.network : elsewhere,
  };
}

/** Returns the blueprint for other machines: with their regions and their generation. */
export const withPlacement = (
  blueprint: Blueprint,
  { regions, generation }: Pick<Blueprint, "regions" | "generation">,
): Blueprint => ({ ...withRegions(blueprint, regions), ...(generation !== undefined && { generation }) });

/** Returns a list of this one site. Of the `others`, only those that conflict with it are validated too. @throws OpsError `bad_site` */
function parseSite(blueprint: Blueprint, site: unknown, others: readonly HostedSite[]): HostedSite[] {
  const parsed = HostedSite.safeParse(site);
  const claims = new Set(parsed.success ? listClaims(parsed.data) : []);
  const rivals = others.filter((other) => listClaims(other).some((claim) => claims.has(claim)));
  return withSites(blueprint, [...rivals, site]).sites;
}

/** Returns the blueprint with one more site. @throws OpsError `bad_site` when it is none, or has what belongs to another */
export const withSite = (blueprint: Blueprint, site: unknown): Blueprint => ({
  ...blueprint,
  sites: [...blueprint.sites, ...parseSite(blueprint, site, blueprint.sites)],
});

/** Returns the blueprint with another description of one of its sites. @throws OpsError `bad_site` */
export function withChangedSite(blueprint: Blueprint, site: Pick<HostedSite, "name">): Blueprint {
  const others = withoutSite(blueprint, site.name).sites;
  const sites = blueprint.sites.flatMap((one) => (one.name === site.name ? parseSite(blueprint, site, others) : one));
  return { ...blueprint, sites };
}

/** Returns the blueprint without a site, if it has that one. */
export const withoutSite = (blueprint: Blueprint, site: string): Blueprint => ({
  ...blueprint,
  sites: blueprint.sites.filter(({ name }) => name !== site),
});

/** Returns the blueprint with another number of PHP workers for one of its sites. */
export const withSiteWorkers = (blueprint: Blueprint, site: string, phpWorkers: number): Blueprint => ({
  ...blueprint,
  sites: blueprint.sites.map((one) => (one.name === site ? { ...one, phpWorkers } : one)),
});

/** Returns the blueprint with this description of a site, whether it has that site or not. @throws OpsError `bad_site` */
export const withThisSite = (blueprint: Blueprint, site: HostedSite): Blueprint =>
  blueprint.sites.some(({ name }) => name === site.name) ? withChangedSite(blueprint, site) : withSite(blueprint, site);

/** Returns the blueprint with these sites. @throws OpsError `bad_site` */
export function withSites(blueprint: Blueprint, sites: readonly unknown[]): Blueprint {
  const parsed = Blueprint.safeParse({ ...blueprint, sites }, plainMessages);
  if (parsed.success) return parsed.data;
  const reasons = parsed.error.issues.map(({ message }) => message);
  // The path of an issue is “sites”, the index of the site, and the key.
  const keys = new Set(parsed.error.issues.flatMap(({ path: [, , key] }) => (typeof key === "string" ? [key] : [])));
  throw new OpsError({
    code: "bad_site",
    fields: [...keys].map((name) => ({ name })),
    message: `${blueprint.name} cannot host this site: ${[...new Set(reasons)].join("; ")}.`,
    state: "Nothing was changed.",
  });
}

/** The floating address of the databases or the storage on the VLAN. No node has it as its own address. */
export function privateFloating(blueprint: Blueprint, role: "db" | "nfs"): Floating {
  return { address: `${blueprint.network.vlan}.${firstHost[role]}`, prefix: 24, nic: "eth1" };
}

/** Joins blueprint and inventory. Returns `undefined` while a node or the public address is missing. */
export function joinInventory(blueprint: Blueprint, inventory: Inventory): Cluster | undefined {
  const nodes = plannedNodes(blueprint).flatMap((plan) => {
    const known = inventory.nodes[plan.name];
    return known === undefined ? [] : [{ ...plan, ...known }];
  });
  if (nodes.length < plannedNodes(blueprint).length || inventory.publicAddress === null) return undefined;
  return createCluster(blueprint, nodes, inventory.publicAddress, inventory.temporaryRules);
}

/** Creates a cluster from its nodes and the public address of its load balancers. */
export function createCluster(
  blueprint: Blueprint,
  nodes: readonly Node[],
  publicAddress: NonNullable<Inventory["publicAddress"]>,
  temporaryRules?: Inventory["temporaryRules"],
): Cluster {
  return {
    blueprint,
    nodes,
    floating: {
      lb: { ...publicAddress, nic: "eth0" },
      db: privateFloating(blueprint, "db"),
      nfs: privateFloating(blueprint, "nfs"),
    },
    ...(temporaryRules && { temporaryRules }),
  };
}

/** The nodes of a role. */
export function nodesWith(cluster: Cluster, role: Role): Node[] {
  return cluster.nodes.filter((node) => node.role === role);
}

/** The other node of a pair; `undefined` for roles that are no pair. */
export function peerOf(cluster: Cluster, node: Node): Node | undefined {
  return (pairRoles as readonly Role[]).includes(node.role)
    ? cluster.nodes.find((other) => other.role === node.role && other.name !== node.name)
    : undefined;
}

type NodeWithState = Pick<InventoryNode, "drain">;

/** Whether a person has taken a node out. People may work on it: it is left alone, and what follows from that raises no alert. */
export const isDrained = ({ drain }: NodeWithState): boolean => drain !== undefined && drain.run === undefined;

/** Whether a run took a node out, and ended without returning it. Nobody wanted that, so it is a problem. */
export const isLeftOut = ({ drain }: NodeWithState): boolean => drain?.isLeftOut === true;

/**
 * Whether commands can count on a node. That includes one which the current run has taken out: it is back before the next run begins,
 * and a resumed run must find the nodes that it began with.
 */
export const isInService = (node: NodeWithState): boolean => !isDrained(node) && !isLeftOut(node);

/** The nodes that commands work on and rely on; of one role, if given. The others may be off. */
export const listInService = ({ nodes }: Pick<Cluster, "nodes">, role?: Role): Node[] =>
  nodes.filter((node) => isInService(node) && node.role === (role ?? node.role));
