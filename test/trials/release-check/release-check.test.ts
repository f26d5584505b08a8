import { existsSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { addResult } from "./results.ts";
import { selectRows } from "./row.ts";
import { rows } from "./table.ts";

const read = (path: string) => readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const select = (name: string, ...words: string[]) => selectRows(rows, name, words).map((row) => row.name);
const hasScript = (name: string) =>
  ["ts", "sh"].some((kind) => existsSync(new URL(`../${name}.${kind}`, import.meta.url)));

/** How each promise of the README begins, and the rows that fail without it. */
const promises = {
  "A takeover": ["active-db-power-cut", "db-only-copy", "active-db-host-down", "active-nfs-power-cut"],
  "Writes wait": ["db-planned-move", "active-db-power-cut", "active-nfs-power-cut"],
  "When five times": ["rush"],
  "[Sites]": ["deploy", "wordpress", "first-day", "renewals"],
  "[Backups]": ["backup-test", "cluster-restore", "lost-bot"],
  "Nodes run Debian": ["install", "debian-13"],
};

test("each promise of the README has rows", () => {
  const section = /^## Promises and limits\n(.*?)^## /ms.exec(read("README.md"))?.[1] ?? "";
  const beginnings = Object.keys(promises);
  expect(section.match(/(?<=^- ).*/gm)?.map((line, at) => line.slice(0, beginnings[at]?.length))).toEqual(beginnings);
  expect(rows.map(({ name }) => name)).toEqual(expect.arrayContaining(Object.values(promises).flat()));
});

test.each(["README.md", "docs/README.md"])("each command of %s has a row", (page) => {
  const table = rows.map(({ happens, holds }) => `${happens} ${holds}`).join();
  expect(
    read(page)
      .match(/`\/[a-z]+ [a-z]+/g)
      ?.filter((command) => !table.includes(command)),
  ).toEqual([]);
});

test("rows have names of their own, and scripts that exist", () => {
  expect(new Set(rows.map(({ name }) => name)).size).toBe(rows.length);
  expect(rows.filter(({ play }) => typeof play !== "function" && !hasScript(play[0]))).toEqual([]);
});

test.each(
  "addresses backups bad-day busy-database busy-site drill faults hosting pauses rekey restore rollout sale sites takeovers working-day".split(
    " ",
  ),
)("the released trial %s selects rows", (name) => {
  expect(select(name)).not.toEqual([]);
});

test("further words narrow the choice, and an unknown one is refused", () => {
  expect(select("takeovers", "db-power")).toEqual(["active-db-power-cut", "standby-db-power"]);
  expect(select("judge", "restore-table")).toEqual(["restore-table"]);
  expect(() => select("takeovers", "rush")).toThrow(RangeError);
});

test.each([
  ["faults hang-nfs", "active-nfs-power-cut"],
  ["faults hang-web", "web-stopped"],
  ["faults host-nfs", "active-nfs-power-cut"],
  ["faults host-lb", "active-lb-power-cut"],
  ["faults vlan-nfs", "active-nfs-power-cut"],
  ["faults two-nights", "active-db-power-cut standby-db-power"],
  ["faults hang-db host-nfs vlan-nfs", "active-nfs-power-cut db-hang"],
  ["sale book", "sale"],
  ["sale return", "sale"],
  ["drill cards", "drill-planned"],
  ["bad-day check", "closing-check"],
  ["rollout broken-mariadb", "broken-settings"],
  ["rollout broken-nginx broken-frr broken-php", "broken-settings"],
  ["busy-site database balancer storage", "db-planned-move lb-planned-move nfs-planned-move"],
])("the deprecated words of %s select %s", (typed, played) => {
  const [name = "", ...words] = typed.split(" ");
  expect(select(name, ...words).toSorted()).toEqual(played.split(" "));
});

test("a row that passes only when repeated has failed, until the code changes", () => {
  const result = { ok: false, commit: "a", hardware: "", at: "", seconds: 1 };
  const failed = addResult({}, "row", result);
  expect(addResult(failed, "row", { ...result, ok: true })).toMatchObject({ row: { ok: false } });
  expect(addResult(failed, "row", { ...result, ok: true, commit: "b" })).toMatchObject({ row: { ok: true } });
});
