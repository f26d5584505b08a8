import { describe, expect, test } from "vitest";
import { assessHealth, summarizeHealth, type HealthEvidence } from "#core/monitoring/health.ts";
import type { ActiveAlert } from "#core/monitoring/monitoring.ts";
import type { Severity } from "#core/monitoring/notice.ts";
import type { Observation, ObservedProblem } from "#core/monitoring/observation.ts";
import type { SiteHealth, SiteState } from "#core/monitoring/site-health.ts";
import { hourMs, minuteMs } from "#core/util/time-units.ts";

const at = Date.UTC(2027, 0, 10, 12);
const drawing = { kind: "topology", cluster: "prod", vlan: "", at, nodes: [], duties: [], flows: [] } as const;

const anAlert = (key: string, severity: Severity, title: string, more: Partial<ActiveAlert> = {}): ActiveAlert => ({
  ...{ key, severity, title, since: at - minuteMs, told: true },
  ...more,
});
const aSite = (site: string, state: SiteState): SiteHealth => ({ site, state, probe: null, errors: null, servers: [] });

function aRound(
  open: readonly ActiveAlert[],
  problems: readonly ObservedProblem[] = [],
  siteHealth = [aSite("shop", "up"), aSite("blog", "up")],
): NonNullable<HealthEvidence["round"]> {
  return { at, intervalMs: 10_000, open, siteHealth, snapshot: { at, problems, drawing } };
}

const openPort = anAlert("firewall db2", "critical", "db2's database is open to the internet");
const fillingDisk = anAlert("disk web1 /", "warning", "web1 is 91 % full");

test("without alerts and problems everything is healthy, as of the last round", () => {
  const { cluster, ofNode, ofSite } = assessHealth({ round: aRound([]), now: at + 5000 });
  const healthy = { level: "healthy", reasons: [], observedAt: at, isStale: false };
  expect([cluster, ofNode("db1"), ofSite("shop")]).toEqual([healthy, healthy, healthy]);
});

test("the cluster has the level of its worst alert, and each node that of its own", () => {
  const drift = anAlert("drift", "warning", "files differ", { nodes: ["lb1", "db2"] });
  const { cluster, ofNode, ofSite } = assessHealth({ round: aRound([fillingDisk, drift, openPort]), now: at });
  expect(summarizeHealth(cluster)).toBe(
    "critical: db2's database is open to the internet; web1 is 91 % full; files differ",
  );
  const levels = ["db2", "web1", "lb1", "web10", "db1"].map((name) => ofNode(name).level);
  expect(levels).toEqual(["critical", "warning", "warning", "healthy", "healthy"]);
  expect(ofSite("shop").level).toBe("healthy");
});

test("an alert counts although nobody was told of it, but not if it only informs", () => {
  const levelWith = (alert: ActiveAlert) => assessHealth({ round: aRound([alert]), now: at }).cluster.level;
  expect(levelWith({ ...openPort, told: false })).toBe("critical");
  expect(levelWith({ ...openPort, severity: "info" })).toBe("healthy");
});

test("a fault that is both seen and alerted is one reason, with the level of its alert", () => {
  const gone = anAlert("node db2 gone", "warning", "db2 is offline at Linode");
  const lag = anAlert("database lag db1", "warning", "db1 has 70 s of replication lag");
  const problems: ObservedProblem[] = [
    { level: "critical", text: "db2 is stopped at Linode", nodes: ["db2"], alertKey: gone.key, condition: "down" },
    { level: "critical", text: "db1 has 80 s of replication lag", nodes: ["db1"], alertKey: lag.key },
    { level: "unknown", text: "Linode does not answer", nodes: ["lb1"] },
    { level: "unknown", text: "Linode does not answer", nodes: ["lb2"] },
  ];
  const { cluster, ofNode } = assessHealth({ round: aRound([gone, lag], problems), now: at });
  expect(cluster.reasons).toEqual([
    { level: "warning", text: gone.title, alertKey: gone.key, since: gone.since, condition: "down" },
    { level: "warning", text: lag.title, alertKey: lag.key, since: lag.since },
    { level: "unknown", text: "Linode does not answer", alertKey: null, since: null },
  ]);
  expect([ofNode("lb1").level, ofNode("lb2").level]).toEqual(["unknown", "unknown"]);
});

test("a site has its own state and alerts, and nothing that names another site", () => {
  const open = [
    anAlert("site blog down", "critical", "blog is down"),
    anAlert("pages web1", "warning", "web1 fails to serve shop and blog"),
    anAlert("site-certificate", "warning", "the certificate of shop and blog expires"),
    anAlert("site-certificate shop", "warning", "the certificate of shop expires"),
    anAlert("mail blog held", "warning", "mail of blog is held"),
  ];
  const round = aRound(open, [], [aSite("shop", "errors"), aSite("blog", "down")]);
  const { ofSite } = assessHealth({ round, now: at });
  expect(summarizeHealth(ofSite("shop"))).toBe(
    "warning: the certificate of shop expires; shop fails for some visitors",
  );
  expect(summarizeHealth(ofSite("blog"))).toBe("critical: blog is down; mail of blog is held");
});

describe("the age of an answer", () => {
  test("what was never checked is unknown", () => {
    const unchecked = { level: "unknown", observedAt: null, isStale: false };
    const ofOldVersion = { ...aRound([]), snapshot: { at, drawing } };
    for (const round of [undefined, { ...aRound([]), snapshot: null }, ofOldVersion])
      expect(assessHealth({ round, now: at }).cluster).toMatchObject(unchecked);
    expect(assessHealth({ round: aRound([]), now: at }).ofSite("new")).toMatchObject(unchecked);
  });

  test("nothing stays healthy once its checks have stopped, and how soon depends on their interval", () => {
    const now = at + 5 * minuteMs;
    const { cluster, ofNode, ofSite } = assessHealth({ round: aRound([]), now });
    for (const health of [cluster, ofNode("db1"), ofSite("shop")])
      expect(health).toMatchObject({ level: "unknown", observedAt: at, isStale: true });
    expect(assessHealth({ round: { ...aRound([]), intervalMs: hourMs }, now }).cluster.level).toBe("healthy");
  });

  test("an alert outlasts a gap in monitoring, but not its end", () => {
    const assessAfter = (ms: number) => assessHealth({ round: aRound([openPort]), now: at + ms }).cluster;
    expect(assessAfter(10 * minuteMs)).toMatchObject({ level: "critical", isStale: true });
    expect(assessAfter(24 * hourMs)).toMatchObject({ level: "unknown", isStale: true });
  });

  test("with the longest interval, an alert lasts from one round to the next, also during a run", () => {
    const round = { ...aRound([openPort]), intervalMs: hourMs };
    expect(assessHealth({ round, now: at + 3 * hourMs }).cluster).toMatchObject({ level: "critical", isStale: false });
  });
});

test("a command overrules the alerts whose problem it has seen gone, and no others", () => {
  const stopped = anAlert("database replication db2", "critical", "db2 does not replicate");
  const lag = anAlert("database lag db1", "warning", "db1 lags");
  const observation: Observation = {
    at: at + 1000,
    problems: [{ level: "warning", text: "db1 lags more", nodes: ["db1"], alertKey: lag.key }],
    sites: [],
    checked: ["database"],
  };
  const round = aRound([stopped, lag, openPort], [{ level: "critical", text: stopped.title, nodes: ["db2"] }]);
  const { cluster } = assessHealth({ round, observation, now: observation.at });
  expect(cluster.reasons.map(({ alertKey }) => alertKey)).toEqual([openPort.key, lag.key]);
  expect(cluster.observedAt).toBe(observation.at);
});
