import { setsVariable } from "../../../core/settings/database-problems.ts";
import { toVariable, type DatabaseSettings } from "../../../core/settings/own-settings.ts";

// Puts the settings of `nonet.yaml` into the files that Nonet writes, so that they are checked, rolled and compared like those.

const heading = "# From nonet.yaml.\n";

function formatValue(value: DatabaseSettings[string]): string {
  if (typeof value === "boolean") return value ? "ON" : "OFF";
  return /^[\w.,:/+-]+$/.test(String(value)) ? String(value) : `"${value}"`;
}

/** Lines for the end of MariaDB's file; none without settings. */
export function formatDatabaseSettings(settings: DatabaseSettings = {}): string {
  const lines = sortByName(settings).map(([name, value]) => `${name} = ${formatValue(value)}\n`);
  return lines.length === 0 ? "" : heading + lines.join("");
}

/** Whether people have set a variable, so that no file which MariaDB reads later may. */
export const isSetByPeople = (settings: DatabaseSettings | undefined, option: string): boolean =>
  Object.keys(settings ?? {}).some((name) => setsVariable(name, toVariable(option)));

/** The store sorts keys, so their order in `nonet.yaml` must not count. */
export const sortByName = <T>(settings: Readonly<Record<string, T>>): [string, T][] =>
  Object.entries(settings).toSorted(([one], [other]) => (one < other ? -1 : 1));
