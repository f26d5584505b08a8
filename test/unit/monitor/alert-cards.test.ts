import { afterAll, expect, test } from "vitest";
import { addRule, setVariable } from "#test/harness/alerts/periodic-faults.ts";
import { combine, cutPower, putAhead, setUnit, stopFenceDevice, takeOver } from "#test/harness/alerts/role-faults.ts";
import { faults, playScene } from "#test/harness/alerts/scenes.ts";
import { cluster, createAlertStage, type Fault } from "#test/harness/alerts/stage.ts";
import { findWording } from "#cluster/observation/alert-wording.ts";
import { noticeCard } from "#core/cards/notice-card.ts";
import { fitsPhone } from "#core/cards/title-width.ts";
import { alertKinds } from "#core/monitoring/alert-kinds.ts";
import { cardHeadline } from "#render/message/checklist.ts";
import { openSqlite } from "#store/sql/sqlite.ts";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { toPlain } from "#core/util/text.ts";

const folder = mkdtempDisposableSync(join(tmpdir(), "nonet-"));
const store = openSqlite(folder.path, () => undefined);
afterAll(() => store.close().finally(() => folder.remove()));

async function showAlert(fault: Fault) {
  const stage = await createAlertStage(store);
  fault(stage);
  const [notice = expect.unreachable()] = await stage.look(2);
  const card = toPlain(noticeCard(notice));
  return { ...card, headline: cardHeadline(card, 150), buttons: card.actions.map(({ label }) => label), notice };
}

test("both titles of every kind fit two lines of a phone", () => {
  const subject = { key: "", node: "web1", role: "db", site: "shop", detail: "nginx" } as const;
  const titles = alertKinds
    .map((kind) => findWording({ ...subject, kind }))
    .flatMap(({ headline, allClear }) => [`prod: ${headline}`, `prod: ${allClear}`]);
  expect(titles.filter((title) => !fitsPhone(title))).toEqual([]);
});

test.each(Object.entries(faults))(
  "%s has a whole title, one first button and an all-clear",
  { tags: "ci" },
  async (kind, fault) => {
    const { alert, allClear, kinds } = await playScene(store, fault);
    const [open, over] = [toPlain(noticeCard(alert)), toPlain(noticeCard(allClear))];
    expect(kinds).toContain(kind);
    expect(cardHeadline(open, 150)).toMatch(/^(🚨|⚠️|ℹ️) prod: [^…]+$/);
    expect(open.impact).toMatch(/visitors|site/i);
    expect(open.actions[0]?.style).toBe("primary");
    expect(open.nextStep).toContain(`“${open.actions[0]?.label}”`);
    expect(cardHeadline(over, 150)).toMatch(/^✓ prod: [^…]+$/);
  },
);

test("an open database has a short title, the finding and the rule below it, and the repair first", async () => {
  const finding =
    "db1: MariaDB (TCP 3306) is newly open to the whole internet and everybody on the VLAN, until the next restart";
  expect(await showAlert(faults.firewall)).toMatchObject({
    headline: "🚨 prod: db1's database is open to the internet",
    impact: "The site is up: visitors are served.",
    verdict: `${finding}. The firewall was changed outside of Nonet.`,
    diff: expect.arrayContaining(["- -A INPUT -p tcp -m tcp --dport 3306 -j ACCEPT"]),
    buttons: ["Restore the declared rules", "Mute 1 h", "Acknowledge"],
    notice: { title: `prod: ${finding}` },
  });
});

test.each([
  ["-p tcp -m tcp --dport 8080", "running", "🚨 prod: db1's port 8080 is open to the internet"],
  ["-p tcp", "running", "🚨 prod: db1 is open to the internet"],
  ["-p tcp -m tcp --dport 3306", "saved", "🚨 prod: a restart would open db1 to the internet"],
  ["-i eth1 -p tcp -m tcp --dport 3306", "running", "⚠️ prod: the firewall of db1 was changed"],
] as const)("the rule %s, %s, is titled by what it opens", async (match, where, headline) => {
  expect(await showAlert(addRule(`-A INPUT ${match} -j ACCEPT`, where))).toMatchObject({ headline });
});

test("the error of a standby is red in a diff block, and its absence green", async () => {
  const { diff } = await showAlert(faults["database replication"]);
  expect(diff.filter((line) => line.includes("error:"))).toEqual([
    expect.stringMatching(/^- error: \d+$/),
    "+ error: none",
  ]);
});

test("replication and a firewall that share a card keep their diffs and repairs", async () => {
  const { diff, buttons } = await showAlert(combine(faults["database replication"], faults.firewall));
  expect(diff).toEqual(
    expect.arrayContaining(["- applies: no", "- lacks: 37 transactions", expect.stringMatching(/^- -A INPUT/)]),
  );
  expect(buttons.slice(0, 2).toSorted()).toEqual(["Repair the standby", "Restore the declared rules"]);
});

test.each([
  ["database none", "The site is up, but visitors cannot save anything."],
  ["storage none", "shop is down: visitors are not served."],
  ["reach", "The site may be down."],
  ["updates", "Visitors do not notice this."],
] as const)("%s says of visitors: %s", async (kind, impact) => {
  expect(await showAlert(faults[kind])).toMatchObject({ impact });
});

test.each([
  ["pair votes", { "nfs pair": "nfs1 sees 2 of 3 votes; nfs2 sees 3 of 3 votes" }],
  ["pair unseen", { "lb pair": "lb1 sees lb1 online; lb2 sees lb1 and lb2 online" }],
  ["database stray", { "active according to Pacemaker": "db1", "active according to the nodes": "db2" }],
  ["database server", { "active database": "db1" }],
  ["pair corosync", {}],
  ["resource broken", {}],
] as const)("%s shows only the readings behind it, and whose they are", async (kind, readings) => {
  const { facts } = await showAlert(faults[kind]);
  expect(facts.filter(([name]) => name !== "since" && name !== "severity")).toEqual(Object.entries(readings));
});

test("nobody is told to restart a node that is being switched off", async () => {
  expect((await showAlert(faults["fencing pending"])).buttons[0]).toBe("Inspect pacemaker");
});

test("a chrony that does not run is to be started", async () => {
  expect((await playScene(store, faults["clock source"])).alert.text).toContain("systemctl start chrony");
});

test("the all-clear of a failover says which node is active", async () => {
  const { allClear } = await playScene(store, faults.moved);
  expect(toPlain(noticeCard(allClear)).verdict).toBe("db2 is now the active database, and can remain active.");
});

test("missing backups get no tick, and offer their remedy", async () => {
  expect(await showAlert(faults["backup none"])).toMatchObject({
    headline: "ℹ️ prod: its sites have no backups",
    nextStep: "When you have time: “Enable backups” (/backup enable prod)",
    buttons: ["Enable backups", "Mute 1 h"],
  });
});

test("a card that has called people does not say that they will be called", async () => {
  const { notice } = await showAlert(faults["sync waits"]);
  expect(toPlain(notice)).toMatchObject({
    severity: "critical",
    text: "db2 cannot take over, because it may lack writes. Bring db1 back. If it is dead, /node confirm-dead prod db1 lets db2 take over and accepts the loss of any missing writes.",
  });
});

test("an all-clear says what is well again", async () => {
  const { allClear, messages } = await playScene(store, cutPower("db2"));
  expect(cardHeadline(toPlain(noticeCard(allClear)), 150)).toBe("✓ prod: db2 is back, after 48 s");
  expect(messages).toEqual(["✓ prod: db2 is back, after 48 s"]);
  expect(allClear.title).toBe("prod: db2 is offline at Linode");
});

test.each<[string, Fault, Fault]>([
  [
    "web2 was removed",
    cutPower("web2"),
    (stage) => (stage.cluster = { ...cluster, nodes: cluster.nodes.filter(({ name }) => name !== "web2") }),
  ],
  ["this alert about shop is over", faults["site down"], (stage) => (stage.shop = { state: "paused" })],
])("an all-clear claims no recovery when %s", async (words, fault, end) => {
  const stage = await createAlertStage(store);
  fault(stage);
  await stage.look(2);
  end(stage);
  await stage.look(1);
  expect(await stage.listReplies("resolved")).toEqual([`✓ prod: ${words}, after 24 s`]);
});

test("a power cut that heals is lost, taken over, back, two copies", async () => {
  const stage = await createAlertStage(store);
  const alone = combine(takeOver, putAhead("db2"));
  const starting = combine(
    stopFenceDevice(),
    setUnit("db1", "mariadb", "activating"),
    ({ nodes }) => nodes.tell("db1", "database state", () => null),
    setVariable("thread_cache_size", ["256", "COMPILE-TIME"], ["151", "AUTO"]),
  );
  for (const phase of [cutPower("db1"), combine(cutPower("db1"), alone), combine(alone, starting), alone, takeOver]) {
    stage.heal();
    phase(stage);
    await stage.look(3);
  }
  await stage.look(4);
  expect((await stage.listReplies("timeline")).map((line) => line.slice("03:00 UTC: ".length))).toEqual([
    "db1 is offline at Linode",
    "the active database changed from db1 to db2",
    "db1 is back",
    "there are two good copies again",
  ]);
  expect(await stage.listReplies("resolved")).toEqual(["✓ prod: db1 is back, after 2 min"]);
});

test("what does not heal in time is on the timeline", async () => {
  const stage = await createAlertStage(store);
  cutPower("db2")(stage);
  await stage.look(2);
  stage.heal();
  faults["database server"](stage);
  await stage.look(3);
  stage.now += 16 * 60_000;
  await stage.look(2);
  expect((await stage.listReplies("timeline")).at(-1)).toContain("now critical: MariaDB does not answer on db2");
});

test("the all-clear of a firewall does not call a site that is down all right", async () => {
  const stage = await createAlertStage(store);
  combine(faults.firewall, faults["site down"])(stage);
  await stage.look(1);
  stage.found = [];
  const cards = (await stage.look(1))
    .map((notice) => toPlain(noticeCard(notice)))
    .filter(({ state }) => state === "done");
  expect(cards).toMatchObject([{ impact: "shop is down: visitors are not served.", nextStep: null }]);
});
