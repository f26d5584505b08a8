import { expect, it } from "vitest";
import { formatActionId } from "#core/command/action.ts";
import { slack } from "#test/harness/bot/people.ts";
import { never } from "#test/harness/engine.ts";
import { asked, button, cardOf, api, discord, inDiscord, inSlack, world, withTwoChats } from "./two-chats.ts";
import { toPlain } from "#core/util/text.ts";

withTwoChats();

it("counts one click on Approve, of a person with the right to approve", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster restart prod");
  await expect(api.press(id("Approve"), messageRef, {}, slack("U1"))).rejects.toMatchObject({
    code: "needs_second_person",
  });
  await expect(api.press(id("Approve"), messageRef, {}, slack("U3"))).rejects.toMatchObject({ code: "forbidden" });
  await expect(api.press(id("Approve"), messageRef, {}, slack("U9"))).rejects.toMatchObject({ code: "forbidden" });
  const approve = id("Approve");
  await api.press(approve, messageRef, {}, slack("U2"));
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done", approval: { by: "bob" } });
  await expect(api.press(approve, messageRef, {}, slack("U2"))).rejects.toThrow("This was already approved by bob.");
});

it("shows a run in both chats of a channel, where a person's two accounts count as one", async () => {
  const { runId } = await asked("/cluster restart prod");
  const message = inDiscord.messages[0];
  const at = { channelRef: message?.place ?? "", messageId: message?.id ?? "" };
  expect(at.channelRef).toBe("discord:33333333333333333");
  const approve = button(message?.cards.at(-1), "Approve");
  await expect(api.press(approve, at, {}, discord("11111111111111111"))).rejects.toMatchObject({
    code: "needs_second_person",
  });
  await api.press(approve, at, {}, discord("22222222222222222"));
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done", approval: { by: "bob" } });
  await inSlack.waitUntil(() => cardOf(runId)?.endedAt != null);
  expect(cardOf(runId)?.actions.map(({ label }) => label)).toEqual(["Show details"]);
});

it("rejects buttons that are forged, under another message, or outdated", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster restart prod");
  const other = await asked("/cluster restart staging");
  const forged = [
    [id("Approve"), { ...messageRef, messageId: "m99" }],
    [id("Approve"), { ...messageRef, channelRef: "slack:C2" }],
    [id("Approve"), other.at],
    ["approve:anything", messageRef],
    [formatActionId({ action: "approve", target: runId, hash: "0123456789abcdef" }), messageRef],
    [formatActionId({ action: "cancel", target: runId, hash: "" }), messageRef],
    [formatActionId({ action: "approve", target: "00000000-0000-0000-0000-000000000000", hash: "" }), messageRef],
  ] as const;
  for (const [action, where] of forged) {
    await expect(api.press(action, where, {}, slack("U2"))).rejects.toMatchObject({ code: "stale_button" });
    await expect(api.findButton(action, where)).rejects.toMatchObject({ code: "stale_button" });
  }
  expect(await world.engine.view(runId)).toMatchObject({ state: "waiting" });
});

it("needs the cluster's name to approve data loss", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster wipe prod");
  expect(await api.findButton(id("Approve"), messageRef)).toMatchObject({
    fields: [
      { name: "typed", required: false },
      { name: "code", required: false },
    ],
  });
  await expect(api.press(id("Approve"), messageRef, { typed: "prud" }, slack("U1"))).rejects.toMatchObject({
    code: "needs_typed_name",
  });
  await api.press(id("Approve"), messageRef, { typed: "prod", code: "" }, slack("U1"));
  await inSlack.waitUntil(() => cardOf(runId)?.question?.text.includes("1 of 2") === true);
  await api.press(id("Approve"), messageRef, {}, slack("U2"));
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done" });
});

it("takes nothing from a form but its fields", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster restart prod");
  const forged = { actor: "bob", via: "console", verdict: "approved", reason: "" };
  await expect(api.press(id("Approve"), messageRef, forged, slack("U1"))).rejects.toMatchObject({
    code: "needs_second_person",
  });
  await api.press(id("Reject"), messageRef, forged, slack("U1"));
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "rejected", approval: { by: "alice" } });
});

it("needs a reason for a break-glass approval", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster restart prod");
  await expect(api.press(id("Break-glass approval"), messageRef, {}, slack("U1"))).rejects.toMatchObject({
    code: "needs_reason",
  });
  await api.press(id("Break-glass approval"), messageRef, { reason: "the site is down" }, slack("U1"));
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done", glass: { actor: "alice" } });
});

it("takes one click for a plan with a long diff, which is also a file; what deletes has a red button", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster restart long");
  const card = cardOf(runId);
  expect(card?.question?.changes[0]).toBe("Delete web9, with all disks");
  expect(card?.question?.changes.at(-1)).toBe("web1: update 40 files");
  expect([...(card?.diff.slice(0, 2) ?? []), card?.diff.at(-1)]).toEqual([
    "  # web1: /etc/file0",
    "+ x",
    "  … 56 more lines",
  ]);
  expect(card?.actions.slice(0, 3).map(({ label, style }) => `${label}: ${style}`)).toEqual([
    "Approve: danger",
    "Reject: plain",
    "Show full plan: plain",
  ]);
  await inSlack.waitUntil(() => inSlack.messages[0]?.lines.some((line) => line.includes("/etc/file39")) === true);
  await api.press(id("Approve"), messageRef, {}, slack("U2"));
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done" });
});

it("shows the rest of a plan that does more than a card can say, before it can be approved", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster restart varied");
  expect(cardOf(runId)?.question?.changes.at(-1)).toBe("… and 26 more");
  expect(cardOf(runId)?.nextStep).toBe("Open the full plan before you approve: this card shows 15 of its 41 changes.");
  await expect(api.press(id("Show full plan"), messageRef, {}, slack("U3"))).rejects.toMatchObject({
    code: "forbidden",
  });
  const plan = { kind: "answer", shared: false, card: { diff: { length: 41 } } };
  expect(await api.press(id("Show full plan"), messageRef, {}, slack("U1"))).toMatchObject(plan);
  // Whoever presses Approve first gets the plan, too, and approves nothing unread.
  expect(await api.press(id("Approve"), messageRef, {}, slack("U2"))).toMatchObject(plan);
  expect(await world.engine.view(runId)).toMatchObject({ state: "waiting", approval: { votes: [] } });
  await api.press(id("Approve"), messageRef, {}, slack("U2"));
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done" });
});

it("rejects a plan and resumes a failed run by button", async () => {
  const refused = await asked("/cluster restart prod");
  await api.press(refused.id("Reject"), refused.at, {}, slack("U1"));
  expect(await world.engine.finished(refused.runId, never)).toMatchObject({ state: "rejected" });
  const { runId, at: messageRef, id } = await asked("/cluster restart broken");
  await api.press(id("Approve"), messageRef, {}, slack("U2"));
  await inSlack.waitUntil(() => cardOf(runId)?.endedAt != null);
  await expect(api.press(id("Resume"), messageRef, {}, slack("U3"))).rejects.toMatchObject({ code: "forbidden" });
  const again = await api.press(id("Resume"), messageRef, {}, slack("U2"));
  expect(again).toMatchObject({ kind: "run" });
  const next = again?.kind === "run" ? again.runId : "";
  await inSlack.waitUntil(() => cardOf(next)?.question != null);
  expect(await world.engine.view(next)).toMatchObject({ resumes: runId, actor: "bob" });
});

it("counts a hundred clicks of two people as one decision", async () => {
  const { runId, at: messageRef, id } = await asked("/cluster restart prod");
  const approve = id("Approve");
  const clicks = await Promise.allSettled(
    Array.from({ length: 100 }, (_, click) => api.press(approve, messageRef, {}, slack(click % 2 === 0 ? "U2" : "U1"))),
  );
  expect(clicks.filter(({ status }) => status === "fulfilled")).toHaveLength(1);
  expect(await world.engine.finished(runId, never)).toMatchObject({ state: "done", approval: { by: "bob" } });
});

it("suggests a command, which runs under the rights of the person who clicks", async () => {
  const submitted = await api.submit("/inspect all prod", slack("U3"));
  const runId = submitted.kind === "run" ? submitted.runId : "";
  await inSlack.waitUntil(() => cardOf(runId)?.endedAt != null);
  const messageId = inSlack.messages.find((message) => message.runId === runId)?.id ?? "";
  const at = { channelRef: "slack:C1", messageId };
  await expect.poll(() => world.engine.placements.messageOf(runId, at.channelRef)).toBe(messageId);
  expect(cardOf(runId)?.diff).toEqual(["+ db2 IPv4: -A INPUT -j ACCEPT"]);
  const offered = button(cardOf(runId), "Restart all");
  expect(offered).not.toContain("restart");
  await expect(api.press(offered, at, {}, slack("U3"))).rejects.toMatchObject({ code: "forbidden" });
  const forged = formatActionId({ action: "next", target: runId, hash: "1" });
  await expect(api.press(forged, at, {}, slack("U2"))).rejects.toMatchObject({ code: "stale_button" });
  const taken = await api.press(offered, at, {}, slack("U2"));
  const started = taken?.kind === "run" ? taken.runId : "";
  await inSlack.waitUntil(() => cardOf(started)?.question != null);
  expect(await world.engine.view(started)).toMatchObject({ playbook: "restart", cluster: "prod", actor: "bob" });
});

it("asks which cluster is meant, with a button for each that the caller can use it on", async () => {
  const submitted = await api.submit("/cluster restart size=3", slack("U1"));
  if (submitted.kind !== "answer") throw new Error("it started without a cluster");
  expect(toPlain(submitted)).toMatchObject({
    shared: false,
    result: { ok: false, verdict: "Which cluster: broken, long, prod, staging, or varied?" },
    card: { state: "asking", nextStep: expect.stringContaining(", /cluster restart prod 3, ") },
  });
  const prod = button(toPlain(submitted.card), "prod");
  const anywhere = { channelRef: "slack:C1", messageId: "an answer" };
  expect(await api.findButton(prod, anywhere)).toMatchObject({ id: prod, fields: [] });
  await expect(api.press(prod, anywhere, {}, slack("U3"))).rejects.toMatchObject({ code: "forbidden" });
  const pressed = await api.press(prod, anywhere, {}, slack("U2"));
  if (pressed?.kind !== "run") throw new Error("the button started nothing");
  expect(await world.engine.view(pressed.runId)).toMatchObject({ cluster: "prod", input: { size: 3 }, actor: "bob" });
});

it("takes the only cluster that the caller can use a command on", async () => {
  const submitted = await api.submit("/inspect all", slack("U3", null));
  if (submitted.kind !== "run") throw new Error("it asked");
  expect(await world.engine.finished(submitted.runId, never)).toMatchObject({ cluster: "prod", actor: "carol" });
});

it("asks again for what nobody has answered in time", async () => {
  const { runId, at } = await asked("/cluster restart prod");
  world.clock.pass(15 * 60_000);
  await world.engine.finished(runId, never);
  await inSlack.waitUntil(() => cardOf(runId)?.actions[0]?.label === "Ask again");
  const again = await api.press(button(cardOf(runId), "Ask again"), at, {}, slack("U2"));
  expect(again).toEqual({ kind: "run", runId: expect.not.stringContaining(runId) as string });
});
