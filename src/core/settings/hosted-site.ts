import { SiteMail } from "./mail.ts";
import { z } from "zod";
import { Domains, normalizeDomain } from "./domain.ts";
import { isCronSchedule } from "./cron-schedule.ts";
import { GitAddress, GitRef } from "./git-source.ts";
import { TrustedProxies } from "./proxies.ts";
import { SftpUser, sftpUserExample } from "./sftp-user.ts";

/** Name of a site, such as `shop`. The names of its folder, Linux user and database derive from it. */
export const SiteName = z
  .string()
  .regex(/^[a-z][a-z0-9]{1,15}$/, "a site's name is 2 to 16 lower-case letters and digits, starting with a letter")
  .describe("name of a site")
  .meta({ examples: ["shop"] });

/** Applications that a site can run. Each supplies defaults for the settings that the site omits. */
export const siteApps = ["php", "wordpress", "laravel", "drupal", "static"] as const;

/** Relative path that is not hidden and cannot leave its parent folder. */
const Folder = z
  .string()
  .regex(/^(?![-.])[\w.-]+(?:\/(?![-.])[\w.-]+)*$/, "a site folder looks like public or storage/app");

export const CommandName = z
  .string()
  .regex(/^[a-z][a-z0-9-]{0,31}$/, "a command name looks like clear-cache")
  .describe("name of a command of the site")
  .meta({ examples: ["clear-cache"] });

/** Program and its arguments; no shell interprets them. */
const Argv = z
  .array(z.string().regex(/^[^\0\r\n]+$/, "an argument of a command must be a single line"))
  .min(1, "a command cannot be empty");

/** Custom command of a site: a list of arguments, alone or with its risk. */
const SiteCommand = z.union([
  Argv,
  z.strictObject({
    run: Argv.describe("This list holds the program and its arguments."),
    risk: z
      .enum(["reversible", "outage", "dataloss"])
      .default("dataloss")
      .describe("This is the worst that the command can do when no backup copy exists."),
  }),
]);

/** Arguments and risk of a command. One that declares no risk is assumed to lose data. */
export const readCommand = (command: z.infer<typeof SiteCommand>) =>
  "run" in command ? command : ({ run: command, risk: "dataloss" } as const);

/**
 * Site that shares the cluster with others. Its keys are also the options of `/site change` and of the console's form: `title` is the noun
 * for one in plans, and its description up to the first punctuation mark other than a comma is its help.
 */
export const HostedSite = z.strictObject({
  name: SiteName.describe(
    "This name identifies the site, as in `/site deploy prod shop`. It consists of 2 to 16 lower-case letters and digits.",
  ),
  domains: Domains.min(1, "a site needs a domain")
    .describe("The site is served on these domains.")
    .meta({ examples: [["shop.example.org"]] }),
  editable: z
    .boolean()
    .optional()
    .meta({
      description:
        "If this is `false`, commands cannot change or remove the site. Otherwise the most recent change to an option wins, whether it was made in chat or in this file.",
      examples: [false],
    }),
  app: z
    .enum(siteApps)
    .default("php")
    .meta({
      title: "application",
      description:
        "The site runs this [application](sites/deploy.md#applications). The application determines the defaults of the keys below.",
      examples: ["laravel"],
    }),
  source: z
    .strictObject({
      git: GitAddress.describe(
        "The site's code comes from this Git repository. Use an SSH URL for a private repository.",
      ).meta({
        examples: ["https://git.example.org/shop.git"],
      }),
      ref: GitRef.default("main").meta({
        title: "branch",
        description: "Deploys and pushes use this branch, tag or commit.",
        examples: ["main"],
      }),
    })
    .optional()
    .describe(
      "These keys say where the site's code comes from. If you omit them, the site's files are on the shared storage, and you upload them by SFTP.",
    ),
  documentRoot: z
    .union([z.literal("."), Folder])
    .optional()
    .meta({
      description: "This folder is served to visitors. Use `.` to serve the site's top-level folder.",
      examples: ["public"],
    }),
  build: z
    .array(Argv)
    .optional()
    .meta({
      title: "build steps",
      description: "These commands build a release. Each command is a list of arguments.",
      examples: [[["php", "bin/build.php"]]],
    }),
  shared: z
    .array(Folder)
    .optional()
    .meta({
      title: "shared folders",
      description: "These folders, such as uploads, are kept from one release to the next. All web servers share them.",
      examples: [["storage/app"]],
    }),
  settings: z
    .string()
    .regex(/^(?!-)[^\0\r\n]+$/)
    .optional()
    .meta({
      description:
        "This file, next to `nonet.yaml`, holds the site's [settings and secrets](sites/settings-and-secrets.md#settings-and-secrets). It becomes the `.env` of each release.",
      examples: ["shop.env"],
    }),
  migrate: z
    .array(Argv)
    .optional()
    .meta({
      title: "migration steps",
      description: "These commands migrate the database for a new release. They run once, after a backup copy is made.",
      examples: [[["php", "artisan", "migrate", "--force"]]],
    }),
  cron: z
    .array(
      z.strictObject({
        schedule: z
          .string()
          .trim()
          .refine(isCronSchedule, "a schedule looks like `*/5 * * * *`: minute, hour, day, month, day of the week")
          .describe(
            "The job runs on this schedule, in UTC. As in a crontab, the fields are minute, hour, day, month and day of the week.",
          ),
        run: Argv.describe("This list holds the program and its arguments.").meta({
          examples: [["php", "bin/send_mails.php"]],
        }),
      }),
    )
    .optional()
    .meta({
      title: "cron jobs",
      description: "These cron jobs run on one of the web servers, with schedules in UTC.",
      examples: [[{ schedule: "*/5 * * * *", run: ["php", "bin/send_mails.php"] }]],
    }),
  workers: z
    .array(
      z.strictObject({
        run: Argv.describe("This list holds the long-running program and its arguments.").meta({
          examples: [["php", "artisan", "queue:work"]],
        }),
        count: z.int().min(1).max(20).default(1).describe("Each web server runs this many processes of the program."),
      }),
    )
    .default([])
    .meta({
      title: "queue workers",
      description: "These programs, such as queue workers, run continuously.",
      examples: [[{ run: ["php", "artisan", "queue:work"], count: 2 }]],
    }),
  php: z
    .record(
      z.string().regex(/^[a-z][a-z0-9_.]{1,60}$/, "use the setting's name from php.ini, like memory_limit"),
      z.union([
        z
          .string()
          .regex(
            /^[^\0\r\n"\\]{0,300}$/,
            "a value is one line of at most 300 characters, without double quotes or backslashes",
          ),
        z.number(),
        z.boolean(),
      ]),
    )
    .default({})
    .meta({
      title: "PHP settings",
      description: "The site uses these PHP settings, named as in `php.ini`.",
      examples: [{ memory_limit: "256M" }],
    }),
  commands: z
    .record(CommandName, SiteCommand)
    .default({})
    .meta({
      description:
        "You can run these named commands with `/site run`. Each is either a list of arguments, or a section with the keys `run` and [`risk`](sites/rollback.md#what-can-be-undone).",
      examples: [{ "clear-cache": { run: ["php", "artisan", "cache:clear"], risk: "reversible" } }],
    }),
  files: z
    .array(SftpUser)
    .default([])
    .meta({
      title: "SFTP keys",
      description: "These people may upload files [by SFTP](sites/sftp.md). They get no shell access.",
      examples: [[sftpUserExample]],
    }),
  storageMb: z
    .int()
    .min(100)
    .max(10_000_000)
    .optional()
    .meta({
      title: "storage quota",
      description:
        "The site may use this many MB [on the shared storage](sites/files.md#storage-space-and-quotas). By default, it may use the space that other sites leave free, minus a tenth.",
      examples: [10_240],
    }),
  check: z
    .string()
    .regex(/^\/[\w./~%?=&+-]*$/, "a path looks like / or /up")
    .default("/")
    .meta({
      title: "check page",
      description: "This health check path must respond before a release goes live.",
      examples: ["/up"],
    }),
  cache: z
    .boolean()
    .optional()
    .meta({
      title: "page cache",
      description:
        "If this is on, the load balancers [cache the site's pages](sites/page-cache.md#page-cache) for five seconds. The default is `false`.",
      examples: [true],
    }),
  server: z
    .enum(["nginx", "apache"])
    .optional()
    .meta({
      title: "web server",
      description:
        "With `apache`, the site's `.htaccess` files take effect. Apache then runs between nginx and PHP. The default is `nginx`, until an import or a deploy needs Apache.",
      examples: ["apache"],
    }),
  proxies: TrustedProxies,
  uploadMb: z
    .int()
    .min(1)
    .max(4096)
    .optional()
    .meta({
      title: "upload limit",
      description:
        "One request may upload at most this many MB. The default is the cluster's limit, which is 64 MB unless you raise it.",
      examples: [256],
    }),
  mainDomain: z
    .string()
    .overwrite(normalizeDomain)
    .optional()
    .meta({
      description: "The site's other domains redirect to this domain. By default, every domain serves the site.",
      examples: ["shop.example.org"],
    }),
  phpWorkers: z
    .int()
    .min(1)
    .max(200)
    .optional()
    .meta({
      title: "number of PHP workers",
      description:
        "Each web server handles up to this many of the site's PHP requests concurrently. The default [depends on the machine's size](sites/php.md#php-workers).",
      examples: [20],
    }),
  mail: SiteMail.optional().describe(
    "These keys set the sender address and the hourly limit for the site's [mail](sites/mail.md#mail).",
  ),
});
export type HostedSite = z.infer<typeof HostedSite>;

/**
 * UID that no other account of a node has. It is the same on all nodes, because it owns files on the shared storage.
 */
function deriveUid(name: string): number {
  let hash = 0x811c_9dc5;
  // FNV-1a: the web console also imports this file, and has no other hash function available.
  for (const letter of name) hash = Math.imul(hash ^ letter.charCodeAt(0), 0x0100_0193);
  return 20_000 + ((hash >>> 0) % 40_000);
}

/** Linux user of a site; `number` is its UID and GID. */
export const siteUser = ({ name }: Pick<HostedSite, "name">) => ({ name: `site-${name}`, number: deriveUid(name) });

/** Name of a site's database, and of its account there. */
export const siteDatabase = ({ name }: Pick<HostedSite, "name">): string => `site_${name}`;

/** Name of the database of a version that is not live, such as a preview. */
export const versionDatabase = (site: Pick<HostedSite, "name">, version: string): string =>
  `${siteDatabase(site)}_nonet_${version}`;

/** The database account of all those versions of a site. */
export const copyAccount = (site: Pick<HostedSite, "name">): string => `${siteDatabase(site)}_copy`;
