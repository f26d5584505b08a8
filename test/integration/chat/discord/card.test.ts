import { altText } from "#render/pictures/draw.ts";
import { clusters } from "#test/harness/chat/sample-pictures.ts";
import { ComponentType } from "discord-api-types/v10";
import { expect, it } from "vitest";
import { discordMessage } from "#chat/discord/card.ts";
import type { Card } from "#core/cards/card.ts";
import { cards } from "#test/harness/chat/cards.ts";
import { read, textOf } from "./assertions.ts";
import { compose, joinText } from "#core/util/text.ts";
import { asTime, asDateTime, asExactTime, asCommand, asName } from "#core/util/spans.ts";

const { now } = cards;
const inside = (card: Card) => discordMessage(card, { now }).components.flatMap(({ components }) => components);
const texts = (card: Card): string[] => inside(card).flatMap(textOf);

it("shows the question first, and a plan with its deletions first", () => {
  expect(texts(cards.asked)).toEqual([
    [
      "## ✋ /cluster build prod",
      "**Build prod?**",
      "> **Approver\\:** both bob and carol",
      "Type “prod” to confirm\\.",
      "\\- delete db3\n\\+ create db1\n• Delete db3, with all disks",
    ].join("\n"),
    "**plan\\:** 2 machines to create, 1 to delete\n**price\\:** $216\\.00 a month",
    "```diff\n- delete db3 (prod-db3)\n+ create db1 (prod-db1)\n~ db2: nginx conf: workers 2 → 4\n```",
    "-# run 1f6f2f0c, started by alice · 3\\:20",
  ]);
  const row = inside(cards.asked).find((each) => each.type === ComponentType.ActionRow);
  expect(row?.components).toMatchObject([
    { custom_id: "approve:1f6f2f0c:00", label: "Approve", style: 1 },
    { custom_id: "refuse:1f6f2f0c:00", label: "Reject", style: 4 },
    { custom_id: "plan:1f6f2f0c:00", label: "Show full plan", style: 2 },
  ]);
});

it("shows state, next step, changes and buttons before all the rest", () => {
  const parts = inside(cards.full).map((part) => textOf(part)[0]?.split("\n") ?? part.type);
  expect(parts).toEqual([
    [
      "## ✋ /cluster scale prod",
      "**Creates web3\\.**",
      "> **Approver\\:** bob",
      "Open the full plan before you approve\\.",
      "• db1, db2\\: opens MariaDB to web3",
    ],
    ComponentType.ActionRow,
    ["**✗ Plan** · was another one · 1\\.4 s", "**evidence\\:** as seen at noon"],
    ["```text", "node  state", "web3  new", "```"],
    ["```diff", "+ create web3", "```"],
    ["```text", "output", "```"],
    [expect.stringContaining("Replication lag")],
    ["-# run 1f6f2f0c, started by alice · 3\\:20"],
  ]);
});

it("shows the current step of a long run and its usual duration", () => {
  expect(texts(cards.running)[1]).toBe(
    [
      "**✓ 10 steps done**",
      ...[11, 12, 13].map((number) => `**✓ Step ${number}**`),
      "**▸ Boot db2** · waiting for it to answer · 43 s, usually 48 s",
      "**· 17 steps remaining**",
    ].join("\n"),
  );
});

it("shows the error and the unchanged output of a failed run", () => {
  expect(texts(cards.failed)).toEqual([
    [
      "## ❌ /cluster build prod",
      "**db2\\: mariadb did not start\\. Nothing else was changed\\.**",
      "Next step for alice\\: Look at its log\\.",
    ].join("\n"),
    "**✓ 1 step done**\n**✗ Start mariadb** · db2\\: mariadb did not start · 1\\:05",
    "```text\n[Note] plugin 'InnoDB'\n[ERROR] `ibdata1` is *locked*\n```",
    "-# run 1f6f2f0c, started by alice · 3\\:07",
  ]);
});

it("shows a table in columns", () => {
  expect(texts(cards.status)).toEqual([
    "## ✓ /cluster status prod\n**consistent**",
    "```text\nnode  state\ndb1   up\nweb1  <!channel> unreachable\n```",
  ]);
});

it("lists a table row by row when it is too wide for columns", () => {
  const held = "; holds 10\\.10\\.0\\.30".repeat(7);
  expect(texts(cards.wide)[1]).toBe(
    [
      "**lb address 198\\.18\\.0\\.18**",
      "Linode\\: lb1, shared with lb2\nPacemaker\\: lb1\nthe nodes\\: lb1\nthe network\\: lb1\nverdict\\: consistent",
      "**nfs1**",
      `Linode\\: running\nthe nodes\\: up; all services active${held}; holds 10…`,
      "verdict\\: consistent",
    ].join("\n"),
  );
});

it("counts a truncated row among those that are missing", () => {
  const rows = Array.from({ length: 30 }, (_, at) => [`row ${at}`, "x".repeat(70), "y".repeat(70)]);
  const shown = texts({ ...cards.wide, table: { columns: ["what", "one", "other"], rows } });
  const whole = rows.filter(([what]) => shown[1]?.includes(`**${what}**\none\\: ${"x".repeat(70)}\nother\\: y`)).length;
  expect(whole).toBeGreaterThan(5);
  expect(shown[1]).toMatch(new RegExp(`… ${30 - whole} rows more$`));
  expect(shown.at(-1)).toContain("✂ Truncated");
});

it("renders a short answer as title and text only", () => {
  expect(texts(cards.answer)).toEqual(["## ✓ /lock prod\n**prod is locked\\.**"]);
});

it("shows times in each reader's own time zone, also with seconds", () => {
  const at = Date.parse("2026-01-01T19:20:38.900Z");
  const verdict = compose`${asTime(at)}, ${asDateTime(at)}, ${asExactTime(at)}, ${asExactTime(at, { hasDate: false })}`;
  expect(texts({ ...cards.answer, verdict })).toEqual([
    "## ✓ /lock prod\n**<t:1767295238:t>, <t:1767295238:f>, <t:1767295238:S>, <t:1767295238:T>**",
  ]);
});

it("shows a string as it is, even if it reads like a time or a command", () => {
  const verdict = "as of 2026-01-01 19:20:38 UTC, /unlock prod at 14:03 UTC";
  expect(texts({ ...cards.answer, verdict }).map(read)).toEqual([`## ✓ /lock prod\n**${verdict}**`]);
});

it("stays within the limit however many spans a card has", () => {
  const times = joinText(Array.from({ length: 30 }, () => asTime(8e12)));
  const facts = Array.from({ length: 300 }, () => ["at", times] as const);
  const shown = texts({ ...cards.answer, verdict: joinText(facts.map(() => times)), facts }).join("");
  expect(shown.length).toBeLessThanOrEqual(3600);
  expect(shown).not.toContain("UTC");
});

it("shows a command as code and a name in bold, and lets neither bring markup of its own", () => {
  const show = (name: string, command: string) =>
    texts({ ...cards.answer, verdict: "", nextStep: compose`For ${asName(name)}: ${asCommand(command)}` })[0];
  expect(show("alice", "/node rejoin my-prod db2")).toBe(
    "## ✓ /lock prod\nFor **alice**\\: `/node rejoin my-prod db2`",
  );
  expect(show("@here**", "/lock `<@1>\n# x")).toBe(
    "## ✓ /lock prod\nFor **\\@here\\*\\***\\: /lock \\`\\<\\@1\\> \\# x",
  );
});

it("shows each state in a colour of its own", () => {
  const colors = (["waiting", "running", "asking", "done", "failed"] as const).map(
    (state) => discordMessage({ ...cards.answer, state }, { now }).components[0]?.accent_color,
  );
  expect(new Set(colors).size).toBe(5);
});

it("shows an attached picture, or its description without one", () => {
  const card = { ...cards.answer, picture: clusters.healthy };
  expect(discordMessage(card, { now, hasPicture: true }).components[0]?.components[1]).toEqual({
    type: ComponentType.MediaGallery,
    items: [{ media: { url: "attachment://picture.png" }, description: altText(clusters.healthy) }],
  });
  expect(texts(card)[1]).toContain("Cluster demo at 25 Nov 2026");
});

it("says how much is missing from a truncated card and where to find it", () => {
  const diff = Array.from({ length: 400 }, (_, index) => `${index % 2 === 0 ? "+" : "-"} machine number ${index}`);
  const [, , shown = "", small = ""] = texts({ ...cards.asked, diff });
  expect(shown).toMatch(/^```diff\n- machine number 1\n- machine number 3\n[^+]*\n… \d+ more lines\b/);
  expect(small).toContain("✂ Truncated\\. “Show full plan” opens all of it\\.");
  const without = texts({ ...cards.asked, diff, actions: [] }).at(-1);
  expect(without).toContain("npm run nonet \\-\\- '/runs show 1f6f2f0c'");
});
