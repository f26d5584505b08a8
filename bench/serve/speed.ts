import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { askContender, openContenders, type Contender, type OpenContender } from "./contender.ts";
import { findPercentile, roundTo } from "./figures.ts";
import { createSmallSite, openWordPress, smallBody } from "./sites.ts";
import { runWrk, type WrkLoad } from "./wrk.ts";

interface MeasuredPage {
  readonly name: string;
  readonly path: string;
  /** What the right answer contains. */
  readonly text: string;
  readonly cache?: boolean;
  readonly round: WrkLoad;
  readonly openSite: (owner: AsyncDisposableStack) => string | Promise<string>;
}

/** A round is short enough for the other contenders to keep their idle connections. */
const small = { text: smallBody, round: { connections: 16, seconds: 2 }, openSite: createSmallSite };

export const wordPressPage: MeasuredPage = {
  name: "wordpress",
  path: "/hello-world/",
  text: "This is your first post",
  cache: false,
  // Pages that are unfinished at the end do not count, so few may be under way.
  round: { connections: 4, seconds: 3 },
  openSite: openWordPress,
};

export const measuredPages: readonly MeasuredPage[] = [
  { ...small, name: "file", path: "/style.css" },
  { ...small, name: "cached", path: "/products/tea", cache: true },
  { ...small, name: "php", path: "/products/tea" },
  { ...small, name: "post", path: "/line.php", text: "one line", round: { ...small.round, form: "a=1" } },
  wordPressPage,
];

const readWords = (file: string): string[] => readFileSync(file, "utf8").match(/\S+/g) ?? [];
const listChildren = (pid: string): string[] => readWords(`/proc/${pid}/task/${pid}/children`);
const listDescendants = (pid: string): string[] =>
  listChildren(pid).flatMap((child) => [child, ...listDescendants(child)]);

/** As in a cluster, the balancer shares no processor with the web servers. */
function assignProcessors({ pidFiles: { balancer, web, php, apache = [] } }: Contender): void {
  for (const [processor, files] of [balancer, [...web, ...php, ...apache]].entries()) {
    const assign = (pid: string) =>
      spawnSync("taskset", ["--all-tasks", "--pid", "--cpu-list", String(processor), pid]);
    for (const master of files.flatMap(readWords)) {
      if (assign(master).status !== 0) throw new Error("This benchmark needs the processors 0 and 1.");
      listDescendants(master).forEach(assign);
    }
  }
}

/** Microseconds for which the workers of these nginx have run. */
function readCpuUs(pidFiles: readonly string[]): number {
  const workers = pidFiles.flatMap(readWords).flatMap(listChildren);
  return workers.reduce((sum, pid) => sum + Number(readWords(`/proc/${pid}/schedstat`)[0]) / 1000, 0);
}

/** Returns the size of the page, if it is the right one from the right source. */
async function checkPage(contender: Contender, { path, text, cache }: MeasuredPage): Promise<number> {
  const { status, headers, body } = await askContender(contender, path);
  const state = String(headers["x-cache"] ?? "none");
  const isEitherRight = cache === undefined && path.endsWith(".css");
  const isRightSource = isEitherRight || /HIT|STALE|UPDATING/.test(state) === (cache === true);
  if (status === 200 && body.includes(text) && isRightSource) return body.length;
  throw new Error(
    `${contender.name} answered ${path} wrongly (status ${status}, X-Cache ${state}): ${body.slice(0, 300)}`,
  );
}

async function measureRound(contender: Contender, page: MeasuredPage) {
  const { balancer, web } = contender.pidFiles;
  const pageBytes = await checkPage(contender, page);
  const [balancerBefore, webBefore] = [readCpuUs(balancer), readCpuUs(web)];
  const { requests, ...speed } = await runWrk(contender.url + page.path, page.round, pageBytes);
  const cpu = {
    balancerUs: (readCpuUs(balancer) - balancerBefore) / requests,
    webUs: (readCpuUs(web) - webBefore) / requests,
  };
  // Meanwhile PHP finishes what wrk has left behind.
  await checkPage(contender, page);
  return { ...speed, ...cpu };
}

type SpeedRound = Awaited<ReturnType<typeof measureRound>>;

/** A line for each contender, with the medians of rounds in which they take turns. The first is the yardstick. */
export async function measureSpeed(
  openers: readonly OpenContender[],
  page: MeasuredPage,
  roundCount: number,
): Promise<object[]> {
  await using owner = new AsyncDisposableStack();
  const contenders = await openContenders(owner, openers, {
    folder: await page.openSite(owner),
    cache: page.cache,
  });
  for (const contender of contenders) {
    // Each web server compiles the scripts before the crowd comes.
    await Promise.all([askContender(contender, page.path), askContender(contender, page.path)]);
    assignProcessors(contender);
  }
  for (const { url } of contenders) await runWrk(url + page.path, { ...page.round, seconds: 1 }, 0);

  const results = contenders.map((contender) => ({ contender, rounds: [] as SpeedRound[], ofGet: [] as number[] }));
  for (let round = 0; round < roundCount; round += 1)
    for (const { contender, rounds, ofGet } of results) {
      const measured = await measureRound(contender, page);
      rounds.push(measured);
      if (page.round.form === undefined) continue;
      const byGet = await measureRound(contender, { ...page, round: { ...page.round, form: undefined } });
      ofGet.push(roundTo(2, measured.perSecond / byGet.perSecond));
    }

  return results.map(({ contender, rounds, ofGet }) => {
    const findMedian = (figure: keyof SpeedRound) =>
      findPercentile(
        50,
        rounds.map((round) => round[figure]),
      );
    const ratios = rounds.map(({ perSecond }, round) =>
      roundTo(2, perSecond / (results[0]?.rounds[round]?.perSecond ?? Number.NaN)),
    );
    return {
      page: page.name,
      server: contender.name,
      per_s: Math.round(findMedian("perSecond")),
      of_plain: findPercentile(50, ratios),
      of_plain_range: [Math.min(...ratios), Math.max(...ratios)],
      ...(ofGet.length > 0 && { of_get: findPercentile(50, ofGet) }),
      p99_ms: roundTo(1, findMedian("p99Ms")),
      balancer_cpu_us: Math.round(findMedian("balancerUs")),
      web_nginx_cpu_us: Math.round(findMedian("webUs")),
    };
  });
}
