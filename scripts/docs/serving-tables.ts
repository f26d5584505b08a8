import type { Line, Result } from "#bench/results.ts";
import { markdownTable } from "./markdown-table.ts";
import type { ProcessorMarks } from "./processor-marks.ts";

const servers = ["Nonet", "HAProxy", "plain nginx"];

/** The main figures of `bench serve`. */
export function formatServingTables({ lines, machine }: Result, marks: ProcessorMarks): string {
  const pages = lines
    .filter((line) => "page" in line && line["server"] === "Nonet" && line["page"] !== "apache")
    .map((line) => ["page", "per_s", "p99_ms", "of_plain"].map((name) => String(line[name])));
  const ofGet = lines.find((line) => "of_get" in line && line["server"] === "Nonet")?.["of_get"];
  const describeLoad = (line: Line) =>
    "fault" in line
      ? `${String(line["offered"])} visitors, with ${String(line["fault"])} on one web server`
      : `${String(line["offered_per_s"])} visitors a second for 20 s`;
  const loads = Map.groupBy(
    lines.filter((line) => "served" in line),
    describeLoad,
  );
  const served = [...loads].map(([load, own]) =>
    [load].concat(servers.map((server) => String(own.find((line) => line["server"] === server)?.["served"]))),
  );
  return [
    `\`npm run bench -- serve\` compares Nonet's nodes with plain nginx and PHP-FPM in the same run${marks.markOf(machine)}. The goal is 0.9 of the speed of plain nginx, or 0.65 for a
static file. [Benchmarks](../../bench/README.md#serving) describes each page.`,
    markdownTable([["page", "requests a second", "p99 in ms", "speed relative to plain nginx"], ...pages]),
    ...(typeof ofGet === "number"
      ? [`For a one-line script, \`POST\` reaches ${ofGet} of the speed of \`GET\`. The goal is 0.7.`]
      : []),
    "The next table counts the visitors who were served during an overload, where the site can serve 10 visitors a second, and with a faulty web server.",
    markdownTable([["load", ...servers], ...served]),
    "![Served against offered load](../../bench/charts/overload.png)",
  ].join("\n\n");
}
