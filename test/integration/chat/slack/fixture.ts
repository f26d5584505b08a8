import { expect, onTestFinished } from "vitest";
import { openSlackHarness, type Harness, type HarnessOptions } from "../../../harness/chat/slack-harness.ts";

export { privately, shows, signingSecret, type Harness } from "../../../harness/chat/slack-harness.ts";

/** Opens a harness and closes it after the test. */
export async function openHarness(options: HarnessOptions = {}): Promise<Harness> {
  const harness = await openSlackHarness(options);
  onTestFinished(async () => {
    await harness.close();
    expect(harness.slack.problems).toEqual([]);
    // Tokens, response URLs and typed text must not be logged.
    expect(harness.logged.join("\n")).not.toMatch(/xoxb-|xapp-|\/response\/|cluster restart/);
  });
  return harness;
}
