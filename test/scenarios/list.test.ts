import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { addResult, readStoredResults } from "./runner/results.ts";
import { selectByName, selectByRun } from "./runner/select.ts";
import { scenarios } from "./list.ts";

const read = (path: string) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const select = (name: string, ...words: string[]) => selectByName(name, words).map((scenario) => scenario.name);
const released = selectByRun("release", "on request");

/** How each promise of the README begins, and the scenarios that fail without it. */
const promises = {
  "A takeover": ["active-db-power-cut", "db-only-copy", "active-db-host-down", "active-nfs-power-cut"],
  "Writes wait": ["db-planned-move", "active-db-power-cut", "active-nfs-power-cut"],
  "When five times": ["rush"],
  "[Sites]": ["deploy", "wordpress", "first-day", "renewals"],
  "[Backups]": ["backup-test", "cluster-restore", "lost-bot"],
  "Nodes run Debian": ["install", "debian-13"],
};

test("each promise of the README has scenarios", () => {
  const section = /^## Promises and limits\n(.*?)^## /ms.exec(read("README.md"))?.[1] ?? "";
  const beginnings = Object.keys(promises);
  expect(section.match(/(?<=^- ).*/gm)?.map((line, at) => line.slice(0, beginnings[at]?.length))).toEqual(beginnings);
  expect(released.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.values(promises).flat()));
});

test.each(["README.md", "docs/README.md"])("each command of %s has a scenario", (page) => {
  const table = released.map(({ happens, holds }) => `${happens} ${holds}`).join();
  expect(
    read(page)
      .match(/`\/[a-z]+ [a-z]+/g)
      ?.filter((command) => !table.includes(command)),
  ).toEqual([]);
});

test("scenarios have names of their own", () => {
  expect(new Set(scenarios.map(({ name }) => name)).size).toBe(scenarios.length);
});

test("no scenario of the tests needs more than the small lab that they share", () => {
  expect(selectByRun("ci", "full").filter(({ needs }) => needs === "lab" || needs === "storage")).toEqual([]);
});

test("each trial that the manual shows selects scenarios", () => {
  const pages = [
    "CONTRIBUTING.md",
    "docs/reference/performance.md",
    "docs/start/linode-trial.md",
    "packages/lab/README.md",
  ];
  const names = pages.flatMap((page) => read(page).match(/(?<=npm run trial -- )[a-z][a-z\d-]*/g) ?? []);
  expect(names).toContain("nemesis");
  for (const name of names) expect(select(name)).not.toEqual([]);
});

test("each stored result belongs to a scenario", () => {
  expect(scenarios.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.keys(readStoredResults())));
});

test.each(
  "addresses backups bad-day busy-database busy-site drill faults hosting pauses rekey restore rollout sale sites takeovers working-day".split(
    " ",
  ),
)("the released trial %s selects scenarios", (name) => {
  expect(select(name)).not.toEqual([]);
});

test("further words narrow the choice, and an unknown one is refused", () => {
  expect(select("takeovers", "db-power")).toEqual(["active-db-power-cut", "standby-db-power"]);
  expect(select("judge", "restore-table")).toEqual(["restore-table"]);
  expect(() => select("takeovers", "rush")).toThrow(RangeError);
});

test("a scenario that passes only when repeated has failed, until the code changes", () => {
  const result = { ok: false, commit: "a", hardware: "", at: "", seconds: 1 };
  const failed = addResult({}, "scenario", result);
  expect(addResult(failed, "scenario", { ...result, ok: true })).toMatchObject({ scenario: { ok: false } });
  expect(addResult(failed, "scenario", { ...result, ok: true, commit: "b" })).toMatchObject({ scenario: { ok: true } });
});
