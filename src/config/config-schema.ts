import { z } from "zod";
import { AccessConfig } from "#auth/access-config.ts";
import { requireUnique } from "#auth/principals.ts";
import { NotifyConfig } from "#chat/notification-routes.ts";
import { ChatConfig, ChatEnvironment } from "#chat/settings.ts";
import { WebConfig } from "#chat/web/settings.ts";
import { ClusterName, ConfiguredBlueprint } from "#core/cluster/cluster.ts";
import { Token } from "#core/util/secret.ts";
import { isLocalHost } from "#cluster/firewall/desired/cidr.ts";

/** Read before everything else, because access rules can name commands of extensions. */
export const Extensions = z.object({
  extensions: z
    .string()
    .min(1)
    .meta({
      description:
        "Folder with [commands and playbooks of your own](reference/extending.md), relative to `nonet.yaml`.",
      examples: ["./my-nonet"],
    })
    .optional(),
});

/** All keys of `nonet.yaml`. */
export const ConfigFile = z.strictObject({
  clusters: z
    .array(ConfiguredBlueprint)
    .default([])
    .superRefine((clusters, context) => requireUnique(clusters, ["name"], context))
    .describe("What each cluster should be. `name` and `operators` are enough."),
  ...AccessConfig.shape,
  ...ChatConfig.shape,
  notify: NotifyConfig.notify.optional(),
  watch: z
    .strictObject({
      interval: z.int().min(2).max(3600).default(10).describe("Seconds between two checks of a cluster."),
      every: z
        .strictObject({
          firewall: z.int().min(2).max(3600).default(300).describe("Seconds between two checks of the firewall rules."),
          disks: z.int().min(2).max(3600).default(120).describe("Seconds between two checks of the disks."),
        })
        .optional()
        .describe("How often the checks run that a round does not always include."),
      off: z
        .array(ClusterName)
        .default([])
        .meta({ description: "Clusters that are not monitored.", examples: [["staging"]] }),
    })
    .prefault({})
    .describe("[Monitoring](bot/alerts.md) of all clusters."),
  ...WebConfig,
  http: z
    .strictObject({
      host: z
        .string()
        .min(1)
        .default("127.0.0.1")
        .describe(
          "Address it listens on. Requests of Slack and of git hosts must be signed; all others need no login.",
        ),
      port: z.int().min(1).max(65535).default(9322).describe("Port it listens on."),
    })
    .nullable()
    .default(null)
    .describe(
      "[Health and metrics](bot/logs-and-metrics.md#health-and-metrics) over HTTP, and [pushes](sites/deploy-on-push.md#deploy-on-push) of repositories; left out, nothing listens.",
    ),
  ...Extensions.shape,
});

const setBySystemd = (what: string, example: string) =>
  z
    .string()
    .meta({ description: `Set by systemd: ${what}.`, examples: [example] })
    .optional();

const ApiUrl = z.url({ protocol: /^https?$/ });

/** An address of Linode's API where nobody on the way reads the tokens. Installations that have another one get a warning. */
export const SafeApiUrl = ApiUrl.refine(
  (text) => !URL.canParse(text) || new URL(text).protocol === "https:" || isLocalHost(new URL(text).hostname),
  "plain HTTP shows the tokens to everybody on the way: use https://, or a private address",
);

/** All environment variables, also those that are read elsewhere. */
export const Environment = z.object({
  LINODE_TOKEN: Token.meta({
    description: "Linode token; `nonet doctor` names the [scopes](reference/security.md#tokens) it lacks.",
    examples: ["0123456789abcdef…"],
  }).optional(),
  LINODE_FENCE_TOKEN: Token.meta({
    description: "Linode token with which databases and storage [switch each other off](reference/security.md#tokens).",
    examples: ["fedcba9876543210…"],
  }).optional(),
  LINODE_API_URL: ApiUrl.default("https://api.linode.com").describe("Another API, such as the lab's."),
  LINODE_FENCE_URL: ApiUrl.meta({
    description: "Where admin1 reaches the API, if not at `LINODE_API_URL`.",
    examples: ["http://198.18.254.1:8518"],
  }).optional(),
  MAIL_PASSWORD: z
    .string()
    .regex(/^\P{C}+$/u, "it has a line break or a character that nobody sees; copy it again")
    .meta({
      description: "Password of the account at the [mail relay](sites/mail.md#mail).",
      examples: ["c0rrect-h0rse…"],
    })
    .optional(),
  NONET_KEY: z
    .string()
    .meta({
      description:
        "Encrypts the store's secrets: 64 hexadecimal digits. Without it, Nonet creates a key file at the first start.",
      examples: ["5f0c8e…"],
    })
    .optional(),
  NONET_NEW_KEY: z
    .string()
    .meta({
      description: "The next `NONET_KEY`, for [`nonet rekey`](reference/security.md#after-a-break-in).",
      examples: ["0c9a4b…"],
    })
    .optional(),
  NONET_CONFIG: z.string().min(1).default("nonet.yaml").describe("Path of the configuration file."),
  NONET_STATE_DIR: z
    .string()
    .min(1)
    .meta({
      description: "Folder for store, key file, console socket and log; `~/.local/state/nonet` if not set.",
      examples: ["/var/lib/nonet"],
    })
    .optional(),
  DATABASE_URL: z
    .url({ protocol: /^postgres(ql)?$/ })
    .meta({
      description:
        "PostgreSQL (15 or newer) as the store, which several bots can share. All need the same `NONET_KEY`.",
      examples: ["postgres://nonet:password@db.example.org/nonet?sslmode=verify-full"],
    })
    .optional(),
  NONET_SCAN_FROM: z
    .union([z.ipv4(), z.ipv6()])
    .meta({
      description:
        "Address of this machine outside `operators`, from which port scans start. Without it, they cannot judge SSH and SFTP.",
      examples: ["203.0.113.9"],
    })
    .optional(),
  NONET_LOG_LEVEL: z.enum(["debug", "info", "warn", "error"]).default("info").describe("The least severe log entries."),
  ...ChatEnvironment.shape,
  HTTPS_PROXY: z
    .string()
    .meta({
      description: "Proxy on the way to Slack, Discord, PagerDuty and Linode.",
      examples: ["http://proxy.example.org:3128"],
    })
    .optional(),
  NO_PROXY: z
    .string()
    .meta({ description: "Hosts that are reached without the proxy.", examples: ["api.linode.com,.example.org"] })
    .optional(),
  USER: z
    .string()
    .meta({ description: "Who types at the console, and who runs the bot; `root` if not set.", examples: ["alice"] })
    .optional(),
  SUDO_USER: z
    .string()
    .meta({
      description: "Set by `sudo`: the person who types at the console as the owner of the bot.",
      examples: ["alice"],
    })
    .optional(),
  SSH_CONNECTION: z
    .string()
    .meta({
      description: "Set by sshd; `nonet init` proposes this machine's address in it for `operators`.",
      examples: ["198.51.100.9 50022 198.51.100.7 22"],
    })
    .optional(),
  TZ: z
    .string()
    .meta({
      description: "The time zone of Nonet's machine, if it is not that of the system.",
      examples: ["Europe/Berlin"],
    })
    .optional(),
  NO_COLOR: z
    .string()
    .meta({ description: "Turns colours at the prompt off.", examples: ["1"] })
    .optional(),
  XDG_CACHE_HOME: z
    .string()
    .meta({ description: "Folder for compiled code; `~/.cache` if not set.", examples: ["/var/cache"] })
    .optional(),
  DISPLAY: z
    .string()
    .meta({ description: "Set by a desktop, on which `nonet demo` opens the browser.", examples: [":0"] })
    .optional(),
  WAYLAND_DISPLAY: z
    .string()
    .meta({ description: "Like `DISPLAY`.", examples: ["wayland-0"] })
    .optional(),
  CREDENTIALS_DIRECTORY: setBySystemd("the folder with credentials", "/run/credentials/nonet.service"),
  INVOCATION_ID: setBySystemd("the start of the service, so Nonet was not started by hand", "5f0c8e…"),
  NOTIFY_SOCKET: setBySystemd("where Nonet reports that it is ready and alive", "/run/systemd/notify"),
  WATCHDOG_USEC: setBySystemd("the longest time between two such reports, in microseconds", "60000000"),
  JOURNAL_STREAM: setBySystemd("which output goes into the journal; the log is written there", "8:12345"),
});
export type Environment = z.infer<typeof Environment>;

/** Names of systemd credentials, and the variables they replace. */
export const credentials = {
  "linode-token": "LINODE_TOKEN",
  "linode-fence-token": "LINODE_FENCE_TOKEN",
  "mail-password": "MAIL_PASSWORD",
  "database-url": "DATABASE_URL",
  "slack-bot-token": "SLACK_BOT_TOKEN",
  "slack-app-token": "SLACK_APP_TOKEN",
  "slack-signing-secret": "SLACK_SIGNING_SECRET",
  "discord-token": "DISCORD_TOKEN",
  "pagerduty-integration-key": "PAGERDUTY_INTEGRATION_KEY",
} as const;
