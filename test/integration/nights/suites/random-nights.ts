import { expect, test } from "vitest";
import { minuteMs } from "#core/util/time-units.ts";
import { countTo, isFull, seedRandom } from "../clock.ts";
import { openStage, order, withNights } from "../harness.ts";
import { findPeer, type World } from "../world.ts";
import type { Stage } from "../stage.ts";

const nodes = ["lb1", "lb2", "web1", "web2", "db1", "db2", "nfs1", "nfs2", "admin1"];

/** `heals` within ten minutes; `stays` off until somebody boots it; an `outage` takes the site down. */
type Course = "heals" | "stays" | "outage";

const cutRole = (world: World, node: string) => {
  for (const index of [1, 2]) world.cutPower(`${node.replace("admin", "web").slice(0, -1)}${index}`);
};

const faults: readonly (readonly [string, Course, (world: World, node: string, share: number) => void])[] = [
  ["power cut", "stays", (world, node) => world.cutPower(node)],
  ["loss of a whole role", "outage", cutRole],
  ["short power cut", "heals", (world, node, share) => world.cutPower(node, (1 + 8 * share) * minuteMs)],
  [
    "power cut that breaks it",
    "stays",
    (world, node) => {
      world.cutPower(node);
      world.broken.add(`demo-${node}`);
    },
  ],
  ["shutdown by a person", "stays", (world, node) => world.shutDown(node)],
  [
    "failover to a broken database",
    "outage",
    (world, node) => {
      const lost = node.endsWith("1") ? "db1" : "db2";
      world.cutPower(lost);
      world.tell(findPeer(lost) ?? "", "database state", () => null);
    },
  ],
  [
    "power cut while Linode is silent",
    "stays",
    (world, node) => {
      world.cutPower(node);
      world.trouble.isApiDown = true;
    },
  ],
  ["second power cut", "stays", (world, node) => world.cutPower(node)],
];

const seed = Number(process.env["NIGHTS_SEED"] ?? 1);

/** When each night has which fault of which node: 100 in 30 nights, of which every tenth is calm. */
function planNights() {
  const random = seedRandom(seed);
  const pick = <T>(from: readonly T[]): T => from[Math.floor(random() * from.length)] as T;
  let left = isFull ? 100 : 4;
  return countTo(2, 30).map((night) => {
    const count = night % 10 === 1 ? 0 : Math.min(left, night < 21 ? 4 : 3);
    left -= count;
    return ["22", "00", "03", "05"].slice(0, count).map((hour, at) => ({
      ...{ time: `${hour}:${10 + Math.floor(random() * 40)}`, node: pick(nodes), share: random() },
      fault: (isFull ? undefined : faults[at]) ?? pick(faults),
    }));
  });
}

type Planned = ReturnType<typeof planNights>[number][number];

/** Plays a fault until people or Linode have mended it; returns after how many milliseconds it rang, and how Nonet's run went. */
async function playFault(stage: Stage, { time, node, share, fault: [, course, begin] }: Planned) {
  await stage.jumpTo(time);
  const [begun, rung, started] = [stage.now(), stage.rings.length, stage.ownRuns.length];
  begin(stage.world, node, share);
  await stage.pass(2, course === "outage" ? 10 : 30);
  await stage.pass({ heals: 9, stays: 14, outage: 1 }[course], 60);
  const hasRun = () => stage.ownRuns.length > started;
  while (hasRun() && (await stage.view()).finishedAt === null) await stage.pass(0.5);
  await stage.pass(1);
  const mendedAt = stage.now();
  stage.world.repair();
  stage.world.trouble.isApiDown = false;
  await stage.pass(isFull ? 6 : 3);
  const rings = stage.rings.slice(rung).map(({ title, lastAt }) => ({ title, at: lastAt, afterMs: lastAt - begun }));
  return { rings, late: rings.filter(({ at }) => at > mendedAt), run: hasRun() ? await stage.view() : null };
}

async function judgeFault(stage: Stage, planned: Planned, hasKey: boolean): Promise<string> {
  const { rings, late, run } = await playFault(stage, planned);
  const [name, course] = planned.fault;
  const about = `${name}, ${planned.node} at ${planned.time}: ${JSON.stringify(rings)}`;
  expect(late, about).toEqual([]);
  if (!name.includes("power cut") || name.includes("Linode") || course !== "stays" || !hasKey)
    expect(run, about).toBeNull();
  if (course === "outage") {
    expect(rings[0]?.afterMs, about).toBeLessThanOrEqual(2 * minuteMs);
    return "outages that rang";
  }
  if (run !== null && run.result?.ok !== true) {
    expect(rings, about).toMatchObject([{ title: expect.stringContaining("unattended run") }]);
    expect((rings[0]?.at ?? Infinity) - Date.parse(run.finishedAt ?? ""), about).toBeLessThanOrEqual(2 * minuteMs);
    return "failed own runs that rang";
  }
  if (course === "stays" && !hasKey) {
    expect(rings, about).toMatchObject([{ title: expect.stringContaining(planned.node) }]);
    expect(rings[0]?.afterMs, about).toBeGreaterThanOrEqual(15 * minuteMs);
    expect(rings[0]?.afterMs, about).toBeLessThanOrEqual(16 * minuteMs);
    return "rang after 15 minutes";
  }
  expect(rings, about).toEqual([]);
  return run === null ? "left alone in silence" : "booted and proven";
}

test.each([true, false])("nights with random faults, with the key: %s", { timeout: 1_800_000 }, async (hasKey) => {
  const stage = await openStage(hasKey ? withNights : {}, "21:00");
  const outcomes: string[] = [];
  for (const night of planNights()) {
    const reported = stage.list("nights report").length;
    for (const planned of night) outcomes.push(await judgeFault(stage, planned, hasKey));
    const rung = stage.rings.length;
    await stage.jumpTo("06:59");
    expect(stage.list("nights report")).toHaveLength(reported);
    await stage.pass(3, 60);
    await stage.jumpTo("12:00");
    expect(stage.list("nights report")).toHaveLength(reported + Number(hasKey && night.length > 0));
    expect(stage.listRings().slice(rung)).toEqual([]);
    if (hasKey && (await stage.explain()).includes("takes no unattended actions"))
      await order(stage, "/nights allow demo");
  }
  if (!hasKey) expect([stage.ownRuns, stage.world.orders]).toEqual([[], []]);
  await order(stage, "/audit verify");
  const counts = [...Map.groupBy(outcomes, (outcome) => outcome)].map(([what, all]) => `${all.length} ${what}`);
  const totals = `${stage.rings.length} rings, ${stage.list("nights report").length} reports`;
  if (isFull)
    console.log(`${outcomes.length} faults ${hasKey ? "with" : "without"} the key: ${counts.join(", ")}; ${totals}`);
});
