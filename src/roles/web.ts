import { placeDirectives } from "../cluster/nginx/desired/nginx-placement.ts";
import { findUploadMb, listOwnDirectives } from "../cluster/nginx/desired/own-directives.ts";
import { logAgingStages } from "../features/hosting/traffic/desired/log-aging.ts";
import { phpParametersItem } from "../features/hosting/sites/desired/php-parameters.ts";
import { luaFolder, luaItems, luaModuleStage } from "../features/hosting/traffic/desired/nginx-lua.ts";
import { siteMailStages } from "../features/hosting/mail/desired/mail.ts";
import { listInService, type Cluster, type Node } from "../core/cluster/cluster.ts";
import type { Stage } from "../core/cluster/converge.ts";
import { desiredItem } from "../core/cluster/operation.ts";
import { withKey, type ClusterSecrets } from "../core/cluster/secrets.ts";
import { fileItem } from "../cluster/machine/ops/file.ts";
import { ownedLinks } from "../features/hosting/sites/ops/owned-links.ts";
import { directoryItem } from "../cluster/machine/ops/paths.ts";
import { unitItem } from "../cluster/machine/ops/systemd.ts";
import { groupMember, user } from "../cluster/machine/ops/user.ts";
import {
  contentPath,
  mountFiles,
  mountStage,
  pagesFolder,
  phpFolders,
  sessionPath,
} from "../cluster/storage/desired/content.ts";
import { releaseStages, siteFolders, siteStages } from "../features/hosting/sites/desired/hosted-sites.ts";
import { webUser, webCertificateFile } from "../cluster/nginx/desired/nginx.ts";
import { phpSettings, phpStages } from "../cluster/web/desired/php.ts";
import { apacheStages, apacheVisibilityStages, listApacheNames } from "../features/hosting/sites/desired/apache.ts";
import { sftpStages } from "../features/hosting/sites/desired/sftp.ts";
import { webQuotaStages } from "../features/hosting/sites/desired/site-quotas.ts";
import { tmpAgingStage } from "../features/hosting/sites/desired/tmp-aging.ts";
import { siteJobStages } from "../features/hosting/sites/desired/site-jobs.ts";
import { obsoletePoolsStage, storageVisibilityStage, phpFpmStages } from "../features/hosting/sites/desired/php-fpm.ts";
import { statusContent, statusPageFiles } from "../cluster/web/desired/status-page.ts";
import { serviceFile } from "../cluster/machine/desired/units.ts";
import { storageConf, webConf } from "./web-conf.ts";
import { roomFiles, roomUnit } from "../cluster/web/desired/web-room.ts";
import { databaseDriver } from "../cluster/machine/desired/debian.ts";
import { apt } from "../cluster/machine/ops/apt.ts";
import { toolsFolder } from "../cluster/machine/desired/tools-folder.ts";

/** The user and group id of the web user; the ids of sites' users begin above it. */
const webUserNumber = { uid: 19_999, gid: 19_999 };

const sysctlConf = "/etc/sysctl.d/60-nonet.conf";
/**
 * After a failover, the new NFS server sends a tickle ACK outside the TCP window; conntrack must not treat it as
 * invalid, or the firewall would drop it.
 */
const sysctl = "net.netfilter.nf_conntrack_tcp_be_liberal = 1\n";

const storageUnit = "nginx-storage.service";
const storageFile = "/etc/nginx/storage.conf";
const storageService = serviceFile(storageUnit, {
  Unit: ["Description=Pages and files of sites on the storage", "After=network.target"],
  Service: [
    "Group=www-data",
    "RuntimeDirectory=nginx-storage",
    "RuntimeDirectoryMode=0750",
    `ExecStart=/usr/sbin/nginx -c ${storageFile} -g 'daemon off;'`,
    `ExecReload=/usr/sbin/nginx -t -q -c ${storageFile}`,
    "ExecReload=/usr/bin/kill -HUP $MAINPID",
    "Restart=on-failure",
    "RestartSec=2",
  ],
});

/**
 * Commands that validate the configuration of the second nginx. The folder of its socket is created first, because
 * systemd creates it only when the service starts.
 */
const checkStorageConf = [
  ["mkdir", "-p", "/run/nginx-storage"],
  ["nginx", "-t", "-q", "-c", storageFile],
];

/** The stages of a web server that do not need the database or the storage to be up. */
export function webStages(cluster: Cluster, node: Node, secrets: ClusterSecrets): Stage[] {
  const conf = "/etc/nginx/nginx.conf";
  const stored = storageConf(cluster);
  return [
    {
      name: "web user",
      items: [
        desiredItem(user, { ...webUserNumber, name: webUser, home: "/var/www", shell: "/usr/sbin/nologin" }),
        desiredItem(groupMember, { user: webUser, group: "www-data", member: true }),
        desiredItem(ownedLinks, { path: contentPath, owner: "www-data", owned: true }),
      ],
    },
    {
      name: "web folders",
      items: ["/etc/nonet", "/usr/share/nonet", toolsFolder].map((path) => directoryItem(path)),
    },
    ...siteStages(cluster, secrets),
    ...webQuotaStages(cluster.blueprint),
    ...siteMailStages(cluster, node, secrets),
    ...logAgingStages,
    tmpAgingStage,
    luaModuleStage,
    { name: "database driver", items: [desiredItem(apt, { packages: [databaseDriver], keepsOthers: true })] },
    {
      name: "web configuration",
      items: placeDirectives(listOwnDirectives(cluster, "web"), [
        ...luaItems.web,
        phpParametersItem,
        fileItem(conf, webConf(cluster, node)),
        ...(stored === null ? [] : [fileItem(storageFile, stored), storageService]),
        fileItem(webCertificateFile, withKey(secrets.web), { mode: "0600" }),
        ...statusPageFiles(cluster, node, secrets),
        ...mountFiles(cluster),
        ...roomFiles(node),
        ...phpSettings(node, sessionPath, findUploadMb(cluster.blueprint.nginx)),
        fileItem("/etc/modules-load.d/nonet-web.conf", "nf_conntrack\n"),
        fileItem(sysctlConf, sysctl),
      ]),
      validate: [["nginx", "-t", "-q"], ...(stored === null ? [] : checkStorageConf)],
    },
    ...phpFpmStages(cluster, node),
    ...apacheStages(cluster.blueprint),
    {
      name: "web services",
      items: [
        // The unit need not be enabled, because systemd runs it at every boot.
        unitItem("systemd-sysctl.service", { restartCost: null, enabled: false, watch: ["/etc/sysctl.d"] }),
        ...(stored === null
          ? []
          : [unitItem(storageUnit, { watch: [storageFile, luaFolder, phpParametersItem.key], onChange: "reload" })]),
        unitItem("nginx.service", {
          watch: [conf, webCertificateFile, luaFolder, phpParametersItem.key],
          onChange: "reload",
          validate: ["nginx", "-t", "-q"],
        }),
        roomUnit,
      ],
    },
    ...phpStages(node),
    obsoletePoolsStage(cluster, node, listApacheNames(cluster.blueprint)),
  ];
}

/** The stages of a web server that need storage and database to be up: the sites' content, their jobs, and SFTP. */
export const contentStages = (cluster: Cluster, node: Node, secrets: ClusterSecrets): Stage[] => [
  ...servedContentStages(cluster, node),
  ...siteJobStages(cluster),
  ...sftpStages(cluster, node, secrets),
];

/**
 * The stages that a web server needs to serve the sites' content, without jobs and SFTP. The first web server creates
 * the folders and files that all share.
 */
export function servedContentStages(cluster: Cluster, node: Node): Stage[] {
  const { blueprint } = cluster;
  // Sites can be added while web1 is out of service, so the first web server in service then creates their folders.
  const standsIn = node.index !== 1 && listInService(cluster, "web")[0]?.name === node.name;
  const shared = [...phpFolders, pagesFolder(blueprint), ...siteFolders(blueprint), ...statusContent(cluster)];
  return [
    mountStage,
    ...(node.index === 1 ? [{ name: "status row and file", items: shared }] : []),
    ...(standsIn ? [{ name: "folders of sites", items: siteFolders(blueprint) }] : []),
    storageVisibilityStage(cluster, node),
    ...apacheVisibilityStages(blueprint),
    ...releaseStages(blueprint),
  ];
}
