import { writeFileSync } from "node:fs";
import { arch, release, type } from "node:os";
import { OpsError } from "#core/util/errors.ts";
import { describeVersion } from "#bot/version.ts";
import type { Exchange } from "#bot/recorder/exchanges.ts";
import {
  lastExchanges,
  lastFailures,
  lastRuns,
  linodeAnswers,
  linodeJobs,
  recordedNames,
} from "#bot/recorder/records.ts";
import { Anonymizer, listOwnedNames } from "./anonymize.ts";
import { formatExchange, formatJobs } from "./format-exchanges.ts";
import { formatFailedRun, formatRun } from "./format-runs.ts";

/** What the doctor has found out itself. */
export interface Examination {
  readonly stateDir: string;
  /** Those of the configuration, which the report leaves out. */
  readonly names: readonly string[];
  /** A line for each check. */
  readonly checks: readonly string[];
  readonly exchanges: readonly Exchange[];
}

const introduction = `Nonet bug report

It has no tokens, keys or passwords: values that are not known as harmless appear as <string> or <number>.
Addresses, domains and the names of clusters, sites, machines and people appear as <address 1> or <name 2>.
An error message may quote other words, such as the name of a table or a file.`;

/** Writes a new file that only this user can read. @throws OpsError `not_saved` */
export function writeReport(file: string, examination: Examination): void {
  const text = formatReport(examination);
  try {
    writeFileSync(file, text, { mode: 0o600, flag: "wx" });
  } catch (cause) {
    throw new OpsError({
      code: "not_saved",
      message: `The report cannot be written: ${cause instanceof Error ? cause.message : String(cause)}.`,
      hint: "Name a new file in a folder that you can write to.",
      cause,
    });
  }
}

function formatReport({ stateDir, names, checks, exchanges }: Examination): string {
  const failures = lastFailures.read(stateDir);
  const latest = lastExchanges.read(stateDir);
  const answers = linodeAnswers.read(stateDir);
  const all = [...failures.flatMap((run) => run.exchanges), ...latest, ...answers, ...exchanges];
  const anonymizer = new Anonymizer([
    ...names,
    ...recordedNames.read(stateDir),
    ...failures.flatMap(({ cluster }) => cluster ?? []),
    ...listOwnedNames(all),
  ]);
  const formatAll = (listed: readonly Exchange[], which?: string) =>
    listed.map((exchange) => formatExchange(exchange, anonymizer, which));
  const shown = new Set(failures.flatMap((run) => run.exchanges.map((exchange) => JSON.stringify(exchange))));
  const others = latest.filter((exchange) => !shown.has(JSON.stringify(exchange)));
  const { accepted = [], refused = [] } = Object.groupBy(answers, ({ status }) =>
    status !== null && status < 400 ? "accepted" : "refused",
  );
  const runs = lastRuns.read(stateDir).map((run) => formatRun(run, anonymizer));
  const failed = failures.map((run) => formatFailedRun(run, anonymizer));
  const sections = [
    formatSection("Versions", listVersions(all)),
    formatSection("Checks", checks.map(anonymizer.maskText)),
    formatSection("Failed steps, the newest run first", failed),
    formatSection("Builds, drills and deletions, the newest first", runs),
    formatSection("Linode's jobs, as last seen", formatJobs(linodeJobs.read(stateDir))),
    formatSection("What Linode refused or left unanswered", formatAll(refused, "one")),
    formatSection("What Linode accepted", formatAll(accepted, "one")),
    ...failures.map((run) =>
      formatSection(`Exchanges with Linode up to the failure of run ${run.id}`, formatAll(run.exchanges)),
    ),
    formatSection("Other recent exchanges between the bot and Linode", formatAll(others)),
    formatSection("Exchanges with Linode during the checks", formatAll(exchanges)),
  ];
  return `${[introduction, ...sections].join("\n\n")}\n`;
}

const formatSection = (title: string, lines: readonly string[]): string =>
  `## ${title}\n\n${lines.length === 0 ? "None recorded." : lines.join("\n")}`;

function listVersions(exchanges: readonly Exchange[]): string[] {
  const api = new Set(exchanges.flatMap(({ apiVersion }) => apiVersion ?? []));
  return [
    `Nonet ${describeVersion()}`,
    `Node.js ${process.versions.node} on ${type()} ${release()} ${arch()}`,
    `Linode API ${[...api].join(", ") || "unknown"}`,
    `Written ${new Date().toISOString()}`,
  ];
}
