import { beforeEach, expect, it, onTestFinished } from "vitest";
import { openSlackClient } from "#chat/slack/client.ts";
import { createSlackNotifier } from "#chat/slack/notifier.ts";
import { PartialDeliveryError, type Notifier } from "#core/run/notifier.ts";
import { Secret } from "#core/util/secret.ts";
import { TestClock } from "#packages/fake-slack/src/clock.ts";
import { openFakeSlack } from "#packages/fake-slack/src/open.ts";
import type { FakeSlack } from "#packages/fake-slack/src/slack.ts";
import { clusters, timeline } from "#test/harness/chat/sample-pictures.ts";
import { shows } from "./fixture.ts";
import { card, delivery, ended } from "./sample-cards.ts";

let clock: TestClock;
let slack: FakeSlack;
let notifier: Notifier;
let warned: PromiseWithResolvers<string>;

beforeEach(async () => {
  clock = new TestClock();
  // Of this test's own notifier: that of an earlier test may still log a failed upload.
  const own = Promise.withResolvers<string>();
  warned = own;
  slack = await openFakeSlack({ clock });
  const nothing = () => undefined;
  const client = openSlackClient(new Secret(slack.tokens.bot), {
    apiUrl: slack.apiUrl,
    log: { info: nothing, warn: nothing, error: nothing },
    onRateLimit: nothing,
  });
  notifier = createSlackNotifier({
    slack: client,
    app: "A0NONET",
    idOf: nothing,
    onCard: nothing,
    now: () => clock.now(),
    monotonic: () => clock.now(),
    log: { warn: (_context, message) => own.resolve(message) },
  });
  onTestFinished(() => slack.close());
});

const methods = () => slack.calls.map(({ method }) => method);

it("posts a card at once and adds its picture after the upload", async () => {
  const picture = clusters.healthy;
  const posting = notifier.post(card({ picture }), delivery("card:1"));
  await expect(posting).rejects.toMatchObject({ name: "PartialDeliveryError", afterMs: 2000 });
  const [message] = slack.messages("C0OPS");
  await expect(posting).rejects.toMatchObject({ messageId: message?.ts });
  expect(JSON.stringify(message?.blocks)).toContain("Cluster demo at 25 Nov 2026");
  await slack.until(() => methods().includes("files.completeUploadExternal"));
  const id = message?.ts ?? "";
  await untilUploaded(() => notifier.update(id, card({ picture }), delivery("card:1:1")));
  await notifier.update(id, { ...ended, picture }, delivery("card:1:2"));
  expect(methods().filter((method) => method === "files.getUploadURLExternal")).toHaveLength(1);
  const [file] = slack.workspace.files.keys();
  expect(message !== undefined && shows(message, file ?? "none")).toBe(true);
  expect(JSON.stringify(message?.blocks.at(-2))).toContain("Cluster demo at 25 Nov 2026");
  expect(slack.workspace.messages.find(({ files }) => files.length > 0)?.threadTs).toBe(id);
  expect(slack.workspace.problems).toEqual([]);
});

it("keeps the list of stages unfolded, and each stage in its place", async () => {
  const step = { state: "done", sentence: "", startedAt: 1, endedAt: 2, usualMs: null } as const;
  const steps = Array.from({ length: 22 }, (_, at) => ({ ...step, title: `Stage ${at}` }));
  const listIds = () => {
    const plan = slack.messages("C0OPS")[0]?.blocks.find(({ type }) => type === "plan");
    return ((plan?.["tasks"] ?? []) as { task_id: string }[]).map(({ task_id }) => task_id);
  };
  const id = await notifier.post(card({ state: "running", checklist: steps.slice(0, 21) }), delivery("card:1"));
  const before = listIds();
  await notifier.update(id, card({ state: "running", checklist: steps }), delivery("card:2"));
  expect(listIds().slice(0, -1)).toEqual(before.slice(1));
  expect(slack.workspace.problems).toEqual([]);
});

it("sends only text and buttons when Slack refuses a card", async () => {
  const actions = [{ id: "next", label: "Rejoin db1", style: "primary", fields: [] }] as const;
  const full = { ...ended, table: { columns: ["node"], rows: [["db1"]] }, actions };
  slack.workspace.refusedBlocks = ["table"];
  const id = await notifier.post(full, delivery("card:1"));
  expect(await notifier.update(id, { ...full, verdict: "db1 is back" }, delivery("card:2"))).toBe(id);
  const blocks = JSON.stringify(slack.messages("C0OPS").map((message) => message.blocks));
  expect(blocks).toMatch(/db1 is back.*Rejoin db1.*The chat refused the full card/);
});

/** Repeats the update, as the outbox does, until the picture is uploaded. */
async function untilUploaded(update: () => Promise<string>): Promise<string> {
  for (;;) {
    try {
      return await update();
    } catch (error) {
      if (!(error instanceof PartialDeliveryError)) throw error;
      await new Promise(setImmediate);
    }
  }
}

it("gives up a picture that Slack keeps rejecting", async () => {
  const picture = clusters.healthy;
  slack.workspace.unseenPictures = 99;
  await expect(notifier.post(card({ picture }), delivery("card:1"))).rejects.toBeInstanceOf(PartialDeliveryError);
  const id = slack.messages("C0OPS")[0]?.ts ?? "";
  for (let attempt = 1; attempt < 5; attempt += 1) {
    const again = notifier.update(id, { ...ended, picture }, delivery(`card:1:${attempt}`));
    await expect(again).rejects.toMatchObject({ name: "PartialDeliveryError", messageId: id });
    expect(JSON.stringify(slack.messages("C0OPS")[0]?.blocks)).toContain("all is well");
  }
  expect(await notifier.update(id, { ...ended, picture }, delivery("card:1:9"))).toBe(id);
  expect(JSON.stringify(slack.messages("C0OPS")[0]?.blocks)).not.toContain("slack_file");
});

it("shows the description of a picture that cannot be uploaded, and logs why", async () => {
  slack.tokens.scopes = ["chat:write", "channels:history", "groups:history"];
  const picture = clusters.healthy;
  // The card may be posted before or after the upload fails.
  await notifier.post(card({ picture }), delivery("card:1")).catch(() => undefined);
  expect(await warned.promise).toBe("a picture could not be uploaded to Slack; its description is shown instead");
  const id = slack.messages("C0OPS")[0]?.ts ?? "";
  expect(await notifier.update(id, card({ picture }), delivery("card:1:2"))).toBe(id);
});

it("puts the timeline of a run and a long diff into its thread, as files", async () => {
  const id = await notifier.post(card(), delivery("card:1"));
  await notifier.reply({ text: "Timeline", tone: "timeline", mentions: [], drawing: timeline }, id, delivery("line:1"));
  clock.advance(5000);
  await notifier.reply({ text: "+ a\n- b", tone: "diff", mentions: [] }, id, delivery("line:2"));
  const files = [...slack.workspace.files.values()];
  expect(files.map(({ name }) => name)).toEqual(["nonet-line-1-file.png", "nonet-line-2-file.diff"]);
  expect(slack.messages("C0OPS")).toHaveLength(1);
});

it("gives a long table pages, and does without them once Slack has refused that", async () => {
  const table = { columns: ["node"], rows: Array.from({ length: 30 }, (_, at) => [`web${at}`]) };
  const id = await notifier.post(card({ table }), delivery("card:1"));
  const listTypes = () => slack.messages("C0OPS")[0]?.blocks?.map(({ type }) => type);
  expect(listTypes()).toContain("data_table");
  slack.workspace.refusedBlocks = ["plan", "data_table"];
  await notifier.update(id, card({ table }), delivery("card:2"));
  await notifier.update(id, card({ table }), delivery("card:3"));
  expect(listTypes()).toContain("table");
  expect(methods().filter((method) => method === "chat.update")).toHaveLength(3);
});
