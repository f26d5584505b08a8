import {
  nodesWith,
  pairRoles,
  type Blueprint,
  type Cluster,
  type Node,
  type PairRole,
} from "../../../core/cluster/cluster.ts";
import type { Stage } from "../../../core/cluster/converge.ts";
import { OpsError } from "../../../core/util/errors.ts";
import { readNodeProgram } from "../../../core/cluster/node-program.ts";
import type { DesiredItem } from "../../../core/cluster/operation.ts";
import { listAuthorities, withKey, type ClusterSecrets, type FencingAccess } from "../../../core/cluster/secrets.ts";
import { operationsOf, type Cib, type Primitive } from "../ops/cib.ts";
import { fileItem } from "../../machine/ops/file.ts";
import { absentItem } from "../../machine/ops/paths.ts";

/**
 * Where Pacemaker looks for the agent `stonith:fence_linode`.
 * It uses only Python's standard library, because the package `fence-agents` would pull in boto3, SOAP and curl.
 */
export const fenceAgentPath = "/usr/sbin/fence_linode";
/** By which a pair proves itself to the fencing service on admin1, and admin1 to the pair; the agent looks there. */
const certificatePath = "/etc/pacemaker/fencing.pem";
const authorityPath = "/etc/pacemaker/fencing-authority.pem";
/** How a node reaches that service. */
export const fencingClient = { host: "admin1", port: 8443, certificate: certificatePath, authority: authorityPath };

/**
 * The fence agent: on, off, reboot, status, monitor, validate-all and metadata, with the options and exit codes of fence
 * agents (FenceAgentAPI.md of ClusterLabs). It asks the fencing service on admin1, which has the API token. A pair that cannot
 * reach admin1 has lost the third vote, too, so it could not take over after a fault anyway.
 *
 * - off: orders a shutdown, and is done when the API says `offline`; that the order was taken proves nothing. `stopped`, the
 *   status while Linode repairs the host, counts when the node is also silent on the VLAN.
 * - reboot: off, and done; then it boots the machine in the background. If Linode does not confirm within seconds, it is
 *   also done once the sync guard has shut the peer out; admin1 then sees to the power.
 * - A Linode whose label is another than the one given is never touched.
 */
const fenceAgent = readNodeProgram("cluster/pair/programs/fence_linode.py");

/** Earlier versions put the API token on each node. Their agent needs it, and no service on admin1. */
export const ownToken = absentItem("/etc/pacemaker/linode-token");

/**
 * Addresses on the VLAN of the other pairs' nodes. While one of them answers, a pair can tell a silent node from a VLAN that
 * it cannot hear itself.
 */
export const otherPairAddresses = (cluster: Cluster, role: Node["role"]): string[] =>
  pairRoles
    .filter((other) => other !== role)
    .flatMap((other) => nodesWith(cluster, other).flatMap(({ privateIp }) => privateIp ?? []));

/** Id of the resource that can switch a node off. */
export const fenceDevice = ({ name }: Pick<Node, "name">): string => `fence_${name}`;

/** Whether the nodes of a pair fence one another: always where data are written, for balancers as the blueprint says. */
export const isFencingEnabled = ({ fencing }: Blueprint, role: PairRole): boolean => role !== "lb" || fencing.lb;

/** Names and addresses of the local machine. */
const localHost = /^(?:localhost|127\.[\d.]+|\[::1\]|0\.0\.0\.0|\[::\])$/;

/**
 * What the pairs fence with.
 * @throws OpsError `no_fencing` without a token, or when admin1 cannot reach the API under its address.
 */
export function fencingAccess(access: FencingAccess | null): FencingAccess {
  if (access === null) {
    throw new OpsError({
      code: "no_fencing",
      message: "Databases and storage need fencing, but no fencing token is configured.",
      state: "Nothing was changed.",
      hint: "Create a token with only the scope linodes:read_write, set LINODE_FENCE_TOKEN (or the systemd credential linode-fence-token) to it, and restart Nonet.",
    });
  }
  if (localHost.test(new URL(access.url).hostname)) {
    throw new OpsError({
      code: "no_fencing",
      message: `The nodes cannot fence one another: ${access.url} is a local address, so admin1 would connect to itself.`,
      state: "Nothing was changed.",
      hint: "Set LINODE_FENCE_URL to the address at which admin1 reaches the API (in the lab, `npm run lab -- up` prints it), and restart Nonet.",
    });
  }
  return access;
}

/** The sync guard of a node, and the programs that rely on it. Like the fence agent, these need the service on admin1. */
export interface SyncGuard {
  readonly stages: readonly Stage[];
  readonly agents: readonly DesiredItem[];
}

/** The agent on a node of a pair, and what it proves itself with. */
export function fencingStages(role: PairRole, secrets: ClusterSecrets, guard?: SyncGuard): Stage[] {
  return [
    {
      name: "fencing certificate",
      items: [
        fileItem(certificatePath, withKey(secrets.qdevice[role]), { mode: "0600" }),
        fileItem(authorityPath, listAuthorities(secrets)),
      ],
    },
    ...(guard?.stages ?? []),
    {
      name: "fencing",
      items: [...(guard?.agents ?? []), fileItem(fenceAgentPath, fenceAgent, { mode: "0755" }), ownToken],
    },
  ];
}

/**
 * How long Pacemaker waits for the agent, which gives up a minute earlier.
 * There is no fencing delay: it would prolong every failover, and admin1 lets only one side fence anyway.
 */
const fencingTimeout = "300s";

/** Properties of every pair's Pacemaker. */
const common = {
  "no-quorum-policy": "stop",
  // Pacemaker does one thing after the other where there is much to do, which is just when a service must move.
  "load-threshold": "1000%",
};
const defaults = { "resource-stickiness": "100", "migration-threshold": "3", "failure-timeout": "120s" };

/**
 * The configuration of a pair: its services, and how its nodes fence one another.
 *
 * A fenced node is booted again, so that the next fault finds a partner: whatever it still has of its own, replication and
 * DRBD keep apart until a person decides. A Linode took 28 s to shut down in recordings of the API, and two minutes is the
 * longest that is documented; the agent waits for 240 s, and Pacemaker a minute more for it.
 */
export function pairCib(
  cluster: Cluster,
  role: PairRole,
  access: FencingAccess | null,
  services: Pick<Cib, "resources" | "follows" | "besides" | "prefers">,
): Cib {
  if (!isFencingEnabled(cluster.blueprint, role)) {
    // An isolated node stops its resources a few seconds after it loses quorum.
    const properties = { ...common, "stonith-enabled": "false" };
    return { properties, defaults, ...services, avoids: [] };
  }
  fencingAccess(access);
  const nodes = nodesWith(cluster, role);
  const joinTimeout = role === "db" ? "5s" : "20s";
  const devices = nodes.map((node) => device(node, otherPairAddresses(cluster, role)));
  return {
    properties: {
      ...common,
      "stonith-enabled": "true",
      "stonith-action": "reboot",
      "stonith-timeout": fencingTimeout,
      // After ten failures Pacemaker fences again only when it rechecks the cluster: every 15 minutes by default.
      "cluster-recheck-interval": "60s",
      // A peer that goes away while it joins would keep Pacemaker from acting, for up to half an hour. After these it starts over.
      "join-integration-timeout": joinTimeout,
      "join-finalization-timeout": joinTimeout,
    },
    defaults,
    ...services,
    resources: [...services.resources, ...devices.map((primitive) => ({ kind: "primitive", primitive }) as const)],
    avoids: nodes.map((node) => ({ resource: fenceDevice(node), node: node.name })),
  };
}

function device(node: Node, others: readonly string[]): Primitive {
  return {
    id: fenceDevice(node),
    agent: "stonith:fence_linode",
    parameters: {
      plug: String(node.linodeId),
      label: node.label,
      vlan_addresses: [node.privateIp, ...others].join(),
      power_timeout: "240",
      // No service moves while Pacemaker waits for a start or monitor of this device. So they ask briefly, and fail only the second time.
      status_timeout: "3",
      silence_timeout: "240",
      pcmk_host_list: node.name,
      // pacemaker-fenced(7) has these in place of the general timeout above, which it calls unused.
      pcmk_off_timeout: fencingTimeout,
      pcmk_reboot_timeout: fencingTimeout,
    },
    operations: operationsOf({ start: 60, stop: 20, monitor: 60, interval: 300 }),
  };
}
