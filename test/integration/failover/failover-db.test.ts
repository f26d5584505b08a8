import { expect, it } from "vitest";
import { builtStage, titles } from "../main/cluster-harness.ts";

const harness = await builtStage();

it("makes the standby database active, and checks that both have a row from a web server", async () => {
  const end = await harness.type("/failover db demo");
  expect(end.asked).toHaveLength(1);
  expect(JSON.stringify(end.asked[0])).toContain("Makes db2 the active database of demo, instead of db1.");
  expect(end.result).toMatchObject({
    ok: true,
    verdict: "db2 is now the active database; all checks passed.",
    data: { role: "db", to: "db2" },
  });
  expect(titles(end)).toEqual(
    expect.arrayContaining([
      "One writable database",
      "Semi-synchronous replication",
      "Long transactions and locks",
      "Move db from db1 to db2",
      "Verify test row on both databases",
      "Verify replication",
    ]),
  );
  expect(harness.script().changes).toEqual(["db1 db_writer", "web2 canary"]);
  expect(harness.script().failed).toEqual([]);
  expect((await harness.type("/cluster status demo")).result.verdict).toBe("consistent");
});

it("moves it back to a given database, but not to the active one", async () => {
  const current = await harness.type("/failover db demo to db2");
  expect(current.result.verdict).toBe(
    "db2 is already the active database. Nothing was changed. Choose db1, or leave out the node to use the standby.",
  );
  expect((await harness.type("/failover db demo to db1")).result).toMatchObject({ ok: true, data: { to: "db1" } });
  await expect(harness.start("/failover db demo to db3")).rejects.toThrow(
    "to: the nodes of the db pair are db1 and db2.",
  );
});

it("is not reverted by a build", async () => {
  expect((await harness.type("/cluster plan demo")).result.verdict).toContain("No changes");
});

it("refuses a database whose server is down, and changes nothing", async () => {
  harness.script().facts = { "database state": null };
  const end = await harness.type("/failover db demo");
  expect(end.asked).toEqual([]);
  expect(end.result.ok).toBe(false);
  expect(end.result.verdict).toContain("MariaDB does not answer.");
  expect(end.result.verdict).toContain("Nothing was changed.");
  expect(harness.script().changes).toEqual([]);
});

it("names the active database if the row does not arrive on the other one", async () => {
  harness.script().skipWaits = true;
  harness.script().afterChange = (_target, changed) => {
    if (changed.includes("canary")) harness.script().facts = { "database canary": "an older row" };
    return Promise.resolve();
  };
  const end = await harness.type("/failover db demo");
  expect(end.result.ok).toBe(false);
  expect(end.result.verdict).toContain("db1 does not have the row.");
  expect(end.result.verdict).toContain("db2 stays active.");
  expect(end.result.verdict).toContain("/failover db demo to db1");
});

it("names tables that differ in each plan that moves the database, and in the result", { tags: "ci" }, async () => {
  await harness.type("/failover db demo to db1");
  harness.script().factsByNode = { db2: { "table checksums": [{ kind: "missing" }] } };
  await harness.type("/inspect replication demo checksums=yes");
  const drill = await harness.type("/cluster drill demo", ["no"]);
  expect(drill.asked).toEqual([]);
  expect(JSON.stringify(drill.result)).toMatch(/site\.status[^]*Repair the differences/);
  const plans = [];
  for (const command of [
    "/node reboot demo db1",
    "/node drain demo db1 2h new disk",
    "/node replace demo db1",
    "/service restart demo mariadb",
  ])
    plans.push((await harness.type(command, ["no"])).asked);
  const { asked, result } = await harness.type("/failover db demo");
  for (const plan of [...plans, asked]) expect(JSON.stringify(plan)).toMatch(/Tables differ[^"]*site\.status/);
  expect(JSON.stringify([asked, result.verdict])).not.toMatch(/all checks passed/i);
  expect(result.text).toContain("site.status");
});
