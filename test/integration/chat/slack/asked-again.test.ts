import { expect, it } from "vitest";
import { openSlackForTest, privately, shows } from "./fixture.ts";

it("tells whoever asks for the same who asked before, what it waits for, and where its card is", async () => {
  const { slack, card } = await openSlackForTest();
  await slack.as("U0ALICE").in("C0OPS").types("/cluster restart prod");
  const asking = await card("Approver");
  await slack.as("U0BOB").in("C0OPS").types("/cluster restart prod");
  const answer = await privately(slack, "U0BOB");
  expect(answer).toContain("/cluster restart prod");
  expect(answer).toContain("alice requested this just now. It is waiting for your approval until");
  expect(answer).toContain(`/archives/C0OPS/p${asking.ts.replace(".", "")}`);
  await slack.as("U0ALICE").in("C0OPS").types("/cluster restart prod");
  expect(await privately(slack, "U0ALICE")).toContain("You requested this just now. Needs approval from bob");
  expect(slack.messages("C0OPS").filter((each) => shows(each, "Approve"))).toHaveLength(1);
});

it("posts a card again that somebody has deleted, when anybody asks for it", async () => {
  const { slack, card } = await openSlackForTest();
  await slack.as("U0ALICE").in("C0OPS").types("/cluster restart prod");
  const deleted = await card("Approver");
  const [, runId = ""] = /([0-9a-f]{8})-[0-9a-f]{4}-/.exec(JSON.stringify(deleted.blocks)) ?? [];
  slack.workspace.remove(deleted);
  await slack.as("U0CAROL").in("C0OPS").types(`/runs show ${runId}`);
  const posted = await card("Approver");
  expect(posted.ts).not.toBe(deleted.ts);
  expect(await privately(slack, "U0CAROL")).toContain(`/archives/C0OPS/p${posted.ts.replace(".", "")}`);
  await slack.as("U0BOB").in("C0OPS").clicks(posted, "Approve");
  expect((await card("restarted")).ts).toBe(posted.ts);
});

it("shows the card in another channel, too, and says there how the run stands", async () => {
  const { slack, card } = await openSlackForTest();
  await slack.as("U0ALICE").in("C0OPS").types("/cluster restart prod");
  await card("Approver");
  await slack.as("U0BOB").in("C0PRIVATE").types("/cluster restart prod");
  const { ts } = await card("Approver", "C0PRIVATE");
  expect(await privately(slack, "U0BOB")).toContain(`/archives/C0PRIVATE/p${ts.replace(".", "")}`);
});
