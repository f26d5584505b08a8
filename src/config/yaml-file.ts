import { isMap, isPair, isScalar, isSeq, LineCounter, parseDocument, visit, type Document, type YAMLError } from "yaml";
import type { z } from "zod";
import { schemaOf, settingAt, type Schema } from "./settings.ts";
import { findLookalikes } from "./yaml-lookalikes.ts";

/** A YAML file whose mistakes can be told by line. */
export interface YamlFile {
  /** `{}` for an empty file, and for one that is not YAML. */
  readonly content: unknown;
  /** Why it is not YAML, or where it has round quotes or other lookalikes. */
  readonly errors: readonly string[];
  /** Characters that nobody sees, and that change how a terminal or a chat shows a text. */
  readonly hidden: readonly string[];
  /** The value at a path; `undefined` if there is none. */
  valueAt(path: readonly PropertyKey[]): unknown;
  /** Whether a comment follows the key at a path where its value should be. */
  hasComment(path: readonly PropertyKey[]): boolean;
  /** `line 66`: where the value at a path stands, or what should contain it; empty in an empty file. */
  place(path: readonly PropertyKey[]): string;
}

/** Later mistakes of syntax mostly follow from earlier ones. */
const maxErrors = 100;

/** Reads a YAML file. Keys may be in another letter case than those of the schema, numbers in quotes. */
export function parseYaml(text: string, schema: z.ZodType): YamlFile {
  const written = text.split("\n");
  const lines = new LineCounter();
  const document = parseWithoutStacks(text, lines);
  const lookalikes = findLookalikes(document, text).slice(0, maxErrors);
  // Mistakes of syntax may follow from lookalikes.
  const broken =
    lookalikes.length > 0
      ? [...new Set(lookalikes.map(({ offset, problem }) => `line ${lines.linePos(offset).line}: ${problem}`))]
      : describeErrors(document.errors.slice(0, maxErrors), written);
  keepLongNumbers(document);
  // A schema in JSON takes time to make, so only for a file that is not right as it is.
  if (broken.length === 0 && !schema.safeParse(contentOf(document).content).success) {
    correctKeys(document.contents, schemaOf(schema));
    correctNumbers(document.contents, schemaOf(schema));
  }
  const { content, errors } = broken.length === 0 ? contentOf(document) : { content: {}, errors: broken };
  const lineOf = (path: readonly PropertyKey[]) => {
    const offset = findOffset(document, path);
    return offset === undefined ? null : lines.linePos(offset).line;
  };
  return {
    content,
    errors,
    hidden: findHiddenCharacters(document).map(
      ([offset, code]) =>
        `line ${lines.linePos(offset).line}: it has an invisible character, ${code}; type the text again`,
    ),
    valueAt: (path) => path.reduce<unknown>((value, key) => partOf(value, key), content),
    hasComment: (path) => /:\s+#/.test(written[(lineOf(path) ?? 0) - 1] ?? ""),
    place(path) {
      const line = lineOf(path);
      return line === null ? "" : `line ${line}`;
    },
  };
}

/** Each mistake becomes an `Error`, whose stack would take most of the memory for a file that is no YAML at all. */
function parseWithoutStacks(text: string, lineCounter: LineCounter): Document {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return parseDocument(text, { lineCounter });
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}

/** What a document says. A section without anything in it counts as left out. */
function contentOf(document: Document): Pick<YamlFile, "content" | "errors"> {
  let content: unknown;
  try {
    content = document.toJS() ?? {};
  } catch (error) {
    // An alias without its anchor, or too many of them.
    return { content: {}, errors: [`it is not YAML: ${error instanceof Error ? error.message : String(error)}`] };
  }
  if (typeof content !== "object" || content === null || Array.isArray(content)) return { content, errors: [] };
  return { content: Object.fromEntries(Object.entries(content).filter(([, value]) => value !== null)), errors: [] };
}

const hiddenCharacter = /[\p{Cc}\p{Cf}\p{Default_Ignorable_Code_Point}\u2028\u2029]/u;
/** Lines, and marks that join letters and emoji, are no fault. */
const joining = /\n|\t|\u200C|\u200D|\uFE0F/g;

/** Where texts have characters that nobody sees, by offset, and which. `readText` has removed those that were not escaped. */
function findHiddenCharacters(document: Document): [offset: number, code: string][] {
  const found: [number, string][] = [];
  visit(document, {
    Scalar(_, { value, range }) {
      const code =
        typeof value === "string" ? hiddenCharacter.exec(value.replaceAll(joining, ""))?.[0].codePointAt(0) : undefined;
      if (code !== undefined) found.push([range?.[0] ?? 0, `U+${code.toString(16).toUpperCase().padStart(4, "0")}`]);
    },
  });
  return found;
}

const partOf = (value: unknown, key: PropertyKey): unknown =>
  typeof value === "object" && value !== null && Object.hasOwn(value, key) ? Reflect.get(value, key) : undefined;

/** What to do about errors whose message does not say it. */
const corrections: Readonly<Record<string, string>> = {
  BAD_ALIAS: "put the value in quotes",
  BAD_SCALAR_START: "put the value in quotes",
  BLOCK_AS_IMPLICIT_KEY: "put a value with a colon in quotes",
  DUPLICATE_KEY: "the same key appears above; write it once, with several values as a list: [first, second]",
  MULTILINE_IMPLICIT_KEY: "write a colon and a space after each key",
  MULTIPLE_DOCS: "remove the line ---",
  TAB_AS_INDENT: "use spaces",
};

function describeErrors(errors: readonly YAMLError[], lines: readonly string[]): string[] {
  const fence = errors.length === 0 ? -1 : lines.findIndex((line) => /^(```|~~~)/.test(line));
  if (fence !== -1) return [`line ${fence + 1}: it is not YAML: remove the code fence around the text`];
  // The indentation is found wrong again on each line after the first.
  const own = errors.filter(({ code }, at) => at === 0 || !["BAD_INDENT", "TAB_AS_INDENT"].includes(code));
  return own.map(({ code, message, linePos }) => {
    const [what = "", ...excerpt] = message.split("\n");
    const correction = corrections[code];
    const reason = what.replace(/(; please use .*)? at line \d+, column \d+:?$/, "");
    const shown = excerpt.filter((part) => part.trim() !== "").map((part) => `\n    ${part}`);
    return `line ${linePos?.[0].line}: it is not YAML: ${reason}${correction === undefined ? "" : `; ${correction}`}${shown.join("")}`;
  });
}

/** Gives keys that differ only by letter case, dashes and underscores from those of the schema their names there. */
function correctKeys(node: unknown, schema: Schema): void {
  if (isSeq(node)) {
    const ofItems = settingAt(schema, 0);
    for (const item of node.items) correctKeys(item, ofItems);
  }
  if (!isMap(node)) return;
  const known = Object.keys(schema.properties ?? {});
  for (const { key, value } of node.items) {
    if (!isScalar(key)) continue;
    const typed = String(key.value);
    const meant = known.find((name) => foldKey(name) === foldKey(typed));
    if (meant !== undefined && !node.has(meant)) key.value = meant;
    correctKeys(value, settingAt(schema, String(key.value)));
  }
}

/** Reads `"20480"` as a number where the schema takes nothing else. With a zero in front, it may not be meant as one. */
function correctNumbers(node: unknown, schema: Schema): void {
  if (isSeq(node)) {
    const ofItems = settingAt(schema, 0);
    for (const item of node.items) correctNumbers(item, ofItems);
  }
  if (isMap(node)) for (const { key, value } of node.items) correctNumbers(value, settingAt(schema, String(key)));
  if (!isScalar(node) || typeof node.value !== "string" || (schema.type !== "integer" && schema.type !== "number"))
    return;
  if (/^(?:0|[1-9]\d*)(?:\.\d+)?$/.test(node.value)) node.value = Number(node.value);
}

/** MariaDB and nginx take numbers of 64 bits, which JavaScript would round. */
function keepLongNumbers(document: Document): void {
  visit(document, {
    Scalar(_, node, path) {
      if (!Number.isInteger(node.value) || Number.isSafeInteger(node.value)) return;
      if (path.some((outer) => isPair(outer) && /^(?:mariadb|nginx)$/i.test(String(outer.key))))
        node.value = node.source;
    },
  });
}

const foldKey = (key: string): string => key.toLowerCase().replaceAll(/[-_ ]/g, "");

/** Where the last part of the path begins that exists. */
function findOffset({ contents }: Document, path: readonly PropertyKey[]): number | undefined {
  let offset: number | undefined;
  let node: unknown = contents;
  for (const key of path) {
    if (isMap(node)) {
      const pair = node.items.find((each) => isScalar(each.key) && String(each.key.value) === String(key));
      if (pair === undefined || !isScalar(pair.key)) break;
      offset = pair.key.range?.[0];
      node = pair.value;
    } else if (isSeq(node)) {
      node = node.items[Number(key)];
      offset = isMap(node) || isScalar(node) || isSeq(node) ? (node.range?.[0] ?? offset) : offset;
    } else break;
  }
  return offset;
}
