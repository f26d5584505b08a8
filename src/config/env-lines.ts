import { parseEnv } from "node:util";
import { OpsError } from "#core/util/errors.ts";
import { hasRoundQuotes, roundQuotesProblem } from "./round-quotes.ts";

/** A line of an `.env` file that is neither empty, nor a comment, nor the continuation of a quoted value. */
export interface EnvLine {
  /** Counted from 1. */
  readonly number: number;
  readonly text: string;
  /** The variable that it sets; `undefined` if it sets none. */
  readonly name: string | undefined;
  /** Whether its value ends at a `#` without a space before it, which may have been meant as a part of the value. */
  readonly isCut: boolean;
}

/** `parseEnv` tells no lines. So each line gets a numbered variable before it, which counts unless it is within a value. */
export function listEnvLines(content: string): EnvLine[] {
  const lines = content.split("\n");
  const numbered = parseEnv(lines.map((text, at) => `line.${at}=1\n${text.trim()}`).join("\n"));
  return lines.flatMap((text, at) => {
    if (numbered[`line.${at}`] === undefined || /^\s*(#|$)/.test(text)) return [];
    // `parseEnv` takes anything before a `=` as a name, also `NONET_KEY: secret`.
    const [name, value = ""] = Object.entries(parseEnv(text)).find(([key]) => /^[\w.-]+$/.test(key)) ?? [];
    const written = afterName(text);
    const isCut = name !== undefined && (value === "" ? written : written.trimStart()).startsWith(`${value}#`);
    return [{ number: at + 1, text, name, isCut }];
  });
}

const afterName = (text: string): string => text.slice(text.indexOf("=") + 1);

/** Cause and correction for a value that is cut. */
export const describeCut = ({ name }: EnvLine): string =>
  `${name} is cut off at the #; put the value in quotes, or put a space before a comment`;

/** @throws OpsError `bad_config` for the first value in round quotes, which is not told because it may be a secret. */
export function refuseRoundQuotes(lines: readonly EnvLine[], file: string): void {
  const line = lines.find(({ name, text }) => name !== undefined && hasRoundQuotes(afterName(text).trim()));
  if (line !== undefined)
    throw new OpsError({ code: "bad_config", message: `${file}, line ${line.number}: ${roundQuotesProblem}.` });
}
