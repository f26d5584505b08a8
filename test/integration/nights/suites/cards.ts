import { expect, test } from "vitest";
import { allowScaling, awaitAnnouncement, awaitOwnRun, openStage, order } from "../harness.ts";
import { alice, carol, type Stage } from "../stage.ts";

const findMessage = ({ chat }: Stage, title: string) =>
  chat.messages.findLast(({ cards }) => cards[0]?.title.includes(title));
const findCard = (stage: Stage, title: string) => findMessage(stage, title)?.cards.at(-1);

test("the plan of a permit lists as changes only what Nonet may then do", async () => {
  const stage = await openStage();
  const { approval } = await stage.view(findMessage(stage, "/nights allow")?.runId ?? "");
  expect(approval?.plan?.summary).toContain("never fails over, cuts power, deletes");
  expect(approval?.plan?.changes[0]?.changes.map(({ field, have }) => `${field} ${have}`)).toEqual([
    "acts alone never",
    "calls after 15 minutes",
    "boots nothing",
    "starts no runs",
  ]);
});

test("an announcement asks for nothing, and says why it is withdrawn", async () => {
  const stage = await openStage();
  await awaitAnnouncement(stage, "web1");
  expect(findCard(stage, "will boot web1")?.nextStep).toBe(
    "Still wrong: web1 is offline at Linode. Acknowledging does not stop the run.",
  );
  await order(stage, "/nights skip demo", carol);
  await stage.visit();
  expect(findCard(stage, "will boot web1")).toMatchObject({
    verdict: "Withdrawn, because carol said “Not tonight”.",
    actions: [],
  });
});

test("an own run has a card where it was announced, which mentions no person, and the report has its price", async () => {
  const stage = await openStage(allowScaling(3));
  stage.world.load.pressure = 140;
  await awaitOwnRun(stage);
  expect(JSON.stringify(findCard(stage, "will add web3")?.facts)).toContain("none of them has a fault");
  expect(findCard(stage, "will add web3")?.verdict).toBe("Started; the run has a card of its own.");
  expect(findCard(stage, "/nights grow")).toMatchObject({
    state: "done",
    verdict: expect.stringContaining("added web3"),
  });
  expect(findMessage(stage, "/nights grow")?.mentions.filter((name) => name !== "nonet")).toEqual([]);
  await stage.jumpTo("07:00");
  await stage.pass(1);
  expect(findCard(stage, "overnight report")?.facts).toContainEqual([
    "done",
    expect.stringContaining("The price of web3 is $5.00 a month."),
  ]);
});

test("the card of an own run cancels it, and names the command that finishes it", async () => {
  const stage = await openStage();
  stage.world.cutPower("web1");
  await stage.pass(20, 120, () => stage.ownRuns.length > 0);
  const cancel = findCard(stage, "/nights rejoin")?.actions.find(({ label }) => label === "Cancel");
  const messageRef = { channelRef: "slack:C1", messageId: findMessage(stage, "/nights rejoin")?.id ?? "" };
  await stage.bot.api.press(cancel?.id ?? "", messageRef, {}, alice);
  await stage.pass(3);
  expect(await stage.view()).toMatchObject({ state: "cancelled" });
  expect(findCard(stage, "/nights rejoin")).toMatchObject({
    nextStep: "Next step for whoever is on call: To continue, run /node rejoin demo web1.",
    actions: [{ label: "Show details" }],
  });
  expect([stage.notices.flatMap(({ actions }) => actions), stage.listRings()]).toEqual([[], []]);
  await order(stage, "/node rejoin demo web1");
});
