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

/** Which clients have something open. */
const clientsFolder = `${mountPoint}/nfsinfo`;
/** Which connections they have. */
const connections = `${clientsFolder}/connections`;

/**
 * The OCF agent that serves a file system over NFS: mounted, exported and served are one state, and half of it is broken.
 * A move of the storage waits for it, and small machines are slow at starting programs: this one starts few, and its
 * monitor none, where that of `Filesystem` alone starts 30.
 */
const nfsContentAgent = readNodeProgram("cluster/storage/programs/nfs_content.sh");

/**
 * Clients open no files during the grace period, in which they claim again what they had open or locked. It ends as soon
 * as all have that are on record (nfsdcld keeps the record on the replicated disk, so it moves along). It begins when the
 * server starts, before the address is up: on a slow machine 10 s were over too early, and locks were lost. The time below
 * is what a client that stays away costs the others; one that is not prompted to reconnect may take 25 s.
 * The lease is as short as the kernel allows (10 s, fs/nfsd/nfsctl.c):
 * an idle client notices the move within two thirds of it, and one that was cut off tries again every half of it.
 * A thread is taken until its write is on both disks, so the few of Debian would let one writing site delay all reads.
 * Debian has the server look up the groups of a user. It knows none of the web servers' users, and would shut nginx out of sites' folders.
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
/** Modules that are loaded at boot. */
const modulesConf = "/etc/modules-load.d/nonet-drbd.conf";
/** Daemons of older versions, and names of users, which version 4 sends as numbers. */
const maskedUnits = [
  "rpc-statd.service",
  "rpc-statd-notify.service",
  "rpcbind.service",
  "rpcbind.socket",
  "nfs-idmapd.service",
  "quotarpc.service",
];

/**
 * One scope for both nodes lets clients claim their locks again after a failover (RFC 8881, section 2.10.4); nfsd takes
 * its host name for it. Told to stop when it has stopped, it would start once more, and wait a second for nfsdcld.
 */
const serverDropIn = (cluster: Cluster): string => `[Service]
ExecStart=
ExecStart=/usr/bin/unshare --uts /bin/sh -c 'hostname ${corosyncName(cluster, "nfs")} && exec /usr/sbin/rpc.nfsd'
ExecStop=
ExecStop=/bin/sh -c 'grep -qx 0 /proc/fs/nfsd/threads || exec /usr/sbin/rpc.nfsd 0'
`;

const powerOff = `${toolsFolder}/power_off_at_once`;
const powerOffUnit = "nonet-power-off.service";
/** It is stopped before Pacemaker, which would wait for what cannot end. */
const powerOffService = serviceFile(powerOffUnit, {
  Unit: ["Description=Power off at once if the pair is lost", "After=pacemaker.service corosync.service"],
  Service: ["Type=oneshot", "RemainAfterExit=yes", "ExecStart=/bin/true", `ExecStop=${powerOff}`],
});

/** A storage node: its replicated disk is up at the end; who is primary is for Pacemaker to say. */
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
        // Pacemaker starts both.
        absentItem(`${boot}/nfs-server.service`),
        absentItem(`${boot}/drbd.service`),
        ...dropInItems(nfsServer, serverDropIn(cluster)),
        // Version 4 needs none of these, which would only take time when the storage moves. An empty unit is masked.
        ...maskedUnits.map((unit) => fileItem(unitPath(unit), "")),
      ],
      validate: [["nfsconf", "--isset", "nfsd", "grace-time"]],
    },
    ...replicationStages(cluster, secrets),
    optionsStage,
    {
      name: "storage units",
      items: [
        // systemd starts it at every boot anyway. A node that takes over must not spend seconds on it.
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

/** A small machine under load takes its time; one that is taken for broken too early is switched off by its peer. */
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

/** The resources of the storage pair: the disk is primary on one node; file system, server and address are there too. */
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

/** Makes the file system, then hands the disk to Pacemaker; for one node, once both disks are connected and both nodes online. */
export function nfsService(cluster: Cluster, { fencing }: ClusterSecrets): Stage[] {
  // Folders are born with the file system, so that the export exists before anything is mounted.
  const folders = ["nfsinfo", "www"];
  return [
    { name: "file system", items: [desiredItem(filesystem, { resource, device, disk, type: "ext4", folders })] },
    { name: "storage resources", items: [desiredItem(pacemaker, pacemakerConfig(nfsCib(cluster, fencing)))] },
  ];
}
