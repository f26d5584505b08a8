import { readFileSync } from "node:fs";
import { parseEnv } from "node:util";
import { OpsError } from "#core/util/errors.ts";
import { describeCut, listEnvLines, refuseRoundQuotes } from "./env-lines.ts";
import { readText } from "./text.ts";

/** The file with variables, in the folder where Nonet starts. */
export const envPath = ".env";

/** The text of a configuration file; `null` if there is none. @throws OpsError `bad_config` if it cannot be read, or is not UTF-8. */
export function readTextFile(path: string): string | null {
  const bytes = readBytes(path);
  return bytes === null ? null : readText(bytes, path);
}

function readBytes(path: string): Uint8Array | null {
  try {
    return readFileSync(path);
  } catch (cause) {
    if (cause instanceof Error && "code" in cause && cause.code === "ENOENT") return null;
    const hint = "Start Nonet as the user who owns the file, or in another folder.";
    throw new OpsError({ code: "bad_config", message: `${path} cannot be read.`, hint, cause });
  }
}

/** The variables of an `.env` file. After `NAME=` and a space, `parseEnv` would take the next line as the value. */
export const parseVariables = (text: string): Record<string, string | undefined> =>
  parseEnv(text.replaceAll(/=[ \t]+$/gm, "="));

/**
 * Sets the variables of the file that are not set yet.
 * @throws OpsError `bad_config` if it cannot be read, has round quotes, or has a password that `#` would cut
 */
export function loadEnvFile(env: Record<string, string | undefined>, path = envPath): void {
  const text = readTextFile(path) ?? "";
  const lines = listEnvLines(text);
  refuseRoundQuotes(lines, path);
  // Tokens have no #, so for other variables a warning is enough.
  const password = lines.findLast(({ name }) => name === "MAIL_PASSWORD");
  if (password?.isCut === true)
    throw new OpsError({ code: "bad_config", message: `${path}, line ${password.number}: ${describeCut(password)}.` });
  for (const [name, value] of Object.entries(parseVariables(text))) env[name] ??= value;
}
