import { dropInItems, keepRetrying, loadedUnitItem } from "../cluster/machine/ops/unit-files.ts";
import { nodesWith } from "../core/cluster/cluster.ts";
import type { Cluster, Node, Role } from "../core/cluster/cluster.ts";
import type { Stage } from "../core/cluster/converge.ts";
import { isWildcard } from "../core/settings/domain.ts";
import { readNodeProgram } from "../core/cluster/node-program.ts";
import { Secret } from "../core/util/secret.ts";
import type { ClusterSecrets } from "../core/cluster/secrets.ts";
import { listServedSites } from "../core/settings/served-site.ts";
import { completeSite } from "../core/settings/site-app.ts";
import { leftOutReport } from "../cluster/web/ops/facts/left-out.ts";
import { fileItem } from "../cluster/machine/ops/file.ts";
import { directoryItem } from "../cluster/machine/ops/paths.ts";
import { unitItem } from "../cluster/machine/ops/systemd.ts";
import { monitorUser } from "../cluster/database/desired/db-accounts.ts";
import { mountPoint } from "../cluster/storage/desired/replicated-disk.ts";
import { servedCode } from "../features/hosting/sites/ops/site-folders.ts";
import { contentPath } from "../cluster/storage/desired/content.ts";
import { siteCheck } from "../cluster/admin/ops/facts/nagios.ts";

const checksFolder = "/usr/lib/nonet/checks";
/** Where Debian has the plugins of Nagios. */
export const nagiosPlugins = "/usr/lib/nagios/plugins";

/** A monitoring check of a node; Nagios on the admin node asks for it by name. */
export interface NrpeCheck {
  /** The name of the NRPE command, such as `check_pair`. */
  readonly name: string;
  /** The service description that Nagios shows for the check. */
  readonly title: string;
  readonly command: string;
  /** The text of the check's script, if the check is Nonet's own and not a stock plugin. */
  readonly script?: string;
  readonly asRoot?: true;
}

const script = (name: string, title: string, asRoot?: true): NrpeCheck => ({
  name,
  title,
  command: `${asRoot ? "sudo -n " : ""}${checksFolder}/${name}`,
  script: readNodeProgram(`cluster/admin/programs/${name}.sh`),
  ...(asRoot && { asRoot }),
});

const plugin = (name: string, title: string, line: string): NrpeCheck => ({
  name,
  title,
  command: `${nagiosPlugins}/${line}`,
});

/** The checks that every node has: SSH, and free disk space. `folders` holds the `-p` arguments of `check_disk`. */
const common = (folders: string): readonly NrpeCheck[] => [
  plugin("check_disk", "Disk", `check_disk -w 10% -c 5% ${folders}`),
  plugin("check_ssh", "SSH", "check_ssh -p 322 127.0.0.1"),
];
const everywhere = common("-p /");
const pair: readonly NrpeCheck[] = [
  script("check_pair", "Pair", true),
  script("check_quorum_device", "Quorum device", true),
];

/**
 * Checks whether the load balancers leave this web server out. The disk check reports a full disk too; this check shows
 * the effect on visitors.
 */
const roomCheck = script("check_room", "Use by load balancers");
const room = { ...roomCheck, command: `${roomCheck.command} ${leftOutReport}` };

/** The checks of each role that do not depend on the hosted sites. */
const nrpeChecks: Readonly<Record<Role, readonly NrpeCheck[]>> = {
  lb: [
    ...everywhere,
    ...pair,
    script("check_bgp", "Announcement of the public address", true),
    plugin("check_balancer", "Balancer", "check_http -I 127.0.0.1 -p 8080 -u /healthz"),
    plugin(
      "check_site",
      "Site through the balancer",
      "check_http -I 127.0.0.1 -p 443 -S --sni -H localhost -u / -t 15",
    ),
  ],
  web: [
    ...everywhere,
    plugin("check_web", "Status page", "check_http -I 127.0.0.1 -u / -s 'All parts work' -t 15"),
    script("check_content", "Content"),
    room,
  ],
  db: [...everywhere, ...pair, script("check_database", "Database and replication")],
  // On the standby, the mount point is just a folder of the root disk, so the disk check works there too.
  nfs: [...common(`-p / -p ${mountPoint}`), ...pair, script("check_drbd", "Replicated disk", true)],
  admin: [
    ...everywhere,
    plugin("check_qnetd", "Quorum server", "check_tcp -H 127.0.0.1 -p 5403"),
    plugin("check_fencing", "Fencing service", "check_tcp -H 127.0.0.1 -p 8443"),
  ],
};

/** The check of each site's domains. It runs as root, because only root may read the folders of all sites. */
const domainsCheck = script("check_domains", siteCheck, true);
/** The domains are in a file, because NRPE cuts a command at 2 kB. */
const domainsFile = "/etc/nagios/nonet-domains";

/** The content of the domains file: one line for each domain that is not a wildcard, with its document root. */
function renderDomains({ blueprint: { site, sites } }: Cluster): string {
  const listLines = (root: string, domains: readonly string[]) =>
    domains.filter((domain) => !isWildcard(domain)).map((domain) => `${domain} ${root}\n`);
  return [
    ...listLines(`${contentPath}/${site.documentRoot}`, site.domains),
    ...sites.flatMap((one) => listLines(`${servedCode(one)}/${completeSite(one).documentRoot}`, one.domains)),
  ].join("");
}

/** Lists the monitoring checks of a node. Web servers also check the sites themselves, by their domains. */
export function checksOf({ blueprint }: Cluster, { role }: Node): readonly NrpeCheck[] {
  const hasSites = role === "web" && listServedSites(blueprint).length > 0;
  return hasSites ? [...nrpeChecks[role], domainsCheck] : nrpeChecks[role];
}

/** Which commands NRPE runs on a node, and for which addresses. */
function nrpeConf(cluster: Cluster, node: Node): string {
  const admins = nodesWith(cluster, "admin").flatMap(({ ipv4, ipv6 }) => (ipv6 ? [ipv4, ipv6] : [ipv4]));
  const hosts = ["127.0.0.1", ...admins.map(({ address }) => address)];
  const commands = checksOf(cluster, node).map(({ name, command }) => `command[${name}]=${command}\n`);
  return `allowed_hosts=${hosts.join(",")}\ncommand_timeout=30\n${commands.join("")}`;
}

/** Installs NRPE, the monitoring agent, and its checks on a node. */
export function nrpeStages(cluster: Cluster, node: Node, secrets: ClusterSecrets): Stage[] {
  const conf = "/etc/nagios/nrpe.d/nonet.cfg";
  const checks = checksOf(cluster, node);
  const items = [fileItem(conf, nrpeConf(cluster, node)), directoryItem(checksFolder)];
  if (checks.includes(domainsCheck)) items.push(fileItem(domainsFile, renderDomains(cluster)));
  for (const { name, script } of checks) {
    if (script !== undefined) items.push(fileItem(`${checksFolder}/${name}`, script, { mode: "0755" }));
  }
  const asRoot = checks.filter((check) => check.asRoot).map(({ name }) => `${checksFolder}/${name}`);
  const sudoers = `nagios ALL=(root) NOPASSWD: ${asRoot.join(", ")}\n`;
  if (asRoot.length > 0) items.push(fileItem("/etc/sudoers.d/nonet-nrpe", sudoers, { mode: "0440" }));
  if (node.role === "db") {
    const account = `[client]\nuser = ${monitorUser}\npassword = ${secrets.monitorPassword.reveal()}\nsocket = /run/mysqld/mysqld.sock\n`;
    items.push(fileItem("/etc/nagios/nonet-mysql.cnf", new Secret(account), { mode: "0640", group: "nagios" }));
  }
  const unit = "nagios-nrpe-server.service";
  return [
    { name: "monitoring agent configuration", items: [...items, ...dropInItems(unit, keepRetrying)] },
    { name: "monitoring agent", items: [loadedUnitItem(unit), unitItem(unit, { restartCost: null, watch: [conf] })] },
  ];
}
