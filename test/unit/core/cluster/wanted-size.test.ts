import { expect, test } from "vitest";
import { commands } from "#config/registry/registry.ts";
import { findOptionProblems, normalizeOptions, validateOptions } from "#core/command/options.ts";
import { isWithinLimit } from "#auth/rules.ts";
import { optionsOf } from "#core/command/option.ts";

const scale = commands.find(({ name }) => name === "cluster scale") ?? expect.unreachable();

const read = (role: string, count: string) =>
  validateOptions(scale, normalizeOptions(scale, { cluster: "prod", role, count }));

test.each([
  ["web", "4", 4],
  ["web", "`4`", 4],
  ["db", "G6-Standard-4", "g6-standard-4"],
  ["lb", " g6-dedicated-2.", "g6-dedicated-2"],
  ["nfs", "g2-gpu-rtx4000a1-s", "g2-gpu-rtx4000a1-s"],
  ["nfs", "100GB", "100GB"],
  ["nfs", "102400 mb", "100GB"],
  ["nfs", "100 GiB", "100GB"],
  ["nfs", "1t", "1024GB"],
  ["nfs", "500MB", "500MB"],
])("%s %s", (role, typed, count) => {
  expect(read(role, typed)).toEqual({ cluster: "prod", role, count });
});

test.each([
  ["web", "1", "a cluster needs at least two web servers"],
  ["web", "21", "a cluster has at most twenty web servers"],
  ["db", "100GB", "only nfs has a storage size; for a larger disk of db, name a larger Linode plan"],
  ["nfs", "3", "name a Linode plan such as g6-standard-4, or a storage size such as 100GB"],
  ["nfs", "64MB", "count cannot be “64MB”. Expected: 2 to 20 web servers, a Linode plan"],
  ["nfs", "100TB", "count cannot be “100TB”. Expected: 2 to 20 web servers, a Linode plan"],
  ["nfs", "1.5GB", "cannot be “1.5GB”"],
  ["db", "3", "the number of db nodes is fixed; to change their size, name a Linode plan"],
  ["db", "g6", "count cannot be “g6”. Expected: 2 to 20 web servers, a Linode plan"],
  ["web", "2.5", "count cannot be “2.5”. Expected: 2 to 20 web servers, a Linode plan"],
  ["web", "g6-standard-4; reboot", "cannot be “g6-standard-4; reboot”"],
])("%s %s is refused", (role, typed, why) => {
  expect(() => read(role, typed)).toThrow(why);
});

test("what a stored run was given is read the same again", () => {
  for (const [role, count] of [
    ["web", 4],
    ["web", "g6-standard-4"],
    ["nfs", "100GB"],
    ["nfs", "500MB"],
  ])
    expect(scale.input.parse({ cluster: "prod", role, count })).toMatchObject({ count });
});

test("a limit on the number of web servers does not allow plans", () => {
  expect([4, "g6-standard-4"].map((count) => isWithinLimit({ min: 2, max: 4 }, count))).toEqual([true, false]);
});

test("every suggestion is valid for its role, and plans are for all", () => {
  const suggestions = optionsOf(scale).find(({ name }) => name === "count")?.suggestions ?? [];
  const validFor = (role: string) =>
    suggestions.filter((count) => !("count" in findOptionProblems(scale, { cluster: "prod", role, count })));
  const plans = suggestions.filter((value) => value.startsWith("g6-"));
  const counts = suggestions.filter((value) => /^\d+$/.test(value));
  expect(validFor("web")).toEqual([...counts, ...plans]);
  expect(validFor("nfs")).toEqual(suggestions.slice(counts.length));
  expect(validFor("db")).toEqual(plans);
  expect(validFor("db").length).toBeGreaterThan(3);
});
