// @module-tag full
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";
import { present } from "../../support/rendered-files.ts";

const programs = join(import.meta.dirname, "../../../packages/node-programs/backup");
const choose = `
import sys
from types import SimpleNamespace
from repository import BackupError
from restore_databases import choose_second
copies = [SimpleNamespace(at=at, until=at - 5) for at in (100, 200)]
stored = SimpleNamespace(copies=copies, logs=[], find_logs=lambda copy, is_enough: [], covered=lambda: (200, 195))
try:
    choice = choose_second(stored, int(sys.argv[1]), 0)
    print(choice.copy.at, choice.until, len(choice.logs))
except BackupError as error:
    print(error)
`;
const chooseAt = (moment: string): string =>
  execFileSync("python3", ["-Bc", choose, moment], { env: { ...process.env, PYTHONPATH: programs }, encoding: "utf8" });

test.runIf(present("python3"))("an old copy comes back without a log at its own second, and at no other", () => {
  expect(chooseAt("100")).toBe("100 95 0\n");
  expect(chooseAt("101")).toMatch(/can be restored as they were from .* and not at/);
});
