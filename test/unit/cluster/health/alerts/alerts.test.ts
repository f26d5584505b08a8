import { describe, expect, it } from "vitest";
import { notObserved, type Observed } from "#core/cluster/fact.ts";
import { dayMs, hourMs } from "#core/util/time-units.ts";
import { generateSecrets } from "#store/generate.ts";
import type { FileSystem } from "#cluster/machine/ops/facts/file-systems.ts";
import type { HostState } from "#cluster/machine/ops/facts/host.ts";
import type { Update } from "#cluster/machine/ops/facts/updates.ts";
import { checkCertificates, checkStoredCertificates } from "#cluster/health/alerts/certificates.ts";
import { checkClocks } from "#cluster/machine/checks/clocks.ts";
import { hoursLeft } from "#cluster/health/alerts/disk-trend.ts";
import { checkDisks } from "#cluster/health/alerts/disks.ts";
import { checkHost } from "#cluster/machine/checks/hosts.ts";
import { toFindings, type DetailedCheckResult } from "#cluster/observation/alert.ts";
import { checkPendingRestarts, checkUpdates } from "#cluster/machine/checks/updates.ts";
import { aCluster } from "#test/harness/fixtures/cluster.ts";

const known = <T>(value: T): Observed<T> => ({ known: true, value });
const said = ({ alerts }: DetailedCheckResult) => alerts.map(({ severity, title }) => `${severity}: ${title}`);
const keys = ({ alerts }: DetailedCheckResult) => alerts.map(({ key }) => key);
const now = Date.parse("2026-11-25T12:00:00Z");

describe("updates", () => {
  const update = (name: string, security: boolean): Update => ({ name, installed: "1", candidate: "2", security });
  const of = (ageDays: number | null, updates: readonly Update[], keptBack = 0) =>
    checkUpdates("web1", known({ ageSeconds: ageDays === null ? null : ageDays * 86_400, updates, keptBack }));
  it("are told when they are of security", () => {
    expect(said(of(1, [update("bash", false)]))).toEqual([]);
    const one = of(1, [update("bash", false), update("openssl", true)]);
    expect(said(one)).toEqual(["warning: web1 needs 1 security update"]);
    expect(one.alerts[0]).toMatchObject({ key: "updates web1", facts: [["openssl", "1 → 2"]] });
  });
  it("cannot be told by lists that are old, dated in the future, missing, or not all of it", () => {
    for (const [result, why] of [
      [of(3, []), "3 days old"],
      [of(null, []), "no package list of Debian's security archive"],
      [of(-1, []), "dated in the future"],
      [of(0, [], 2), "apt keeps back 2 packages"],
      [checkUpdates("web1", notObserved("apt-get is broken")), "apt-get is broken"],
    ] as const) {
      expect(result).toMatchObject({ alerts: [], unknown: ["updates web1"] });
      expect(result.unknownReasons[0]).toContain(why);
      expect(toFindings(result)).toMatchObject([{ level: "unknown" }]);
    }
  });
  it("that are missing by old lists are missing", () => expect(said(of(9, [update("nginx", true)]))).toHaveLength(1));
});

describe("restarts", () => {
  const of = (kernel: { running: string; newest: string } | null, units: string[] = [], asked: string[] = []) =>
    checkPendingRestarts("db1", known({ kernel, units, asked }));
  it.each([
    [of(null), []],
    [of({ running: "6.1.1-1", newest: "6.1.1-1" }), []],
    [of({ running: "6.1.1-1", newest: "6.1.9-1" }), ["info: db1 needs a restart after updates"]],
    [of(null, ["init.scope"]), ["info: db1 needs a restart after updates"]],
    [of(null, ["a.service"]), ["info: 1 service of db1 needs a restart after updates"]],
    [of(null, ["a.service", "b.service"]), ["info: 2 services of db1 need a restart after updates"]],
    [of(null, [], ["dbus"]), ["info: db1 needs a restart after updates"]],
  ])("%#", (result, expected) => expect(said(result)).toEqual(expected));
});

describe("certificates", () => {
  const of = (leftDays: number, since = -3000 * dayMs, clock?: number) =>
    checkCertificates(
      { name: "lb1", clock },
      known({ site: [{ from: now + since, until: now + leftDays * dayMs }] }),
      now,
    );
  it.each([
    [30.1, []],
    [29.9, ["info: the TLS certificate of the site on lb1 expires in 29 days"]],
    [13.5, ["warning: the TLS certificate of the site on lb1 expires in 13 days"]],
    [1.2, ["critical: the TLS certificate of the site on lb1 expires in 1 day"]],
    [-0.1, ["critical: the TLS certificate of the site on lb1 expired 1 day ago"]],
  ])("with %d days left", (days, expected) => expect(said(of(days))).toEqual(expected));
  it.each([
    [30, []],
    [22, ["info: the TLS certificate of the site on lb1 expires in 22 days"]],
  ])("for 90 days, with %d of them left", (days, list) => expect(said(of(days, (days - 90) * dayMs))).toEqual(list));
  it("that do not hold yet, by our clock or by the node's", () => {
    expect(said(of(400, dayMs))).toEqual([
      "critical: the TLS certificate of the site on lb1 is not valid before 2026-11-26",
    ]);
    const wrong = of(400, -dayMs, Date.parse("2020-01-01T00:00:00Z"));
    expect(said(wrong)).toEqual([
      "critical: the TLS certificate of the site on lb1 is not valid by the node's clock, which is wrong",
    ]);
  });
  it("are as good as the worst of their chain, and missed where there is none", () => {
    const chain = [400, 2].map((left) => ({ from: now - 3000 * dayMs, until: now + left * dayMs }));
    expect(said(checkCertificates({ name: "lb1" }, known({ site: chain }), now))[0]).toContain("expires in 2 days");
    expect(said(checkCertificates({ name: "lb1" }, known({ site: [] }), now))[0]).toContain(
      "critical: the TLS certificate of the site on lb1 is missing",
    );
  });
  it("in the bot's own store are judged, too", async () => {
    const secrets = await generateSecrets("demo", [], now);
    expect(checkStoredCertificates(aCluster().blueprint, secrets, now)).toMatchObject({ alerts: [], unknown: [] });
    const later = checkStoredCertificates(aCluster().blueprint, secrets, now + 3640 * dayMs);
    expect(keys(later)).toEqual([
      "certificate store site",
      "certificate store web",
      "certificate store quorum",
      "certificate store quorum-authority",
    ]);
    expect(said(later)[0]).toBe("warning: the TLS certificate of the site in the bot's store expires in 10 days");
    const broken = { ...secrets, site: { ...secrets.site, certificate: "-----BEGIN" } };
    expect(checkStoredCertificates(aCluster().blueprint, broken, now).unknown).toEqual(["certificate store"]);
  });
});

describe("disks", () => {
  const gb = 1e9;
  const disk = (total: number, free: number, more: Partial<FileSystem> = {}): FileSystem => ({
    path: "/",
    device: "/dev/sda",
    writable: "yes",
    inodes: { total: 1000, free: 900 },
    bytes: { total: total * gb, free: free * gb },
    ...more,
  });
  const of = (...disks: FileSystem[]) => said(checkDisks("web1", known(disks)));
  it.each([
    [25, 2.6, []],
    [25, 2.4, ["warning: / on web1 is 91 % full"]],
    [25, 1.2, ["critical: / on web1 is 96 % full"]],
    // A tenth of a large one is nothing to wake anybody for.
    [4000, 100, []],
    [4000, 20, ["warning: / on web1 is 99 % full"]],
    [4000, 5, ["critical: / on web1 is 99 % full"]],
    [25, 0, ["critical: / on web1 is 100 % full"]],
  ])("of %d GB with %d left", (total, free, expected) => expect(of(disk(total, free))).toEqual(expected));
  it("without inodes, and those that have none", () => {
    expect(of(disk(25, 20, { inodes: { total: 1000, free: 40 } }))).toEqual([
      "critical: / on web1 has 96 % of its inodes in use",
    ]);
    expect(of(disk(25, 20, { inodes: null }))).toEqual([]);
  });
  it("that cannot be written any more, and those that should not be", () => {
    expect(of(disk(25, 20, { writable: "lost" }))).toEqual(["critical: / on web1 is read-only"]);
    expect(of(disk(25, 0, { writable: "no" }))).toEqual([]);
  });
  it("that are filling up", () => {
    const series = Array.from({ length: 12 }, (_, at) => ({ at: now + at * hourMs, left: (20 - at) * gb }));
    const result = checkDisks("nfs1", known([disk(25, 9, { path: "/srv/nfs", device: "/dev/drbd0" })]), {
      "/srv/nfs": series,
    });
    expect(said(result)).toEqual(["warning: /srv/nfs on nfs1 is 64 % full, full in about 9 h"]);
    expect(result.alerts[0]).toMatchObject({ key: "disk nfs1 /srv/nfs", confirmations: 2 });
  });
});

describe("a trend", () => {
  const series = (left: readonly number[]) => left.map((one, at) => ({ at: now + at * hourMs, left: one }));
  it("is a straight line, and needs enough of it", () => {
    expect(hoursLeft(series([50, 40, 30, 20, 10]))).toBeCloseTo(1);
    expect(hoursLeft(series([50, 40, 30]))).toBeNull();
    expect(hoursLeft([])).toBeNull();
    expect(hoursLeft(series([10, 20, 30, 40]))).toBeNull();
    expect(hoursLeft(series([10, 10, 10, 10]))).toBeNull();
    expect(hoursLeft([0, 1, 2, 3].map((at) => ({ at: now + at, left: 9 - at })))).toBeNull();
  });
  it("does not take one large file for a leak", () => {
    expect(hoursLeft(series([50, 50, 20, 20, 20, 20, 20, 20]))).toBeNull();
  });
  it("ends when space is freed", () => {
    const filling = Array.from({ length: 23 }, (_, at) => 46 - 2 * at);
    expect(hoursLeft(series(filling))).toBeCloseTo(1);
    expect(hoursLeft(series([...filling, 45]))).toBeNull();
  });
  it("does not mind the order, nor two at the same time", () => {
    expect(hoursLeft(series([50, 40, 30, 20, 10]).toReversed())).toBeCloseTo(1);
    expect(hoursLeft([...series([50, 40, 30, 20, 10]), ...series([50, 40, 30, 20, 10])])).toBeCloseTo(1, 0);
  });
});

describe("clocks", () => {
  const look = (name: string, off: number, more = {}) => ({
    name,
    observed: known({
      at: now + off,
      kept: true,
      follows: { source: "1.2.3.4", seconds: 0, heardAt: now + off },
      ...more,
    }),
    asked: now - 500,
    answered: now + 500,
  });
  it.each([
    [2400, []],
    [2600, ["warning: the clock of web1 is 2.1 s ahead"]],
    [-90_000, ["critical: the clock of web1 is 89.5 s behind"]],
  ])("that are off by %d ms in a look of a second", (off, expected) =>
    expect(said(checkClocks([look("web1", off), look("web2", 0), look("db1", 0)]))).toEqual(expected),
  );
  it("that all differ from ours the same way show that ours is wrong", () => {
    const all = [look("a1", 9000), look("a2", 9100), look("a3", 8900), look("a4", 20_000)];
    expect(said(checkClocks(all))).toEqual([
      "warning: the bot's clock is 9.1 s behind",
      "warning: the clock of a4 is 10.4 s ahead",
    ]);
    expect(keys(checkClocks([look("a1", 9000), look("a2", 9000)]))).toEqual(["clock a1", "clock a2"]);
  });
  it.each([
    [{ kept: false, follows: null }, ["warning: chrony is not running on web1"]],
    [{ follows: null }, ["info: chrony on web1 has no time source"]],
    [
      { follows: { source: "x", seconds: 3, heardAt: now } },
      ["warning: the clock of web1 differs from its time source by 3.0 s"],
    ],
    [
      { follows: { source: "x", seconds: 0, heardAt: now - 2 * dayMs } },
      ["info: chrony on web1 has had no reply from its time source for a day"],
    ],
  ])("that nothing keeps: %j", (more, expected) =>
    expect(said(checkClocks([look("web1", 0, more)]))).toEqual(expected),
  );
  it("that are not told are unknown", () =>
    expect(checkClocks([{ ...look("web1", 0), observed: notObserved("gone") }])).toMatchObject({
      alerts: [],
      unknown: ["clock web1"],
    }));
});

describe("hosts", () => {
  const host = (more: Partial<HostState>): Observed<HostState> =>
    known({
      uptimeSeconds: 100,
      load: 0,
      processors: 1,
      memoryMb: { total: 1000, available: 500 },
      failed: [],
      kernel: "6",
      outOfMemory: 0,
      ...more,
    });
  it("count only victims that are new", () => {
    expect(said(checkHost("db1", host({ outOfMemory: 4 })))).toEqual([]);
    const of = (before: { uptimeSeconds: number; outOfMemory: number }) =>
      said(checkHost("db1", host({ outOfMemory: 4 }), before));
    expect(of({ uptimeSeconds: 50, outOfMemory: 4 })).toEqual([]);
    expect(of({ uptimeSeconds: 50, outOfMemory: 3 })).toEqual([
      "warning: db1 ran out of memory; the kernel killed a process",
    ]);
    expect(of({ uptimeSeconds: 5000, outOfMemory: 9 })).toEqual([
      "warning: db1 ran out of memory; the kernel killed 4 processes",
    ]);
  });
  it("tell failed units, and too little memory", () => {
    const result = checkHost("db1", host({ failed: ["a.service"], memoryMb: { total: 1000, available: 49 } }));
    expect(said(result)).toEqual([
      "warning: failed systemd units on db1: a.service",
      "warning: db1 has 49 of 1000 MB of memory available",
    ]);
  });
  it("are unknown as a whole", () =>
    expect(checkHost("db1", notObserved("gone")).unknown).toEqual(["memory db1", "oom db1", "units db1", "query db1"]));
});
