import { isDeepStrictEqual } from "node:util";
import { diffArrays } from "diff";
import { type Document, isSeq, parseDocument } from "yaml";
import type { z } from "zod";
import { OpsError } from "#core/util/errors.ts";
import { endSentence, pluralize } from "#core/util/format.ts";
import { ConfigFile } from "#config/config-schema.ts";
import { openConfigFile, withoutMessages } from "#config/config-file.ts";
import { readTextFile } from "#config/env-file.ts";
import { findLookalikes } from "#config/yaml-lookalikes.ts";
import { docsPath } from "#core/command/command-line.ts";

type ListName = "clusters" | "people" | "channels" | "notify";

/** `nonet.yaml`, changed key by key: comments, formatting and everything else stay. */
export interface ConfigEditor {
  readonly path: string;
  /** What the file said when it was opened. */
  readonly current: z.infer<typeof ConfigFile>;
  /** The entries of a list, with all changes. */
  entries(list: ListName): readonly Readonly<Record<string, unknown>>[];
  /** Sets keys, named by their path with dots, in which numbers are places in a list. `undefined` sets nothing. */
  set(values: Readonly<Record<string, unknown>>): void;
  /** The same in the entry of a list that has this name, which is added if there is none. */
  setIn(list: ListName, name: string, values: Readonly<Record<string, unknown>>): void;
  /** The same in a new entry at the end of a list. */
  add(list: ListName, values: Readonly<Record<string, unknown>>): void;
  remove(keys: string): void;
  toString(): string;
}

const newFile = `# yaml-language-server: $schema=nonet.schema.json
# ${docsPath("reference/configuration.md")} explains every key.
# This file holds no secrets; \`kill -HUP\` reloads it.
`;

/** @throws OpsError `bad_config` if the file has a mistake, which must be corrected by hand. */
export async function editConfigFile(env: Readonly<Record<string, string | undefined>>): Promise<ConfigEditor> {
  const path = env["NONET_CONFIG"] || "nonet.yaml";
  const text = readTextFile(path) ?? newFile;
  const document = parseDocument(text);
  const content = Object.entries(document.errors.length === 0 ? (document.toJS() ?? {}) : {});
  // A section without anything in it counts as left out.
  const parsed = ConfigFile.safeParse(Object.fromEntries(content.filter(([, value]) => value !== null)));
  const isBroken = document.errors.length > 0 || findLookalikes(document, text).length > 0;
  if (isBroken || parsed.data === undefined) throw await describeMistakes(env);
  return createConfigEditor(path, text, parsed.data);
}

/** Edits a text that says `current`; by default, that of a new file. */
export function createConfigEditor(path = "nonet.yaml", text = newFile, current = ConfigFile.parse({})): ConfigEditor {
  const document = parseDocument(text);
  if (document.contents === null) {
    // Without an entry, comments would stay below those that are added.
    document.commentBefore ??= document.comment;
    document.comment = null;
  }
  const set = (path: readonly (string | number)[], value: unknown) => {
    // An empty key, such as `site:`, holds null, which takes no keys.
    for (let depth = 1; depth < path.length; depth += 1)
      if (document.getIn(path.slice(0, depth)) === null) document.deleteIn(path.slice(0, depth));
    const old: unknown = document.getIn(path, true);
    if (!Array.isArray(value)) return document.setIn(path, value);
    if (value.length > 0 && isSeq(old) && isDeepStrictEqual(old.toJSON(), value)) return;
    document.setIn(path, document.createNode(value, { flow: value.length > 0 }));
  };
  const setAll = (base: readonly (string | number)[], values: Readonly<Record<string, unknown>>) => {
    for (const [keys, value] of Object.entries(values))
      if (value !== undefined) set([...base, ...keys.split(".").map(toKey)], value);
  };
  const entries = (list: ListName): readonly Readonly<Record<string, unknown>>[] => document.toJS()?.[list] ?? [];
  const add: ConfigEditor["add"] = (list, values) => {
    const { length } = entries(list);
    if (length === 0) set([list], []);
    setAll([list, length], values);
  };
  return {
    path,
    add,
    remove: (keys) => void document.deleteIn(keys.split(".").map(toKey)),
    current,
    entries,
    set: (values) => setAll([], values),
    setIn(list, name, values) {
      const known = entries(list).findIndex((entry) => entry["name"] === name);
      if (known === -1) add(list, { name, ...values });
      else setAll([list, known], values);
    },
    toString: () => keepFormat(text, document),
  };
}

const toKey = (part: string): string | number => (/^\d+$/.test(part) ? Number(part) : part);

/** The document as text, in which unchanged lines look as they did: the library has a format of its own. */
function keepFormat(source: string, document: Document): string {
  const format = (each: Document) => each.toString({ lineWidth: 0, flowCollectionPadding: false }).split("\n");
  const old = source.split("\n");
  const before = format(parseDocument(source));
  const after = format(document);
  if (old.length !== before.length) return after.join("\n");
  let at = 0;
  const lines = diffArrays(before, after).flatMap(({ value, added, removed }) => {
    if (added) return value;
    at += value.length;
    return removed ? [] : old.slice(at - value.length, at);
  });
  return lines.join("\n");
}

async function describeMistakes(env: Readonly<Record<string, string | undefined>>): Promise<OpsError> {
  const file = await openConfigFile(env);
  const issues = ConfigFile.safeParse(file.content, withoutMessages).error?.issues ?? [];
  const [
    first = `${file.path}: Nonet can read this file, but it does not follow the format in ${docsPath("reference/configuration.md")}`,
    ...others
  ] = [...file.errors, ...issues.flatMap((issue) => file.describe(issue))];
  const more = others.length === 0 ? "" : ` (and ${pluralize(others.length, "other mistake")})`;
  return new OpsError({
    code: "bad_config",
    message: endSentence(`${first}${more}`),
    state: "Nothing was changed.",
    hint: "Correct it, or move the file away to begin with a new one.",
  });
}
