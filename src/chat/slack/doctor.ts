import { WebClient } from "@slack/web-api";
import { OpsError } from "#core/util/errors.ts";
import { silentLog } from "#core/util/log.ts";
import type { Secret } from "#core/util/secret.ts";
import { peopleChecks, type ChatPeople, type ChatCheck } from "../people-check.ts";
import { webOptions, type Slack, openSilentClient } from "./client.ts";
import { slackErrorCode, throwUserError } from "./errors.ts";
import type { AllowedWorkspace } from "./origin.ts";
import { slackPeople } from "./people.ts";
import { createSlackReach } from "./reach.ts";
import { docsPath } from "#core/command/command-line.ts";

/** Scopes of the bot's token. The history is read only to find the bot's own messages. */
export const botScopes = [
  "channels:history",
  "channels:read",
  "chat:write",
  "commands",
  "dnd:read",
  "files:write",
  "groups:history",
  "groups:read",
  "users:read",
] as const;

/** Without them, Nonet only says less. */
const optionalScopes: ReadonlySet<string> = new Set(["dnd:read"]);

export interface DoctorOptions {
  readonly botToken: Secret<string>;
  /** `null` without Socket Mode. */
  readonly appToken: Secret<string> | null;
  /** `https://slack.com/api/`. */
  readonly apiUrl: string;
  readonly allowed: AllowedWorkspace;
  /** The configured channels: their names in the configuration and their ids in Slack. */
  readonly channels: readonly { readonly name: string; readonly id: string }[];
  readonly people?: ChatPeople;
}

/** Checks of the Slack app: tokens, scopes and channels. */
export function slackChecks(options: DoctorOptions): ChatCheck[] {
  const { botToken, appToken, apiUrl, allowed, channels, people = [] } = options;
  const slack = openSilentClient(botToken, apiUrl);
  const checks = [
    { what: "Slack bot token", run: () => checkToken(slack, allowed) },
    ...(appToken === null ? [] : [{ what: "Slack app token", run: () => checkAppToken(appToken, apiUrl, allowed) }]),
    ...channels.map(({ name, id }) => ({ what: `Slack channel ${name}`, run: () => checkChannel(slack, id) })),
    ...peopleChecks("Slack", people, slackPeople(slack, allowed, () => performance.now()).isMember),
  ];
  return checks.map(({ what, run }) => ({ what, run: () => run().catch(throwUserError) }));
}

/** For `findUnreachedPeople`, with the bot's token. */
export function openSlackReach({ botToken, apiUrl, allowed }: Pick<DoctorOptions, "botToken" | "apiUrl" | "allowed">) {
  const slack = openSilentClient(botToken, apiUrl);
  return createSlackReach(
    slack,
    slackPeople(slack, allowed, () => performance.now()),
  );
}

async function checkToken(slack: Slack, { team, enterprise, app }: AllowedWorkspace): Promise<string> {
  const bot = await slack.call("urgent", (web) => web.auth.test());
  const wrong = (what: string, have: string | undefined, want: string) =>
    new OpsError({
      code: "slack_wrong_app",
      message: `The token belongs to ${what} ${have ?? "(unknown)"}, but nonet.yaml names ${want}.`,
      hint: "Correct the id in nonet.yaml, or use the token of that app.",
    });
  if (bot.team_id !== team) throw wrong("team", bot.team_id, team);
  if (enterprise !== null && bot.enterprise_id !== enterprise) throw wrong("enterprise", bot.enterprise_id, enterprise);
  const scopes = bot.response_metadata?.scopes;
  const missing =
    scopes === undefined ? [] : botScopes.filter((scope) => !scopes.includes(scope) && !optionalScopes.has(scope));
  if (missing.length > 0) {
    throw new OpsError({
      code: "slack_missing_scope",
      message: `The app lacks ${missing.join(", ")}.`,
      hint: `Update the app from ${docsPath("slack-manifest.yaml")} and reinstall it.`,
    });
  }
  const { bot_id } = bot;
  if (bot_id === undefined) throw wrong("a user, not to app", "(none)", app);
  const { bot: found } = await slack.call("urgent", (web) => web.bots.info({ bot: bot_id }));
  if (found?.app_id !== app) throw wrong("app", found?.app_id, app);
  const name = `${bot.user ?? "bot"} in ${bot.team ?? team}`;
  if (scopes === undefined) return `${name}; its scopes are unknown, because Slack does not report them`;
  const unneeded = scopes.filter((scope) => !(botScopes as readonly string[]).includes(scope));
  return unneeded.length === 0 ? name : `${name}; not needed: ${unneeded.join(", ")}`;
}

async function checkAppToken(token: Secret<string>, apiUrl: string, { app }: AllowedWorkspace): Promise<string> {
  const web = new WebClient(token.reveal(), webOptions(apiUrl, silentLog));
  await web.apps.connections.open({}).catch((error: unknown) => {
    if (slackErrorCode(error) === undefined) throw error;
    throw new OpsError({
      code: "slack_app_token",
      message: `Slack rejected the app-level token (${slackErrorCode(error)}).`,
      hint: "Create one with the scope connections:write under Basic Information, and turn on Socket Mode.",
    });
  });
  const { app_id: tokenApp = app } = await web.auth.test();
  if (tokenApp !== app) {
    throw new OpsError({
      code: "slack_wrong_app",
      message: `The app-level token belongs to app ${tokenApp}, but nonet.yaml names ${app}.`,
      hint: "Use both tokens of the same app.",
    });
  }
  return "Socket Mode is on";
}

async function checkChannel(slack: Slack, id: string): Promise<string> {
  const { channel } = await slack.call("urgent", (web) => web.conversations.info({ channel: id }));
  if (channel?.is_archived === true) {
    throw new OpsError({
      code: "slack_archived",
      message: "The channel is archived.",
      hint: "Unarchive it, or use another.",
    });
  }
  if (channel?.is_member !== true) {
    throw new OpsError({
      code: "slack_not_in_channel",
      message: "The bot is not in this channel.",
      hint: "Invite it: /invite @nonet",
    });
  }
  const shared = channel.is_ext_shared === true ? ", shared with other organisations" : "";
  return `#${channel.name ?? id}${shared}`;
}
