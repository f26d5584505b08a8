import type { PairRole } from "../src/core/cluster/cluster.ts";
import type { ProbeName } from "../src/core/cluster/outage.ts";
import type { Result } from "../src/core/run/playbook.ts";
import { runningDemo } from "../harness/lab/demo.ts";
import { killedAtEachStep } from "../harness/lab/killed-bot.ts";
import { openHarness, type Harness } from "../harness/lab/cluster.ts";
import { observe, withGaps, type Gaps } from "../harness/lab/observe.ts";
import { countFailed } from "../harness/lab/visitors.ts";

/** Something that happens to the cluster while people use it. */
interface Scenario {
  readonly name: string;
  readonly role: PairRole;
  /** The nodes that take part get the processor first, because their times are measured. */
  readonly isPreferred: boolean;
  /** Ends once the pair serves again, with the longest gaps. */
  readonly act: (harness: Harness) => Promise<Gaps>;
}

/** What a run measured itself: more of it would only be load. */
const gapsOf = ({ outage }: Result): Gaps =>
  Object.fromEntries(outage?.probes.map(({ name, longestGapMs }) => [name, longestGapMs]) ?? []);

const planned = (role: PairRole): Scenario => ({
  name: `${role} planned`,
  role,
  isPreferred: true,
  act: async (harness) => gapsOf(await harness.type(`/failover ${role} demo`)),
});

/** Where its service is measured from, and what: the page from outside, and what is for web servers from one of them. */
const from = ({ names }: Harness, role: PairRole): [string, ("page" | "database" | "content")[]] =>
  role === "lb"
    ? [names("admin").at(-1) ?? "", ["page"]]
    : [names("web").at(-1) ?? "", [role === "db" ? "database" : "content"]];

/** The node that is active loses its power or its network, and rejoins afterwards. */
const unplanned = (role: PairRole, name: string, fault: "power" | "isolate"): Scenario => ({
  name,
  role,
  isPreferred: true,
  act: (harness) =>
    withGaps(harness, ...from(harness, role), async () => {
      const node = await harness.active(role);
      await harness.inject(`${node.name}:${fault}`);
      await harness.takenOver(role, node);
      await harness.rejoin(node);
    }),
});

const scenarios: readonly Scenario[] = [
  planned("db"),
  planned("lb"),
  planned("nfs"),
  unplanned("db", "db power cut", "power"),
  unplanned("lb", "lb power cut", "power"),
  unplanned("nfs", "nfs power cut", "power"),
  unplanned("db", "db isolated", "isolate"),
];

/** Whose longest gap counts. */
const probeOf: Readonly<Record<PairRole, ProbeName>> = { db: "write", lb: "page", nfs: "file" };
/** What moves the storage is itself much work for translated machines. */
const rowsPerSecond: Readonly<Record<PairRole, number>> = { db: 20, lb: 10, nfs: 1 };

/**
 * What people notice of moves that are planned and of failures that are not, in a demo that runs in the lab (`npm run
 * demo`): by its bot, under load, with both databases asked every 10 ms who may be written to. At the end the bot is
 * killed at each step of a switchover; the demo's own bot is gone then, and another one must be started.
 */
export async function* failover(part: string): AsyncGenerator<object> {
  const demo = await runningDemo();
  if (demo === undefined) {
    yield { bench: "failover", skipped: "no demo runs in the lab" };
    return;
  }
  const harness = await openHarness(demo);
  for (const scenario of scenarios.filter(({ name }) => name.startsWith(part))) yield await measured(harness, scenario);
  const [, first = "1"] = /^(?:bot killed(?: in step (\d+))?)?$/.exec(part) ?? [];
  if (part !== "" && !part.startsWith("bot killed")) return;
  for await (const kill of killedAtEachStep(harness, demo, Number(first)))
    yield await measured(harness, {
      name: `bot killed in step ${kill.step} of a db switchover`,
      role: "db",
      // The bot would have next to none of it.
      isPreferred: false,
      act: async () => gapsOf(await kill.act()),
    });
}

async function measured(harness: Harness, { name, role, isPreferred, act }: Scenario): Promise<object> {
  const { names } = harness;
  const activity = {
    preferred: isPreferred ? [...names("web"), ...names(role)] : [],
    rowsPerSecond: isPreferred ? rowsPerSecond[role] : 10,
  };
  const { result, error, seconds, visits, written, samples } = await observe(harness, activity, () => act(harness));
  return {
    bench: "failover",
    scenario: name,
    gap_ms: result?.[probeOf[role]] ?? null,
    lost: written?.lost ?? null,
    duplicated: written?.duplicated ?? null,
    failed_requests: countFailed(visits),
    requests: visits.requests,
    acknowledged: written?.acknowledged ?? null,
    gaps_ms: result,
    two_writers: samples.twoWriters,
    no_writer_ms: samples.noWriterMs,
    samples: samples.samples,
    seconds,
    ...(error === undefined ? {} : { error }),
  };
}
