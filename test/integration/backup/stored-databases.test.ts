// @module-tag full
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

const programs = join(import.meta.dirname, "../../../packages/node-programs/backup");
const choose = `import json, sys
from restore_databases import StoredDatabases, choose_second
choice = choose_second(StoredDatabases(json.load(sys.stdin)), int(sys.argv[1]), 0)
print(choice.until, *(log.id for log in choice.logs))`;

const copy = { job: "copies", of: "data", until: 97, at: 100, position: "0-1-5", bytes: 1 };
const log = { job: "logs", server: "db2", until: 100, from: "0-1-1", to: "0-1-6", end: "log.1:9", bytes: 1 };

test.each([
  ["with the log, which may have later writes of that second", [{ id: "log", tags: [], facts: log }], "100 log"],
  ["from the copy alone, where the log is no longer kept", [], "97"],
])("the second in which a copy ended is restored %s", (_, logs, chosen) => {
  const snapshots = [{ id: "data", tags: [], facts: {} }, { id: "record", tags: ["record"], facts: copy }, ...logs];
  const options = { cwd: programs, input: JSON.stringify(snapshots), encoding: "utf8" } as const;
  expect(execFileSync("python3", ["-Bc", choose, "100"], options).trim()).toBe(chosen);
});
