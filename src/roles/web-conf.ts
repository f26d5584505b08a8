import { nodesWith, type Cluster, type Node } from "../core/cluster/cluster.ts";
import type { HostedSite } from "../core/settings/hosted-site.ts";
import { contentPath } from "../cluster/storage/desired/content.ts";
import { systems } from "../cluster/machine/desired/debian.ts";
import { completeSite } from "../core/settings/site-app.ts";
import { siteDisk, uploadMark } from "../features/hosting/sites/ops/site-folders.ts";
import { releaseCheckEndpoint } from "../features/hosting/sites/ops/site-release.ts";
import { lastResortPort } from "../cluster/firewall/desired/flows.ts";
import {
  compression,
  longNames,
  secondWebHead,
  webHead,
  livenessPath,
  webCertificateFile,
} from "../cluster/nginx/desired/nginx.ts";
import {
  describePages,
  fileTypes,
  findPages,
  folderMaps,
  followRules,
  skipAccessCheck,
  skipFileTests,
  passToPhp,
} from "../features/hosting/sites/desired/page-locations.ts";
import { singleSiteSocket, siteSocket } from "../features/hosting/sites/desired/php-fpm.ts";
import {
  expiredPreviewDirectives,
  versionDatabase,
  versionLocations,
  versionMaps,
  versionRoot,
} from "../features/hosting/sites/desired/site-versions.ts";
import { cacheHints, cacheHintHeaders } from "../features/hosting/traffic/desired/cache-hints.ts";
import { declareHandOver, renderHandOver } from "../features/hosting/sites/desired/hand-over.ts";
import {
  handBackHeader,
  handBackHttp,
  renderWorkerLocation,
  requireWorker,
} from "../features/hosting/traffic/desired/hand-back.ts";
import { luaPath } from "../features/hosting/traffic/desired/nginx-lua.ts";
import { renderHeaderBuffers } from "../cluster/nginx/desired/own-directives.ts";
import { statusPage } from "../cluster/web/desired/status-page.ts";

/** Balancers always come by TLS; these say how the visitor came to them, for PHP. */
const visitorMaps = `  map $http_x_forwarded_proto $visitor_https {
    https on;
    default "";
  }
  map $http_x_forwarded_proto $visitor_scheme {
    https https;
    default http;
  }
  map $http_x_forwarded_proto $visitor_port {
    https 443;
    default 80;
  }
`;

/** Where the server for files on the storage answers, to this one only. */
const storageFolder = "/run/nginx-storage";
const toStorage = `proxy_pass http://unix:${storageFolder}/http.sock;
      proxy_http_version 1.1;
      proxy_set_header Connection "";
      proxy_set_header Host $host;
      proxy_set_header X-Real-IP $remote_addr;
      proxy_set_header X-Forwarded-Proto $http_x_forwarded_proto;
      proxy_set_header X-Nonet-Handed-Over $handed_over;
      proxy_request_buffering off;`;

interface Server {
  readonly domains: readonly string[];
  /** `listen` and what else comes first. */
  readonly head: string;
  readonly root: string;
  /** Of the PHP that computes its pages; `null` where there is none. */
  readonly socket: string | null;
  /** Of the PHP that sends visitors to pages which moved, as the site's own files .htaccess say. */
  readonly rules?: string;
  /** Where people bring its pages: the file that is there meanwhile. */
  readonly mark?: string | null;
  /** Paths whose files lie on the storage, and are left to the server for those. */
  readonly stored?: readonly string[];
  /** Folders that visitors fill. */
  readonly uploads?: readonly string[];
  /** What else it answers where it has versions, of which `root` names the one that a visitor gets. */
  readonly versioned?: string;
}

const forBalancers = `    listen 80;\n    listen 443 ssl;\n    listen ${lastResortPort} ssl;\n`;

/** A site on a web server: files, and PHP where there is no such file. */
function siteServer({ domains, head, root, socket, rules, ...more }: Server): string {
  const { stored = [], uploads = [], mark = null, versioned } = more;
  const isHosted = versioned !== undefined;
  const directives = (isHosted ? versionDatabase : "") + requireWorker;
  const php = socket === null ? null : { socket, directives, isHosted };
  return `  server {
${head}    server_name ${domains.join(" ")};
    root ${root}${mark === null ? "" : "$pages"};
    index index.php index.html index.htm;
    # A link among the files of a site leads to its own files only.
    disable_symlinks if_not_owner from=$document_root;
    # Balancers come by TLS, visitors may not.
    absolute_redirect off;
${cacheHintHeaders}${handBackHeader}${mark === null ? "" : skipAccessCheck}${php === null ? "" : renderHandOver(php, stored) + renderWorkerLocation(php.socket)}${rules === undefined ? "" : skipFileTests(mark)}${mark === null ? "" : findPages(root)}${versioned === undefined ? "" : expiredPreviewDirectives}    # Without its files there is nothing to serve; the balancer asks the next server then.
    if (!-d $document_root) {
      return 502;
    }
${versioned ?? ""}${rules === undefined ? "" : followRules(rules, mark)}${stored.map((path) => `    location ^~ ${path} {\n      ${toStorage}\n    }\n`).join("")}${describePages(php, uploads)}  }
`;
}

/** Whether a site has its files on the storage, and not on the own disk of each web server. */
const isStored = ({ source }: HostedSite): boolean => source === undefined;

/** Shared folders, as addresses name them: frameworks lead to those outside of the document root by a link of the same name. */
function addressShared(site: HostedSite): string[] {
  const { documentRoot, shared } = completeSite(site);
  const addresses = shared.map((folder) => {
    if (documentRoot === ".") return folder;
    const below = folder.replace(`${documentRoot}/`, "");
    return below === folder ? folder.split("/", 1).join("") : below;
  });
  return [...new Set(addresses)];
}

/** What visitors get of a hosted site. */
function describeHosted(site: HostedSite): Omit<Server, "head"> {
  const { domains, documentRoot, app } = completeSite(site);
  const rules = siteSocket(site, "${php_folder}");
  return {
    ...{ domains, versioned: versionLocations(site), root: `${versionRoot(site)}/${documentRoot}` },
    ...{ socket: app === "static" ? null : rules, rules, uploads: addressShared(site) },
    mark: isStored(site) ? uploadMark(site) : null,
  };
}

/** A site with releases, and those that visitors do not get yet. */
function releasedServers(site: HostedSite): string {
  const { documentRoot } = completeSite(site);
  const served = describeHosted(site);
  const stored = addressShared(site).map((folder) => `/${folder}/`);
  const root = `${siteDisk(site)}/releases/$checked_release/${documentRoot}`;
  return (
    siteServer({ ...served, head: forBalancers, stored }) +
    siteServer({ ...served, head: `    listen ${releaseCheckEndpoint.address};\n`, root })
  );
}

/** Only a name of a release leads somewhere, with that of the version behind it to which it goes. */
const releaseMap = `  map $http_${releaseCheckEndpoint.header.toLowerCase().replaceAll("-", "_")} $checked_release {
    default none;
    "~^[0-9-]+(?:\\.site-[0-9-]+)?$" $http_${releaseCheckEndpoint.header.toLowerCase().replaceAll("-", "_")};
  }
`;

/** The single site, where it has a domain. */
function describeOwn({ blueprint: { site } }: Cluster): Omit<Server, "head">[] {
  const { domains, documentRoot } = site;
  return domains.length === 0 ? [] : [{ domains, root: `${contentPath}/${documentRoot}`, socket: singleSiteSocket }];
}

/** Directives for the `http` block of both nginx. */
const renderCommon = ({ blueprint }: Cluster): string =>
  `${renderHeaderBuffers(blueprint.nginx)}${luaPath}  init_by_lua_block { require("php_pool") require("site_rules") }\n${handBackHttp}${fileTypes}${compression}${cacheHints}  ${longNames}`;

/**
 * `storage.conf`: while the storage moves, a worker of nginx stops at the first file there, and all its visitors wait. So a second
 * nginx has everything that lies there, where other sites have their code on the web server's own disk; `null` where none has.
 */
export function storageConf(cluster: Cluster): string | null {
  const { sites } = cluster.blueprint;
  if (sites.every(isStored)) return null;
  // nginx takes options only at the first `listen` of a socket.
  const listenAt = (index: number) =>
    `    listen unix:${storageFolder}/http.sock${index === 0 ? " backlog=4096" : ""};\n`;
  const servers = [...describeOwn(cluster), ...sites.map(describeHosted)];
  return `${secondWebHead(storageFolder, 8)}${renderCommon(cluster)}${declareHandOver("$http_x_nonet_handed_over")}  set_real_ip_from unix:;
  real_ip_header X-Real-IP;
${visitorMaps}${folderMaps}${versionMaps}${servers.map((server, index) => siteServer({ ...server, head: listenAt(index) })).join("")}}
`;
}

/** Only balancers say where a visitor comes from: code of a site may ask a web server, too. */
const trustBalancers = (cluster: Cluster): string =>
  nodesWith(cluster, "lb")
    .map(({ privateIp }) => `  set_real_ip_from ${privateIp};\n`)
    .join("");

/** `nginx.conf` of a web server: the sites for their domains, the status page for everything else. */
export function webConf(cluster: Cluster, node: Node): string {
  const { sites } = cluster.blueprint;
  const socket = systems[node.os].phpSocket;
  const onStorage = [...describeOwn(cluster), ...sites.filter(isStored).map(describeHosted)];
  const passOn = ({ domains }: Pick<Server, "domains">) =>
    `  server {\n${forBalancers}    server_name ${domains.join(" ")};\n${handBackHeader}    location / {\n      ${toStorage}\n    }\n  }\n`;
  const isSeparate = !sites.every(isStored);
  const stored = onStorage.map((server) =>
    isSeparate ? passOn(server) : siteServer({ ...server, head: forBalancers }),
  );
  return `${webHead}${renderCommon(cluster)}${declareHandOver()}${trustBalancers(cluster)}  real_ip_header X-Real-IP;
  ssl_certificate ${webCertificateFile};
  ssl_certificate_key ${webCertificateFile};
  ssl_session_cache shared:tls:1m;
${visitorMaps}${folderMaps}${sites.length === 0 ? "" : releaseMap + versionMaps}  server {
    listen 80 default_server;
    listen 443 ssl default_server backlog=4096;
    listen ${lastResortPort} ssl default_server backlog=4096;
    location = ${livenessPath} {
      access_log off;
      return 200 "ok\\n";
    }
    location / {
      ${passToPhp(socket, statusPage)}
    }
  }
${stored.join("")}${sites
    .filter((site) => !isStored(site))
    .map(releasedServers)
    .join("")}}
`;
}
