import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { promises } from "./promises.ts";

/** What these sections say is advice, or no promise; it may have a test. */
const others = ["Tokens", "Public checks", "After a break-in", "Not covered"];

const page = readFileSync("docs/reference/security.md", "utf8").replaceAll(/\[([^\]]*)\]\([^)]*\)/g, "$1");
const sections = page.split(/^#{2,} /m).slice(1);
const promising = sections.filter((section) => !others.some((title) => section.startsWith(`${title}\n`)));
const findStatements = (text: readonly string[]) =>
  text
    // Each row of a table and each item of a list as one line, without headings.
    .flatMap((section) => section.replaceAll(/\n +/g, " ").split("\n").slice(1))
    .filter((line) => line !== "" && !/^\| (threat|---)/.test(line))
    .flatMap((line) => {
      const [, threat, protection] = /^\| (.+?) +\| (.+?) +\|$/.exec(line) ?? [];
      if (protection !== undefined) return protection.split("; ").map((part) => `${threat}: ${part}`);
      return line.replace(/^- /, "").split(/(?<=\.) /);
    });

it("each promise of docs/reference/security.md has a test", () => {
  const begins = Object.keys(promises);
  const untested = findStatements(promising).filter((text) => !begins.some((begin) => text.startsWith(begin)));
  expect(untested).toEqual([]);
  const statements = findStatements(sections);
  expect(begins.filter((begin) => !statements.some((statement) => statement.startsWith(begin)))).toEqual([]);
});

it("each of these tests exists", () => {
  const missing = Object.values(promises)
    .flat()
    .filter((test) => {
      const [path = ""] = test.split(" ", 1);
      return !readFileSync(`test/${path}`, "utf8").includes(`"${test.slice(path.length + 1)}"`);
    });
  expect(missing).toEqual([]);
});
