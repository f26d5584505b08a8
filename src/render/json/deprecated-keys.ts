import type { Json } from "../../core/util/json.ts";

/** Old names of keys in the output of `--json`, by the list whose entries have them: `[today's, old]`. */
const oldKeys: Readonly<Record<string, readonly [string, string]>> = {
  findings: ["message", "says"],
  rounds: ["schedules", "beats"],
};

/** Gives each value both its names, so that scripts written with the old one go on working. */
export function withOldKeys(data: Json): Json {
  if (Array.isArray(data)) return data.map(withOldKeys);
  if (!isObject(data)) return data;
  const entries = Object.entries(data).map(([key, value]) => {
    const names = Object.hasOwn(oldKeys, key) ? oldKeys[key] : undefined;
    const inner = withOldKeys(value);
    return [key, names !== undefined && Array.isArray(inner) ? inner.map((entry) => withBoth(entry, names)) : inner];
  });
  return Object.fromEntries(entries);
}

/** The result of an older run, as the store kept it, may have the old name only. */
function withBoth(entry: Json, [name, old]: readonly [string, string]): Json {
  const value = isObject(entry) ? (entry[name] ?? entry[old]) : undefined;
  return value === undefined || !isObject(entry) ? entry : { ...entry, [name]: value, [old]: value };
}

const isObject = (data: Json): data is { readonly [key: string]: Json } =>
  typeof data === "object" && data !== null && !Array.isArray(data);
