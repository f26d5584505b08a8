import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Card } from "#core/cards/card.ts";
import { formatElapsed } from "#core/util/format.ts";
import { toPlain } from "#core/util/text.ts";
import { renderPng } from "#render/pictures/draw.ts";
import { terminalFont } from "#render/pictures/font.ts";
import { liveCard } from "#chat/console/live-card.ts";
import { terminalSvg } from "#render/terminal-svg.ts";
import { cardLines, tableLines } from "#render/terminal.ts";
import { displayWidth, truncateToWidth } from "#render/text-width.ts";
import { sampleQuestion } from "#test/harness/chat/cards.ts";

const card = (change: Partial<Card>): Card => ({
  title: "/cluster status demo",
  state: "done",
  verdict: "consistent",
  nextStep: null,
  facts: [],
  checklist: [],
  question: null,
  table: null,
  text: null,
  diff: [],
  picture: null,
  actions: [],
  startedAt: 0,
  endedAt: 1500,
  expectedEndAt: null,
  ...change,
});
const style = { width: 100, color: false, now: 2000 };
/** Control characters and marks that change the direction of text. */
const controls = /[\p{Cc}\u200E\u200F\u202A-\u202E\u2066-\u2069]/u;

it("shows state symbol, title, duration and verdict", () => {
  expect(cardLines(card({}), style)).toEqual(["✓ /cluster status demo  1.5 s", "  consistent"]);
});

it("leaves out the steps of a success and the description of its picture", () => {
  const checklist = [{ title: "Plan", state: "done", sentence: "", startedAt: 0, endedAt: 1, usualMs: null } as const];
  const picture = { kind: "timeline", title: "/cluster build demo", from: 0, to: 1, steps: [] } as const;
  expect(cardLines(card({ checklist, picture }), style)).toEqual(["✓ /cluster status demo  1.5 s", "  consistent"]);
});

it("fits any data into the terminal's width, without control characters", async () => {
  const text = fc.string({ unit: "grapheme", maxLength: 300 });
  await fc.assert(
    fc.property(text, text, (title, sentence) => {
      const step = { title, state: "running", sentence, startedAt: 0, endedAt: null, usualMs: 5000 } as const;
      const table = { columns: [title, "b"], rows: [[sentence, title]] };
      for (const line of cardLines(card({ title, checklist: [step], table, verdict: "" }), style)) {
        expect(displayWidth(line)).toBeLessThanOrEqual(100);
        expect(line).not.toMatch(/\p{Cc}/u);
      }
    }),
  );
});

it("shows control characters and direction marks of no field", async () => {
  const hostile = fc
    .array(
      fc.oneof(
        fc.string({ unit: "binary" }),
        fc.constantFrom("\u001B[1A\u001B[2K", "\u009B2J", "\r", "\u202E", "\u2066"),
      ),
    )
    .map((parts) => parts.join(""));
  await fc.assert(
    fc.property(hostile, (text) => {
      const step = { title: text, state: "failed", sentence: text, startedAt: 0, endedAt: 1, usualMs: null } as const;
      const question = sampleQuestion(text, { details: [text], notes: text, changes: [text], fields: [[text, text]] });
      const texts = { title: text, verdict: text, nextStep: text, text, diff: [text], facts: [[text, text]] as const };
      const lines = cardLines(
        card({ ...texts, question, checklist: [step], table: { columns: [text], rows: [[text]] } }),
        style,
      );
      expect(lines.join("")).not.toMatch(controls);
    }),
  );
});

it("prints neither of them where there is no terminal", () => {
  let printed = "";
  const live = liveCard({ isTTY: false, columns: 100, rows: 40, write: (text) => void (printed += text) });
  const text = "db2\u001B[1A\u001B[2K\r\n\u009B2J\u202E\u2066 lags";
  live.show(toPlain(card({ state: "waiting", title: text, verdict: text })));
  const lines = printed.split("\n");
  expect(lines).toHaveLength(3);
  expect(lines.join("")).not.toMatch(controls);
});

it("shows the whole question in a narrow terminal", () => {
  const question = sampleQuestion("Delete nine machines? Two different people must approve.", {
    details: ["+ delete db2"],
    changes: ["db1, db2: opens MariaDB (TCP 3306) to web3"],
    fields: [["Impact", "All sites go offline for good"]],
  });
  const lines = cardLines(card({ verdict: "", question }), { ...style, width: 40 });
  expect(lines.slice(1)).toEqual([
    "    + delete db2",
    "  Delete nine machines? Two different",
    "  people must approve.",
    "  • db1, db2: opens MariaDB (TCP 3306)",
    "    to web3",
    "  Impact      All sites go offline for",
    "              good",
  ]);
});

it("aligns columns", () => {
  const lines = tableLines(
    {
      columns: ["node", "state"],
      rows: [
        ["web1", "up"],
        ["admin1", "unreachable"],
      ],
    },
    style,
  );
  expect(lines).toEqual(["  node    state", "  web1    up", "  admin1  unreachable"]);
});

it("formats durations", () => {
  expect([formatElapsed(950), formatElapsed(61_000), formatElapsed(600_000)]).toEqual(["0.9 s", "1:01", "10:00"]);
});

it("truncates with an ellipsis", () => expect(truncateToWidth("abcdef", 4)).toBe("abc…"));

it("renders text into the picture", async () => {
  const size = async (line: string) => (await renderPng(terminalSvg([line]), terminalFont)).length;
  expect(await size("\u001B[32m✓\u001B[39m consistent <&>")).toBeGreaterThan((await size(" ".repeat(16))) + 500);
});

describe("a table that is wider than the terminal", () => {
  const message = "degraded: lb2 sees 2 of 3 votes; lb2 does not see lb1 in its pair; lb1 cannot be reached";
  const table = {
    columns: ["what", "Pacemaker", "the nodes", "verdict"],
    rows: [
      ["lb pair", "lb2 online", "–", message],
      ["db pair", "db1 and db2 online", "", "consistent"],
    ],
  };

  it("is listed row by row, without truncation or empty cells", () => {
    expect(tableLines(table, { ...style, width: 60 })).toEqual([
      "  lb pair",
      "    Pacemaker: lb2 online",
      "    verdict: degraded: lb2 sees 2 of 3 votes; lb2 does not",
      "    see lb1 in its pair; lb1 cannot be reached",
      "  db pair",
      "    Pacemaker: db1 and db2 online",
      "    verdict: consistent",
    ]);
  });

  it("is shown in columns if it just fits", () => {
    const whole = tableLines(table, { ...style, width: 200 });
    const width = Math.max(...whole.map(displayWidth));
    expect(whole[1]).toContain(message);
    expect(tableLines(table, { ...style, width })).toEqual(whole);
    // With one space between its four columns.
    expect(tableLines(table, { ...style, width: width - 3 })).toHaveLength(3);
    expect(tableLines(table, { ...style, width: width - 4 })).toHaveLength(6);
  });

  it("omits the column name if each row has one value", () => {
    const two = { columns: ["command", "does"], rows: [["/runs list", "List the runs that are under way"]] };
    expect(tableLines(two, { ...style, width: 40 })).toEqual(["  /runs list", "    List the runs that are under way"]);
  });

  it("fits the terminal's width with any data", async () => {
    const row = fc.array(fc.string({ unit: "grapheme", maxLength: 90 }), { maxLength: 8 });
    await fc.assert(
      fc.property(row, fc.array(row, { maxLength: 5 }), fc.integer({ min: 20, max: 200 }), (head, rows, width) => {
        for (const line of tableLines({ columns: head, rows }, { ...style, width })) {
          expect(displayWidth(line)).toBeLessThanOrEqual(width);
          expect(line).not.toMatch(/\p{Cc}/u);
        }
      }),
    );
  });

  it("shows at most three lines of a cell", () => {
    const long = { columns: ["what", "want"], rows: [["file", "x ".repeat(1000)]] };
    expect(tableLines(long, { ...style, width: 40 })).toHaveLength(4);
  });
});

it("names the command that shows a long plan, since a terminal has no button for it", () => {
  const asking = card({ nextStep: "Open the full plan before you approve.", facts: [["run", "b90870f8-9d7f-4411"]] });
  expect(cardLines(asking, { width: 80, color: false, now: 0 })).toContain(
    "  /runs details b90870f8 has the full plan.",
  );
});
