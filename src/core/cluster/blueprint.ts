import { OwnPackages, NginxSettings, DatabaseSettings } from "../settings/own-settings.ts";
import { FirewallSettings } from "../settings/firewall.ts";
import { NightSettings } from "../settings/nights.ts";
import { CertificateSettings } from "../settings/certificates.ts";
import { MailSettings } from "../settings/mail.ts";
import { HostedSites } from "../settings/hosted-sites.ts";
import { z } from "zod";
import { BackupSettings, declineBackups } from "../settings/backups.ts";
import { Domains } from "../settings/domain.ts";
import { SftpUser, sftpUserExample } from "../settings/sftp-user.ts";
import { siteDatabase } from "../settings/hosted-site.ts";
import { TrustedProxies } from "../settings/proxies.ts";
import { RootKeyLine } from "../settings/root-key.ts";
import { Network } from "./network.ts";
import { Safeguard } from "../settings/safeguards.ts";

export * from "./roles.ts";

/** Operating systems of nodes, oldest first. */
export const operatingSystems = ["debian12", "debian13"] as const;
export type OperatingSystem = (typeof operatingSystems)[number];

/** `prod`: at most 20 characters, so that `prod-nfs1` stays a valid Linode label, host name and Corosync name. */
export const ClusterName = z
  .string()
  .regex(/^[a-z][a-z0-9]{1,19}$/, "a cluster name is 2 to 20 lower-case letters and digits, starting with a letter")
  .brand("ClusterName")
  .describe("name of a cluster");
export type ClusterName = z.infer<typeof ClusterName>;

const type = (fallback: string) =>
  z
    .string()
    .min(1)
    .default(fallback)
    .describe(
      "The nodes of this role use this Linode plan. `/cluster scale` can also change the plan, and the most recent change wins.",
    );
const pair = (fallback: string) =>
  z.strictObject({
    count: z.literal(2, "this role is a pair: count must be 2").default(2).describe("This role always has two nodes."),
    type: type(fallback),
  });

/** The website of a cluster. */
const Site = z.strictObject({
  domains: Domains.default([]).meta({
    description: "The site is served on these domains. Requests for any other host name get a status page.",
    examples: [["www.example.org"]],
  }),
  documentRoot: z
    .string()
    .regex(/^[a-z0-9][a-z0-9/_-]*$/, "documentRoot is a path relative to the shared storage, without a leading slash")
    .default("site/public")
    .describe("nginx serves this folder of the shared storage. The path is relative to `/srv/www` on the web servers."),
  database: z
    .strictObject({
      name: z
        .string()
        .regex(/^[a-z][a-z0-9_]{0,31}$/)
        .default("site")
        .describe("The site's database has this name."),
      user: z
        .string()
        .regex(/^[a-z][a-z0-9_]{0,31}$/)
        .default("site")
        .describe("The site connects to its database as this user. Nonet generates the password."),
    })
    .prefault({})
    .describe("The site can use this database."),
  proxies: TrustedProxies,
});

/** Number of web servers. The maximum of twenty is what one pair of databases can serve. */
export const WebCount = z
  .int()
  .min(2, "a cluster needs at least two web servers")
  .max(20, "a cluster has at most twenty web servers");

/** MB of the replicated disk. */
export const StorageMb = z.int().min(128).max(10_000_000);

const BlueprintKeys = z.strictObject({
  name: ClusterName.meta({
    description:
      "This name identifies the cluster, as in `/cluster build prod`. It consists of 2 to 20 lower-case letters and digits.",
    examples: ["prod"],
  }),
  os: z
    .enum(operatingSystems)
    .optional()
    .describe(
      "The nodes run this operating system. If you omit it, an existing cluster keeps its current system, and a new cluster gets Debian 13.",
    )
    .meta({ examples: ["debian13"] }),
  regions: z
    .strictObject({
      cluster: z.string().default("us-ord").describe("All nodes except admin1 run in this region."),
      admin: z
        .string()
        .default("us-east")
        .describe(
          "admin1 runs in this region. Use a different region from the other nodes, so that admin1's quorum vote survives an outage there. If you omit it, the first build chooses the nearest other region.",
        ),
    })
    .prefault({})
    .describe("These keys choose the Linode regions in which the nodes run."),
  nodes: z
    .strictObject({
      lb: pair("g6-nanode-1").prefault({}).describe("These keys configure the load balancers."),
      web: z
        .strictObject({
          count: WebCount.default(2).describe(
            "The cluster has this many web servers. `/cluster scale` can also change the number, and the most recent change wins.",
          ),
          max: WebCount.optional().meta({
            description:
              "The cluster may grow to this many web servers [under load](cluster/autoscaling.md#temporary-web-servers). Nonet later deletes the extra servers automatically.",
            examples: [4],
          }),
          type: type("g6-nanode-1"),
        })
        .prefault({})
        .describe("These keys configure the web servers."),
      db: pair("g6-standard-1").prefault({}).describe("These keys configure the database nodes."),
      nfs: pair("g6-nanode-1").prefault({}).describe("These keys configure the storage nodes."),
      admin: z
        .strictObject({
          count: z.literal(1, "there is one admin node").default(1).describe("There is always one admin node."),
          type: type("g6-nanode-1"),
        })
        .prefault({})
        .describe("These keys configure admin1, which runs the monitoring and the quorum device."),
    })
    .prefault({})
    .describe("These keys set the number of nodes and the Linode plan for each role."),
  network: z
    .strictObject({
      vlan: z
        .string()
        .regex(/^10\.\d{1,3}\.\d{1,3}$/, "vlan looks like 10.10.0 (a /24)")
        .default("10.10.0")
        .describe("The VLAN's /24 network begins with these three octets."),
      dataCentre: z
        .int()
        .min(1)
        .max(9999)
        .meta({
          description:
            "This is Linode's id for the data centre, as listed under \"Configure failover\" in Linode's guides. Set it if Nonet does not know the id for your region.",
          examples: [18],
        })
        .optional(),
    })
    .prefault({})
    .describe("These keys configure the cluster's network addresses."),
  operators: z
    .array(Network)
    .min(1, "list at least the bot's own address")
    .meta({
      description:
        "These networks may connect to the nodes by SSH (port 322). List the networks of the bot and of your team.",
      examples: [["198.51.100.7/32"]],
    }),
  rootKeys: z
    .array(RootKeyLine)
    .optional()
    .meta({
      description:
        "People with these SSH keys may log in to the nodes as root. A build [adds and removes](cluster/ssh-access.md#ssh-keys) the keys, and Nonet reports any other key that it finds.",
      examples: [[`${sftpUserExample.key} alice`]],
    }),
  firewall: FirewallSettings.optional().meta({
    description:
      "These keys [open ports permanently and keep the firewall chains of other tools](cluster/custom-settings.md#your-own-settings).",
    examples: [
      { open: [{ role: "db", port: 9104, protocol: "tcp", from: ["198.51.100.0/24"] }], chains: ["blocklist-*"] },
    ],
  }),
  packages: OwnPackages.optional().meta({
    description: "Nonet installs these additional Debian packages, either on `all` nodes or on the nodes of one role.",
    examples: [{ all: ["htop"], web: ["imagemagick"] }],
  }),
  mariadb: DatabaseSettings.optional().meta({
    description:
      "Nonet applies these [MariaDB settings](cluster/custom-settings.md#your-own-settings) to both databases.",
    examples: [{ max_allowed_packet: "128M" }],
  }),
  nginx: NginxSettings.optional().meta({
    description:
      "Nonet adds these [nginx directives](cluster/custom-settings.md#your-own-settings), which must be valid in the `http` block.",
    examples: [{ lb: { keepalive_timeout: 30 }, web: { fastcgi_read_timeout: 120 } }],
  }),
  storageMb: StorageMb.default(256).meta({
    description:
      "This is the size in MB of the replicated disk that holds the site's files. The disk can only grow. `/cluster scale` can also change its size.",
    examples: [20_480],
  }),
  site: Site.prefault({}).describe(
    "The cluster serves this site. Without a site, it serves a status page which shows that every part works.",
  ),
  sites: HostedSites,
  files: z
    .array(SftpUser)
    .default([])
    .describe("These people may upload and download the files of all `sites` [by SFTP](sites/sftp.md).")
    .meta({ examples: [[{ ...sftpUserExample, until: "2030-01-01T00:00:00Z" }]] }),
  zones: Domains.optional().meta({
    description:
      "Nonet may add, change and [delete](sites/dns.md) DNS records in these zones at Linode. If you omit the list, it may do so in all zones of the account.",
    examples: [["example.org"]],
  }),
  certificates: CertificateSettings.optional()
    .describe(
      "With this key, Nonet [orders and renews](sites/certificates.md#certificates) a certificate for each site, under the certificate authority's terms.",
    )
    .meta({
      examples: [
        {
          email: "ops@example.org",
          directory: "https://acme-v02.api.letsencrypt.org/directory",
          file: "example-org.pem",
        },
      ],
    }),
  backup: BackupSettings.optional().meta({
    type: ["object", "boolean"],
    description:
      "These keys configure the [backups](backups/set-up.md). `/cluster build` enables backups even if you omit this key. Set it to `false` to do without them.",
    examples: [{ region: "us-east", lock: "governance", keep: { days: 30, weeks: 8, months: 12 } }],
  }),
  mail: MailSettings.optional().describe(
    "Sites [send mail](sites/mail.md#mail) through this relay. Without a relay, they cannot send mail.",
  ),
  nights: NightSettings.optional().describe(
    "These keys define what Nonet may do [unattended at night](cluster/unattended-recovery.md), once you have run `/nights allow`.",
  ),
  declined: z
    .array(Safeguard)
    .optional()
    .meta({
      description:
        "List the safeguards from the [production checklist](start/before-production.md#before-production) that you have chosen not to use for this cluster.",
      examples: [["watchdog"]],
    }),
  fencing: z
    .strictObject({
      lb: z.boolean().default(false).describe("If this is `true`, the load balancers fence each other."),
    })
    .prefault({})
    .describe(
      "These keys configure [fencing](contributing/cluster-design.md#fencing). It is always on for the databases and the storage nodes.",
    ),
});

function checkKeys({ site, sites, nights, nodes }: z.infer<typeof BlueprintKeys>, context: z.RefinementCtx): void {
  if (nights?.may.includes("scale") === true && nodes.web.max === undefined)
    context.addIssue({ code: "custom", path: ["nights", "may"], message: "scale needs a limit: add nodes.web.max" });
  for (const [at, { name, domains }] of sites.entries()) {
    const add = (path: (string | number)[], message: string) =>
      context.addIssue({ code: "custom", path: ["sites", at, ...path], message });
    if (siteDatabase({ name }) === site.database.name)
      add(["name"], `${site.database.name} is the database of \`site\``);
    for (const [index, domain] of domains.entries())
      if (site.domains.includes(domain)) add(["domains", index], `${domain} is already a domain of \`site\``);
  }
}

/** A cluster as `nonet.yaml` describes it. */
export const ConfiguredBlueprint = z.preprocess(
  (keys: z.input<typeof BlueprintKeys>) => declineBackups(keys),
  BlueprintKeys.superRefine(checkKeys),
);

/** The desired state of a cluster, from `nonet.yaml` and from commands. Every version is stored. Contains no secrets. */
export const Blueprint = BlueprintKeys.extend({
  /** Counts the sets of machines that the cluster has had in other regions, or in drills; missing for the first. */
  generation: z.int().min(2).optional(),
  /** Whether the machines stand beside the live ones: they run no job, send no mail and make no backup, and sites reach nothing outside. */
  isSealed: z.boolean().optional(),
  /** Names of the sites that are not installed yet. A site that leaves `nonet.yaml` stays listed, as its data stays. */
  closedSites: z.array(z.string()).optional(),
  /** The last pause of each site, by its key, unless somebody has ended it. `until` is in seconds since 1970. A restore gives no `reason`. */
  pauses: z.record(z.string(), z.strictObject({ until: z.int(), reason: z.string().optional() })).optional(),
}).superRefine(checkKeys);
export type Blueprint = z.infer<typeof Blueprint>;

/** Whether the blueprint lets Nonet write the DNS records of a domain at Linode. */
export const isZoneAllowed = ({ zones }: Pick<Blueprint, "zones">, domain: string): boolean =>
  zones?.some((zone) => `.${domain}`.toLowerCase().endsWith(`.${zone.toLowerCase()}`)) ?? true;

/** All domains that a cluster serves. */
export const domainsOf = ({ site, sites }: Pick<Blueprint, "site" | "sites">): string[] => [
  ...site.domains,
  ...sites.flatMap(({ domains }) => domains),
];
