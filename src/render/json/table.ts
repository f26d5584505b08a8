import { jsonLayouts, type JsonLayout, type Table } from "../../core/cards/table.ts";
import { OpsError } from "../../core/util/errors.ts";

interface JsonTable extends Pick<Table, "columns" | "rows"> {
  /** The cells of each row by key; the same in every layout. */
  readonly records: readonly Readonly<Record<string, string>>[];
}

/** @throws OpsError `bad_config` */
export function readJsonLayout(env: NodeJS.ProcessEnv): JsonLayout {
  const given = env["NONET_JSON_LAYOUT"] ?? "1";
  const layout = jsonLayouts.find((known) => known === given);
  if (layout !== undefined) return layout;
  throw new OpsError({
    code: "bad_config",
    message: `The variable NONET_JSON_LAYOUT is “${given}”, but tables have no such layout.`,
    state: "The command was not run.",
    hint: "Set it to 1 or 2, or remove it.",
  });
}

/** A table as `--json` prints it. Further members that an extension gave it stay. */
export function toJsonTable(table: Table, layout: JsonLayout): JsonTable {
  const { keys: _keys, card: _card, secondLayout, ...printed } = table;
  const keys = listKeys(table);
  const records = table.rows.map((row) => Object.fromEntries(keys.map((key, at) => [key, row[at] ?? ""])));
  return { ...printed, ...(layout === "2" && secondLayout), records };
}

/** One key for each column. An empty or repeated one gets the number of its column, so that no cell is lost. */
function listKeys({ columns, keys: given }: Table): string[] {
  const keys: string[] = [];
  for (const [at, heading] of columns.entries()) {
    let key = (given?.[at] ?? toCamelCase(heading)) || `column${at + 1}`;
    while (keys.includes(key)) key += String(at + 1);
    keys.push(key);
  }
  return keys;
}

function toCamelCase(heading: string): string {
  const words = heading.toLowerCase().match(/[\p{L}\p{N}]+/gu) ?? [];
  return words.map((word, at) => (at === 0 ? word : word.charAt(0).toUpperCase() + word.slice(1))).join("");
}
