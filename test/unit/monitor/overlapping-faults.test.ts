import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { combine, cutPower, setUnit, takeOver } from "#test/harness/alerts/role-faults.ts";
import { faults } from "#test/harness/alerts/scenes.ts";
import { createAlertStage, type Fault } from "#test/harness/alerts/stage.ts";
import { noticeCard } from "#core/cards/notice-card.ts";
import { openSqlite } from "#store/sql/sqlite.ts";

const folder = mkdtempDisposableSync(join(tmpdir(), "nonet-"));
const store = openSqlite(folder.path, () => undefined);
afterAll(() => store.close().finally(() => folder.remove()));

/** The cards of the channel after each of these states has lasted three rounds. */
async function play(...states: readonly Fault[]) {
  const stage = await createAlertStage(store);
  for (const state of states) {
    stage.heal();
    state(stage);
    await stage.look(3);
  }
  return (await stage.look(0))
    .map((notice) => noticeCard(notice))
    .map(({ title, actions }) => [title, ...actions.map(({ label }) => label).slice(0, -2)]);
}

const openPort = "prod: db1's database is open to the internet";
const closePort = "Restore the declared rules";

test("a power cut after a stray rule leads the new card, and both have their buttons", async () => {
  expect(await play(faults.firewall, combine(faults.firewall, cutPower("db1"), takeOver))).toEqual([
    [openPort],
    ["prod: db1 is offline at Linode", "Rejoin db1", closePort],
  ]);
});

test("a stray rule after a power cut leads the new card, whose first button closes the port", async () => {
  expect(await play(cutPower("db2"), combine(cutPower("db2"), faults.firewall))).toEqual([
    ["prod: db2 is offline at Linode"],
    [openPort, closePort, "Rejoin db2"],
  ]);
});

test("the second node of a pair leads the card about its loss", async () => {
  const [, [title, ...buttons] = []] = await play(cutPower("db2"), combine(cutPower("db2"), cutPower("db1")));
  expect(title).toBe("prod: db1 is offline at Linode (also db2)");
  expect(buttons.toSorted()).toEqual(["Rejoin db1", "Rejoin db2"]);
});

test("a site that goes down during a fault is the headline", async () => {
  const cards = await play(cutPower("db2"), combine(cutPower("db2"), faults["site down"]));
  expect(cards.at(-1)?.slice(0, 2)).toEqual(["prod: shop is down", "Rejoin db2"]);
});

test("once the new fault is repaired, the card leads with what is left", async () => {
  const cards = await play(cutPower("db2"), combine(cutPower("db2"), faults.firewall), cutPower("db2"));
  expect(cards.at(-1)).toEqual(["prod: db2 is offline at Linode", "Rejoin db2"]);
});

test("only a card that has paged nobody says when people will be paged", async () => {
  const stage = await createAlertStage(store);
  cutPower("db2")(stage);
  const [warning] = await stage.look(3);
  expect(warning?.text).toContain("Nonet pages people");
  const other = await createAlertStage(store);
  faults.firewall(other);
  await other.look(3);
  cutPower("db2")(other);
  expect((await other.look(3)).at(-1)).toMatchObject({
    severity: "critical",
    text: "db1 is the only working node of the pair. Another failure would cause an outage.",
  });
});

test("replication that has stopped beside Pacemaker has its button too", async () => {
  const cards = await play(combine(setUnit("db2", "pacemaker", "inactive"), faults["database replication"]));
  expect(cards.at(-1)).toEqual(["prod: pacemaker does not run on db2", "Repair prod", "Repair the standby"]);
});
