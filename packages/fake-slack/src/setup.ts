import { parse, stringify } from "yaml";
import { z } from "zod";
import type { Population } from "./people.ts";
import type { FakeSlack, FakeSlackOptions } from "./slack.ts";

/** The parts of an app's manifest that the stand-in has use for (docs.slack.dev/reference/app-manifest). */
const Manifest = z.object({
  features: z.object({
    shortcuts: z.array(z.object({ type: z.string(), callback_id: z.string(), name: z.string() })).default([]),
    // The schema allows 50, but Slack has been seen to refuse more than 25 (openclaw/openclaw #32499).
    slash_commands: z
      .array(z.object({ command: z.string() }))
      .max(25)
      .default([]),
  }),
  oauth_config: z.object({ scopes: z.object({ bot: z.array(z.string()) }) }),
  settings: z.object({ event_subscriptions: z.object({ bot_events: z.array(z.string()) }) }),
});

/** Installs an app as its manifest (YAML) describes it. */
export function installFrom(manifest: string): FakeSlackOptions {
  const { features, oauth_config: oauth, settings } = Manifest.parse(parse(manifest));
  const shortcuts = features.shortcuts.filter(({ type }) => type === "message");
  return {
    commands: features.slash_commands.map(({ command }) => command),
    messageShortcuts: Object.fromEntries(shortcuts.map(({ callback_id: id, name }) => [id, name])),
    scopes: oauth.scopes.bot,
    events: settings.event_subscriptions.bot_events,
  };
}

/** Who sits at the console of the bot's machine. */
interface ConsolePerson {
  readonly name: string;
  /** The user of the machine. */
  readonly console: string;
}

/** A `nonet.yaml` for the workspace, in which all members are administrators. */
export function nonetConfig(
  { teamId, appId, botUserId, users, channels }: Population,
  { name: atConsole, console }: ConsolePerson,
): string {
  const members = users.filter(({ kind }) => kind === "member" || kind === "admin");
  const open = channels.filter(
    ({ kind, archived, members }) => kind === "public" && !archived && members.has(botUserId),
  );
  return stringify({
    slack: { team: teamId, app: appId },
    people: members.map(({ id, name }) => ({
      name,
      slack: id,
      ...(name === atConsole ? { console } : {}),
      roles: ["admin"],
    })),
    channels: open.map(({ id, name }) => ({ name, slack: id })),
  });
}

/** Says how to connect a bot. The `user` of this machine is Alice at the console. */
export const describeSetup = ({ url, apiUrl, tokens, workspace }: FakeSlack, user: string): string =>
  `A stand-in of Slack listens on ${url}: open it in a browser to use it as one of its users.

To connect a bot with a simulated cluster, save this as fake-slack.yaml:

${nonetConfig(workspace.population, { name: "alice", console: user })}
Then run this in a second terminal:

NONET_CONFIG=fake-slack.yaml SLACK_API_URL=${apiUrl} SLACK_BOT_TOKEN=${tokens.bot} SLACK_APP_TOKEN=${tokens.app} npm run demo -- --simulated

Everything is gone when the stand-in ends: Ctrl-C.`;
