import { expect, it } from "vitest";
import { noticeCard } from "#core/cards/notice-card.ts";
import type { NoticeInput } from "#core/monitoring/notice.ts";
import { console, slack } from "#test/harness/bot/people.ts";
import { eventOf, never } from "#test/harness/engine.ts";
import { asked, button, cardOf, api, discord, inSlack, world, withTwoChats } from "./two-chats.ts";
import { toPlain } from "#core/util/text.ts";

withTwoChats();

const lag: NoticeInput = {
  topic: "failed",
  key: "lag:prod",
  severity: "warning",
  cluster: "prod",
  title: "db2 lags behind",
  text: "It is 40 s behind.",
};

/** Where the newest notice of this title is shown, once that is stored. */
async function shown(title: string) {
  const found = () =>
    inSlack.messages.findLast(({ place, cards }) => place === "slack:C2" && cards[0]?.title === title);
  await inSlack.waitUntil(() => found() !== undefined);
  const message = found();
  const at = { channelRef: "slack:C2", messageId: message?.id ?? "" };
  await expect.poll(() => world.engine.notices.under(at)).toBeDefined();
  return { at, last: () => message?.cards.at(-1), acknowledge: button(message?.cards.at(-1), "Acknowledge") };
}

const noticed = (user: string) => slack(user, "C2");

async function answer(text: string, caller: Parameters<typeof api.submit>[1]) {
  const submitted = await api.submit(text, caller);
  if (submitted.kind !== "answer") throw new Error("it is no answer");
  return submitted.result;
}

it("is acknowledged once by button, by a person who can see the cluster, and recorded", async () => {
  await world.engine.notices.raise(lag);
  const { at, acknowledge, last } = await shown("db2 lags behind");
  expect(await api.findButton(acknowledge, at)).toMatchObject({ fields: [] });
  await expect(api.press(acknowledge, at, {}, noticed("U9"))).rejects.toMatchObject({ code: "forbidden" });
  await api.press(acknowledge, at, {}, noticed("U3"));
  await inSlack.waitUntil(() => last()?.nextStep === "carol is handling it.");
  expect(last()).toMatchObject({ state: "asking", actions: [] });
  expect(last()?.facts).toContainEqual(["acknowledged", "by carol at 00:00 UTC"]);
  await expect(api.findButton(acknowledge, at)).rejects.toThrow(
    "carol has already acknowledged this: db2 lags behind.",
  );
  await world.engine.notices.resolve(lag.key);
  await inSlack.waitUntil(() => last()?.state === "done");
  await expect(api.press(acknowledge, at, {}, noticed("U2"))).rejects.toMatchObject({ code: "stale_button" });
  const records = (await world.engine.audit.records()).map(({ kind, actor }) => `${kind}: ${actor}`);
  expect(records).toEqual(["acknowledge.denied: null", "notice.acknowledged: carol", "acknowledge.failed: bob"]);
});

it("cannot be acknowledged without the right to see the cluster, by button or command", async () => {
  await world.engine.notices.raise({ ...lag, cluster: "staging" });
  const { at, acknowledge } = await shown("db2 lags behind");
  const [notice] = await world.engine.notices.open();
  await expect(api.press(acknowledge, at, {}, noticed("U3"))).rejects.toMatchObject({ code: "forbidden" });
  const typed = `/notices ack ${notice?.id.slice(0, 8)}`;
  await expect(api.submit(typed, noticed("U3"))).rejects.toMatchObject({ code: "forbidden" });
  await expect(api.submit("/notices list", noticed("U3"))).rejects.toMatchObject({ code: "forbidden" });
  expect((await world.engine.notices.open())[0]).toMatchObject({ acknowledgedBy: null });
});

it("rejects the button of another message", async () => {
  const { runId, at: run } = await asked("/cluster restart prod");
  await world.engine.notices.raise(lag);
  const one = await shown("db2 lags behind");
  await world.engine.notices.raise({ ...lag, key: "other", title: "db1 is gone" });
  const other = await shown("db1 is gone");
  const forged = [
    [one.acknowledge, other.at],
    [one.acknowledge, { ...one.at, channelRef: "slack:C1" }],
    [one.acknowledge, { ...one.at, messageId: "m99" }],
    [one.acknowledge, run],
    [button(cardOf(runId), "Approve"), one.at],
  ] as const;
  for (const [action, at] of forged) {
    await expect(api.press(action, at, {}, slack("U2"))).rejects.toMatchObject({ code: "stale_button" });
    await expect(api.findButton(action, at)).rejects.toMatchObject({ code: "stale_button" });
  }
  expect(await world.engine.notices.open()).toHaveLength(2);
  expect(await world.engine.view(runId)).toMatchObject({ state: "waiting" });
});

it("keeps its state and its help while somebody takes care of an alert, who is named in the list", async () => {
  const next = [{ command: "/inspect all prod", label: "Inspect all" }];
  await world.engine.notices.raise({ ...lag, topic: "watch", severity: "critical", next });
  await answer("/notices ack prod", slack("U2"));
  const [taken] = await world.engine.notices.taken();
  expect(taken && toPlain(noticeCard(taken))).toMatchObject({
    state: "failed",
    nextStep: "bob is handling it: /inspect all prod",
    actions: [{ label: "Inspect all" }],
  });
  expect(await answer("/notices list", console("root"))).toMatchObject({
    verdict: "No unacknowledged notices, 1 being worked on.",
    text: "bob is working on: db2 lags behind (critical, for 0 s)",
  });
  await world.engine.notices.resolve(lag.key);
  expect((await answer("/notices list", console("root"))).verdict).toBe("No unacknowledged notices.");
});

it("is acknowledged together with others, by cluster or by number, without typing an id", async () => {
  for (const [key, cluster, title] of [
    ["a", "prod", "web1 is gone"],
    ["b", "staging", "web2 is gone"],
    ["c", "prod", "web3 is gone"],
    ["d", "staging", "web4 is gone"],
  ] as const)
    await world.engine.notices.raise({ ...lag, key, cluster, title });
  const titles = async () => (await world.engine.notices.open()).map(({ title }) => title);
  const [, second = ""] = await titles();
  expect(await answer("/notices ack 2", slack("U2"))).toMatchObject({ verdict: `Acknowledged: ${second}.` });
  expect(await titles()).not.toContain(second);
  await answer("/notices ack prod", slack("U2"));
  expect((await titles()).every((title) => /web[24]/.test(title))).toBe(true);
  // Carol may not see this cluster, and is not told what there is.
  await expect(answer("/notices ack all", slack("U3"))).rejects.toThrow("There is no such notice to acknowledge.");
  await answer("/notices ack all", slack("U2"));
  expect(await titles()).toEqual([]);
  await expect(answer("/notices ack 9", slack("U2"))).rejects.toMatchObject({ code: "not_open" });
});

it("is listed and acknowledged at the console", async () => {
  await world.engine.notices.raise(lag);
  await world.engine.notices.raise({ ...lag, key: "other", cluster: "staging", title: "web1 is gone" });
  const listed = await answer("/notices list prod", console("root"));
  const number = expect.stringMatching(/^[12]$/) as string;
  expect(listed.table?.card?.rows).toEqual([
    [
      "db2 lags behind",
      "just now",
      "warning",
      "1",
      "It is 40 s behind.",
      number,
      expect.stringMatching(/^[0-9a-f]{8}$/),
    ],
  ]);
  expect(listed.next).toEqual([{ command: "/notices ack prod", label: "Acknowledge" }]);
  const id = listed.table?.card?.rows[0]?.at(-1) ?? "";
  expect(await answer(`/notices ack ${id}`, console("root"))).toMatchObject({
    verdict: "Acknowledged: db2 lags behind.",
  });
  await expect(answer(`/notices ack ${id}`, console("root"))).rejects.toThrow("root has already acknowledged it");
  await expect(answer("/notices ack 00000000", console("root"))).rejects.toMatchObject({ code: "no_such_notice" });
  expect((await answer("/notices list", console("root"))).verdict).toBe("1 unacknowledged notice.");
});

it("of a break-glass approval is its review, by another person with the right to review", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster restart prod");
  await api.press(id("Break-glass approval"), messageRef, { reason: "the site is down" }, slack("U1"));
  await world.engine.finished(runId, never);
  const notice = await shown("Break-glass approval by alice");
  const press = (user: string) => api.press(notice.acknowledge, notice.at, {}, noticed(user));
  await expect(press("U3")).rejects.toMatchObject({ code: "forbidden" });
  await expect(press("U1")).rejects.toMatchObject({ code: "own_review" });
  // Alice may be who uses that account.
  const [open] = await world.engine.notices.open();
  await expect(answer(`/notices ack ${open?.id}`, console("root"))).rejects.toMatchObject({
    code: "needs_second_person",
  });
  expect(await world.engine.reviews.open()).toHaveLength(1);
  await press("U2");
  expect(await world.engine.reviews.open()).toEqual([]);
  expect(await eventOf(world.engine, runId, "glass.acknowledged")).toMatchObject({ actor: "bob" });
  await inSlack.waitUntil(() => notice.last()?.state === "done");
  expect(notice.last()?.facts).toContainEqual(["acknowledged", "by bob at 00:00 UTC"]);
});

it("of a check that found problems goes to no channel for failures, because monitoring reports those", async () => {
  const checked = await api.submit("/inspect all prod", discord("11111111111111111"));
  if (checked.kind !== "run") throw new Error("it started nothing");
  expect(await world.engine.finished(checked.runId, never)).toMatchObject({ result: { ok: false } });
  await world.engine.notices.raise(lag);
  await shown("db2 lags behind");
  expect(inSlack.messages.filter(({ place }) => place === "slack:C2")).toHaveLength(1);
});

it("of a failed run resumes it, under the rights of the person who clicks", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster restart broken");
  await api.press(id("Approve"), messageRef, {}, slack("U2"));
  await world.engine.finished(runId, never);
  const notice = await shown("/cluster restart broken, started by alice, failed");
  const carryOn = button(notice.last(), "Resume");
  await expect(api.press(carryOn, notice.at, {}, noticed("U3"))).rejects.toMatchObject({ code: "forbidden" });
  const again = await api.press(carryOn, notice.at, {}, noticed("U2"));
  const next = again?.kind === "run" ? again.runId : "";
  expect(await world.engine.view(next)).toMatchObject({ resumes: runId, actor: "bob" });
});

it("says on each button of the list which notice it is about", async () => {
  for (const node of ["db1", "db2"]) {
    const next = [{ command: `/runs show ${node}`, label: "Show run" }];
    await world.engine.notices.raise({ ...lag, key: node, title: `${node} lags behind`, next });
  }
  const { next = [] } = await answer("/notices list", slack("U1"));
  const labels = ["Acknowledge all", "Show run: db1 lags behind", "Show run: db2 lags behind"];
  expect(next.map(({ label }) => label).toSorted()).toEqual(labels);
});
