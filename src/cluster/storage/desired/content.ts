import type { Blueprint, Cluster, Node } from "../../../core/cluster/cluster.ts";
import type { Stage } from "../../../core/cluster/converge.ts";
import { procedureItem, desiredItem, type DesiredItem } from "../../../core/cluster/operation.ts";
import { fileItem } from "../../machine/ops/file.ts";
import { mountOptions } from "../../machine/ops/mount-options.ts";
import { createdFolder, directoryItem } from "../../machine/ops/paths.ts";
import { unitItem } from "../../machine/ops/systemd.ts";
import { exportPath } from "./replicated-disk.ts";
import { serviceFile, unitPath } from "../../machine/desired/units.ts";

/** Where a web server mounts the content. */
export const contentPath = "/srv/www";
/** Sessions of PHP, outside of what visitors can see. */
export const sessionPath = `${contentPath}/.sessions`;

export const mountUnit = "srv-www.mount";
/** Mounts the content at boot. */
const contentUnit = "nonet-content.service";

const options = [
  // A failover makes programs wait, never fail.
  ...["vers=4.2", "hard", "noatime"],
  // What root of one web server leaves there gives nobody rights on the others.
  ...["nosuid", "nodev"],
  // That a file is missing is never remembered, so the next request finds what another web server has written.
  "lookupcache=pos",
  // Times, sizes and deleted names are remembered for a second. PHP looks at its code again after three at most.
  ...["acregmin=1", "acregmax=1", "acdirmin=1", "acdirmax=1"],
];

function mountConf(cluster: Cluster): string {
  return `[Unit]
Description=Content of the site
[Mount]
What=${cluster.floating.nfs.address}:${exportPath}
Where=${contentPath}
Type=nfs4
Options=${options.join(",")},_netdev
TimeoutSec=90
[Install]
WantedBy=remote-fs.target
`;
}

/**
 * A mount gives up after a while, and systemd does not try it again. After a restart of the whole region the storage may
 * need longer than that, so a service tries until it is mounted. Nothing waits for it: nginx answers 502 meanwhile. PHP of
 * sites that began before sees the storage when it begins anew.
 */
const contentService = serviceFile(contentUnit, {
  Unit: [
    "Description=Mount the content of the site",
    "After=network-online.target remote-fs.target",
    "StartLimitIntervalSec=0",
  ],
  Service: [
    `ExecStart=/bin/sh -c "systemctl start ${mountUnit} && systemctl try-restart --no-block 'site-*-pages.service'"`,
    "RemainAfterExit=yes",
    "Restart=on-failure",
    "RestartSec=2",
  ],
});

/** The units that mount the content, for a web server whose storage may not be up yet. */
export const mountFiles = (cluster: Cluster): DesiredItem[] => [
  fileItem(unitPath(mountUnit), mountConf(cluster)),
  contentService,
];

/** Mounts the content, once the storage serves its address. */
export const mountStage: Stage = {
  name: "content",
  items: [unitItem(mountUnit, { enabled: false }), unitItem(contentUnit), desiredItem(mountOptions, { options })],
};

/** The folder of PHP's sessions, on the storage. */
export const sessionFolder = directoryItem(sessionPath, { mode: "0700", owner: "www-data", group: "www-data" });

/** The folder of the single site's pages, on the storage. */
export const pagesFolder = ({ site }: Pick<Blueprint, "site">): DesiredItem =>
  desiredItem(createdFolder, { path: `${contentPath}/${site.documentRoot.replaceAll(/\/+(?=\/|$)/g, "")}` });

/** Where a web server leaves a few words on the storage, outside of what visitors can see. */
export const canaryPath = ({ name }: Pick<Node, "name">): string => `${contentPath}/.nonet-${name}`;
/** A few words of a web server on the storage. */
export const canary = (web: Node, text: string): DesiredItem => procedureItem(fileItem(canaryPath(web), `${text}\n`));
