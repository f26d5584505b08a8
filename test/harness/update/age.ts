import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { SavedSite } from "./site.ts";

/** Changes the values that steps have stored to what the first release stored. */
export function ageValues({ folder }: SavedSite): void {
  const store = new DatabaseSync(join(folder, "store/nonet.db"));
  const save = store.prepare("update step_attempts set output = ? where id = ?");
  for (const { id, output } of store.prepare("select id, output from step_attempts where output is not null").all()) {
    save.run(JSON.stringify(JSON.parse(String(output), age)), String(id));
  }
  store.close();
}

/** Nodes had no system, blueprints no sites, and the message of a finding had another name. */
function age(_key: string, value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if ("linodeId" in value && "os" in value) return { ...value, os: undefined };
  if ("storageMb" in value && "sites" in value) return { ...value, sites: undefined, files: undefined };
  if ("level" in value && "message" in value) return { ...value, says: value.message, message: undefined };
  return value;
}
