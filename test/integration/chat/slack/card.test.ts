import type { KnownBlock } from "@slack/types";
import { altText } from "#render/pictures/draw.ts";
import { clusters, timeline } from "#test/harness/chat/sample-pictures.ts";
import { expect, it } from "vitest";
import { slackMessage } from "#chat/slack/card.ts";
import type { Card } from "#core/cards/card.ts";
import { cards } from "#test/harness/chat/cards.ts";
import { faultsOf, textsIn } from "./assertions.ts";
import { compose } from "#core/util/text.ts";
import { asTime, asDateTime, asExactTime, asCommand, asName } from "#core/util/spans.ts";

const { now } = cards;
const message = (card: Card) => slackMessage(card, { now, revision: 3 });
/** Each block as one line: its type and text. */
const blockLines = (card: Card): string[] =>
  message(card).blocks.map((block) => `${typeOf(block)}: ${textsIn(block).join("")}`);

function typeOf(block: KnownBlock): string {
  return block.type === "rich_text" ? (block.elements[0]?.type ?? "").replace("rich_text_", "") : block.type;
}

it("shows the question first, and a plan with its deletions first", () => {
  expect(blockLines(cards.asked)).toEqual([
    "header: ✋ /cluster build prod",
    "section: Build prod?",
    "quote: Approver: both bob and carol",
    "section: Type “prod” to confirm.\n- delete db3\n+ create db1\n• Delete db3, with all disks",
    "actions: ApproveRejectShow full plan",
    "section: plan: 2 machines to create, 1 to delete\nprice: $216.00 a month",
    "preformatted: - delete db3 (prod-db3)\n+ create db1 (prod-db1)\n~ db2: nginx conf: workers 2 → 4",
    "context: run 1f6f2f0c, started by alice · 3:20",
  ]);
  expect(message(cards.asked).text).toBe(
    "✋ /cluster build prod · Build prod? Needs approval from both bob and carol. Type “prod” to confirm.",
  );
  expect(message(cards.asked).blocks[4]).toMatchObject({
    elements: [
      { action_id: "approve:1f6f2f0c:00", style: "primary" },
      { action_id: "refuse:1f6f2f0c:00", style: "danger" },
      { action_id: "plan:1f6f2f0c:00" },
    ],
  });
});

it("shows the current step and its usual duration, also in the notification", () => {
  const progress = "step 14 of 31 · Boot db2 · waiting for it to answer · 43 s, usually 48 s";
  expect(blockLines(cards.running)[1]).toBe("section: No action is needed.");
  expect(blockLines(cards.running)[2]).toBe("actions: Cancel");
  expect(blockLines(cards.running)[3]).toMatch(
    /^section: ✓ 10 steps done\n✓ Step 11\n.*\n▸ Boot db2 · .* 48 s\n· 17 steps remaining$/s,
  );
  expect(message(cards.running).text).toBe(`▸ /cluster build prod · ${progress}`);
});

it("shows the same step on several nodes as one stage, and the time left", () => {
  const times = { startedAt: now - 43_000, endedAt: null, usualMs: null };
  const checklist = ["Create", "Install packages on"].flatMap((title, stage) =>
    Array.from({ length: 9 }, (_, at) => {
      const state = stage === 1 && at >= 6 ? ("running" as const) : ("done" as const);
      return { ...times, title: `${title} web${at}`, node: `web${at}`, state, sentence: "nginx" };
    }),
  );
  const card = { ...cards.running, checklist, expectedEndAt: now + 170_000 };
  expect(blockLines(card)[3]).toBe(
    "section: About 3 min left\n✓ Create nodes · 9 done\n▸ Install packages · 6 of 9 done · web6: nginx · 43 s",
  );
  expect(blockLines({ ...card, expectedEndAt: now - 60_000 })[3]).toContain("Taking longer than usual");
  expect(slackMessage(card, { now, revision: 3, usesNewBlocks: true }).blocks[4]).toMatchObject({
    type: "plan",
    tasks: [{ status: "complete" }, { title: "Install packages · 6 of 9 done", status: "in_progress" }],
  });
});

it("shows state, next step, changes and buttons before all the rest", () => {
  expect(blockLines(cards.full).map((line) => line.split("\n")[0])).toEqual([
    "header: ✋ /cluster scale prod",
    "section: Creates web3.",
    "quote: Approver: bob",
    "section: Open the full plan before you approve.",
    "section: • db1, db2: opens MariaDB to web3",
    "actions: Show full planApprove",
    "section: ✗ Plan · was another one · 1.4 s",
    "section: evidence: as seen at noon",
    "table: nodestateweb3new",
    "preformatted: + create web3",
    "preformatted: output",
    expect.stringContaining("context: Replication lag"),
    "context: run 1f6f2f0c, started by alice · 3:20",
  ]);
});

it("shows the error and the unchanged output of a failed run", () => {
  expect(blockLines(cards.failed).slice(1, -1)).toEqual([
    "section: db2: mariadb did not start. Nothing else was changed.\nNext step for alice: Look at its log.",
    "section: ✓ 1 step done\n✗ Start mariadb · db2: mariadb did not start · 1:05",
    "preformatted: [Note] plugin 'InnoDB'\n[ERROR] `ibdata1` is *locked*",
  ]);
});

it("uses a Slack table, or text in columns when the table is too large", () => {
  expect(message(cards.status).blocks[2]).toMatchObject({
    type: "table",
    rows: [
      [{ text: "node" }, { text: "state" }],
      [{ text: "db1" }, { text: "up" }],
      [{ text: "web1" }, { type: "raw_text", text: "<!channel> unreachable" }],
    ],
  });
  const rows = Array.from({ length: 120 }, (_, index) => [`web${index}`, ""]);
  const large = blockLines({ ...cards.status, table: { columns: ["node", "state"], rows } });
  expect(large[2]).toMatch(/^preformatted: node +state\nweb0\nweb1\n[^]*\n… 80 rows more$/);
  expect(large.at(-1)).toContain("✂ Truncated.");
});

it("lists a table row by row when it is also too wide for columns", () => {
  expect(blockLines(cards.wide)[2]).toMatch(
    /^section: lb address 198\.18\.0\.18\nLinode: lb1, shared with lb2\nPacemaker: lb1\n[^]*\nnfs1\nLinode: running\nthe nodes: up; [^\n]*…\nverdict: consistent$/,
  );
});

it("renders a short answer as title and text only", () => {
  expect(blockLines(cards.answer)).toEqual(["header: ✓ /lock prod", "section: prod is locked."]);
});

it("shows a command as code, and a name in bold without mentioning anybody", () => {
  const nextStep = compose`${asName("<@U1>")}: ${asCommand("/unlock prod")}`;
  const elements = [
    { type: "text", text: "<@U1>", style: { bold: true } },
    { type: "text", text: ": " },
    { type: "text", text: "/unlock prod", style: { code: true } },
  ];
  expect(message({ ...cards.answer, verdict: "", nextStep }).blocks[1]).toMatchObject({ elements: [{ elements }] });
});

it("names the language of a diff, so that Slack highlights it, and of no other text", () => {
  const { blocks } = message({ ...cards.answer, verdict: "", diff: ["+ create web3"], text: "- output" });
  const code = blocks.flatMap((block) => (block.type === "rich_text" ? block.elements : []));
  expect(code.map((part) => "language" in part && part.language)).toEqual(["diff", false]);
  expect(faultsOf(blocks)).toEqual([]);
});

it("shows times in each reader's own time zone", () => {
  const at = Date.parse("2026-01-01T19:20:38.900Z");
  const verdict = compose`degraded since ${asTime(-120_000)}: db2 is off`;
  const facts = [["locked", compose`since ${asDateTime(at)}, data of ${asExactTime(at)}, not 14:03 UTC`]] as const;
  expect(message({ ...cards.answer, verdict, facts }).blocks.slice(1)).toMatchObject([
    {
      elements: [
        {
          elements: [
            { type: "text", text: "degraded since " },
            { type: "date", timestamp: -120, format: "{time}", fallback: "23:58 UTC", style: { bold: true } },
            { type: "text", text: ": db2 is off" },
          ],
        },
      ],
    },
    {
      elements: [
        {
          elements: [
            { text: "locked:" },
            { text: " since " },
            { timestamp: 1767295238, format: "{date_short_pretty} {time}" },
            { text: ", data of " },
            { timestamp: 1767295238, format: "{date_short_pretty} {time_secs}", fallback: "2026-01-01 19:20:38 UTC" },
            { type: "text", text: ", not 14:03 UTC" },
          ],
        },
      ],
    },
  ]);
});

it("never reuses a block id in later updates", () => {
  const first = slackMessage(cards.running, { now, revision: 1 }).blocks;
  const second = slackMessage(cards.running, { now, revision: 2 }).blocks;
  const ids = [...first, ...second].map(({ block_id: id }) => id);
  expect(new Set(ids).size).toBe(first.length + second.length);
});

it("shows the description of a picture until it is uploaded", () => {
  const card = { ...cards.answer, picture: clusters.healthy };
  expect(message(card).blocks.at(-1)).toMatchObject({
    type: "context",
    elements: [{ text: altText(clusters.healthy) }],
  });
  // The details of a run list its steps.
  expect(message({ ...card, picture: timeline }).blocks).toHaveLength(2);
  expect(slackMessage(card, { now, revision: 1, pictureFileId: "F1" }).blocks.at(-2)).toMatchObject({
    type: "image",
    slack_file: { id: "F1" },
    alt_text: altText(clusters.healthy),
  });
});

it("says how much is missing from a truncated card and where to find it", () => {
  const diff = Array.from({ length: 900 }, (_, index) => `${index % 2 === 0 ? "+" : "-"} machine number ${index}`);
  const shown = blockLines({ ...cards.asked, diff });
  expect(shown.filter((block) => block.startsWith("preformatted")).join("\n")).toMatch(
    /^preformatted: - machine number 1\n- machine number 3\n[^+]*\n… \d+ more lines, \d+ of them deletions$/,
  );
  expect(shown.at(-1)).toContain("✂ Truncated. “Show full plan” opens all of it.");
});

it("lists every failed step, however many others there are", () => {
  const [failed] = cards.failed.checklist.filter(({ state }) => state === "failed");
  const many = Array.from({ length: 400 }, () => cards.running.checklist).flat();
  const checklist = failed === undefined ? [] : [...many, failed, ...many];
  expect(blockLines({ ...cards.failed, checklist })[2]).toContain("✗ Start mariadb · db2: mariadb did not start");
});
