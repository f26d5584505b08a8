import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { hasCommit, release } from "../../harness/update/old-version.ts";
import { repository } from "../../../scripts/docs/page-files.ts";
import { readVersion } from "../../../src/bot/version.ts";

const readCurrent = (path: string) => readFileSync(join(repository, path), "utf8");
const readReleased = (path: string) =>
  execFileSync("git", ["show", `${release}:${path}`], { cwd: repository, encoding: "utf8" });

test("updates are tried from the release that the manual names first, which has another number than this one", () => {
  const [, version, commit] = /^\| (\d+\.\d+\.\d+) +\| `(\w+)`/m.exec(readCurrent("docs/upgrading.md")) ?? [];
  expect(commit).toBe(release);
  expect(readVersion()).not.toBe(version);
});

test.skipIf(!hasCommit(release))("no line of its public surface was deleted", { tags: "full" }, () => {
  const path = "docs/public-surface.txt";
  const current = new Set(readCurrent(path).split("\n"));
  const released = readReleased(path).split("\n");
  expect(released.filter((line) => !line.startsWith("#") && !current.has(line))).toEqual([]);
});
