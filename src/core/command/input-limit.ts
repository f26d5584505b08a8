import { OpsError } from "../util/errors.ts";

/** Characters of a command with all its options, in every interface. It has room for the longest list of domains. */
export const maxCommandLength = 10_000;

/** Call it before anything reads the texts. @throws OpsError `bad_input` if together they are too long */
export function checkInputLength(texts: readonly string[]): void {
  const length = texts.reduce((sum, text) => sum + text.length, 0);
  if (length <= maxCommandLength) return;
  const [given, limit] = [length, maxCommandLength].map((count) => count.toLocaleString("en-US"));
  throw new OpsError({
    code: "bad_input",
    message: `This has ${given} characters, and a command can have at most ${limit}.`,
    state: "Nothing was started.",
    hint: "Shorten it. You can split a site's long list over several commands: put + before each entry.",
  });
}
