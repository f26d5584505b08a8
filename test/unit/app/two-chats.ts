import { afterEach, beforeEach, expect } from "vitest";
import { z } from "zod";
import noticesAck from "#commands/notices-ack.ts";
import noticesList from "#commands/notices-list.ts";
import reviewsAck from "#commands/reviews-ack.ts";
import runsCancel from "#commands/runs-cancel.ts";
import runsList from "#commands/runs-list.ts";
import runsRetry from "#commands/runs-retry.ts";
import runsResume from "#commands/runs-resume.ts";
import runsShow from "#commands/runs-show.ts";
import { createApprovalPolicy, openAuthorizer } from "#auth/authorize.ts";
import { AccessConfig } from "#auth/access-config.ts";
import { createBotApi } from "#app/bot-api.ts";
import { release } from "#test/harness/fixtures/release.ts";
import type { Caller } from "#core/command/caller.ts";
import type { PlainCard } from "#core/cards/card.ts";
import { ClusterName } from "#core/cluster/cluster.ts";
import { command } from "#core/command/command.ts";
import type { BotApi, MessageRef } from "#core/command/bot-api.ts";
import { OpsError } from "#core/util/errors.ts";
import { playbook } from "#core/run/playbook.ts";
import { slack } from "#test/harness/bot/people.ts";
import { freshDir, routeTopics, openTestEngine, testPlan, type TestEngine } from "#test/harness/engine.ts";
import { FakeNotifier } from "#test/harness/bot/fake-notifier.ts";

const long = Array.from({ length: 40 }, (_, at) => `/etc/file${at}`);
const input = z.object({ name: ClusterName, size: z.coerce.number().int().max(9).optional() });
const restart = playbook({
  name: "restart",
  version: 1,
  input,
  risk: "outage",
  cluster: ({ name }) => name,
  plan: async (_context, { name }) => ({
    ...testPlan("outage", name),
    playbook: "restart",
    ...(name === "long"
      ? {
          changes: long.map((key) => ({
            node: "web1",
            operation: "file",
            key,
            changes: [{ field: "content", have: null, want: "x" }],
          })),
          deletes: [{ node: "web9", label: "long-web9", id: 9, monthlyUsd: 5 }],
        }
      : {}),
    ...(name === "varied" && {
      changes: long.map((key) => ({
        node: "web1",
        operation: "site",
        key,
        changes: [{ field: "served", have: "yes", want: "no" }],
      })),
    }),
  }),
  run: async (_run, { name }) => {
    if (name === "broken") throw new OpsError({ code: "broken", message: "The disk is full." });
    return { ok: true, verdict: "restarted" };
  },
});
const wipe = playbook({
  ...restart,
  name: "wipe",
  risk: "dataloss",
  plan: async (_context, { name }) => ({ ...testPlan("dataloss", name), playbook: "wipe" }),
});
/** Looks, and offers something that only an operator may do. */
const inspect = playbook({
  name: "inspect all",
  version: 1,
  input: z.object({ name: ClusterName }),
  risk: "read",
  cluster: ({ name }) => name,
  run: async (_run, { name }) => ({
    ok: false,
    verdict: "degraded: db2 is open",
    diff: ["+ db2 IPv4: -A INPUT -j ACCEPT"],
    next: [{ command: `/cluster restart ${name}`, label: "Restart all" }],
  }),
});
const commands = [
  runsShow,
  runsCancel,
  runsResume,
  runsRetry,
  runsList,
  reviewsAck,
  noticesList,
  noticesAck,
  command({ name: "cluster restart", summary: "Restart all", access: "operator", playbook: restart }),
  command({ name: "inspect all", summary: "Look at all", access: "viewer", playbook: inspect }),
  command({ name: "cluster wipe", summary: "Wipe all", access: "admin", playbook: wipe }),
];
const accessConfig = AccessConfig.parse({
  people: [
    { name: "alice", roles: ["admin"], slack: "U1", discord: "11111111111111111" },
    { name: "bob", roles: ["admin"], slack: "U2", discord: "22222222222222222" },
    { name: "carol", roles: ["viewer on prod"], slack: "U3" },
  ],
  channels: [
    { name: "ops", slack: "C1", discord: "33333333333333333" },
    { name: "staging", slack: "C2" },
  ],
  breakGlass: true,
});
export const discord = (id: string): Caller => ({ via: "discord", id, channel: "33333333333333333" });

export let inSlack: FakeNotifier;
export let inDiscord: FakeNotifier;
export let world: TestEngine;
export let api: BotApi;

/** A bot API over a real engine, seen from two chats; made anew for each test of the file that says so. */
export function withTwoChats(): void {
  beforeEach(async () => {
    inSlack = Object.assign(new FakeNotifier(), { kind: "slack" });
    inDiscord = Object.assign(new FakeNotifier(), { kind: "discord" });
    const authorizer = openAuthorizer({ current: () => accessConfig, owner: "root", commands });
    world = await openTestEngine([restart, wipe, inspect] as unknown as Parameters<typeof openTestEngine>[0], {
      location: { stateDir: freshDir(), databaseUrl: null },
      notifiers: [inSlack, inDiscord],
      clusters: ["prod", "staging", "long", "varied", "broken"],
      rules: createApprovalPolicy(authorizer, () => accessConfig),
      routesFor: routeTopics({ failed: ["slack:C2"], glass: ["slack:C2"] }),
    });
    const { engine, services } = world;
    api = createBotApi({ commands, release, services, engine, authorizer });
  });
  afterEach(() => world.close());
}

/** A run whose question can be answered in Slack. */
export async function asked(text: string) {
  const submitted = await api.submit(text, slack("U1"));
  if (submitted.kind !== "run") throw new Error("it started nothing");
  await inSlack.waitUntil(() => cardOf(submitted.runId)?.question != null);
  // The id of the message is stored once its delivery is.
  await inDiscord.waitUntil(() =>
    inDiscord.messages.some(({ runId, cards }) => runId === submitted.runId && cards.at(-1)?.question != null),
  );
  const message = inSlack.messages.find(({ runId }) => runId === submitted.runId);
  const messageRef: MessageRef = { channelRef: "slack:C1", messageId: message?.id ?? "" };
  await expect
    .poll(() => world.engine.placements.messageOf(submitted.runId, messageRef.channelRef))
    .toBe(messageRef.messageId);
  return { runId: submitted.runId, at: messageRef, id: (label: string) => button(cardOf(submitted.runId), label) };
}

export const cardOf = (runId: string): PlainCard | undefined =>
  inSlack.messages.find((message) => message.runId === runId)?.cards.at(-1);

export function button(card: PlainCard | undefined, label: string): string {
  const found = card?.actions.find((action) => action.label === label);
  if (found === undefined) throw new Error(`there is no button ${label}: ${JSON.stringify(card?.actions)}`);
  return found.id;
}
