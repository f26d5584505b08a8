import { expect, it } from "vitest";
import { noticeCard } from "#core/cards/notice-card.ts";
import type { Notice } from "#core/monitoring/notice.ts";
import { cardHeadline } from "#render/message/checklist.ts";
import { toPlain } from "#core/util/text.ts";

const plainCard = (...given: Parameters<typeof noticeCard>) => toPlain(noticeCard(...given));

const notice: Notice = {
  ...{ id: "fdb1d1f5-0000-4000-8000-000000000000", topic: "watch", key: "k", severity: "critical", cluster: "demo" },
  ...{ title: "demo: db2 does not replicate", text: "A failover now would lose transactions.", facts: [] },
  ...{ actions: [], next: [{ command: "/inspect replication demo", label: "Inspect replication" }] },
  ...{ actor: null, runId: null, table: null, count: 1, firstAt: 0, lastAt: 0, open: true },
  ...{ acknowledgedBy: null, acknowledgedAt: null, resolvedAt: null, seq: 1 },
};

it("says what is needed from whom, and repeats nothing", () => {
  expect(plainCard(notice)).toMatchObject({
    nextStep: "Next step: “Inspect replication” (/inspect replication demo)",
    facts: [["severity", "critical"]],
    actions: [{ label: "Inspect replication", style: "primary" }, { label: "Acknowledge" }],
  });
  expect(plainCard({ ...notice, title: "db2 does not replicate" }).facts).toContainEqual(["cluster", "demo"]);
});

it("says first that it is over, once it is", () => {
  expect(plainCard({ ...notice, open: false, resolvedAt: 0 })).toMatchObject({
    ...{ state: "done", verdict: "Resolved.", nextStep: "No action is needed.", actions: [] },
    facts: [
      ["reported as", notice.text],
      ["resolved", "at 00:00 UTC"],
    ],
  });
});

it("marks a warning as such, not as a question", () => {
  expect(cardHeadline(plainCard({ ...notice, severity: "warning" }), 100)).toBe("⚠️ demo: db2 does not replicate");
  expect(cardHeadline(plainCard(notice), 100)).toBe("🚨 demo: db2 does not replicate");
});

it("does not call a status with problems a success", () => {
  const failed = { ...notice, topic: "failed", severity: "info", actor: "alice" } as const;
  expect(plainCard(failed)).toMatchObject({
    state: "failed",
    nextStep: "Next step for alice: /inspect replication demo",
    actions: [],
  });
  // A rejected run.
  expect(plainCard({ ...failed, next: [] })).toMatchObject({ state: "dropped", nextStep: "No action is needed." });
});

it.each<[string, Partial<Notice>, string]>([
  ["information", { severity: "info" }, "ℹ️"],
  ["what is only a warning by now", { facts: [["level", "warning"]] }, "⚠️"],
  ["a problem of the bot that is only acknowledged", { cluster: null, open: false, acknowledgedBy: "bob" }, "🚨"],
  ["what a newer notice continues", { open: false }, "–"],
  ["what a drain has closed", { open: false, resolvedAt: 0, facts: [["closed because", "bob drained db2"]] }, "–"],
])("gives no tick to %s", (_, parts, sign) => {
  expect(cardHeadline(plainCard({ ...notice, ...parts }), 100).split(" ")[0]).toBe(sign);
});

it("shortens a title that has no short form, and says all of it below", () => {
  const title = "demo: db1: MariaDB (TCP 3306) is newly open to the whole internet";
  expect(plainCard({ ...notice, title, text: "Close it." })).toMatchObject({
    title: "demo: db1: MariaDB (TCP 3306) is newly open to the …",
    verdict: "db1: MariaDB (TCP 3306) is newly open to the whole internet. Close it.",
  });
});

it("moves the long name of a cluster below the title, rather than cut the news", () => {
  const [cluster, headline] = ["productionfrankfurt2", "db1's database is open to the internet"];
  const long = {
    cluster,
    title: `${cluster}: db1 is open`,
    text: "Close it.",
    facts: [["headline", headline]],
  } as const;
  expect(plainCard({ ...notice, ...long })).toMatchObject({
    title: headline,
    verdict: `${cluster}: db1 is open. Close it.`,
  });
});
