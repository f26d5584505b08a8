// @module-tag full
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { rounds } from "#test/harness/test-run/rounds.ts";
import { discordMessage, type DiscordMessage } from "#chat/discord/card.ts";
import { textMessage } from "#chat/discord/messages.ts";
import { sanitizeLine } from "#render/message/text.ts";
import type { Card } from "#core/cards/card.ts";
import {
  hostileCard,
  hostileRichCard,
  hugeCards,
  isTruncated,
  listQuestionParts,
  text,
  invisible,
} from "#test/harness/chat/hostile-cards.ts";
import { faultsOf, isCode, markupIn, read, textOf } from "./assertions.ts";

const now = 50_000;

it("renders any card within Discord's limits, without markup or mentions", async () => {
  await fc.assert(fc.property(hostileCard, expectValid), { numRuns: 1000 * rounds });
});

it("renders any spans within Discord's limits, without mentions", async () => {
  const check = (card: Card) => {
    const message = discordMessage(card, { now });
    // Spans are markup, so only the other rules apply.
    expect(faultsOf(message).filter((fault) => !fault.startsWith("unescaped markup"))).toEqual([]);
    const prose = message.components
      .flatMap(({ components }) => components.flatMap(textOf))
      .filter((one) => !isCode(one));
    expect(prose.join("\n").replaceAll(/\\.|<t:\d+:[tTfS]>/g, "")).not.toMatch(/[<@]/);
  };
  await fc.assert(fc.property(hostileRichCard, check), { numRuns: 200 * rounds });
});

it("renders cards of any size", () => {
  for (const card of hugeCards()) expectValid(card);
}, 300_000);

it("mentions only the given users", async () => {
  const ids = fc.array(fc.oneof(fc.constantFrom("123456789012345678", "223456789012345678"), text), { maxLength: 40 });
  const tone = fc.constantFrom("log" as const, "news" as const, "result" as const, "file" as const);
  await fc.assert(
    fc.property(fc.record({ text, tone, mentions: fc.constant([]) }), ids, (message, mentionIds) => {
      const { body, files } = textMessage(message, mentionIds);
      const { content, allowed_mentions: allowed } = body as { content: string; allowed_mentions: unknown };
      const known = [...new Set(mentionIds.filter((id) => /^\d{18}$/.test(id)))];
      expect(allowed).toEqual({ parse: [], users: known });
      const words = known.reduce((left, id) => left.replace(`<@${id}>`, ""), content).trim();
      expect(content.length).toBeLessThanOrEqual(2000);
      expect(content).not.toBe("");
      expect(content).not.toMatch(invisible);
      expect(markupIn(words)).toEqual([]);
      expect(files).toHaveLength(message.tone === "file" ? 1 : 0);
    }),
    { numRuns: 2000 },
  );
});

function expectValid(card: Card): void {
  for (const hasPicture of card.picture === null ? [false] : [false, true]) {
    const message = discordMessage(card, { now, hasPicture });
    expect(faultsOf(message)).toEqual([]);
    expectComplete(card, message);
  }
}

/** The question and all deletions are complete, or the card says that it is truncated. */
function expectComplete(card: Card, { components }: DiscordMessage): void {
  const texts = components.flatMap((container) => container.components).flatMap(textOf);
  const shown = texts.map(read).join("\n");
  const diff = texts
    .filter((each) => isCode(each) && each.startsWith("```diff"))
    .flatMap((each) => read(each).split("\n"));
  const lastDeletion = diff.findLastIndex((line) => line.startsWith("-"));
  expect(diff.slice(0, lastDeletion + 1).filter((line) => !line.startsWith("-"))).toEqual([]);
  if (isTruncated(shown)) return;
  const whole = (line: string) =>
    sanitizeLine(line, 1_000_000)
      .trim()
      .replaceAll(/`{3,}/g, (run) => "ˋ".repeat(run.length));
  // Its first sentence is bold.
  const plain = (text: string) => text.replaceAll(/`{3,}/g, (run) => "ˋ".repeat(run.length)).replaceAll("**", "");
  for (const part of listQuestionParts(card)) expect(plain(shown)).toContain(plain(whole(part)));
  const deletions = card.diff.filter((line) => line.startsWith("-")).map((line) => sanitizeLine(line, 1_000_000));
  for (const line of deletions) expect(diff.join("\n")).toContain(whole(line));
}
