import { readFileSync } from "node:fs";
import { parse, stringify } from "yaml";
import { z } from "zod";
import { ChatEnvironment } from "#chat/settings.ts";
import { openSlackDirectory, type SlackDirectory } from "#chat/slack/directory.ts";
import { slackChecks, type DoctorOptions } from "#chat/slack/doctor.ts";
import { Secret } from "#core/util/secret.ts";
import type { TeamChat } from "./team-chat.ts";
import { checkToken, choose, parseAnswer } from "./answers.ts";
import type { Setup } from "./setup.ts";
import { docsPath } from "#core/command/command-line.ts";

const Manifest = z.looseObject({
  features: z.looseObject({
    slash_commands: z.array(z.object({ command: z.string(), description: z.string() })),
  }),
});

/**
 * The page on which Slack creates the app (docs.slack.dev/app-manifests). The link must fit a terminal, so the commands have
 * no hints and short descriptions: the actions of `/cluster`, or the first words.
 */
export function createAppLink(): string {
  const text = readFileSync(docsPath("slack-manifest.yaml"), "utf8");
  const { _metadata, ...manifest } = Manifest.parse(parse(text));
  const commands = manifest.features.slash_commands.map(({ command, description }) => ({
    command,
    description: description.startsWith("Nonet: ")
      ? description
          .slice("Nonet: ".length)
          .replaceAll(`${command.slice(1)} `, "")
          .replaceAll(",", "")
      : description.replace(/[;:].*/, ""),
  }));
  const short = { ...manifest, features: { ...manifest.features, slash_commands: commands } };
  const yaml = stringify(short, { lineWidth: 0, collectionStyle: "flow", flowCollectionPadding: false });
  // These may stand in a query as they are.
  const query = encodeURIComponent(yaml.trim()).replaceAll(/%(3A|2F|2C)/g, decodeURIComponent);
  return `https://api.slack.com/apps?new_app=1&manifest_yaml=${query}`;
}

const apiUrlOf = ({ env }: Setup): string =>
  ChatEnvironment.shape.SLACK_API_URL.parse(env["SLACK_API_URL"] || undefined);

/** Runs the checks of `nonet doctor`. Returns what the last one found. */
async function passChecks(options: DoctorOptions): Promise<string> {
  let result = "";
  for (const { run } of slackChecks(options)) result = await run();
  return result;
}

/** Leads through the creation of the app, and asks for its tokens and a channel. */
export async function askSlack(setup: Setup): Promise<TeamChat> {
  const { interview, env, secrets } = setup;
  const apiUrl = apiUrlOf(setup);
  const { directory, botToken } = await interview.ask({
    name: "SLACK_BOT_TOKEN",
    text: "Bot token, xoxb-…",
    explanation: `
Slack
1. Open this long link: it creates the app. Choose your workspace, then Next and Create.

${createAppLink()}

If the link breaks when you copy it, choose Create New App, From a manifest at https://api.slack.com/apps, and paste this file:
${docsPath("slack-manifest.yaml")}
2. Open Install App in the app's settings, install it, and copy the Bot User OAuth Token.`,
    usual: env["SLACK_BOT_TOKEN"],
    async check(answer) {
      const token = new Secret(parseAnswer(ChatEnvironment.shape.SLACK_BOT_TOKEN.unwrap(), checkToken(answer)));
      const found = await openSlackDirectory(token, apiUrl);
      const allowed = found.workspace;
      const bot = await passChecks({ botToken: token, appToken: null, apiUrl, allowed, channels: [] });
      secrets["SLACK_BOT_TOKEN"] = answer;
      return { directory: found, botToken: token, bot };
    },
    describe: ({ bot }) => bot,
  });
  const shared = { botToken, apiUrl, allowed: directory.workspace };
  await interview.ask({
    name: "SLACK_APP_TOKEN",
    text: "App token, xapp-…",
    explanation:
      "3. Open Basic Information, App-Level Tokens, Generate Token and Scopes. Choose any name, and add the scope connections:write.",
    usual: env["SLACK_APP_TOKEN"],
    async check(answer) {
      const token = parseAnswer(ChatEnvironment.shape.SLACK_APP_TOKEN.unwrap(), checkToken(answer));
      const result = await passChecks({ ...shared, appToken: new Secret(token), channels: [] });
      secrets["SLACK_APP_TOKEN"] = token;
      return result;
    },
    describe: (result) => result,
  });
  const channel = await interview.ask({
    name: "--slack-channel",
    text: "Channel, or Enter once the bot has joined a channel",
    explanation: "4. In Slack, type /invite @nonet in the channel where your team will change and approve things.",
    usual: setup.config.current.channels.find(({ slack }) => slack !== undefined)?.slack ?? "",
    async check(answer) {
      const ifNone = "The bot is in no channel yet: type /invite @nonet in one.";
      const found = choose("channel with the bot", answer, await directory.channels(), ifNone);
      await passChecks({ ...shared, appToken: null, channels: [{ name: found.id, id: found.id }] });
      return found;
    },
    describe: ({ names: [name] }) => `#${name}`,
  });
  const { team, app, enterprise } = directory.workspace;
  const ids = { team, app, ...(enterprise !== null && { enterprise }) };
  return { ...toChat(directory), choices: { via: "slack", ids, channel } };
}

/** Slack as it was set up before; `null` if it was not. */
export async function openKnownSlack(setup: Setup): Promise<TeamChat | null> {
  const token = setup.env["SLACK_BOT_TOKEN"];
  if (setup.config.current.slack === null || !token) return null;
  const directory = () => openSlackDirectory(new Secret(token), apiUrlOf(setup));
  return { ...toChat({ findPerson: async (text) => (await directory()).findPerson(text) }), choices: null };
}

const toChat = ({ findPerson }: Pick<SlackDirectory, "findPerson">) => ({
  via: "slack" as const,
  title: "Slack",
  findPerson,
});
