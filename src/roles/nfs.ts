import type { Cluster, Node } from "../core/cluster/cluster.ts";
import type { Stage } from "../core/cluster/converge.ts";
import { readNodeProgram } from "../core/cluster/node-program.ts";
import { desiredItem } from "../core/cluster/operation.ts";
import type { ClusterSecrets, FencingAccess } from "../core/cluster/secrets.ts";
import { operationsOf, type Cib, type Primitive } from "../cluster/pair/ops/cib.ts";
import { drbdResource, filesystem } from "../cluster/storage/ops/drbd.ts";
import { fileItem } from "../cluster/machine/ops/file.ts";
import { ocfAgentItems, pacemakerConfig, pacemaker } from "../cluster/pair/ops/pacemaker.ts";
import { directoryItem, absentItem } from "../cluster/machine/ops/paths.ts";
import { unitItem } from "../cluster/machine/ops/systemd.ts";
import { dropInItems, loadedUnitItem } from "../cluster/machine/ops/unit-files.ts";
import { corosyncName, corosyncStages } from "../cluster/pair/desired/corosync.ts";
import { pairCib } from "../cluster/pair/desired/fencing.ts";
import { floatingAddress } from "../cluster/pair/desired/floating.ts";
import { siteQuotaStages } from "../features/hosting/sites/desired/site-quotas.ts";
import {
  fencePeer,
  optionsStage,
  replicationStages,
  storage,
  diskVerificationStages,
  exportPath,
  mountPoint,
} from "../cluster/storage/desired/replicated-disk.ts";
import { describeSyncGuard } from "../cluster/pair/desired/sync-guard.ts";
import { serviceFile, unitPath } from "../cluster/machine/desired/units.ts";
import { toolsFolder } from "../cluster/machine/desired/tools-folder.ts";

const { resource, device, disk } = storage;

/** The folder on the replicated disk in which nfsdcld records the NFS clients that have open files or locks. */
const clientsFolder = `${mountPoint}/nfsinfo`;
/**
 * The file that lists the TCP connections of NFS clients, so that the new server can prompt them to reconnect after a
 * failover.
 */
const connections = `${clientsFolder}/connections`;

/**
 * The OCF agent that mounts a file system, exports it and runs the NFS server, as one resource; if only some of these
 * hold, the resource has failed. A storage failover waits for the agent, and small machines start processes slowly, so
 * it starts few, and its monitor none, whereas the monitor of the stock agent `Filesystem` alone starts 30.
 */
const nfsContentAgent = readNodeProgram("cluster/storage/programs/nfs_content.sh");

/**
 * Settings of the NFS server.
 *
 * - grace-time: during the grace period, clients reclaim their open files and locks, and can open no others. It ends as
 *   soon as all recorded clients have done so (nfsdcld keeps the record on the replicated disk, so it survives a
 *   failover). It begins when the server starts, before the address is up: on a slow machine 10 s ended too early, and
 *   locks were lost. The value is how long a missing client delays the others; a client that is not prompted to
 *   reconnect may take 25 s.
 * - lease-time: the shortest that the kernel allows (10 s, fs/nfsd/nfsctl.c). An idle client notices a failover within
 *   two thirds of the lease, and a client that was cut off retries every half lease.
 * - threads: a thread is busy until its write is on both disks, so with Debian's few threads one writing site would
 *   delay all reads.
 * - manage-gids: by Debian's default the server looks up a user's groups itself. It knows none of the web servers'
 *   users, and would shut nginx out of sites' folders.
 */
const nfsdConf = `[nfsd]
threads = 64
vers2 = n
vers3 = n
grace-time = 30
lease-time = 10
[mountd]
manage-gids = n
[nfsdcld]
storagedir = ${clientsFolder}
`;

const nfsServer = "nfs-server.service";
/** The file that lists the kernel modules to load at boot. */
const modulesConf = "/etc/modules-load.d/nonet-drbd.conf";
/**
 * Units that the NFSv4 server does not need: the daemons of older NFS versions, and the mapping of user names, because
 * ids are sent as numbers.
 */
const maskedUnits = [
  "rpc-statd.service",
  "rpc-statd-notify.service",
  "rpcbind.service",
  "rpcbind.socket",
  "nfs-idmapd.service",
  "quotarpc.service",
];

/**
 * A systemd drop-in for the NFS server. It starts nfsd under the same host name on both nodes, because nfsd uses that
 * as its server scope, and clients reclaim their locks after a failover only within one scope (RFC 8881, section
 * 2.10.4). It skips `rpc.nfsd 0` if nfsd has already stopped, because that would start nfsd once more, and wait a
 * second for nfsdcld.
 */
const serverDropIn = (cluster: Cluster): string => `[Service]
ExecStart=
ExecStart=/usr/bin/unshare --uts /bin/sh -c 'hostname ${corosyncName(cluster, "nfs")} && exec /usr/sbin/rpc.nfsd'
ExecStop=
ExecStop=/bin/sh -c 'grep -qx 0 /proc/fs/nfsd/threads || exec /usr/sbin/rpc.nfsd 0'
`;

const powerOff = `${toolsFolder}/power_off_at_once`;
const powerOffUnit = "nonet-power-off.service";
/**
 * A unit whose stop action powers off a storage node at once if it shuts down without quorum. systemd stops it before
 * Pacemaker, which would wait for an unmount that cannot finish.
 */
const powerOffService = serviceFile(powerOffUnit, {
  Unit: ["Description=Power off at once if the pair is lost", "After=pacemaker.service corosync.service"],
  Service: ["Type=oneshot", "RemainAfterExit=yes", "ExecStart=/bin/true", `ExecStop=${powerOff}`],
});

/** The stages of a storage node. Afterwards its DRBD device is up; Pacemaker decides which node is primary. */
export function nfsStages(cluster: Cluster, node: Node, secrets: ClusterSecrets): Stage[] {
  const boot = "/etc/systemd/system/multi-user.target.wants";
  const guard = describeSyncGuard(cluster, node, { disk: resource, data: clientsFolder }, [
    ...ocfAgentItems("nfs_content", nfsContentAgent),
    fileItem(fencePeer, readNodeProgram("cluster/storage/programs/fence_peer.sh"), { mode: "0755" }),
    fileItem(`${toolsFolder}/accept_loss`, readNodeProgram("cluster/storage/programs/accept_loss.sh"), {
      mode: "0700",
    }),
  ]);
  return [
    {
      name: "storage tools",
      items: [
        directoryItem(toolsFolder),
        fileItem(powerOff, readNodeProgram("cluster/storage/programs/power_off_at_once.sh"), { mode: "0755" }),
        powerOffService,
      ],
    },
    {
      name: "storage configuration",
      items: [
        fileItem("/etc/drbd.d/global_common.conf", "global {\n  usage-count no;\n}\ncommon {\n}\n"),
        fileItem(modulesConf, "drbd\nnfsd\n"),
        directoryItem("/etc/nfs.conf.d"),
        fileItem("/etc/nfs.conf.d/nonet.conf", nfsdConf),
        directoryItem(mountPoint),
        // Neither unit is enabled at boot, because Pacemaker starts the NFS server and DRBD.
        absentItem(`${boot}/nfs-server.service`),
        absentItem(`${boot}/drbd.service`),
        ...dropInItems(nfsServer, serverDropIn(cluster)),
        // NFSv4 needs none of these units, which would only slow down a failover. An empty unit file masks a unit.
        ...maskedUnits.map((unit) => fileItem(unitPath(unit), "")),
      ],
      validate: [["nfsconf", "--isset", "nfsd", "grace-time"]],
    },
    ...replicationStages(cluster, secrets),
    optionsStage,
    {
      name: "storage units",
      items: [
        // Loads the kernel modules now, so that a takeover does not spend seconds on that. systemd runs this unit at
        // every boot without its being enabled.
        unitItem("systemd-modules-load.service", { restartCost: null, enabled: false, watch: [modulesConf] }),
        loadedUnitItem(nfsServer),
      ],
    },
    { name: "replicated disk", items: [desiredItem(drbdResource, { resource, disk, metadata: true, up: true })] },
    ...diskVerificationStages(node),
    ...siteQuotaStages(cluster.blueprint, mountPoint),
    ...corosyncStages(cluster, "nfs", secrets, guard),
    { name: "power off", items: [unitItem(powerOffUnit)] },
  ];
}

/**
 * Timeout of Pacemaker's storage monitors, in seconds. It is long, because a small machine under load answers slowly,
 * and a node that is declared failed too early is fenced by its peer.
 */
const monitorSeconds = 60;

const nfsContent = (cluster: Cluster): Primitive => ({
  id: "nfs_content",
  agent: "ocf:nonet:nfs_content",
  parameters: {
    device,
    directory: mountPoint,
    export: exportPath,
    clients: `${cluster.blueprint.network.vlan}.0/24`,
    options: "rw,sync,no_subtree_check,no_root_squash,fsid=1",
  },
  operations: operationsOf({ start: 60, stop: 60, monitor: monitorSeconds, interval: 10 }),
});

/**
 * The Pacemaker configuration of the storage pair: DRBD is primary on one node, which also has the file system, the NFS
 * server and the floating address.
 */
export function nfsCib(cluster: Cluster, access: FencingAccess | null): Cib {
  return pairCib(cluster, "nfs", access, {
    resources: [
      {
        kind: "clone",
        primitive: {
          id: "drbd",
          agent: "ocf:linbit:drbd",
          parameters: { drbd_resource: resource },
          operations: [
            { name: "start", timeout: "240s" },
            { name: "promote", timeout: "90s" },
            { name: "demote", timeout: "90s" },
            { name: "stop", timeout: "100s" },
            // Two monitors of one resource must differ in their interval. They have no `start-delay`: Pacemaker waits for
            // it before it plans anew, so a peer that returns during a takeover would keep the address from starting.
            { name: "monitor", interval: "29s", timeout: `${monitorSeconds}s`, role: "Promoted" },
            { name: "monitor", interval: "31s", timeout: `${monitorSeconds}s`, role: "Unpromoted" },
          ],
        },
        meta: {
          promotable: "true",
          "promoted-max": "1",
          "promoted-node-max": "1",
          "clone-max": "2",
          "clone-node-max": "1",
          notify: "true",
        },
      },
      { kind: "group", id: "nfs", members: [nfsContent(cluster), floatingAddress(cluster.floating.nfs, connections)] },
    ],
    follows: [{ resource: "nfs", after: "drbd-clone", promoted: true }],
  });
}

/**
 * Creates the file system, then configures the Pacemaker resources of the storage pair. This runs on one node, once
 * DRBD is connected and both nodes are online.
 */
export function nfsService(cluster: Cluster, { fencing }: ClusterSecrets): Stage[] {
  // These folders are created with the file system, so that the exported folder exists at the first mount.
  const folders = ["nfsinfo", "www"];
  return [
    { name: "file system", items: [desiredItem(filesystem, { resource, device, disk, type: "ext4", folders })] },
    { name: "storage resources", items: [desiredItem(pacemaker, pacemakerConfig(nfsCib(cluster, fencing)))] },
  ];
}
