import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { hasCommit, release } from "#test/harness/update/old-version.ts";
import { repository } from "#scripts/docs/page-files.ts";
import { readVersion } from "#bot/version.ts";
import { readEntries } from "./surface/file.ts";
import { createIsShown, isUserPage } from "./surface/manual.ts";
import { listUnannounced } from "./surface/removals.ts";

const readCurrent = (path: string) => readFileSync(join(repository, path), "utf8");
const readReleased = (path: string) =>
  execFileSync("git", ["show", `${release}:${path}`], { cwd: repository, encoding: "utf8" });

test("updates are tried from the last release in the changelog, which has another number than this one", () => {
  const [, version, commit] =
    /^## (\d+\.\d+\.\d+)\n\nReleased as commit `(\w+)`/m.exec(readCurrent("CHANGELOG.md")) ?? [];
  expect(commit).toBe(release);
  expect(readVersion()).not.toBe(version);
});

test.skipIf(!hasCommit(release))(
  "the changelog names all that its manual showed and that is gone",
  { tags: "ci" },
  () => {
    const files = execFileSync("git", ["ls-tree", "-r", "--name-only", release, "README.md", "docs/"], {
      cwd: repository,
      encoding: "utf8",
    });
    const pages = files.split("\n").filter(isUserPage);
    const isShown = createIsShown(new Map(pages.map((page) => [page, readReleased(page)])));
    const path = "docs/public-surface.txt";
    const promised = readEntries(readReleased(path)).filter(isShown);
    expect(promised).toContain("export value playbook");
    expect(listUnannounced(promised, readEntries(readCurrent(path)), readCurrent("CHANGELOG.md"))).toEqual([]);
  },
);
