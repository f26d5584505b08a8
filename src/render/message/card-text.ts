import type { Card } from "#core/cards/card.ts";
import { truncationHint, cardSections, type Section } from "./card-sections.ts";
import { cardHeadline, formatStepTime, type TextLine } from "./checklist.ts";
import type { MessageLimits } from "./message-limits.ts";
import { truncate, sanitizeLine } from "./text.ts";
import { plainText } from "#core/util/text.ts";

/** The sanitized texts of a card, which fit the platform's limit. The adapter adds markup. */
export interface CardText {
  readonly title: string;
  readonly verdict: readonly TextLine[];
  readonly facts: readonly TextLine[];
  readonly steps: readonly TextLine[];
  /** The effect and the fields of a question. */
  readonly question: readonly TextLine[];
  /** Its notes, and then what its plan changes, by meaning. */
  readonly changes: readonly TextLine[];
  /** `diff`, `table` and `text` are for code blocks. */
  readonly diff: readonly string[];
  readonly table: readonly string[];
  readonly text: readonly string[];
  /** The table row by row, if it is too wide for columns. */
  readonly rows: readonly TextLine[];
  /** Where to find the complete text; empty if nothing is truncated. */
  readonly notice: string;
  /** Run id and duration. */
  readonly footer: string;
}

/** Fits the texts of a card into a platform's limit. Questions and planned deletions are truncated last. */
export function cardText(card: Card, limits: MessageLimits): CardText {
  const title = truncate(cardHeadline(card, 150), 280, limits.prose);
  const footer = truncate(footerOf(card, limits.now), 280, limits.prose);
  const notice = truncationHint(card);
  const { verdict, facts, steps, question, changes, notes, diff, table, rows, text } = cardSections(card, limits);
  const fixed = limits.prose(title) + limits.prose(footer) + limits.prose(notice) + 10 * limits.markup;
  const byRank = [question, changes, notes, verdict, steps, facts, table, rows, diff, text];
  const shown = fitAll(byRank, limits.room - fixed);
  const lines = (section: Section) => shown.get(section) ?? [];
  const code = (section: Section) => lines(section).map(({ plain }) => plainText(plain));
  return {
    title,
    verdict: lines(verdict),
    facts: lines(facts),
    steps: lines(steps),
    question: lines(question),
    changes: [...lines(notes), ...lines(changes)],
    diff: code(diff),
    table: code(table),
    text: code(text),
    rows: lines(rows),
    notice: [...shown.values()].flat().some(({ isCut }) => isCut === true) ? notice : "",
    footer,
  };
}

/** Gives each section its share of the length, and distributes unused length by priority. */
function fitAll(byRank: readonly Section[], room: number): Map<Section, readonly TextLine[]> {
  const wishes = byRank.map((section) => {
    const lines = section.fit(room);
    return { section, lines, wish: takes(section, lines), share: Math.floor(section.share * room) };
  });
  let spare = room - wishes.reduce((sum, { wish, share }) => sum + Math.min(wish, share), 0);
  const given = wishes.map(({ section, lines, wish, share }) => {
    const more = Math.min(spare, Math.max(0, wish - share));
    spare -= more;
    return [section, wish <= share + more ? lines : section.fit(share + more)] as const;
  });
  return new Map(given);
}

const takes = (section: Section, lines: readonly TextLine[]): number =>
  lines.reduce((sum, line) => sum + section.size(line), 0);

/** `run 1f6f2f0c, started by alice · audit 9a3b · 3:07`. */
function footerOf({ facts, startedAt, endedAt }: Card, now: number): string {
  const values = ["run", "audit"].flatMap((wanted) => {
    const value = facts.find(([name]) => name === wanted)?.[1];
    return value === undefined ? [] : [`${wanted} ${sanitizeLine(plainText(value).replace(restOfId, ""), 200)}`];
  });
  const time = startedAt === null ? "" : formatStepTime((endedAt ?? now) - startedAt);
  return [...values, time].filter((part) => part !== "").join(" · ");
}

/** What commands do not need of the id of a run. */
const restOfId = /(?<=^[0-9a-f]{8})-[0-9a-f-]{27}/;
