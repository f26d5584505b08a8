import { findByName, type ChatEntry } from "#chat/find-by-name.ts";
import { openDiscordDirectory } from "#chat/discord/directory.ts";
import { discordChecks, type DoctorOptions } from "#chat/discord/doctor.ts";
import { inviteUrl } from "#chat/discord/permissions.ts";
import { ChatEnvironment } from "#chat/settings.ts";
import { OpsError } from "#core/util/errors.ts";
import { Secret } from "#core/util/secret.ts";
import type { TeamChat } from "./team-chat.ts";
import { checkToken, choose } from "./answers.ts";
import type { Setup } from "./setup.ts";

const apiUrlOf = ({ env }: Setup): string =>
  ChatEnvironment.shape.DISCORD_API_URL.parse(env["DISCORD_API_URL"] || undefined);

const application = `
Discord
1. Open https://discord.com/developers/applications and choose New Application.
2. Installation: set Install Link to None, and save.
3. Bot: turn Public Bot off and save, then choose Reset Token and copy the token.`;

/** Runs the checks of `nonet doctor`. */
async function passChecks(options: Omit<DoctorOptions, "commands">): Promise<void> {
  for (const { run } of discordChecks({ ...options, commands: [] })) await run();
}

const privateChannelHint =
  "Discord hides a private channel until you give the bot access: Edit Channel, Permissions, Add members or roles.";

const describeChannels = (visible: readonly ChatEntry[]): string =>
  visible.length === 0
    ? "The bot sees no channel yet."
    : `The bot sees these channels: ${visible.flatMap(({ names }) => names).join(", ")}.`;

/** Discord lists only what the bot may view, so a channel that is missing may well exist. */
function findChannel(answer: string, visible: readonly ChatEntry[]): ChatEntry {
  try {
    return findByName("text channel", answer, visible);
  } catch (error) {
    if (!(error instanceof OpsError) || error.code !== "not_found") throw error;
    throw new OpsError({
      code: "not_found",
      message: `The bot cannot see a text channel “${answer}”.`,
      hint: `${privateChannelHint} Then try again. ${describeChannels(visible)}`,
    });
  }
}

/** Leads through the creation of the application, and asks for its token, the server and a channel. */
export async function askDiscord(setup: Setup): Promise<TeamChat> {
  const { interview, env, secrets, config } = setup;
  const apiUrl = apiUrlOf(setup);
  const { directory, token } = await interview.ask({
    name: "DISCORD_TOKEN",
    text: "Bot token",
    explanation: application,
    usual: env["DISCORD_TOKEN"],
    async check(answer) {
      const secret = new Secret(checkToken(answer));
      const found = await openDiscordDirectory(secret, apiUrl);
      secrets["DISCORD_TOKEN"] = answer;
      return { directory: found, token: secret };
    },
    describe: (found) => found.directory.name,
  });
  const server = await interview.ask({
    name: "--discord-server",
    text: "Server, or Enter once the bot has joined a server",
    explanation: `4. Open this link to add the bot to your server:\n${inviteUrl(directory.application)}`,
    usual: config.current.discord?.guild ?? "",
    check: async (answer) =>
      choose("server with the bot", answer, await directory.servers(), "The bot is in no server yet: open the link."),
    describe: ({ names: [name] }) => name ?? "",
  });
  const offered = await directory.channels(server.id);
  const listed = offered.find(({ id }) => config.current.channels.some(({ discord }) => discord === id));
  const channel = await interview.ask({
    name: "--discord-channel",
    text: "Channel where your team will change and approve things",
    explanation: `${describeChannels(offered)}\n${privateChannelHint}`,
    usual: (listed ?? (offered.length === 1 ? offered[0] : undefined))?.names[0],
    async check(answer) {
      // Read again: the bot may have been given access meanwhile.
      const found = findChannel(answer, await directory.channels(server.id));
      const channels = [{ name: found.id, id: found.id }];
      await passChecks({ token, apiUrl, guild: server.id, application: directory.application, channels });
      return found;
    },
    describe: ({ names: [name] }) => `#${name}`,
  });
  const choices = { via: "discord", ids: { guild: server.id, application: directory.application }, channel } as const;
  return { via: "discord", title: "Discord", choices, findPerson: (text) => directory.findPerson(server.id, text) };
}

/** Discord as it was set up before; `null` if it was not. */
export async function openKnownDiscord(setup: Setup): Promise<TeamChat | null> {
  const token = setup.env["DISCORD_TOKEN"];
  const { discord } = setup.config.current;
  if (discord === null || !token) return null;
  const findPerson = async (text: string) =>
    (await openDiscordDirectory(new Secret(token), apiUrlOf(setup))).findPerson(discord.guild, text);
  return { via: "discord", title: "Discord", choices: null, findPerson };
}
