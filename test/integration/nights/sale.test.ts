// @module-tag ci
import { expect, test } from "vitest";
import { never } from "#test/harness/engine.ts";
import { book, readBooked } from "./booking.ts";
import { awaitOwnRun, openStage, order, passQuietly } from "./harness.ts";
import { readBookedEnd } from "#features/nights/temporary-servers.ts";
import { toPlain } from "#core/util/text.ts";

// Each stage begins on Wednesday, 10 March 2027, at 11:00 UTC. `suites/sales.ts` has what can come in between.

test("a sale is approved once, and ends at night, without `nights` and after a restart", async () => {
  const stage = await openStage({}, "12:00");
  const { runId, question } = await book(stage, "/cluster scale demo web 4 friday 01:00 UTC for 3 days");
  expect(question?.effect).toMatch(/2027-03-12 01:00 UTC.*2027-03-15 01:00 UTC/);
  // Two servers for 72 hours at $0.0075.
  expect(new Map(question?.fields).get("Cost")).toContain("$1.08");
  expect((await stage.view(runId)).approval?.risk).toBe("outage");

  stage.world.clock.pass(Date.parse("2027-03-12T00:59Z") - stage.now());
  await stage.pass(0.5, 10);
  stage.world.clock.pass(30_000);
  expect(await stage.bot.engine.finished(runId, never)).toMatchObject({ result: { ok: true } });
  const booked = { nodes: ["web3", "web4"], web: 2, at: "2027-03-15T01:00:00.000Z", delay: null };
  expect(await readBooked(stage)).toEqual({ runs: [], returns: [booked] });

  await stage.open();
  await passQuietly(stage, 71.9);
  expect(stage.ownRuns).toEqual([]);
  const { id } = await awaitOwnRun(stage, 40);
  expect(await stage.bot.engine.listChannels(id)).toEqual(["slack:C1"]);
  await awaitOwnRun(stage, 40);
  await passQuietly(stage, 12);
  expect(stage.ownRuns[0]?.at).toBeGreaterThanOrEqual(Date.parse(booked.at));
  expect(stage.world.orders.slice(2)).toEqual(["delete demo-web4", "delete demo-web3"]);
  expect([await readBooked(stage), stage.list("return")]).toEqual([{ runs: [], returns: [] }, []]);
});

test("status and a freeze name a booked run until it is cancelled", async () => {
  const stage = await openStage({}, "12:00");
  const { runId } = await book(stage, "/cluster scale demo web 4 for 3d friday 08:00 UTC");
  const command = "/cluster scale demo web 4 for 3d";
  const run = { id: runId, command, actor: "alice", at: "2027-03-12T08:00:00.000Z", isApproved: true };
  const text = expect.stringContaining(command);
  expect(await stage.type("/cluster status demo")).toMatchObject({ text, data: { booked: { runs: [run] } } });

  const frozen = await stage.type("/freeze until monday");
  expect(frozen).toMatchObject({ text, data: { stops: [run] } });
  expect(frozen.verdict).toMatch(/does not expire.*\/unfreeze/);

  await order(stage, `/runs cancel ${runId.slice(0, 8)}`);
  await stage.bot.engine.finished(runId, never);
  expect([await readBooked(stage), stage.world.orders]).toEqual([{ runs: [], returns: [] }, []]);
});

test("/runs list shows who changed what since a time", async () => {
  const stage = await openStage({}, "12:00");
  await stage.step(48 * 3_600_000);
  await order(stage, "/cluster scale demo web 3 for 2h");
  await order(stage, "/cluster status demo");
  const list = async (words: string) =>
    (await stage.type(`/runs list ${words}`)).table?.rows.map((row) => row.slice(1, 3));
  const sale = ["/cluster scale demo web 3 for 2h", "alice"];
  expect(await list("since yesterday")).toEqual([sale]);
  expect(await list("demo since 7d")).toEqual([sale, ["/cluster build demo", "alice"]]);
  await expect(list("since 2030-01-01")).rejects.toMatchObject({ code: "bad_time" });
  for (const time of ["25:00", "soon"]) {
    const refusal = { ok: false, verdict: expect.stringContaining(time) };
    expect(await stage.type(`/runs list since ${time}`)).toMatchObject(refusal);
  }
});

test("a sale starts although its visitors have come early, and the alert about load is open", async () => {
  const stage = await openStage({}, "12:00");
  const { runId } = await book(stage, "/cluster scale demo web 3 for 1d in 14 minutes");
  stage.world.load.busy = 18;
  await stage.pass(13, 15);
  expect(stage.list("load")).toHaveLength(1);
  stage.world.clock.pass(60_000);
  expect(await stage.bot.engine.finished(runId, never)).toMatchObject({ failure: null, result: { ok: true } });
});

test("in a rush during a sale, alert and capacity card offer more servers until its very end", async () => {
  const stage = await openStage({}, "12:00");
  await order(stage, "/cluster scale demo web 3 for 3d");
  const end = await readBookedEnd(stage.bot.services, "demo");
  Object.assign(stage.world.load, { busy: 25, freeMb: 100 });
  // After the run, all periodic checks are due, and the sites have to wait for their turns.
  await stage.pass(15, 20, () => stage.list("load").length > 0);
  const [offer] = (await stage.type("/cluster capacity demo")).next ?? [];
  expect(offer?.command).toMatch(/^\/cluster scale demo web 5 until 2027-03-13 /);
  expect(stage.list("load")[0]?.next[0]).toEqual(offer);

  await order(stage, offer?.command ?? "");
  const at = new Date(end ?? 0).toISOString();
  expect(await readBooked(stage)).toMatchObject({ returns: [{ nodes: ["web3", "web4", "web5"], web: 2, at }] });

  const { question } = await book(stage, "/cluster scale demo web 4 in 2 hours");
  expect(question?.fields[0]).toEqual(["Careful", expect.stringContaining("cancels the return to 2 web servers")]);
});

test("monitoring goes by the servers that were built, whatever number nonet.yaml gets", async () => {
  const stage = await openStage({}, "12:00");
  await order(stage, "/cluster scale demo web 4 for 3d");
  await stage.configure({ nodes: { web: { count: 3 } } });
  await stage.pass(7, 20);
  expect(stage.list("watch:demo firewall")).toEqual([]);
  expect((await stage.type("/cluster status demo")).brief?.verdict).toContain("all 11 nodes are up");
  stage.world.hidden.add("demo-web4");
  await stage.pass(2, 10);
  expect(stage.list("watch:demo node web4")).toHaveLength(1);
});

test("the card of a delayed return has today's reason, also after it was acknowledged", async () => {
  const stage = await openStage({}, "12:00");
  await order(stage, "/cluster scale demo web 3 for 1m");
  await order(stage, "/lock demo stocktaking");
  await stage.pass(2, 20);
  const { notices } = stage.bot.engine;
  const { id, text } = stage.list("return delayed")[0]!;
  expect(text).toContain("alice has locked the cluster");
  await notices.acknowledge(id, "alice");
  await order(stage, "/unlock demo");
  await stage.visit();
  expect(toPlain(await notices.beginning(id))).toMatchObject([
    { text: expect.stringContaining("web3 may still be needed") },
  ]);
});
