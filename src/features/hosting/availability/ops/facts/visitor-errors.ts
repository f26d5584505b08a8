import { unreadableFactError } from "../../../../../cluster/ops/facts/unreadable-fact.ts";
import type { Fact } from "../../../../../core/cluster/fact.ts";
import { readNodeProgram } from "../../../../../core/cluster/node-program.ts";
import { sh } from "../../../../../core/cluster/shell.ts";
import { trafficLogs } from "../../../traffic/ops/facts/site-logs.ts";

const program = readNodeProgram("features/hosting/availability/programs/sample_answers.py");

/** Answers of the last minute; a sample where there are very many. Errors have a status of 500 or more. */
export interface AnswerTally {
  /** Good answers since the last error. */
  readonly goodSince: number;
  /** 20 s each, the newest first. */
  readonly slices: readonly { readonly errors: number; readonly requests: number }[];
}

export interface VisitorErrors {
  /** The key of the site. */
  readonly key: string;
  readonly all: AnswerTally;
  /** The page that fails most. Its path is a visitor's text. */
  readonly page: AnswerTally & { readonly path: string; readonly status: number };
}

/** What a balancer has answered to the visitors of those sites that had an error in the last 20 s. */
export const visitorErrors = (keys: readonly string[]): Fact<readonly VisitorErrors[]> => ({
  name: "visitor errors",
  script: sh`python3 -ISc ${program} ${trafficLogs} ${keys}`,
  parse: (output) => output.split("\n").flatMap((line) => (line === "" ? [] : [parseLine(line)])),
  simulate: () => "",
});

function parseLine(line: string): VisitorErrors {
  const [, key, all = "", page = "", status, path = ""] = /^(\S+) ([\d,/]+) ([\d,/]+) (\d{3}) (.*)$/.exec(line) ?? [];
  if (key === undefined) throw unreadableFactError("The sample of the access logs has an unexpected line.");
  return { key, all: parseTally(all), page: { ...parseTally(page), path, status: Number(status) } };
}

const parseTally = (text: string): AnswerTally => ({
  goodSince: Number.parseInt(text),
  slices: [...text.matchAll(/(\d+)\/(\d+)/g)].map(([, errors, requests]) => ({
    errors: Number(errors),
    requests: Number(requests),
  })),
});
