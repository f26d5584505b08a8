import { expect, it } from "vitest";
import help from "../../../commands/help.ts";
import { resultCard } from "../../../src/app/results.ts";
import { discordMessage } from "../../../src/chat/discord/card.ts";
import { slackMessage } from "../../../src/chat/slack/card.ts";
import type { Caller } from "../../../src/core/caller.ts";
import type { Command, CommandContext } from "../../../src/core/command.ts";
import { cardLines } from "../../../src/render/terminal.ts";
import { commands } from "../../../src/main/registry.ts";

/** A phone shows about 30 lines of 40 columns. */
const phone = { lines: 30, columns: 40 };

async function helpCard(via: Caller["via"], allowed: readonly Command[] = commands) {
  const answer = await help.run?.({ via, commands: allowed } as CommandContext, {});
  if (answer?.kind !== "result") throw new Error("help has no result");
  return resultCard("/help", answer.result);
}

const linesOnPhone = (text: string): number =>
  text
    .split("\n")
    .filter((line) => !line.startsWith("```"))
    .reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / phone.columns)), 0);

/** All texts of a message, in order. */
const textsOf = (part: unknown): string[] =>
  typeof part !== "object" || part === null
    ? []
    : Object.entries(part).flatMap(([key, value]) =>
        typeof value === "string" && ["content", "text"].includes(key) ? [value] : textsOf(value),
      );

it("fits on two screens of a phone, in Discord, Slack and the console", async () => {
  const inDiscord = textsOf(discordMessage(await helpCard("discord"), { now: 0 }).components).join("\n");
  const inSlack = textsOf(slackMessage(await helpCard("slack"), { now: 0, revision: 1 }).blocks).join("\n");
  const inConsole = cardLines(await helpCard("console"), { width: 80, color: false, now: 0 }).join("\n");
  for (const text of [inDiscord, inSlack, inConsole]) {
    expect(text).toContain("/cluster build");
    expect(text).toContain("/totp enroll, forget");
    expect(linesOnPhone(text)).toBeLessThan(2 * phone.lines);
  }
  // Lines of prose, because columns would wrap.
  expect(inDiscord.match(/^\*\*\/(cluster|failover|inspect|node|runs) \w+\*\* {2}\w.*$/gm)).toHaveLength(10);
});

it("says how to ask for more, which is /nonet help in Slack", async () => {
  expect((await helpCard("discord")).verdict).toMatch(/^\/help WORD /);
  expect((await helpCard("slack")).verdict).toMatch(/^\/nonet help WORD /);
});

it("names no command that the person may not use", async () => {
  const allowed = commands.filter(({ access }) => access === "anyone" || access === "viewer");
  const { table, text } = await helpCard("discord", allowed);
  const shown = JSON.stringify([table, text]);
  expect(shown).toContain("/cluster status");
  for (const word of ["build", "destroy", "scale", "/failover", "/freeze"]) expect(shown).not.toContain(word);
});

it("breaks no word at 80 columns", async () => {
  const lines = cardLines(await helpCard("console"), { width: 80, color: false, now: 0 });
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
});
