import { execFile } from "node:child_process";
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { visitorHeaders } from "./contender.ts";

/** No function sees the responses: that would slow wrk down, and bring all contenders closer together. */
const script = `function done(summary, latency)
  local errors = 0
  for _, count in pairs(summary.errors) do errors = errors + count end
  print("result", summary.requests, summary.bytes, errors, summary.duration, latency:percentile(99))
end`;

const besideBalancer = ["taskset", "--cpu-list", "0"];

export interface WrkLoad {
  readonly connections: number;
  readonly seconds: number;
  /** Makes each request a `POST` with this body. */
  readonly form?: string | undefined;
}

/** Asks for a page as fast as it comes. Throws if a request fails, or fewer bytes come than the pages have. */
export async function runWrk(url: string, { connections, seconds, form }: WrkLoad, pageBytes: number) {
  const file = join(tmpdir(), "wrk.lua");
  const post = `wrk.method, wrk.body = "POST", ${JSON.stringify(form)}
wrk.headers["Content-Type"] = "application/x-www-form-urlencoded"
`;
  writeFileSync(file, (form === undefined ? "" : post) + script);
  const headers = Object.entries(visitorHeaders).flatMap((header) => ["--header", header.join(": ")]);
  const options = [
    "--threads=1",
    `--connections=${connections}`,
    `--duration=${seconds}`,
    "--timeout=30",
    `--script=${file}`,
  ];
  // Linux shares processors among sessions first. In this one's, wrk would halve the share of a server that is here too.
  const { stdout } = await promisify(execFile)("setsid", [
    "--wait",
    ...besideBalancer,
    "wrk",
    ...options,
    ...headers,
    url,
  ]);
  const [requests = 0, bytes = 0, errors = 0, durationUs = 0, p99Us = 0] =
    /^result\t(.*)/m.exec(stdout)?.[1]?.split("\t").map(Number) ?? [];
  if (requests === 0 || errors > 0 || bytes < requests * pageBytes)
    throw new Error(`wrk got wrong answers, or none, for a page of ${pageBytes} bytes:\n${stdout}`);
  return { requests, perSecond: (requests * 1e6) / durationUs, p99Ms: p99Us / 1000 };
}
