import type { z } from "zod";
import { findByName, type ChatEntry } from "#chat/find-by-name.ts";
import { OpsError } from "#core/util/errors.ts";
import { joinWithOr } from "#core/util/format.ts";
import { plainMessages } from "#core/util/schema-messages.ts";

/** Checks an answer as the configuration file would. @throws OpsError with the reason. */
export function parseAnswer<T>(schema: z.ZodType<T>, answer: unknown): T {
  const parsed = schema.safeParse(answer, plainMessages);
  if (parsed.success) return parsed.data;
  throw new OpsError({ code: "bad_answer", message: parsed.error.issues.map(({ message }) => message).join("; ") });
}

/** Returns the token. @throws OpsError if something else was copied with it: no service has other characters in its tokens. */
export function checkToken(text: string): string {
  const strange = /[^\w.~+/=-]/u.exec(text)?.[0];
  if (strange === undefined) return text;
  throw new OpsError({ code: "bad_token", message: `A token cannot contain this character: “${strange}”.` });
}

/** The only entry, or the one that is asked for. @throws OpsError with `ifNone`, or naming all. */
export function choose(kind: string, answer: string, entries: readonly ChatEntry[], ifNone: string): ChatEntry {
  const [only, another] = entries;
  if (only === undefined) throw new OpsError({ code: "not_found", message: ifNone });
  if (answer === "" && another === undefined) return only;
  const names = entries.map(({ names: [name = ""] }) => name);
  const hint = `Answer ${joinWithOr(names.slice(0, 20))}${names.length > 20 ? ", …" : ""}.`;
  if (answer === "") throw new OpsError({ code: "bad_answer", message: `There are several to choose from.`, hint });
  try {
    return findByName(kind, answer, entries);
  } catch (error) {
    if (!(error instanceof OpsError) || error.code !== "not_found") throw error;
    throw new OpsError({ code: "not_found", message: error.message, hint });
  }
}

export const splitList = (text: string): string[] => text.split(/[\s,]+/).filter((word) => word !== "");

const yes = /^(y|yes|true|on)$/i;

/** @throws OpsError for anything that is neither. */
export function parseYesOrNo(answer: string): boolean {
  if (yes.test(answer)) return true;
  if (/^(n|no|false|off)$/i.test(answer)) return false;
  throw new OpsError({ code: "bad_answer", message: "Answer yes or no." });
}

/** Takes a yes for a key that the file has. @throws OpsError otherwise: the settings under that key would be lost. */
export function keepSwitchedOn(key: string, answer: string): undefined {
  if (yes.test(answer)) return undefined;
  throw new OpsError({
    code: "bad_answer",
    message: `The cluster already has the key “${key}”.`,
    hint: "Change or remove that key in nonet.yaml.",
  });
}
