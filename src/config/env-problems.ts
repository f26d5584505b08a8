import { statSync } from "node:fs";
import { findNearest } from "#core/command/words.ts";
import { joinWithOr } from "#core/util/format.ts";
import { Environment, SafeApiUrl } from "./config-schema.ts";
import { envPath, readTextFile } from "./env-file.ts";
import { describeCut, listEnvLines } from "./env-lines.ts";
import { plainMessages } from "#core/util/schema-messages.ts";

const known = Object.keys(Environment.shape);
/** Other programs have variables that look like the rest. */
const own = known.filter((name) => /^(LINODE|NONET|SLACK|DISCORD|DATABASE)_/.test(name));

/** `.env, line 3` where the file sets a variable; empty where something else does. */
export function placeOfVariable(name: string, path = envPath): string {
  const found = listEnvLines(readTextFile(path) ?? "").findLast((line) => line.name === name);
  return found === undefined ? "" : `${path}, line ${found.number}`;
}

/**
 * What is suspicious about the variables, and about the file that sets some of them. No value is told, because it may be a
 * secret.
 */
export function findVariableProblems(env: Readonly<Record<string, string | undefined>>, path = envPath): string[] {
  const misspelled = Object.keys(env).flatMap((name) => {
    const near = known.includes(name) ? [] : findNearest(name.toUpperCase(), own);
    const place = near.length === 0 ? "" : placeOfVariable(name, path);
    return near.length === 0
      ? []
      : [`${place}${place && ": "}there is no variable ${name}; did you mean ${joinWithOr(near)}?`];
  });
  const unsafe = ["LINODE_API_URL", "LINODE_FENCE_URL"].flatMap((name) => {
    const { error } = SafeApiUrl.optional().safeParse(env[name], plainMessages);
    const place = error === undefined ? "" : placeOfVariable(name, path);
    return (error?.issues ?? []).map(({ message }) => `${place}${place && ": "}\`${name}\`: ${message}`);
  });
  return [...misspelled, ...unsafe, ...findFileProblems(path)];
}

function findFileProblems(path: string): string[] {
  const text = readTextFile(path);
  if (text === null) return [];
  const lines = listEnvLines(text);
  const ignored = lines
    .filter((line) => line.name === undefined)
    .map((line) => {
      const name = known.find((each) => new RegExp(`^\\s*(export\\s+)?${each}\\b`, "i").test(line.text)) ?? "NAME";
      return `${path}, line ${line.number}: it is ignored, because it does not have the form ${name}=value`;
    });
  const isPublic = (statSync(path).mode & 0o004) !== 0;
  return [
    ...ignored,
    ...lines.filter(({ isCut }) => isCut).map((line) => `${path}, line ${line.number}: ${describeCut(line)}`),
    ...(isPublic ? [`${path}: every user of this machine can read its secrets; run chmod 600 ${path}`] : []),
  ];
}
