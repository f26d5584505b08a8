import { describe, expect, test } from "vitest";
import type { CheckRound } from "#core/monitoring/monitoring.ts";
import { checkHeadline, checkRepairButtons, checkTakeovers } from "#test/harness/operator/card-checks.ts";
import { createMessage, type Message } from "#test/harness/operator/channel.ts";
import type { Violation } from "#test/harness/operator/checks.ts";
import { formatFault, type StruckFault } from "#test/harness/operator/faults.ts";
import { checkScreen } from "#test/harness/operator/screen-checks.ts";
import type { Screen } from "#test/harness/operator/screens.ts";
import type { Truth } from "#test/harness/operator/simulated-world.ts";
import { createStruckFaults } from "#test/harness/operator/struck-faults.ts";

const openPort: StruckFault = { fault: "stray-rule", node: "db2" };
const powerCut: StruckFault = { fault: "power", node: "db1" };
const stoppedReplication: StruckFault = { fault: "stop-replication", node: "db2" };
const stoppedNginx: StruckFault = { fault: "stop-nginx", node: "web1" };

const createTruth = (faults: readonly StruckFault[], rest: Partial<Truth> = {}): Truth => ({
  isServed: true,
  active: ["db2"],
  off: faults.filter(({ fault }) => fault === "power").map(({ node }) => node),
  wrong: faults.map(formatFault),
  ...rest,
});

const createAlertCard = (text: string, ...labels: readonly string[]): Message =>
  createMessage(text, text, [
    ...labels.map((label, at) => ({ id: `next:1:${at}`, label, style: "plain" as const })),
    { id: "acknowledge:1", label: "Acknowledge", style: "plain" },
  ]);

const listCodes = (violations: readonly Violation[]) => violations.map(({ code }) => code);

describe("a screen", () => {
  const judge = (screen: Omit<Screen, "name">, faults: readonly StruckFault[], rest?: Partial<Truth>) =>
    listCodes(checkScreen({ name: "the console", ...screen }, createTruth(faults, rest), faults));

  test("must show an open fault on the cluster and on its node", () => {
    expect(judge({ level: "warning", troubledNodes: ["db1"] }, [powerCut])).toEqual([]);
    expect(judge({ level: "healthy", troubledNodes: ["db1"] }, [powerCut])).toEqual(["screen_too_good"]);
    expect(judge({ level: "warning", troubledNodes: ["db2"] }, [powerCut])).toEqual(["screen_too_good"]);
  });

  test("must show an open database and an outage as critical", () => {
    expect(judge({ level: "critical" }, [openPort])).toEqual([]);
    expect(judge({ level: "warning" }, [openPort])).toEqual(["screen_too_good"]);
    expect(judge({ level: "warning" }, [powerCut], { isServed: false })).toEqual(["screen_too_good"]);
    expect(judge({ isServed: true }, [powerCut], { isServed: false })).toEqual(["screen_too_good"]);
  });

  test("must show no problem while all is well", () => {
    expect(judge({ level: "healthy", troubledNodes: [], isServed: true }, [])).toEqual([]);
    expect(judge({ level: "unknown" }, [])).toEqual(["screen_too_bad"]);
    expect(judge({ troubledNodes: ["db1"] }, [])).toEqual(["screen_too_bad"]);
    expect(judge({ isServed: false }, [])).toEqual(["screen_too_bad"]);
  });

  test("need not show a fault before a round has run its check", () => {
    const [struck, truth] = [createStruckFaults(), createTruth([openPort])];
    const runRound = (at: number, check: string) => {
      const round = { at, tookMs: 100, explainedBy: null, schedules: [{ name: check, at, everyMs: 30_000 }] };
      struck.noteRound(round as Partial<CheckRound> as CheckRound, truth);
      return listCodes(checkScreen({ name: "the console", level: "healthy" }, truth, struck.listNoticeable(truth)));
    };
    struck.add("stray-rule", ["db2"], 0);
    expect(runRound(10_000, "disks")).toEqual([]);
    expect(runRound(20_000, "firewall")).toEqual(["screen_too_good"]);
  });
});

describe("a new card after a stray rule on db1 and then a power cut", () => {
  const oldHeadline = "🚨 demo: db1's database is open to the internet";

  test.for([
    [`${oldHeadline}\nalso: db1 is offline at Linode`, ["old_headline"]],
    ["🚨 demo: db1 is offline at Linode\nalso: db1's database is open to the internet", []],
    ["🚨 demo: no database works\ndb1 is offline at Linode.", []],
    [`${oldHeadline}\nalso: web1 is offline at Linode; db1 has the role`, []],
  ] as const)("must lead with the fault that it is the first to tell of (%#)", ([text, codes]) => {
    const struck = createStruckFaults();
    struck.add("stray-rule", ["db1"], 0);
    expect(struck.takeNews(createAlertCard(oldHeadline)).map(formatFault)).toEqual(["stray-rule db1"]);
    struck.add("power", ["db1"], 60_000);
    const card = createAlertCard(text);
    expect(listCodes(checkHeadline(card, struck.takeNews(card)))).toEqual(codes);
  });
});

describe("the buttons of the channel", () => {
  const judge = (cards: readonly Message[], ...faults: readonly StruckFault[]) =>
    checkRepairButtons(cards, createTruth(faults), faults).map(({ detail }) => detail.split(";")[0]);

  test("must repair each open fault, on a card with bad news", () => {
    const [rejoin, restore] = ["Rejoin db1", "Restore the declared rules"];
    const missing = ["no button repairs stray-rule db2"];
    expect(judge([createAlertCard("🚨 db2", rejoin, restore)], powerCut, openPort)).toEqual([]);
    expect(judge([createAlertCard("🚨 db2", rejoin)], powerCut, openPort)).toEqual(missing);
    expect(judge([createAlertCard("✓ db2", restore)], openPort)).toEqual(missing);
    expect(judge([createAlertCard("🚨 db2", "Rejoin db2")], powerCut)).toEqual(["no button repairs power db1"]);
  });

  test("may leave out a repair that needs a node which is off", () => {
    const cards = [createAlertCard("🚨 db1", "Rejoin db1")];
    expect(judge(cards, powerCut, stoppedReplication, stoppedNginx)).toEqual([]);
    expect(judge(cards, stoppedReplication, stoppedNginx)).toHaveLength(2);
  });
});

describe("an open alert", () => {
  const judge = (line: string, truth: Truth) =>
    listCodes(checkTakeovers([createAlertCard(`🚨 demo: db1 is offline\n${line}`)], truth));

  test.for(["waiting for: db2 to take over", "db2 has not taken over yet."])(
    "may say “%s” only if db2 can take over",
    (line) => {
      expect(judge(line, createTruth([powerCut]))).toEqual([]);
      expect(judge(line, createTruth([powerCut, stoppedReplication]))).toEqual(["vain_wait"]);
      expect(judge(line, createTruth([], { wrong: ["power db1", "drained db2"] }))).toEqual(["vain_wait"]);
    },
  );

  test("may say that a drained node does not take over only if it is not active", () => {
    const line = "db2 is drained by alice until further notice: maintenance. It does not take over.";
    expect(judge(line, createTruth([powerCut], { active: ["db1"] }))).toEqual([]);
    expect(judge(line, createTruth([powerCut]))).toEqual(["false_takeover"]);
  });

  test("may say that a node has taken over only if it is active", () => {
    const line = "db2 has taken over from db1";
    expect(judge(line, createTruth([powerCut]))).toEqual([]);
    expect(judge(line, createTruth([powerCut], { active: ["db1"] }))).toEqual(["false_takeover"]);
  });
});
