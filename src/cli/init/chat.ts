import { OpsError } from "#core/util/errors.ts";
import { joinWithAnd, joinWithOr } from "#core/util/format.ts";
import { askDiscord, openKnownDiscord } from "./discord.ts";
import type { Setup } from "./setup.ts";
import type { TeamChat } from "./team-chat.ts";
import { askSlack, openKnownSlack } from "./slack.ts";

const choices: Readonly<Record<string, readonly TeamChat["via"][]>> = {
  slack: ["slack"],
  discord: ["discord"],
  both: ["slack", "discord"],
  none: [],
};

const tokens = { slack: "SLACK_BOT_TOKEN", discord: "DISCORD_TOKEN" } as const;

/** Sets up the chats that are asked for. Returns them and those that were set up before. */
export async function askChats(setup: Setup): Promise<TeamChat[]> {
  const { interview, config, env } = setup;
  const known = (["slack", "discord"] as const).filter((via) => config.current[via] !== null);
  // A token without its part of the configuration is a set-up that was begun, as is the option for a channel.
  const begun = (["slack", "discord"] as const).filter((via) =>
    known.includes(via) ? interview.isGiven(`--${via}-channel`) : env[tokens[via]],
  );
  // A script that forgets the chat is stopped; a person sees what Enter means.
  const fallback = known.length > 0 || interview.isInteractive ? "none" : undefined;
  const usual = begun.length === 2 ? "both" : (begun[0] ?? fallback);
  const chosen = await interview.ask({
    name: "--chat",
    text: "Set up Slack, Discord, both or none",
    explanation:
      known.length === 0
        ? "\nChat\nIf you answer none, you run commands in the terminal, and no alert reaches a chat. Run this again to add a chat later."
        : `\nChat\nAlready set up: ${known.join(" and ")}. Answer none to change nothing.`,
    usual,
    check(answer) {
      const found = choices[answer.toLowerCase()];
      if (found !== undefined) return found;
      throw new OpsError({ code: "bad_answer", message: `Answer ${joinWithOr(Object.keys(choices))}.` });
    },
  });
  const chats: (TeamChat | null)[] = [];
  // One after the other, because both ask questions.
  for (const via of ["slack", "discord"] as const) {
    const [ask, open] = via === "slack" ? [askSlack, openKnownSlack] : [askDiscord, openKnownDiscord];
    chats.push(await (chosen.includes(via) ? ask(setup) : open(setup)));
  }
  const open = chats.filter((chat) => chat !== null);
  for (const { via, choices } of open) {
    const listed = config.current.channels.filter((channel) => channel[via] !== undefined);
    if (choices === null || listed.length === 0 || listed.some((channel) => channel[via] === choices.channel.id))
      continue;
    const names = joinWithAnd(listed.map(({ name }) => name));
    interview.warn(
      `#${choices.channel.names[0]} is added in addition to ${names}. To leave a channel, delete it from “channels” and “notify” in ${config.path}.`,
    );
  }
  return open;
}
