import { existsSync } from "node:fs";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { repository } from "#scripts/docs/page-files.ts";

const page = await readFile(join(repository, "docs/contributing/architecture.md"), "utf8");

/** What stands as `code` in the first column of the table below a heading, sorted. */
function namesBelow(heading: string): string[] {
  const [, section = ""] = page.split(`\n## ${heading}\n`);
  const rows = section
    .split("\n## ", 1)
    .join("")
    .matchAll(/^\|([^|]+)\|/gm);
  return [...rows].flatMap(([, cell = ""]) => [...cell.matchAll(/`([^`]+)`/g)].map(([, name = ""]) => name)).toSorted();
}

it("names only libraries of package.json", async () => {
  const text = await readFile(join(repository, "package.json"), "utf8");
  const { dependencies, devDependencies } = JSON.parse(text) as Record<string, object>;
  const libraries = { ...dependencies, ...devDependencies };
  expect(namesBelow("Libraries")).toHaveLength(8);
  expect(Object.keys(libraries)).toEqual(expect.arrayContaining(namesBelow("Libraries")));
});

const [, picture = ""] = page.split("```");

/** The folders that the picture shows directly below one at its left edge. */
function listPicturedFolders(top: string): string[] {
  const [, block = ""] = new RegExp(`^${top}/.*\\n((?:(?: .*)?\\n)+)`, "m").exec(picture) ?? [];
  const lines = [...block.matchAll(/^ {2}((?:[\w-]+\/ ?)+)/gm)];
  return lines.flatMap(([, names = ""]) => names.trim().replaceAll("/", "").split(" ")).toSorted();
}

it.each(["src", "playbooks"])("shows every folder of %s, and no other", async (top) => {
  const entries = await readdir(join(repository, top), { withFileTypes: true });
  const folders = entries.filter((entry) => entry.isDirectory()).map(({ name }) => name);
  expect(listPicturedFolders(top)).toEqual(folders.toSorted());
});

it("names only files and folders that exist", () => {
  const paths = [...page.matchAll(/`((?:src|playbooks|commands|scripts|packages|test|bench|docs)\/[^`]+)`/g)].map(
    ([, path = ""]) => path,
  );
  expect(paths.length).toBeGreaterThan(20);
  expect(paths.filter((path) => !existsSync(join(repository, path)))).toEqual([]);
});
