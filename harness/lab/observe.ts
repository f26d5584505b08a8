import { toFailure } from "../../src/core/util/errors.ts";
import type { ProbeName } from "../../src/core/cluster/outage.ts";
import { readNodeProgram } from "../../src/core/cluster/node-program.ts";
import { statusSettings } from "../../src/cluster/desired/status-page.ts";
import { livenessPath } from "../../src/cluster/desired/nginx.ts";
import { contentPath } from "../../src/cluster/desired/content.ts";
import { parseProbeMeasurement } from "../../src/cluster/ops/outage-probe.ts";
import type { Harness } from "./cluster.ts";
import { beginOn } from "./on-nodes.ts";
import { prefer } from "./prefer.ts";
import { sampler } from "./sampler.ts";
import { visit, type Visits } from "./visitors.ts";
import { startWriters, type Written } from "./writers.ts";

/** The longest of each kind that was measured, in milliseconds. */
export type Gaps = Partial<Record<ProbeName, number>>;

/** What people noticed, and what the databases did, while something happened to the cluster. */
interface Observed<T> {
  readonly result: T | null;
  /** Why there is no result. */
  readonly error?: string;
  readonly seconds: number;
  /** Visitors of the page that needs database and storage. */
  readonly visits: Visits;
  /** `null` when the cluster did not come back: what it lost is not known. */
  readonly written: Written | null;
  readonly samples: Awaited<ReturnType<Awaited<ReturnType<typeof sampler>>>>;
}

/** How much the cluster has to do meanwhile. */
interface Activity {
  /** Those get the processor first, because their times are measured. */
  readonly preferred: readonly string[];
  readonly rowsPerSecond: number;
}

/** In a second, over both ports. A page costs a translated web server 50 ms of computing. */
const visitors = 5;

/** Does it under load. What goes wrong is part of the answer, with all that was measured all the same. */
export async function observe<T>(
  harness: Harness,
  { preferred, rowsPerSecond }: Activity,
  act: () => Promise<T>,
): Promise<Observed<T>> {
  const { stateDir, names, address } = harness;
  const endPreference = await prefer(stateDir, preferred);
  const writers = await startWriters(harness, { rowsPerSecond, filesPerSecond: 0 });
  const endSamples = await sampler(stateDir, names("db"));
  const endVisits = visit([`http://${address}/`, `https://${address}/`], visitors);
  const begun = performance.now();
  const { result, error } = await act().then(
    (value) => ({ result: value, error: undefined }),
    (thrown: unknown) => ({ result: null, error: toFailure(thrown).message }),
  );
  const seconds = Math.round((performance.now() - begun) / 1000);
  const visits = await endVisits();
  const written = await writers.finish().catch(() => null);
  const samples = await endSamples();
  await endPreference();
  return { result, seconds, visits, written, samples, ...(error === undefined ? {} : { error }) };
}

/** What the measuring program of the product asks for. */
const targets = (address: string) => ({
  page: `page=http://${address}${livenessPath}`,
  database: `site=${statusSettings}`,
  content: `content=${contentPath}`,
});

/** Does it while the measuring program of the product runs on a node. */
export async function withGaps(
  { stateDir, address }: Harness,
  node: string,
  measured: readonly (keyof ReturnType<typeof targets>)[],
  act: () => Promise<void>,
): Promise<Gaps> {
  const begun = await beginOn(stateDir, node, "meter", {
    text: readNodeProgram("cluster/programs/probes/measure_outage.py"),
    words: ["bench", ...measured.map((name) => targets(address)[name])],
    nice: -15,
  });
  await act();
  const found = parseProbeMeasurement(await begun.end());
  return Object.fromEntries(found?.probes.map(({ name, longestGapMs }) => [name, longestGapMs]) ?? []);
}
