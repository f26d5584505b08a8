import { expect, test, vi } from "vitest";
import { OpsError } from "#core/util/errors.ts";
import { awaitAnnouncement, awaitOwnRun, openStage } from "../harness.ts";
import type { Stage } from "../stage.ts";

const answerForWeb1 = (replies: object) => ({ ...replies, "10.10.0.41": ["02:00:00:00:00:01"] });

const addJob =
  (action: string) =>
  ({ world, now }: Stage) =>
    world.find("db2").jobs.push({ action, at: now() });

function announceMaintenance({ bot, world }: Stage) {
  const maintenance = [{ nodeId: world.find("lb1").id, type: "reboot", started: false, at: null, reason: "" }];
  vi.spyOn(bot.services.cloud, "maintenance").mockResolvedValue({ maintenance, notifications: [] });
}

const refuse =
  (call: "maintenance" | "listJobsSinceBoot") =>
  ({ bot }: Stage) =>
    vi
      .spyOn(bot.services.cloud, call)
      .mockRejectedValue(new OpsError({ code: "cloud_unreachable", message: "No answer." }));

test.each<[node: string, why: string, act: (stage: Stage) => unknown]>([
  ["db2", "it is stopped at Linode", ({ world }) => (world.find("db2").status = "stopped")],
  ["db2", "somebody has shut it down", addJob("linode_shutdown")],
  ["db2", "Linode's events show the job linode_migrate", addJob("linode_migrate")],
  ["db2", "Linode's events cannot be read", refuse("listJobsSinceBoot")],
  ["db2", "Linode's announcements cannot be read", refuse("maintenance")],
  ["db2", "Linode has announced maintenance", announceMaintenance],
  ["db2", "db1 can still reach the node", ({ world }) => world.tell("db1", "corosync links", () => [1, 2])],
  ["db2", "db1 cannot tell whether the node is reachable", ({ world }) => world.tell("db1", "wire", () => undefined)],
  ["web1", "lb2 can still reach the node", ({ world }) => world.tell("lb2", "wire", answerForWeb1)],
  [
    "admin1",
    "nfs2 still counts the node's quorum vote",
    ({ world }) => world.tell("nfs2", "quorum state", () => ({ quorate: true, votes: 3, expected: 3 })),
  ],
])("the announced boot of %s does not begin when %s", async (node, why, act) => {
  const stage = await openStage();
  const startsAt = await awaitAnnouncement(stage, node);
  await stage.pass(9, 120);
  act(stage);
  await stage.step(startsAt - stage.now());
  expect([stage.ownRuns, stage.world.orders]).toEqual([[], []]);
  expect(await stage.explain()).toContain(why);
});

test("a page that fails for its visitors does not keep a node off", async () => {
  const stage = await openStage();
  const tally = { goodSince: 0, slices: [1, 2, 3].map(() => ({ errors: 50, requests: 100 })) };
  const page = { ...tally, path: "/pay.php", status: 500 };
  stage.world.tell("lb1", "visitor errors", () => ({ errors: [{ key: "shop", all: tally, page }], turnedAway: [] }));
  await stage.pass(1, 10);
  expect(stage.list("site shop errors")).toHaveLength(1);
  await awaitAnnouncement(stage, "db2");
  await awaitOwnRun(stage);
  expect(stage.world.find("db2").status).toBe("running");
});
