import { writeFileSync } from "node:fs";
import { arch, release, type } from "node:os";
import { OpsError } from "../../core/util/errors.ts";
import { describeVersion } from "../../bot/version.ts";
import type { Exchange } from "../../bot/recorder/exchanges.ts";
import { lastExchanges, lastFailures, type FailedRun } from "../../bot/recorder/records.ts";

/** What the doctor has found out itself. */
export interface Examination {
  readonly stateDir: string;
  /** A line for each check. */
  readonly checks: readonly string[];
  readonly exchanges: readonly Exchange[];
}

const introduction = `Nonet bug report

It has no tokens, keys or passwords: values that are not known as harmless appear as <string> or <number>.
It does have names and addresses of machines, and error messages may name sites and people.`;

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

function formatReport({ stateDir, checks, exchanges }: Examination): string {
  const runs = lastFailures.read(stateDir);
  const shown = new Set(runs.flatMap((run) => run.exchanges.map(formatExchange)));
  const latest = lastExchanges.read(stateDir);
  const others = latest.map(formatExchange).filter((text) => !shown.has(text));
  const sections = [
    formatSection("Versions", listVersions([...runs.flatMap((run) => run.exchanges), ...latest, ...exchanges])),
    formatSection("Checks", checks),
    formatSection("Failed steps, the newest run first", runs.map(formatRun)),
    ...runs.map((run) =>
      formatSection(`Exchanges with Linode up to the failure of run ${run.id}`, run.exchanges.map(formatExchange)),
    ),
    formatSection("Other recent exchanges of the bot with Linode", others),
    formatSection("Exchanges of the checks with Linode", exchanges.map(formatExchange)),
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

function formatRun({ id, playbook, cluster, version, steps }: FailedRun): string {
  const lines = steps.flatMap(({ at, step, code, text, stack }) => [
    `  ${at} ${step === null ? "between steps" : `step “${step}”`}: ${code}`,
    (stack === null ? text : `${text}\n${stack}`).replaceAll(/^/gm, "    "),
  ]);
  return [`Run ${id}: ${playbook}${cluster === null ? "" : ` of ${cluster}`}, by Nonet ${version}`, ...lines].join(
    "\n",
  );
}

function formatExchange({ at, times, method, path, status, query, sent, received }: Exchange): string {
  const bodies = Object.entries({ query, sent, received })
    .filter(([, body]) => body !== null)
    .map(([name, body]) => `  ${name}: ${JSON.stringify(body)}`);
  const repeated = times === 1 ? "" : ` (the last of ${times})`;
  return [`${at} ${method} ${path} → ${status ?? "no response"}${repeated}`, ...bodies].join("\n");
}
