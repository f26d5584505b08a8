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
        "Nonet loads [your own commands and playbooks](reference/extending.md) from this folder. The path is relative to `nonet.yaml`.",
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
    .describe("Each entry is the blueprint of one cluster. Only `name` and `operators` are required."),
  ...AccessConfig.shape,
  ...ChatConfig.shape,
  notify: NotifyConfig.notify.optional(),
  watch: z
    .strictObject({
      interval: z
        .int()
        .min(2)
        .max(3600)
        .default(10)
        .describe("Nonet checks each cluster at this interval, in seconds."),
      every: z
        .strictObject({
          firewall: z
            .int()
            .min(2)
            .max(3600)
            .default(300)
            .describe("Nonet checks the firewall rules at this interval, in seconds."),
          disks: z.int().min(2).max(3600).default(120).describe("Nonet checks the disks at this interval, in seconds."),
        })
        .optional()
        .describe("Some checks have their own interval, and are not part of every check of a cluster."),
      off: z
        .array(ClusterName)
        .default([])
        .meta({ description: "Nonet does not monitor these clusters.", examples: [["staging"]] }),
    })
    .prefault({})
    .describe("These settings control the [monitoring](bot/alerts.md) of all clusters."),
  ...WebConfig,
  http: z
    .strictObject({
      host: z
        .string()
        .min(1)
        .default("127.0.0.1")
        .describe(
          "The HTTP server listens on this address. Requests from Slack and from git hosts must be signed. All other requests need no login.",
        ),
      port: z.int().min(1).max(65535).default(9322).describe("The HTTP server listens on this port."),
    })
    .nullable()
    .default(null)
    .describe(
      "This HTTP server provides [health checks and metrics](bot/logs-and-metrics.md#health-and-metrics), and receives [push webhooks](sites/deploy-on-push.md#deploy-on-push) from git repositories. If you omit this key, the server does not start.",
    ),
  ...Extensions.shape,
});

const setBySystemd = (what: string, example: string) =>
  z
    .string()
    .meta({ description: `systemd sets this variable. ${what}.`, examples: [example] })
    .optional();

const ApiUrl = z.url({ protocol: /^https?$/ });

/** An address of Linode's API where nobody on the way reads the tokens. Installations that have another one get a warning. */
export const SafeApiUrl = ApiUrl.refine(
  (text) => !URL.canParse(text) || new URL(text).protocol === "https:" || isLocalHost(new URL(text).hostname),
  "plain HTTP exposes the tokens to anyone on the network path: use https://, or a private address",
);

/** All environment variables, also those that are read elsewhere. */
export const Environment = z.object({
  LINODE_TOKEN: Token.meta({
    description:
      "Nonet uses this token for the Linode API. `nonet doctor` lists any [scopes](reference/security.md#tokens) that the token lacks.",
    examples: ["0123456789abcdef…"],
  }).optional(),
  LINODE_FENCE_TOKEN: Token.meta({
    description:
      "This Linode token lets a database or storage node [power off its failed peer](reference/security.md#tokens) (fencing).",
    examples: ["fedcba9876543210…"],
  }).optional(),
  LINODE_API_URL: ApiUrl.default("https://api.linode.com").describe(
    "Nonet calls the Linode API at this URL. Change it to use another API, such as the lab's.",
  ),
  LINODE_FENCE_URL: ApiUrl.meta({
    description: "admin1 calls the Linode API at this URL. The default is `LINODE_API_URL`.",
    examples: ["http://198.18.254.1:8518"],
  }).optional(),
  MAIL_PASSWORD: z
    .string()
    .regex(/^\P{C}+$/u, "it has a line break or an invisible character; copy it again")
    .meta({
      description: "This is the password of your account at the [mail relay](sites/mail.md#mail).",
      examples: ["c0rrect-h0rse…"],
    })
    .optional(),
  NONET_KEY: z
    .string()
    .meta({
      description:
        "This key of 64 hexadecimal digits encrypts the secrets in the store. If it is not set, Nonet creates a key file when it first starts.",
      examples: ["5f0c8e…"],
    })
    .optional(),
  NONET_NEW_KEY: z
    .string()
    .meta({
      description:
        "[`nonet rekey`](reference/security.md#after-a-break-in) encrypts the secrets with this key, which then replaces `NONET_KEY`.",
      examples: ["0c9a4b…"],
    })
    .optional(),
  NONET_CONFIG: z.string().min(1).default("nonet.yaml").describe("Nonet reads its configuration from this file."),
  NONET_STATE_DIR: z
    .string()
    .min(1)
    .meta({
      description:
        "This folder holds the store, the key file, the console socket and the log. The default is `~/.local/state/nonet`.",
      examples: ["/var/lib/nonet"],
    })
    .optional(),
  DATABASE_URL: z
    .url({ protocol: /^postgres(ql)?$/ })
    .meta({
      description:
        "Nonet keeps its store in this PostgreSQL database (version 15 or newer). Several bots can share the store if they all have the same `NONET_KEY`.",
      examples: ["postgres://nonet:password@db.example.org/nonet?sslmode=verify-full"],
    })
    .optional(),
  NONET_SCAN_FROM: z
    .union([z.ipv4(), z.ipv6()])
    .meta({
      description:
        "Port scans use this source address, which must belong to this machine and be outside `operators`. Without it, a scan cannot check whether SSH and SFTP are closed to outsiders.",
      examples: ["203.0.113.9"],
    })
    .optional(),
  NONET_LOG_LEVEL: z
    .enum(["debug", "info", "warn", "error"])
    .default("info")
    .describe("Nonet logs entries of this level and above."),
  ...ChatEnvironment.shape,
  HTTPS_PROXY: z
    .string()
    .meta({
      description: "Nonet uses this proxy to connect to Slack, Discord, PagerDuty and Linode.",
      examples: ["http://proxy.example.org:3128"],
    })
    .optional(),
  NO_PROXY: z
    .string()
    .meta({
      description: "Nonet connects to these hosts without the proxy.",
      examples: ["api.linode.com,.example.org"],
    })
    .optional(),
  USER: z
    .string()
    .meta({
      description:
        "This login name identifies the person at the console, and the user who runs the bot. The default is `root`.",
      examples: ["alice"],
    })
    .optional(),
  SUDO_USER: z
    .string()
    .meta({
      description:
        "`sudo` sets this variable. It identifies a person who uses the console under the account that owns the bot.",
      examples: ["alice"],
    })
    .optional(),
  SSH_CONNECTION: z
    .string()
    .meta({
      description:
        "sshd sets this variable. `nonet init` reads this machine's address from it, and suggests that address for `operators`.",
      examples: ["198.51.100.9 50022 198.51.100.7 22"],
    })
    .optional(),
  TZ: z
    .string()
    .meta({
      description: "Nonet uses this time zone instead of the system's time zone.",
      examples: ["Europe/Berlin"],
    })
    .optional(),
  NO_COLOR: z
    .string()
    .meta({ description: "Set this variable to turn off colours at the prompt.", examples: ["1"] })
    .optional(),
  XDG_CACHE_HOME: z
    .string()
    .meta({
      description: "Nonet caches compiled code in this folder. The default is `~/.cache`.",
      examples: ["/var/cache"],
    })
    .optional(),
  DISPLAY: z
    .string()
    .meta({
      description: "A graphical desktop sets this variable. If it is set, `nonet demo` opens the browser.",
      examples: [":0"],
    })
    .optional(),
  WAYLAND_DISPLAY: z
    .string()
    .meta({ description: "This variable has the same effect as `DISPLAY`.", examples: ["wayland-0"] })
    .optional(),
  CREDENTIALS_DIRECTORY: setBySystemd(
    "It names the folder that holds the credentials",
    "/run/credentials/nonet.service",
  ),
  INVOCATION_ID: setBySystemd("It tells Nonet that it was started as a service, and not by hand", "5f0c8e…"),
  NOTIFY_SOCKET: setBySystemd("Nonet reports to this socket that it is ready and alive", "/run/systemd/notify"),
  WATCHDOG_USEC: setBySystemd(
    "It is the longest time allowed between two reports to `NOTIFY_SOCKET`, in microseconds",
    "60000000",
  ),
  JOURNAL_STREAM: setBySystemd(
    "It identifies the output stream that is connected to the journal. Nonet writes its log to that stream",
    "8:12345",
  ),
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
