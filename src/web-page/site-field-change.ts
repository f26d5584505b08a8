import type { SiteField } from "../core/command/site-view.ts";

/** Without empty lines and comments. */
const toLines = (text: string): string[] =>
  text
    .split("\n")
    .map((line) => line.trim())
    .filter((line) => !/^(?:[#;]|$)/.test(line));

/** The value of an option of `/site change` that gives a field of the form its new text; `null` if the text means the same. */
export function formatFieldChange(
  { isList, value }: Pick<SiteField, "isList" | "value">,
  typed: string,
): string | null {
  const [before, after] = [toLines(value), toLines(typed)];
  if (before.join("\n") === after.join("\n")) return null;
  return isList ? formatListChange(before, after) : after.join(" ") || "default";
}

/** Additions and removals where they give that list, so that what somebody else has added meanwhile stays. */
function formatListChange(before: readonly string[], after: readonly string[]): string {
  if (after.length === 1 && /^(?:default|none)$/i.test(after.join(""))) return after.join("");
  const removed = before.filter((line) => !after.includes(line));
  const added = [...new Set(after)].filter((line) => !before.includes(line));
  const edited = [...before.filter((line) => after.includes(line)), ...added];
  // `none` clears the list first: whoever deletes the line of the application's own job means it.
  if (edited.join("\n") !== after.join("\n") || added.some((line) => line.includes(";")))
    return ["none", ...after].join("\n");
  return [...new Set(removed.map((line) => `-${line}`)), ...added.map((line) => `+${line}`)].join("\n");
}
