import type { Fact } from "../../../../core/cluster/fact.ts";
import { includeScript, sh } from "../../../../core/cluster/shell.ts";

/** The most lines and bytes of a journal that are fetched for display in a chat. */
const maxLines = 200;
const maxBytes = 60_000;

/** The last lines of a node's journal: of one unit, or else of everything that is a warning or worse. */
export function lastLogs(unit: string | undefined): Fact<readonly string[]> {
  const selection = unit === undefined ? sh`--priority=warning` : sh`--unit=${unit}`;
  return {
    name: "logs",
    script: sh`journalctl ${includeScript(selection)} --lines=${maxLines} --no-pager --quiet --output=short-iso | tail -c ${maxBytes}`,
    parse: (output) => output.split("\n").map(tidy).filter(Boolean),
    query: unit ?? null,
  };
}

/**
 * Matches the value after a word such as “password”. Logs can hold secrets that Nonet does not know, so any such value
 * is hidden.
 */
const secret =
  /\b(pass(?:word|wd|phrase)?|secret|token|api[_-]?key|authorization|IDENTIFIED BY)\b(["']?\s*[:=]?\s*)(?:Bearer\s+)?("[^"]*"|'[^']*'|[^\s,;]+)/gi;

export const hideSecrets = (line: string): string => line.replaceAll(secret, "$1$2••••");

/** One line without control characters and without what looks like a secret, at most 500 characters. */
const tidy = (line: string): string =>
  // oxlint-disable-next-line no-control-regex -- taking them out is the point
  hideSecrets(line.replaceAll(/\u001B\[[0-9;?]*[A-Za-z]|[\u0000-\u0008\u000B-\u001F\u007F-\u009F]/g, "")).slice(0, 500);
