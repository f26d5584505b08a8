import { stringify } from "yaml";
import type { z } from "zod";
import { suggestName } from "#core/command/words.ts";
import { joinWithOr } from "#core/util/format.ts";
import type { ConfigProblem } from "#auth/access-config.ts";
import { exampleOf, type Schema } from "./settings.ts";

type Issue = ConfigProblem | z.core.$ZodIssue;

/**
 * What is wrong with a value, with an example of a right one. `issue` has a message only if the schema has one. `given` is
 * `null` for a value that may be secret.
 */
export function describeIssue(
  key: string,
  issue: Issue,
  schema: Schema,
  given: { readonly value: unknown } | null,
): string {
  const example = formatYaml(exampleOf(schema));
  const suchAs = example === "" ? "" : `, such as ${example}`;
  if ("keys" in issue) {
    const known = Object.keys(schema.properties ?? {});
    const [name = ""] = issue.keys;
    return `there is no key \`${name}\`${suggestName(name, known)}`;
  }
  const isTyped = "code" in issue && issue.code !== "custom";
  if (isTyped && given?.value === undefined && given !== null) {
    const [meaning = ""] = (schema.description ?? "").split(/[:.;(]/, 1);
    return `\`${key}\` is missing${meaning === "" ? "" : ` (${lowerFirst(meaning.trim())})`}${suggestValue(schema, suchAs)}`;
  }
  if (isTyped && given?.value === null) return `\`${key}\` is empty${suggestValue(schema, suchAs)}`;
  if ("issues" in issue) return `\`${key || "name"}\`: ${issue.issues[0]?.message}`;
  if (issue.message !== "") {
    const needsExample = isTyped && given !== null && schema.const === undefined && !issue.message.includes(" like ");
    const text = `${issue.message}${needsExample ? suchAs : ""}`;
    if (key === "") return text;
    return `\`${key}\`${/^(has|is|needs) /.test(text) ? "" : ":"} ${text}`;
  }
  if (key === "") return "keys are missing, such as `clusters:` and `people:`";
  return `\`${key}\` must be ${describeExpected(schema, suchAs, given)}`;
}

const takesBoolean = ({ type, anyOf = [] }: Schema): boolean =>
  [type].flat().includes("boolean") || anyOf.some(takesBoolean);

function suggestValue(schema: Schema, suchAs: string): string {
  if (suchAs !== "") return `; write a value${suchAs}`;
  return takesBoolean(schema) ? "; write true to switch it on, or a value" : "";
}

/** `htop vim` is two entries where each of them is valid, and the whole is not. */
function suggestList(value: unknown, { pattern = "" }: Schema): string {
  const isEntry = (text: string) => new RegExp(pattern).test(text);
  const words = String(value)
    .trim()
    .split(/[\s,]+/);
  const list = formatYaml(!isEntry(String(value)) && words.every(isEntry) ? words : [value]);
  return list === "" ? "put the value between [ and ]" : `write ${list}`;
}

/** `a number from 1 to 65535, such as 9322; it is 99999`. */
function describeExpected(schema: Schema, suchAs: string, given: { readonly value: unknown } | null): string {
  const { type, enum: words, minimum, maximum, items } = schema;
  const value = given?.value;
  const found = given === null ? "" : `; it is ${formatYaml(value) || "something else"}`;
  if (type === "array") {
    const isSimple = typeof items === "object" && !Array.isArray(items) && items.type !== "object";
    return isSimple && typeof value !== "object" ? `a list: ${suggestList(value, items)}` : `a list${suchAs}${found}`;
  }
  if (type === "object") return `a section with keys${suchAs}${found}`;
  const isQuoted = typeof value === "string" && /^(\d+|true|false)$/i.test(value) && type !== "string";
  const correction = isQuoted ? `; remove the quotes around ${value}` : found;
  if (type === "boolean") return `true or false${correction}`;
  if (words !== undefined) return `${joinWithOr(words.map(String))}${found}`;
  if (type !== "integer" && type !== "number") return `text${suchAs}${found}`;
  const bounds = minimum === undefined || maximum === undefined ? "" : ` from ${minimum} to ${maximum}`;
  return `a number${bounds}${suchAs}${correction}`;
}

/** As one writes it on one line; empty for what is too long for that. */
function formatYaml(value: unknown): string {
  if (value === undefined) return "";
  const text = stringify(value, { collectionStyle: "flow", flowCollectionPadding: false, lineWidth: 0 }).trim();
  return text.length > 80 ? "" : text;
}

/** An abbreviation such as SMTP keeps its capitals. */
const lowerFirst = (text: string): string => text.replace(/^[A-Z](?![A-Z])/, (letter) => letter.toLowerCase());
