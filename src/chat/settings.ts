import { z } from "zod";
import type { ConfigProblem } from "#auth/access-config.ts";
import { discordId } from "#auth/principals.ts";
import { Secret, Token } from "#core/util/secret.ts";

/** The only workspace whose requests are accepted, whatever the tokens allow. */
const SlackFile = z.strictObject({
  team: z
    .string()
    .regex(/^T[A-Z0-9]+$/, "a Slack workspace id looks like T024BE7LD")
    .meta({ description: "Id of the workspace.", examples: ["T024BE7LD"] }),
  app: z
    .string()
    .regex(/^A[A-Z0-9]+$/, "a Slack app id looks like A024BE7LD")
    .meta({ description: "Id of the Slack app.", examples: ["A024BE7LD"] }),
  enterprise: z
    .string()
    .regex(/^E[A-Z0-9]+$/, "a Slack enterprise id looks like E024BE7LD")
    .nullable()
    .default(null)
    .meta({ description: "Enterprise id, if the workspace belongs to an Enterprise Grid.", examples: ["E024BE7LD"] }),
});

/** The only server whose requests are accepted. */
const DiscordFile = z.strictObject({
  guild: discordId("server").meta({
    description: "Id of the server, in quotes.",
    examples: ["223456789012345678"],
  }),
  application: discordId("application").meta({
    description: "Id of the application, in quotes.",
    examples: ["123456789012345678"],
  }),
});

/** The part of `nonet.yaml` about chat. */
export const ChatConfig = z.object({
  slack: SlackFile.nullable()
    .default(null)
    .describe(
      "The Slack workspace of the bot; other workspaces are ignored. [Slack](bot/slack.md) explains the set-up.",
    ),
  discord: DiscordFile.nullable()
    .default(null)
    .describe(
      "The Discord server of the bot; other servers are ignored. [Discord](bot/discord.md) explains the set-up.",
    ),
});

/** The environment variables about chat. */
export const ChatEnvironment = z.object({
  SLACK_BOT_TOKEN: Token.startsWith("xoxb-", "the bot token begins with xoxb-")
    .meta({ description: "Bot token of the Slack app.", examples: ["xoxb-…"] })
    .optional(),
  SLACK_APP_TOKEN: Token.startsWith("xapp-", "the app token begins with xapp-")
    .meta({ description: "App token for Socket Mode. Without it, Slack sends HTTP requests.", examples: ["xapp-…"] })
    .optional(),
  SLACK_SIGNING_SECRET: Token.meta({
    description: "Signing secret that verifies HTTP requests from Slack.",
    examples: ["8f742231b10e8888…"],
  }).optional(),
  SLACK_API_URL: z
    .url()
    .default("https://slack.com/api/")
    .describe("URL of another Slack API, such as a stand-in for tests."),
  DISCORD_TOKEN: Token.meta({ description: "Token of the Discord bot.", examples: ["MTIzNDU2Nzg5…"] }).optional(),
  DISCORD_API_URL: z
    .url()
    .default("https://discord.com/api")
    .describe("URL of another Discord API, such as a stand-in for tests."),
  PAGERDUTY_INTEGRATION_KEY: Token.regex(/^[A-Za-z0-9]{32}$/, "an integration key has 32 letters and digits")
    .meta({
      description:
        "Integration Key of an Events API V2 integration in PagerDuty, which [pages people](bot/notifications.md#pagerduty).",
      examples: ["0123456789abcdef0123456789abcdef"],
    })
    .optional(),
  PAGERDUTY_API_URL: z
    .url()
    .default("https://events.pagerduty.com/v2/")
    .describe("URL of another PagerDuty endpoint, such as https://events.eu.pagerduty.com/v2/ in the EU."),
});

export interface SlackSettings extends z.infer<typeof SlackFile> {
  readonly botToken: Secret<string>;
  readonly appToken: Secret<string> | null;
  readonly signingSecret: Secret<string> | null;
  readonly apiUrl: string;
}

interface DiscordSettings extends z.infer<typeof DiscordFile> {
  readonly token: Secret<string>;
  readonly apiUrl: string;
}

interface PagerDutySettings {
  readonly key: Secret<string>;
  readonly apiUrl: string;
}

/** The configured chats, and the service that pages people; `null` for one that is not configured. */
export interface ChatSettings {
  readonly pagerduty: PagerDutySettings | null;
  readonly slack: SlackSettings | null;
  readonly discord: DiscordSettings | null;
}

type Environment = z.infer<typeof ChatEnvironment>;

/** Reports chats that only `nonet.yaml` or only the environment configures, which would silently be missing. */
export function validateChatConfig({ slack, discord }: z.infer<typeof ChatConfig>, env: Environment): ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const expect = (isValid: boolean, path: string, message: string) => {
    if (!isValid) problems.push({ path: [path], message });
  };
  expect(slack === null || env.SLACK_BOT_TOKEN !== undefined, "slack", "SLACK_BOT_TOKEN is not set");
  const reachable = (env.SLACK_APP_TOKEN ?? env.SLACK_SIGNING_SECRET) !== undefined;
  expect(slack === null || reachable, "slack", "set SLACK_APP_TOKEN (Socket Mode) or SLACK_SIGNING_SECRET (HTTP)");
  expect(discord === null || env.DISCORD_TOKEN !== undefined, "discord", "DISCORD_TOKEN is not set");
  expect(
    slack !== null || env.SLACK_BOT_TOKEN === undefined,
    "slack",
    "is missing, but SLACK_BOT_TOKEN is set; it names the workspace",
  );
  expect(
    discord !== null || env.DISCORD_TOKEN === undefined,
    "discord",
    "is missing, but DISCORD_TOKEN is set; it names the server",
  );
  return problems;
}

/** Combines `nonet.yaml` and the environment. */
export function chatSettings({ slack, discord }: z.infer<typeof ChatConfig>, env: Environment): ChatSettings {
  const secret = (text: string | undefined) => (text === undefined ? null : new Secret(text));
  const botToken = secret(env.SLACK_BOT_TOKEN);
  const token = secret(env.DISCORD_TOKEN);
  const appToken = secret(env.SLACK_APP_TOKEN);
  const signingSecret = secret(env.SLACK_SIGNING_SECRET);
  const key = secret(env.PAGERDUTY_INTEGRATION_KEY);
  return {
    pagerduty: key && { key, apiUrl: env.PAGERDUTY_API_URL },
    slack: slack && botToken && { ...slack, botToken, appToken, signingSecret, apiUrl: env.SLACK_API_URL },
    discord: discord && token && { ...discord, token, apiUrl: env.DISCORD_API_URL },
  };
}
