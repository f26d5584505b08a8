import { randomUUID } from "node:crypto";
import { expect, it } from "vitest";
import { botScopes } from "#chat/slack/doctor.ts";
import { formatActionId } from "#core/command/action.ts";
import { Refusal } from "#packages/fake-slack/src/refusal.ts";
import type { Shape } from "#packages/fake-slack/src/shape.ts";
import { openSlackForTest, privately, shows, type SlackHarness } from "./fixture.ts";

/** A card with a question, and the payload of a click on its button. */
async function pressed(harness: SlackHarness, user = "U0ALICE") {
  const { slack, card } = harness;
  await slack.as("U0ALICE").in("C0OPS").types("/cluster restart prod");
  const asking = await card("Approver");
  const { delivery } = await slack.as(user).in("C0OPS").clicks(asking, "Approve");
  if (delivery === null) throw new Error("nothing was sent");
  // The response URL belongs to the person who clicked; forged payloads come without.
  const { response_url: _, ...payload } = structuredClone(delivery.payload);
  return { asking, payload: payload as Payload };
}

type Payload = Shape & {
  user: Shape;
  team: Shape;
  container: Shape;
  actions: Shape[];
};

const unanswered = async ({ world }: SlackHarness) => {
  const [run] = (await world.engine.latest(null)).runs;
  return run?.state;
};

it.each([
  ["U0GUEST", "Guests cannot use Nonet."],
  ["U0ROBOT", "Bots cannot use Nonet."],
  ["U0GONE", "deactivated"],
])("rejects %s, whatever the configuration allows: %s", async (user, words) => {
  const { slack, world } = await openSlackForTest();
  await slack.as(user).in("C0OPS").types("/cluster restart prod");
  expect(await privately(slack, user)).toContain(words);
  expect((await world.engine.latest(null)).runs).toEqual([]);
  const data = { by: `slack:${user}`, channel: "C0OPS", code: "forbidden", reason: expect.stringContaining(words) };
  expect(await world.engine.audit.records()).toMatchObject([{ kind: "call.denied", data }]);
});

it("rejects requests from other workspaces and apps", async () => {
  const harness = await openSlackForTest();
  const { slack, world, logged } = harness;
  await slack.as("U0STRANGER").in("C0SHARED").types("/cluster restart prod");
  const command = slack.deliveries.at(-1)?.payload ?? {};
  await slack.deliver("slash_commands", { ...command, team_id: "T0ACME", api_app_id: "A0OTHER", trigger_id: "1.1" });
  await slack.deliver("slash_commands", { ...command, team_id: "T0ACME", trigger_id: "1.2" });
  expect(await privately(slack, "U0STRANGER")).toContain("Only members of this workspace");
  expect((await world.engine.latest(null)).runs).toEqual([]);
  expect(logged.filter((line) => line.includes("of another workspace or app"))).toHaveLength(2);
});

it("allows no changes from channels shared with other organisations", async () => {
  const { slack, world } = await openSlackForTest();
  await slack.as("U0ALICE").in("C0SHARED").types("/cluster restart prod");
  await slack.until(() => slack.ephemeral("U0ALICE").length > 0);
  expect((await world.engine.latest(null)).runs).toEqual([]);
});

it("shows nothing of a run in a channel that was shared with another organisation", async () => {
  const shared: string[] = [];
  const { slack, api, world } = await openSlackForTest({ options: { onShared: (channel) => shared.push(channel) } });
  const submitted = await api.submit("/cluster restart prod", { via: "slack", id: "U0ALICE", channel: "C0OPS" });
  if (submitted.kind !== "run") throw new Error("it started nothing");
  await world.engine.placements.show(submitted.runId, "slack:C0SHARED");
  await slack.until(() => slack.messages("C0SHARED").some((message) => shows(message, "An answer is needed")));
  await api.cancel(submitted.runId, { via: "slack", id: "U0ALICE", channel: "C0OPS" });
  await expect.poll(() => world.engine.outbox.age()).toBe(0);
  expect(JSON.stringify(slack.messages("C0SHARED"))).not.toMatch(/restart|prod|alice/);
  expect(new Set(shared)).toEqual(new Set(["slack:C0SHARED"]));
});

it("explains that it cannot see a private channel, and works there once it is invited", async () => {
  const { slack, card } = await openSlackForTest();
  const members = slack.workspace.channels.get("C0PRIVATE")?.members;
  members?.delete("U0NONET");
  const alice = slack.as("U0ALICE").in("C0PRIVATE");
  await alice.types("/cluster restart prod");
  expect(await privately(slack, "U0ALICE")).toContain(
    "Nonet cannot see this private channel. Nothing was done. Invite it with /invite @nonet, then try again.",
  );
  members?.add("U0NONET");
  await alice.types("/cluster restart prod");
  await card("Approver", "C0PRIVATE");
});

it("explains that it does not work in group messages", async () => {
  const { slack } = await openSlackForTest({ slack: { scopes: botScopes } });
  await slack.as("U0ALICE").in("C0GROUP").types("/runs list");
  expect(await privately(slack, "U0ALICE")).toContain("Nonet does not work in group messages");
});

it("notices within a minute that a person became a guest", async () => {
  let now = Date.now();
  const { slack, adapter } = await openSlackForTest({ options: { monotonic: () => now } });
  await slack.as("U0ALICE").in("C0OPS").types("/runs list");
  await privately(slack, "U0ALICE");
  expect(await adapter.isMember("U0ALICE")).toBe(true);
  slack.as("U0ALICE").user.kind = "guest";
  now += 60_000;
  await slack.as("U0ALICE").in("C0OPS").types("/runs list");
  expect(await privately(slack, "U0ALICE", 2)).toContain("Guests");
  expect(await adapter.isMember("U0ALICE")).toBe(false);
});

it("does nothing while Slack does not confirm the account", async () => {
  const { slack, world } = await openSlackForTest();
  slack.faults.fail(1, 503, ["users.info"]);
  await slack.as("U0ALICE").in("C0OPS").types("/cluster restart prod");
  expect(await privately(slack, "U0ALICE")).toContain("Nonet could not check your account with Slack");
  expect((await world.engine.latest(null)).runs).toEqual([]);
});

it("rejects forged buttons, and real ones under another message, channel or run", async () => {
  const harness = await openSlackForTest();
  const { slack } = harness;
  const { payload, asking } = await pressed(harness);
  const other = slack.workspace.post({ channel: "C0OPS", user: "U0NONET", botId: "B0NONET", text: "another card" });
  const fresh = (parts: Shape, at: string): Shape => ({
    ...payload,
    trigger_id: randomUUID(),
    user: { ...payload.user, id: "U0BOB" },
    actions: [{ ...payload.actions[0], action_ts: at }],
    ...parts,
  });
  const stamp = Date.now() / 1000;
  const run = (await harness.world.engine.latest(null)).runs[0]?.id ?? "";
  const forged = [
    fresh({ container: { ...payload.container, message_ts: other.ts } }, `${stamp}1`),
    fresh({ container: { ...payload.container, channel_id: "C0PRIVATE" } }, `${stamp}2`),
    fresh({ actions: [{ action_id: "nonsense", action_ts: `${stamp}3` }] }, ""),
    fresh(
      {
        actions: [
          { action_id: formatActionId({ action: "approve", target: run, hash: "0123" }), action_ts: `${stamp}4` },
        ],
      },
      "",
    ),
  ];
  for (const [count, each] of forged.entries()) {
    await slack.deliver("interactive", each);
    expect(await privately(slack, "U0BOB", count + 1)).toMatch(/does not belong|was not created by Nonet|has changed/);
  }
  expect(await unanswered(harness)).toBe("waiting");
  await slack.as("U0BOB").in("C0OPS").clicks(asking, "Approve");
  await harness.card("restarted");
});

it("ignores clicks older than ten minutes", async () => {
  const harness = await openSlackForTest();
  const { payload } = await pressed(harness);
  const late = { ...payload.actions[0], action_ts: String(Date.now() / 1000 - 601) };
  const forged = { ...payload, trigger_id: randomUUID(), user: { id: "U0BOB" }, actions: [late] };
  await harness.slack.deliver("interactive", forged);
  expect(await privately(harness.slack, "U0BOB")).toContain("ten minutes late");
  expect(await unanswered(harness)).toBe("waiting");
});

it("handles a request once that Slack sends twice", async () => {
  const submitted: string[] = [];
  const { slack, card } = await openSlackForTest({
    wrapApi: (api) => ({
      ...api,
      submit: (text, caller) => {
        submitted.push(text);
        return api.submit(text, caller);
      },
    }),
  });
  slack.sockets.duplicates = 1;
  const { delivery } = await slack.as("U0ALICE").in("C0OPS").types("/cluster restart prod");
  if (delivery === null || slack.sockets.deliveries[0] === undefined) throw new Error("nothing was sent");
  slack.sockets.resend(slack.sockets.deliveries[0]);
  await slack.deliver("slash_commands", delivery.payload);
  await card("Approver");
  expect(submitted).toEqual(["/cluster restart prod"]);
});

it("makes one decision from a hundred clicks of several people", async () => {
  const harness = await openSlackForTest();
  const { slack, card, world } = harness;
  const { asking } = await pressed(harness);
  const clicks = Array.from({ length: 100 }, (_, click) =>
    slack
      .as(click % 2 === 0 ? "U0BOB" : "U0CAROL")
      .in("C0OPS")
      .clicks(asking, "Approve"),
  );
  const outcomes = await Promise.all(clicks);
  expect(outcomes.filter(({ trouble }) => trouble !== null)).toEqual([]);
  await card("restarted");
  const [run] = (await world.engine.latest(null)).runs;
  expect(run).toMatchObject({ state: "done", approval: { by: "bob" } });
  expect(slack.messages("C0OPS").filter((message) => shows(message, "restart"))).toHaveLength(1);
});

it("reports a form that Slack did not open in time", async () => {
  const { slack } = await openSlackForTest();
  slack.links.exchange = () => {
    throw new Refusal("expired_trigger_id");
  };
  await slack.as("U0ALICE").in("C0OPS").types("/cluster scale");
  expect(await privately(slack, "U0ALICE")).toContain("the request had expired");
});
