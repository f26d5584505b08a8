// @module-tag ci
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { rounds } from "#test/harness/test-run/rounds.ts";
import { slackMessage, type SlackMessage } from "#chat/slack/card.ts";
import { resultModal } from "#chat/slack/modal-views.ts";
import { toSlackTextMessage } from "#chat/slack/text-message.ts";
import { sanitizeLine } from "#render/message/text.ts";
import type { Card } from "#core/cards/card.ts";
import { wrongInView } from "#packages/fake-slack/src/blocks/check.ts";
import {
  hostileCard,
  hostileRichCard,
  hugeCards,
  isTruncated,
  listQuestionParts,
  text,
} from "#test/harness/chat/hostile-cards.ts";
import { faultsOf, faultsOfFallback, textsIn } from "./assertions.ts";

const now = 50_000;

const pictureId = fc.option(fc.constant("F012AB3CD"), { nil: undefined });

it("renders any card within Slack's limits, without markup or mentions", async () => {
  await fc.assert(fc.property(hostileCard, pictureId, expectValid), { numRuns: 1000 * rounds });
});

it("renders any spans within Slack's limits, without mentions", async () => {
  await fc.assert(fc.property(hostileRichCard, pictureId, expectValid), { numRuns: 200 * rounds });
});

it("renders cards of any size", { tags: "full", timeout: 300_000 }, () => {
  for (const card of hugeCards()) {
    expectValid(card, undefined);
    const modal = resultModal(card, now);
    expect(wrongInView({ ...modal }, "modal", "Nonet")).toEqual([]);
    expect(faultsOf(modal.blocks as SlackMessage["blocks"], { blocks: 100, text: 45_000 })).toEqual([]);
  }
});

it("mentions only the given users", async () => {
  const ids = fc.array(fc.oneof(fc.constantFrom("U012AB3CD", "W012AB3CE"), text), { maxLength: 40 });
  const tone = fc.constantFrom("log" as const, "news" as const, "result" as const, "file" as const);
  await fc.assert(
    fc.property(fc.record({ text, tone, mentions: fc.constant([]) }), ids, (message, mentionIds) => {
      const { blocks, text: fallback, files } = toSlackTextMessage(message, mentionIds);
      const known = [...new Set(mentionIds.filter((id) => /^[UW]012AB3C[DE]$/.test(id)))];
      const called = [...JSON.stringify(blocks).matchAll(/"type":"user","user_id":"(\w+)"/g)].map(([, id]) => id);
      expect(called).toEqual(known);
      const words = known.reduce((left, id) => left.replace(`<@${id}>`, ""), fallback).trim();
      expect(faultsOfFallback(words)).toEqual([]);
      const others = JSON.parse(JSON.stringify(blocks).replaceAll(/\{"type":"user","user_id":"\w+"\},?/g, ""));
      expect(faultsOf([{ ...others[0], block_id: "1" }], { blocks: 1, text: 4000 })).toEqual([]);
      expect(files).toHaveLength(message.tone === "file" ? 1 : 0);
    }),
    { numRuns: 2000 },
  );
});

function expectValid(card: Card, pictureFileId: string | undefined): void {
  const message = slackMessage(card, { now, revision: 7, ...(pictureFileId === undefined ? {} : { pictureFileId }) });
  expect(faultsOf(message.blocks)).toEqual([]);
  expect(faultsOfFallback(message.text)).toEqual([]);
  expectComplete(card, message);
}

/** The question and all deletions are complete, or the card says that it is truncated. */
function expectComplete(card: Card, { blocks }: SlackMessage): void {
  const shown = textsIn(blocks).join("");
  if (isTruncated(shown)) return;
  const whole = (line: string): string => sanitizeLine(line, 1_000_000).trim();
  for (const part of listQuestionParts(card)) expect(shown).toContain(whole(part));
  // Together and before anything else of the difference.
  const deletions = card.diff.map((line) => sanitizeLine(line, 1_000_000)).filter((line) => line.startsWith("-"));
  expect(textsIn(blocks).join("\n")).toContain(deletions.join("\n"));
}
