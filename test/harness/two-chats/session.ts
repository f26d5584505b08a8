import { ids } from "#packages/fake-discord/src/sample.ts";
import type { FakeMessage } from "#packages/fake-slack/src/workspace.ts";
import type { Camera } from "../chat/screenshots.ts";
import type { DatabaseState } from "#cluster/database/ops/facts/database.ts";
import type { TwoChatsHarness } from "./harness.ts";
import type { Team } from "./people.ts";

type Screenshots = Pick<Camera, "slack" | "discord" | "screen">;
const skip = () => Promise.resolve();
const noScreenshots: Screenshots = { slack: skip, discord: skip, screen: skip };

/** What never comes fails here, with what the chats have instead. */
async function waitForChat(team: Team, chat: "slack" | "discord", isThere: () => boolean): Promise<void> {
  const late = new Error("The chat does not show it.");
  // Without faults of its own, the team has the machines of the lab.
  const patienceMs = "faults" in team ? 90_000 : 1_100_000;
  const { promise, reject } = Promise.withResolvers<void>();
  const timer = setTimeout(() => {
    const card = chat === "slack" ? team.slackCard("")?.blocks : team.discordCard("")?.wire.components;
    const missed = team.discord.interactions.filter((one) => one.late || one.unanswered).length;
    reject(Object.assign(late, { cause: JSON.stringify({ problems: team[chat].problems, missed, card }) }));
  }, patienceMs);
  await Promise.race([team[chat].until(isThere), promise]).finally(() => clearTimeout(timer));
}

/** Waits until the cards in both chats show a text. */
async function waitForBoth(harness: Team, screenshots: Screenshots, name: string, text: string): Promise<void> {
  await waitForChat(harness, "slack", () => harness.slackCard(text) !== undefined);
  await waitForChat(harness, "discord", () => harness.discordCard(text) !== undefined);
  await screenshots.slack(name, harness.slackCard(text), text);
  await screenshots.discord(name, harness.discordCard(text), text);
}

/** alice requests a cluster in Slack, and bob approves it in Discord. `verdict` is the expected result. */
export async function buildIt(
  harness: Team,
  screenshots: Screenshots = noScreenshots,
  verdict = "runs on 9 nodes",
): Promise<void> {
  const { slack, discord } = harness;
  await slack.as("U0ALICE").in("C0OPS").types("/cluster build");
  await waitForBoth(harness, screenshots, "asked", "Approve");
  const card = harness.discordCard("Approve");
  if (card === undefined) throw new Error("nothing is asked in Discord");
  discord.as(ids.bob).in(ids.ops).clicks(card, "Approve");
  if (screenshots !== noScreenshots) await waitForBoth(harness, screenshots, "running", "Cancel");
  await waitForBoth(harness, screenshots, "done", verdict);
}

/** alice types the failover in Discord, and bob approves it in Slack. */
export async function failOver(harness: Team): Promise<void> {
  const plan = "Makes db2 the active database of demo";
  harness.discord.as(ids.alice).in(ids.ops).types("failover db");
  await waitForBoth(harness, noScreenshots, "", plan);
  const card = harness.slackCard(plan);
  if (card === undefined) throw new Error("nothing is asked in Slack");
  await harness.slack.as("U0BOB").in("C0OPS").clicks(card, "Approve");
  await waitForBoth(harness, noScreenshots, "", "db2 is now the active database; all checks passed.");
}

const hasPicture = (message: FakeMessage | undefined): boolean =>
  JSON.stringify(message?.blocks ?? []).includes("slack_file");

/** Shows the status, help, a denial, approval forms, the home tab and a notice. */
export async function useIt(harness: Team, screenshots: Screenshots = noScreenshots): Promise<void> {
  const { slack, discord } = harness;
  const alice = slack.as("U0ALICE").in("C0OPS");
  await alice.types("/cluster status demo");
  await waitForChat(harness, "slack", () => hasPicture(harness.slackCard("all 9 nodes are up")));
  await screenshots.slack("status", harness.slackCard("/cluster status demo"), "all 9 nodes are up");
  const inDiscord = discord.as(ids.alice).in(ids.ops);
  inDiscord.types("cluster status");
  await waitForChat(harness, "discord", () => harness.discordCard("all 9 nodes are up") !== undefined);
  await screenshots.discord("status", harness.discordCard("/cluster status demo"), "all 9 nodes are up");
  const helpReply = inDiscord.types("help");
  await waitForChat(harness, "discord", () => helpReply.original?.loading === false);
  await screenshots.discord("answer", helpReply.original ?? undefined, "cluster status");
  const helped = await alice.types("/nonet help");
  await waitForChat(harness, "slack", () => helped.answers.length > 0);
  await screenshots.slack("answer", helped.answers[0], "/cluster status");
  const denied = await slack.as("U0CAROL").in("C0OPS").types("/cluster destroy demo");
  await waitForChat(harness, "slack", () => denied.answers.length > 0);
  await screenshots.screen("denied", "U0CAROL", "C0OPS", "needs the role admin");
  await alice.types("/cluster destroy demo");
  await waitForBoth(harness, screenshots, "dataloss", "Break-glass approval");
  const asked = harness.slackCard("Break-glass approval");
  if (asked === undefined) throw new Error("nothing is asked in Slack");
  await alice.clicks(asked, "Approve");
  await waitForChat(harness, "slack", () => slack.as("U0ALICE").modal !== null);
  await screenshots.screen("typed", "U0ALICE", "C0OPS", "Type demo to approve");
  const { modal } = slack.as("U0ALICE");
  if (modal !== null) await slack.as("U0ALICE").closes(modal);
  await slack.as("U0ALICE").opensHome();
  await waitForChat(harness, "slack", () => slack.as("U0ALICE").home !== null);
  await screenshots.screen("home", "U0ALICE", "home", "/cluster destroy demo");
  const card = harness.discordCard("Break-glass approval");
  if (card === undefined) throw new Error("nothing is asked in Discord");
  const broken = inDiscord.clicks(card, "Break-glass approval");
  await waitForChat(harness, "discord", () => broken.modal !== null);
  inDiscord.submits(broken, { reason: "the provider asks for it" });
  await waitForBoth(harness, screenshots, "destroyed", "BREAK-GLASS");
  await waitForBoth(harness, screenshots, "notice", "Acknowledge");
}

/** Shows a degraded status, notices and a failed run. */
export async function breakIt(harness: TwoChatsHarness, screenshots: Screenshots = noScreenshots): Promise<void> {
  const { slack, faults } = harness;
  const alice = slack.as("U0ALICE").in("C0OPS");
  faults.unreachable.add("web2");
  faults.facts.set("db2 database state", (state: DatabaseState) => ({
    ...state,
    source: state.source && {
      ...state.source,
      applies: "No",
      lag: null,
      applyError: { code: 1062, text: "Duplicate entry '4711' for key 'PRIMARY'" },
    },
  }));
  await waitForBoth(harness, screenshots, "notice-replication", "Duplicate entry '?' for key 'PRIMARY' (error 1062)");
  await waitForBoth(harness, screenshots, "notice-node", "web2 is");
  // A run that only reads is shown where it was started.
  await alice.types("/cluster status demo");
  harness.discord.as(ids.alice).in(ids.ops).types("cluster status");
  await waitForBoth(harness, screenshots, "degraded", "✗ db2");
  faults.unreachable.clear();
  faults.facts.clear();
  faults.changes.set("web2", {
    code: "action_failed",
    message: "systemd unit nginx.service (systemctl enable --now nginx.service) failed (exit status 1).",
    state: "3 of 7 actions were done; the rest was not.",
    hint: "Fix the error below, then resume the run.",
    output:
      "nginx: [emerg] bind() to 0.0.0.0:80 failed (98: Address already in use)\nnginx: configuration file /etc/nginx/nginx.conf test failed",
  });
  await alice.types("/node replace demo web2");
  await waitForBoth(harness, screenshots, "replace", "(not the requester)");
  const card = harness.slackCard("(not the requester)");
  if (card === undefined) throw new Error("nothing is asked in Slack");
  await slack.as("U0BOB").in("C0OPS").clicks(card, "Approve");
  await waitForBoth(harness, screenshots, "failed", "Address already in use");
  await waitForBoth(harness, screenshots, "notice-failed", "started by alice, failed");
}
