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
    .describe("Linode plan; `/cluster scale` changes it as well, and the latest change counts.");
const pair = (fallback: string) =>
  z.strictObject({
    count: z.literal(2, "this role is a pair: count must be 2").default(2).describe("Always two."),
    type: type(fallback),
  });

/** The website of a cluster. */
const Site = z.strictObject({
  domains: Domains.default([]).meta({
    description: "Domains of the site. Every other name gets a status page.",
    examples: [["www.example.org"]],
  }),
  documentRoot: z
    .string()
    .regex(/^[a-z0-9][a-z0-9/_-]*$/, "documentRoot is a path below the export, without a leading slash")
    .default("site/public")
    .describe("Folder on the shared storage that nginx serves, below `/srv/www` on web servers."),
  database: z
    .strictObject({
      name: z
        .string()
        .regex(/^[a-z][a-z0-9_]{0,31}$/)
        .default("site")
        .describe("Name of the site's database."),
      user: z
        .string()
        .regex(/^[a-z][a-z0-9_]{0,31}$/)
        .default("site")
        .describe("Its user; Nonet generates the password."),
    })
    .prefault({})
    .describe("Database that the site can use."),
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
    description: "Name of the cluster, as in `/cluster build prod`; 2 to 20 lower-case letters and digits.",
    examples: ["prod"],
  }),
  os: z
    .enum(operatingSystems)
    .optional()
    .describe("Operating system of the nodes. Left out, it is what they run, and Debian 13 for a new cluster.")
    .meta({ examples: ["debian13"] }),
  regions: z
    .strictObject({
      cluster: z.string().default("us-ord").describe("Region of all nodes but admin1."),
      admin: z
        .string()
        .default("us-east")
        .describe(
          "Region of admin1; another one, so that its vote survives an outage. Left out, the first build takes the nearest.",
        ),
    })
    .prefault({})
    .describe("Linode regions."),
  nodes: z
    .strictObject({
      lb: pair("g6-nanode-1").prefault({}).describe("Load balancers."),
      web: z
        .strictObject({
          count: WebCount.default(2).describe(
            "How many; `/cluster scale` changes it as well, and the latest change counts.",
          ),
          max: WebCount.optional().meta({
            description:
              "How many there may be [under load](cluster/autoscaling.md#temporary-web-servers). Those that are added for it leave by themselves.",
            examples: [4],
          }),
          type: type("g6-nanode-1"),
        })
        .prefault({})
        .describe("Web servers."),
      db: pair("g6-standard-1").prefault({}).describe("Databases."),
      nfs: pair("g6-nanode-1").prefault({}).describe("Storage nodes."),
      admin: z
        .strictObject({
          count: z.literal(1, "there is one admin node").default(1).describe("Always one."),
          type: type("g6-nanode-1"),
        })
        .prefault({})
        .describe("Monitoring and quorum device."),
    })
    .prefault({})
    .describe("Number and Linode plan of the nodes of each role."),
  network: z
    .strictObject({
      vlan: z
        .string()
        .regex(/^10\.\d{1,3}\.\d{1,3}$/, "vlan is like 10.10.0 (a /24)")
        .default("10.10.0")
        .describe("First three octets of the VLAN's /24 network."),
      dataCentre: z
        .int()
        .min(1)
        .max(9999)
        .meta({
          description:
            "Linode's number of the data centre (\"Configure failover\" in Linode's guides), if Nonet does not know the region's.",
          examples: [18],
        })
        .optional(),
    })
    .prefault({})
    .describe("Addresses."),
  operators: z
    .array(Network)
    .min(1, "name at least the address of the bot itself")
    .meta({
      description: "The networks that may reach SSH (port 322 of the nodes): those of the bot and its team.",
      examples: [["198.51.100.7/32"]],
    }),
  rootKeys: z
    .array(RootKeyLine)
    .optional()
    .meta({
      description:
        "SSH keys of people who may log in to nodes as root. A build [adds and removes](cluster/ssh-access.md#ssh-keys) them; Nonet reports all others.",
      examples: [[`${sftpUserExample.key} alice`]],
    }),
  firewall: FirewallSettings.optional().meta({
    description: "[Lasting openings, and chains of other tools](cluster/custom-settings.md#your-own-settings).",
    examples: [
      { open: [{ role: "db", port: 9104, protocol: "tcp", from: ["198.51.100.0/24"] }], chains: ["blocklist-*"] },
    ],
  }),
  packages: OwnPackages.optional().meta({
    description: "Further Debian packages, for `all` nodes or by role.",
    examples: [{ all: ["htop"], web: ["imagemagick"] }],
  }),
  mariadb: DatabaseSettings.optional().meta({
    description: "[Settings of MariaDB](cluster/custom-settings.md#your-own-settings), the same on both databases.",
    examples: [{ max_allowed_packet: "128M" }],
  }),
  nginx: NginxSettings.optional().meta({
    description:
      "[Directives of nginx](cluster/custom-settings.md#your-own-settings) that are valid in its `http` block.",
    examples: [{ lb: { keepalive_timeout: 30 }, web: { fastcgi_read_timeout: 120 } }],
  }),
  storageMb: StorageMb.default(256).meta({
    description: "MB of the replicated disk with the site's files. It only grows; `/cluster scale` changes it as well.",
    examples: [20_480],
  }),
  site: Site.prefault({}).describe(
    "The site that the cluster serves. Without one, a status page shows that every part works.",
  ),
  sites: HostedSites,
  files: z
    .array(SftpUser)
    .default([])
    .describe("People who may bring and fetch files of all `sites` [by SFTP](sites/sftp.md).")
    .meta({ examples: [[{ ...sftpUserExample, until: "2030-01-01T00:00:00Z" }]] }),
  zones: Domains.optional().meta({
    description:
      "Zones at Linode in which Nonet may add, switch and [delete](sites/dns.md) DNS records; left out, all of the account.",
    examples: [["example.org"]],
  }),
  certificates: CertificateSettings.optional()
    .describe(
      "Has Nonet [order and renew](sites/certificates.md#certificates) a certificate for each site, under the terms of the authority.",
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
      "Settings of the [backups](backups/set-up.md), which `/cluster build` switches on also without this key; `false` declines them.",
    examples: [{ region: "us-east", lock: "governance", keep: { days: 30, weeks: 8, months: 12 } }],
  }),
  mail: MailSettings.optional().describe(
    "The relay through which sites [send mail](sites/mail.md#mail); without it they cannot.",
  ),
  nights: NightSettings.optional().describe(
    "What Nonet may do [alone at night](cluster/unattended-recovery.md), after `/nights allow`.",
  ),
  declined: z
    .array(Safeguard)
    .optional()
    .meta({
      description:
        "What the cluster does without on purpose, of the list [before production](start/before-production.md#before-production).",
      examples: [["watchdog"]],
    }),
  fencing: z
    .strictObject({ lb: z.boolean().default(false).describe("Whether balancers fence each other.") })
    .prefault({})
    .describe(
      "Databases and storage always fence each other: [cluster design](contributing/cluster-design.md#fencing).",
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
      if (site.domains.includes(domain)) add(["domains", index], `${domain} is a domain of \`site\` already`);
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
