import { describe, expect, it } from "vitest";
import type { CloudAnnouncements } from "#core/cluster/cloud-announcements.ts";
import { notObserved, type Observed } from "#core/cluster/fact.ts";
import { hourMs } from "#core/util/time-units.ts";
import { plainText } from "#core/util/text.ts";
import type { NagiosCheck, NagiosState } from "#cluster/admin/ops/facts/nagios.ts";
import type { DetailedCheckResult } from "#cluster/observation/alert.ts";
import { checkApiTokens } from "#cluster/health/alerts/api-tokens.ts";
import { checkMaintenance } from "#cluster/health/alerts/maintenance.ts";
import { checkNagios } from "#cluster/admin/checks/nagios.ts";
import { recordedCluster } from "#test/harness/fixtures/recorded.ts";

const known = <T>(value: T): Observed<T> => ({ known: true, value });
const said = ({ alerts }: DetailedCheckResult) => alerts.map(({ severity, title }) => `${severity}: ${title}`);
const keys = ({ alerts }: DetailedCheckResult) => alerts.map(({ key }) => key);
const now = Date.parse("2026-11-25T12:00:00Z");
const cluster = recordedCluster();
const nodeOf = (name: string) => {
  const node = cluster.nodes.find((one) => one.name === name);
  if (node === undefined) throw new Error(name);
  return node;
};

describe("nagios", () => {
  const at = now / 1000;
  const check = (host: string, service: string | null, more: Partial<NagiosCheck> = {}): NagiosCheck => ({
    host,
    service,
    checked: true,
    state: "ok",
    hard: true,
    silenced: false,
    flapping: false,
    message: "ok",
    since: at - 60,
    last: at - 10,
    ...more,
  });
  const of = (checks: readonly NagiosCheck[], more: Partial<NagiosState> = {}) =>
    checkNagios(
      nodeOf("admin1"),
      [nodeOf("db1")],
      known({ now: at, written: at - 5, checking: true, checks, ...more }),
    );
  const host = check("db1", null);
  it.each([
    [{ state: "critical" }, ["critical: db1 Disk: ok"]],
    [{ state: "warning" }, ["warning: db1 Disk: ok"]],
    [{ state: "unknown", message: "" }, ["warning: db1 Disk: problem without a message"]],
    [{ state: "critical", hard: false }, []],
    [{ state: "critical", silenced: true }, []],
    [{ state: "ok", flapping: true }, ["warning: db1 Disk is flapping in Nagios"]],
  ] as const)("%j", (more, expected) => expect(said(of([host, check("db1", "Disk", more)]))).toEqual(expected));
  it("does not repeat a host's death for all its services, nor call them well", () => {
    const result = of([check("db1", null, { state: "critical" }), check("db1", "Disk", { state: "critical" })]);
    expect(keys(result)).toEqual(["nagios db1"]);
    expect(result.unknown).toEqual(["nagios db1 Disk"]);
  });
  it.each([
    [{ written: null }, "has no status file"],
    [{ written: at - 600 }, "last wrote its status 10 min ago"],
    [{ checking: false }, "has its checks disabled"],
  ])("that is dead knows nothing: %j", (more, why) => {
    const result = of([host, check("db1", "Disk", { state: "critical" })], more);
    expect(said(result)).toEqual([`warning: Nagios on admin1 ${why}`]);
    expect(result.unknown).toEqual(["nagios"]);
  });
  it("misses nodes it does not watch, and does not know what it did not look at", () => {
    expect(keys(of([check("db9", null)]))).toEqual(["monitoring db1"]);
    const old = of([host, check("db1", "Disk", { last: at - 3600 }), check("db1", "SSH", { checked: false })]);
    expect(old).toMatchObject({ alerts: [], unknown: ["nagios db1 Disk", "nagios db1 SSH"] });
    expect(checkNagios(nodeOf("admin1"), [], notObserved("gone")).unknown).toEqual(["monitoring", "nagios"]);
  });
});

describe("what Linode announces", () => {
  const work = (name: string, hours: number, more = {}) => ({
    nodeId: nodeOf(name).linodeId,
    type: "reboot",
    started: false,
    at: now + hours * hourMs,
    reason: "a new BIOS\u001B[31m",
    ...more,
  });
  const of = (told: Partial<CloudAnnouncements>) =>
    checkMaintenance(cluster, known({ maintenance: [], notifications: [], ...told }), now);
  it.each([
    [work("web1", 100), ["info: Linode restarts web1 in about 4 days"]],
    [work("web1", 2), ["warning: Linode restarts web1 in about 2 h"]],
    [work("db1", 0.2, { type: "live_migration" }), ["warning: Linode live-migrates db1 in about 12 min"]],
    [work("db1", -1, { started: true }), ["warning: Linode restarts db1 now"]],
    [work("db1", 1, { at: null, type: "new" }), ["warning: Linode does maintenance (new) on db1 at an unknown time"]],
  ])("%#", (one, expected) => {
    const result = of({ maintenance: [one, { ...one, nodeId: 7 }] });
    expect(said(result)).toEqual(expected);
    expect(JSON.stringify(result)).not.toContain("u001b");
  });
  it.each([
    ["live_migration", false],
    ["power_off_on", true],
  ])("%s takes a node away: %s", (type, isDown) => {
    const { alerts } = of({ maintenance: [work("web1", 2, { type }), work("db1", 2, { type })] });
    expect(alerts.map(({ text }) => /down|failover/.test(plainText(text)))).toEqual([isDown, isDown]);
  });
  it("is worst when nobody is left to take over", () => {
    expect(keys(of({ maintenance: [work("lb1", 5), work("lb2", 6)] }))).toEqual([
      "maintenance pair lb",
      "maintenance lb1",
      "maintenance lb2",
    ]);
    expect(keys(of({ maintenance: [work("lb1", 5), work("lb2", 9)] }))).toHaveLength(2);
  });
  it("is told once, and what is about others is not", () => {
    const note = {
      type: "maintenance",
      severity: "major",
      message: "This Linode …",
      nodeId: null,
      region: null,
      at: null,
    } as const;
    const { linodeId } = nodeOf("web1");
    expect(keys(of({ maintenance: [work("web1", 2)], notifications: [{ ...note, nodeId: linodeId }] }))).toEqual([
      "maintenance web1",
    ]);
    const about = of({
      notifications: [
        { ...note, nodeId: linodeId },
        { ...note, nodeId: 7 },
        { ...note, type: "outage", severity: "critical", region: "us-ord" },
        { ...note, type: "outage", severity: "critical", region: "ap-west" },
        { ...note, type: "promotion" },
      ],
    });
    expect(said(about)).toEqual([
      "warning: Linode announces for web1: This Linode …",
      "critical: Linode announces for us-ord: This Linode …",
    ]);
  });
  it("is unknown where the token may not see it", () =>
    expect(checkMaintenance(cluster, notObserved("the token lacks account:read_only"), now)).toMatchObject({
      alerts: [],
      unknown: ["maintenance", "provider"],
      unknownReasons: ["Linode: the token lacks account:read_only"],
    }));
});

describe("the ends of API tokens", () => {
  const inDays = (days: number | null) => ({ endsAt: days === null ? null : now + days * 24 * hourMs });
  it.each([
    [null, []],
    [28.1, []],
    [28, ["info: The fencing token expires in 28 days"]],
    [7, ["warning: The fencing token expires in 7 days"]],
    [0.9, ["critical: The fencing token expires in 0 days"]],
    [-1, ["critical: The fencing token has expired"]],
  ])("are told four weeks and one week ahead: %s", (days, expected) =>
    expect(said(checkApiTokens("prod", known({ bot: null, fencing: inDays(days) }), now))).toEqual(expected),
  );
  it("come with the way to the nodes, where they are stored", () => {
    const { alerts } = checkApiTokens("prod", known({ bot: inDays(3), fencing: inDays(3) }), now);
    expect(alerts.map(({ text }) => text)).toEqual([
      expect.stringMatching(/LINODE_TOKEN.*restart Nonet\.$/),
      expect.stringMatching(/LINODE_FENCE_TOKEN.*\/cluster build prod\.$/),
    ]);
  });
  it("are unknown where the token may not see them", () =>
    expect(checkApiTokens("prod", notObserved("the token lacks account:read_only"), now)).toMatchObject({
      alerts: [],
      unknown: ["token"],
    }));
});
