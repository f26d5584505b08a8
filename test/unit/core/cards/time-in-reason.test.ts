import { expect, test } from "vitest";
import { testPlan } from "#test/harness/engine.ts";
import { createQuestion } from "#core/cards/run-question.ts";
import { requirementFor } from "#core/run/approval-requirement.ts";
import type { ApprovalView } from "#core/run/approval.ts";
import { plainText } from "#core/util/text.ts";

function readNotes(reason: string): string {
  const asked = { cluster: "demo", requester: "alice", isUnnamed: false, who: ["alice"] };
  const approval = {
    ...asked,
    plan: { ...testPlan("reversible", "demo"), input: { reason } },
    need: requirementFor("reversible", { ...asked, oneTimeCode: false, breakGlass: false }),
    expiresAt: "2027-01-01T12:00:00Z",
    question: null,
    votes: [],
    drift: [],
  } as unknown as ApprovalView;
  return plainText(createQuestion(approval).notes);
}

test.each([
  ["black friday", "friday", "tonight"],
  ["disk failed at 03:12", "at 03:12", "03:12"],
  ["new disk sunday 03:00", "sunday 03:00", '"sunday 03:00"'],
  ["database upgrade tonight", "tonight", "tonight"],
])("above Approve, a plan with the reason “%s” says that it does not wait", (reason, words, time) => {
  expect(readNotes(reason)).toBe(
    `Starts as soon as it is approved: “${words}” was read as the reason, not as a start time. To start later, add a time such as at=${time}.`,
  );
});

test.each([
  ["disk swap for 2h", "for 2h"],
  ["for a week", "for a week"],
  ["until monday", "until monday"],
  ["until monday scraping", "until monday"],
])("a plan with the reason “%s” says that this is not its end", (reason, words) => {
  expect(readNotes(reason)).toBe(
    `“${words}” was read as part of the reason, and sets no end time. Put a duration such as 2h before the reason.`,
  );
});

test.each(["for a disk swap", "for 2 disks", "until it is mended"])("the reason “%s” needs no note", (reason) => {
  expect(readNotes(reason)).toBe("");
});
