import type {
  AvailabilityDrawing,
  Drawing,
  LagDrawing,
  LagSample,
  TimelineDrawing,
  TopologyDrawing,
  TrafficDrawing,
} from "#core/cards/drawing.ts";
import type { Probe, ProbeName } from "#core/cluster/outage.ts";
import { minuteMs } from "#core/util/time-units.ts";
import { drawHealth } from "#core/cards/draw-health.ts";
import { assessHealth } from "#core/monitoring/health.ts";
import { describeTopology } from "#cluster/health/consistency/drawing.ts";
import { listObservedProblems } from "#cluster/health/consistency/problems.ts";
import { clusterConsistency } from "#cluster/health/consistency/rows.ts";
import type { ClusterObservation } from "#cluster/observation/observation.ts";
import { edit, off, seen, split, unreachable, widened } from "../fixtures/observations.ts";

/** 25 November 2026, noon. */
const noon = Date.UTC(2026, 10, 25, 12);

/** The picture of a cluster without open alerts. */
export function drawObservation(of: ClusterObservation, at = noon + 5 * minuteMs): TopologyDrawing {
  const rows = clusterConsistency(of);
  const observation = { at, problems: listObservedProblems(of, rows), sites: [], checked: [] };
  return drawHealth(describeTopology(of, rows, at), assessHealth({ round: undefined, observation, now: at }));
}

/** Recorded clusters with different problems. */
export const clusters = {
  healthy: drawObservation(seen(["healthy"])),
  degraded: drawObservation(degraded()),
  split: drawObservation(split()),
  unknown: drawObservation(unreachable(unreachable(seen(["healthy"]), "nfs1"), "nfs2")),
};

function degraded(): ClusterObservation {
  const units = { known: true, value: { "nginx.service": "active", "php8.2-fpm.service": "failed" } } as const;
  return off(edit(seen(["healthy"]), "web2", { units }), "db2");
}

/** A cluster with a number of web servers, the last of which is unreachable. */
export const wide = (web: number): TopologyDrawing =>
  drawObservation(unreachable(widened(seen(["healthy"]), web), `web${web}`));

/** Two hours with a sample every 30 seconds. */
const samples = (lagAt: (index: number) => LagSample[1]): LagSample[] =>
  Array.from({ length: 241 }, (_, index) => [noon + index * 30_000, lagAt(index)] as const);

/** db2 lags, stops replicating, is unreachable and catches up; db1 is unknown for a while. */
export const lag: LagDrawing = {
  kind: "lag",
  cluster: "demo",
  from: noon,
  to: noon + 120 * minuteMs,
  every: 30_000,
  series: [
    {
      node: "db2",
      samples: samples((at) => {
        if (at < 60) return Math.max(0, Math.round(1 + 2 * Math.sin(at / 5)));
        if (at < 90) return (at - 60) * 3;
        if (at < 110) return "stopped";
        return at < 125 ? null : Math.max(0, 90 - (at - 125) * 2);
      }),
    },
    {
      node: "db1",
      samples: samples((at) => (at > 150 && at < 170 ? null : Math.round(Math.abs(4 * Math.sin(at / 9))))),
    },
  ],
  events: [
    { at: noon + 31 * minuteMs, says: "a backup of db2 began" },
    { at: noon + 46 * minuteMs, says: "db2 stopped replicating" },
    { at: noon + 48 * minuteMs, says: "alice ran /inspect replication demo" },
    { at: noon + 75 * minuteMs, says: "db1 was unreachable" },
  ],
};

type Step = TimelineDrawing["steps"][number];

const step = (title: string, node: string | null, from: number, to: number, state: Step["state"] = "done"): Step => ({
  title: node === null ? title : `${title} on ${node}`,
  node,
  state,
  from: noon + from * 1000,
  to: noon + to * 1000,
});

/** A probe with gaps, in seconds after noon. */
const probe = (
  name: ProbeName,
  seconds: readonly (readonly [number, number])[],
  failed: number,
  isOpen = false,
): Probe => {
  const gaps = seconds.map(([from, to]) => ({ from: noon + from * 1000, to: noon + to * 1000 }));
  const longestGapMs = Math.max(0, ...gaps.map(({ from, to }) => to - from));
  return {
    name,
    from: noon + 302_000,
    to: noon + 431_000,
    asked: 2580,
    failed,
    longestGapMs,
    gapCount: gaps.length,
    gaps,
    isOpen,
    whys: [],
  };
};

/** A run that waited for approval, caused an outage, and failed in its last step. */
export const timeline: TimelineDrawing = {
  kind: "timeline",
  title: "/cluster build demo",
  from: noon,
  to: noon + 431_000,
  steps: [
    step("Plan", null, 0, 2),
    step("Approval", null, 2, 300, "asked"),
    step("Check the plan again", null, 300, 302),
    ...["lb1", "lb2", "web1", "web2", "db1", "db2", "nfs1", "nfs2", "admin1"].flatMap((node, at) => [
      step("Create", node, 302, 310 + at * 2),
      step("Install packages", node, 310 + at * 2, 340 + at * 4),
      step("Firewall", node, 340 + at * 4, 345 + at * 4, node === "db2" ? "open" : "done"),
    ]),
    step("Replicate", "db1", 370, 385),
    step("Replicate", "db2", 372, 392),
    step("Synchronize the disk", "nfs1", 380, 415),
    step("Mount the content", "web1", 415, 420),
    step("Mount the content", "web2", 415, 419),
    step("Check from outside", null, 420, 431, "failed"),
  ],
  probes: [
    probe("page", [[345, 352]], 140),
    probe(
      "write",
      [
        [345.1, 345.3],
        [390, 410],
      ],
      0,
    ),
    probe("read", [], 0),
    probe("file", [[425, 431]], 0, true),
  ],
};

/** A crawler comes at 12:05, and pages become slow and fail. */
const traffic: TrafficDrawing = {
  kind: "traffic",
  site: "shop",
  from: noon,
  to: noon + 10 * minuteMs,
  today: [310, 295, 330, 320, 340, 610, 880, 930, 905, 920].map((requests) => ({
    requests,
    errors: Math.max(0, Math.round((requests - 700) / 15)),
    p95Ms: Math.round(requests ** 2 / 500),
  })),
  yesterday: [290, 305, 280, 315, 300, 325, 310, 295, 330, 305].map((requests) => ({
    requests,
    errors: 0,
    p95Ms: 180,
  })),
};

/** A month with an outage of all sites, a day without admin1, and a site that was paused. */
const availability: AvailabilityDrawing = {
  kind: "availability",
  title: "Availability of prod, November 2026",
  start: "2026-11-01 00:00 CET",
  end: "2026-12-01 00:00 CET",
  rows: (["paused", "up"] as const).map((state, index) => ({
    site: index === 0 ? "shop" : "blog",
    availability: "99.998%",
    marks: [
      { state: "up", columns: 8 },
      { state: "down", columns: 1 },
      { state: "up", columns: 30 },
      { state: "unknown", columns: 3 },
      { state: "up", columns: 24 },
      { state, columns: 2 },
      { state: "up", columns: 22 },
    ],
  })),
};

/** A picture of each kind and state. */
export const drawings: Readonly<Record<string, Drawing>> = {
  ...clusters,
  wide: wide(8),
  lag,
  timeline,
  traffic,
  availability,
};
