import { execFileSync } from "node:child_process";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { z } from "zod";
import { readVersion } from "#bot/version.ts";
import { markdownTable } from "./markdown-table.ts";
import { renderPng } from "#render/pictures/draw.ts";
import { readResults, type Line, type Result } from "#bench/results.ts";
import { barsSvg, type Bar, type BarChart } from "./bar-chart.ts";
import { repository } from "./page-files.ts";
import { createProcessorMarks } from "./processor-marks.ts";
import { formatReleaseTables, listHardware } from "./release-tables.ts";
import { formatServingTables } from "./serving-tables.ts";
import { readStoredResults } from "#test/scenarios/runner/results.ts";

// `npm run docs:performance`: writes the latest results of all benchmarks to bench/results.md, and the tables of
// docs/reference/performance.md from those and from the release check.
const results = await readResults();
const linesOf = (bench: string): readonly Line[] => results[bench]?.lines.filter((line) => !("skipped" in line)) ?? [];
const numberIn = (line: Line | undefined, name: string): number => Number(line?.[name] ?? Number.NaN);
const inSeconds = (ms: number): string => (ms < 1000 ? `${Math.round(ms)} ms` : `${(ms / 1000).toFixed(1)} s`);

/** The check of 900 nodes by one bot on SQLite. */
const fullFleet = (warm: boolean) =>
  linesOf("fleet").find((line) => line["store"] === "sqlite" && line["clusters"] === 100 && line["warm"] === warm);
const started = (what: string) =>
  numberIn(
    linesOf("startup").find((line) => line["what"] === what),
    "ms",
  );

/** The no-op check of configured nodes over open connections, compared with other tools. */
const converged = linesOf("converge")[0];

/** The longest delay of the event loop in the checks of 900 nodes. */
function longestDelay(store: string, instances: number): number {
  const delays = linesOf("fleet")
    .filter((line) => line["store"] === store && line["instances"] === instances && line["clusters"] === 100)
    .map((line) => numberIn(line, "loop_delay_max_ms"));
  return delays.length === 0 ? Number.NaN : Math.max(...delays);
}

/** What must not take longer than `most`. */
interface Goal {
  readonly what: string;
  readonly value: number;
  readonly most: number;
  /** Default: milliseconds as a duration. */
  readonly words?: (value: number) => string;
}

/** By the benchmark that measures them. */
const goals: Readonly<Record<string, readonly Goal[]>> = {
  fleet: [
    { what: "first monitoring check of 900 nodes", value: numberIn(fullFleet(false), "ms"), most: 20_000 },
    { what: "each later monitoring check", value: numberIn(fullFleet(true), "ms"), most: 20_000 },
    {
      what: "the bot's memory with 900 nodes",
      value: numberIn(fullFleet(true), "rss_mb"),
      most: 400,
      words: (mb) => `${mb} MB`,
    },
    { what: "longest event loop delay, with SQLite", value: longestDelay("sqlite", 1), most: 50 },
    { what: "longest event loop delay, with PostgreSQL", value: longestDelay("postgres", 1), most: 50 },
    { what: "longest event loop delay, with PostgreSQL and two bots", value: longestDelay("postgres", 2), most: 50 },
  ],
  startup: [
    { what: "a command without a running bot", value: started("command, no bot runs"), most: 500 },
    {
      what: "start of the bot, until Slack and Discord are connected",
      value: started("bot, until Slack and Discord are connected"),
      most: 1200,
    },
  ],
  ack: [
    {
      what: "first answer in Discord, p99 of 500 simultaneous commands",
      value: numberIn(
        linesOf("ack").find((line) => line["platform"] === "discord"),
        "p99_ms",
      ),
      most: 200,
    },
  ],
  inspect: [
    {
      what: "`/cluster status` of nine containers, p95",
      value: numberIn(linesOf("inspect").at(-1), "p95_ms"),
      most: 700,
    },
  ],
  report: [
    {
      what: "`/cluster report` of a year with 50 sites, relative to `/cluster status`",
      value: numberIn(linesOf("report")[0], "ratio"),
      most: 2,
      words: (ratio) => `${ratio.toFixed(1)} ×`,
    },
  ],
  build: [
    {
      what: "configuring nine new nodes; goal: half of Ansible's time",
      value: 1000 * numberIn(linesOf("build")[0], "nonet_s"),
      most: 500 * numberIn(linesOf("build")[0], "ansible_s"),
    },
  ],
  converge: [
    {
      what: "no-op check of nine nodes; goal: 1/200 of Ansible's time",
      value: numberIn(converged, "nonet_ms"),
      most: numberIn(converged, "ansible_ms") / 200,
    },
    {
      what: "no-op check of nine nodes; goal: twice the time that ssh takes to read the files",
      value: numberIn(converged, "nonet_ms"),
      most: 2 * numberIn(converged, "floor_ms"),
    },
  ],
};

const charts: Readonly<Record<string, BarChart>> = {
  fleet: {
    title: "Check of all nodes",
    subtitle: "nine nodes per cluster, 20 ms latency in each direction",
    words: inSeconds,
    goal: 20_000,
    bars: linesOf("fleet").map((line): Bar => {
      const bots = line["store"] === "sqlite" ? "" : `, ${String(line["instances"])} on PostgreSQL`;
      const kind = line["warm"] === true ? "further check" : "first check, with connecting";
      return { label: `${String(line["nodes"])} nodes${bots}`, kind, value: numberIn(line, "ms") };
    }),
  },
  startup: {
    title: "Time from start to first answer",
    subtitle: "median",
    words: inSeconds,
    bars: linesOf("startup").map((line) => ({
      label: String(line["what"]),
      kind: String(line["what"]).startsWith("node ") ? "Node alone" : "Nonet",
      value: numberIn(line, "ms"),
    })),
  },
  converge: {
    title: "No-op check of nine configured nodes",
    subtitle: "Nonet, and ssh that only reads the files; Ansible takes minutes",
    words: inSeconds,
    bars: linesOf("converge").flatMap((line) => {
      const label = `${String(line["latency_ms"])} ms latency${line["warm"] === true ? "" : ", connecting"}`;
      const kinds = { Nonet: "nonet_ms", ssh: "floor_ms" };
      return Object.entries(kinds).map(([kind, name]) => ({ label, kind, value: numberIn(line, name) }));
    }),
  },
};

/** All results of a benchmark; lines with the same fields are rows of one table. */
function section(name: string, { at, machine, versions, load, lines }: Result): string {
  const figures = lines.map((line) => Object.fromEntries(Object.entries(line).filter(([what]) => what !== "bench")));
  const tables = [...Map.groupBy(figures, (line) => Object.keys(line).join()).values()].map((rows) =>
    markdownTable([Object.keys(rows[0] ?? {}), ...rows.map((row) => Object.values(row).map(cell))]),
  );
  const where = `${at.slice(0, 16).replace("T", " ")} UTC on ${machine}; load ${load.join(" before, ")} after; ${Object.entries(
    versions,
  )
    .map((pair) => pair.join(" "))
    .join(", ")}.`;
  return [`## ${name}`, where, ...tables].join("\n\n");
}

const cell = (value: unknown): string =>
  Array.isArray(value) ? value.join(", ") : typeof value === "string" ? value : JSON.stringify(value);

/** The version in `package.json` at a commit. */
function versionAt(commit: string): string {
  const text = execFileSync("git", ["show", `${commit}:package.json`], { cwd: repository, encoding: "utf8" });
  return z.object({ version: z.string() }).parse(JSON.parse(text)).version;
}

const pictures: string[] = [];
await mkdir(join(repository, "bench/charts"), { recursive: true });
for (const [name, chart] of Object.entries(charts)) {
  if (chart.bars.length === 0) continue;
  await writeFile(join(repository, `bench/charts/${name}.png`), await renderPng(barsSvg(chart)));
  const words = chart.bars.map(({ label, kind, value }) => `${label} (${kind}) ${chart.words(value)}`);
  pictures.push(`![${chart.title}: ${words.join("; ")}](charts/${name}.png)`);
}
const releaseResults = readStoredResults();
const machines = ["serve", ...Object.keys(goals)].flatMap((bench) => results[bench]?.machine ?? []);
const marks = createProcessorMarks([...listHardware(releaseResults), ...machines]);
const rows = Object.entries(goals).flatMap(([bench, own]) =>
  own
    .filter(({ value, most }) => !Number.isNaN(value + most))
    .map(({ what, value, most, words = inSeconds }) => {
      const measured = `${words(value)}${marks.markOf(results[bench]?.machine ?? "")}`;
      return [what, measured, words(most), value <= most ? "yes" : "no"];
    }),
);
const page = join(repository, "docs/reference/performance.md");
const [handwritten = ""] = (await readFile(page, "utf8")).split(/(?<=^## Faults and changes\n)/m);
const origin =
  "`npm run bench` measures the bot against these goals. The [full results](../../bench/results.md) give the date and the Nonet version of every benchmark.";
const table = markdownTable([["what", "measured", "goal", "reached"], ...rows]);
const serving =
  results["serve"] === undefined ? [] : ["## Speed of sites", formatServingTables(results["serve"], marks)];
const release = formatReleaseTables(releaseResults, { marks, version: readVersion(), versionAt });
const generated = [release, ...serving, "## Benchmark goals", origin, table];
await writeFile(page, `${handwritten}\n${generated.join("\n\n")}\n`);

const introduction = `# Benchmark results

\`npm run docs:performance\` generates this page. [Benchmarks](README.md) explains the method.`;
const sections = Object.entries(results).map(([name, result]) => section(name, result));
await writeFile(join(repository, "bench/results.md"), `${[introduction, ...pictures, ...sections].join("\n\n")}\n`);
