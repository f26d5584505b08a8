import { describe, expect, it } from "vitest";
import { z } from "zod";
import { ClusterName } from "#core/cluster/cluster.ts";
import { respond, clusterOptions, command, type Command } from "#core/command/command.ts";
import { freeText } from "#core/command/option.ts";
import { normalizeOptions, usage, validateOptions } from "#core/command/options.ts";
import { unknownCommandError } from "#core/command/mistake.ts";
import { findCommand, readOptions, splitWords } from "#core/command/parser.ts";

const scale = command({
  name: "cluster scale",
  summary: "Change the number of web servers",
  access: "operator",
  input: z.object({ name: z.string(), count: z.coerce.number().int().min(2), reason: z.string().optional() }),
  run: () => Promise.resolve(respond({ ok: true, verdict: "" })),
});
const list = command({
  name: "cluster list",
  summary: "List clusters",
  access: "viewer",
  input: z.object({}),
  run: () => Promise.resolve(respond({ ok: true, verdict: "" })),
});
const lock = command({
  ...list,
  name: "lock",
  input: z.object({ cluster: z.string(), reason: freeText }),
  run: () => Promise.resolve(respond({ ok: true, verdict: "" })),
});
const failover = command({
  ...list,
  name: "failover",
  input: z.object({ cluster: z.string(), to: z.enum(["lb1", "lb2"], "it is lb1 or lb2").optional() }),
  run: () => Promise.resolve(respond({ ok: true, verdict: "" })),
});
const all = [scale, list, lock, failover];
const parse = (text: string, clusters: readonly string[] = [], commands: readonly Command[] = all) => {
  const found = findCommand(text, commands);
  return validateOptions(found.command, normalizeOptions(found.command, readOptions(found, clusters)));
};

describe("words", () => {
  it.each([
    ["a b  c", ["a", "b", "c"]],
    ['a "b c" d', ["a", "b c", "d"]],
    ["a 'b \"c' d", ["a", 'b "c', "d"]],
    ["", []],
    ["  ", []],
    ['"a \\" b"', ['a " b']],
    ["$(reboot) `id`", ["$(reboot)", "`id`"]],
  ])("%s", (text, expected) => expect(splitWords(text)).toEqual(expected));

  it("refuses a quote that is not closed", () => expect(() => splitWords('a "b')).toThrow("not closed"));
});

describe("reading a command", () => {
  it("fills options in their order", () => {
    expect(parse("/cluster scale prod 4")).toEqual({ name: "prod", count: 4 });
  });
  it.each(["/cluster scale --name prod --count 4", "/cluster scale count=4 prod", "cluster scale name=prod count=4"])(
    "takes named options: %s",
    (text) => expect(parse(text)).toEqual({ name: "prod", count: 4 }),
  );
  it.each([
    ["/cluster scale prod 1", "count"],
    ["/cluster scale prod", "incomplete"],
    ["/cluster scale prod 4 because 5", "one word too many"],
    ["/cluster scale prod size=4", "no option “size”"],
    ["/cluster scale prod name=prod", "given twice"],
    ["/cluster scale prod --count", "needs a value"],
  ])("explains what is wrong with %s", (text, problem) => expect(() => parse(text)).toThrow(problem));
  it.each([
    ["/lock prod new disk", "new disk"],
    ["/lock   prod   new   disk  ", "new   disk"],
    ["/lock prod it isn't 'ready", "it isn't 'ready"],
    ["/lock prod disk=full on db1", "disk=full on db1"],
    ["/lock prod --force cluster=x", "--force cluster=x"],
    ["/lock prod reason=new disk", "new disk"],
    ["/lock --reason new disk", undefined],
    ["/lock reason=new disk", undefined],
    ["/lock cluster=prod --reason new disk", "new disk"],
    ["/lock prod", undefined],
  ])("lets free text take the rest of the line: %s", (text, reason) => {
    if (reason === undefined) expect(() => parse(text)).toThrow("/lock is incomplete.");
    else expect(parse(text)).toEqual({ cluster: "prod", reason });
  });
  it.each([
    ["/failover prod", { cluster: "prod" }],
    ["/failover prod to lb2", { cluster: "prod", to: "lb2" }],
    ["/failover prod  to  lb2 ", { cluster: "prod", to: "lb2" }],
    ["/failover prod lb2", { cluster: "prod", to: "lb2" }],
    ["/failover prod to=lb2", { cluster: "prod", to: "lb2" }],
    ["/failover to=lb2 prod", { cluster: "prod", to: "lb2" }],
    ["/failover to to lb2", { cluster: "to", to: "lb2" }],
  ])("takes a “to” as people say it: %s", (text, input) => expect(parse(text)).toEqual(input));
  it.each(["/failover prod to", "/failover prod to lb2 lb1", "/failover prod to lb3"])(
    "does not take it for more: %s",
    (text) => expect(() => parse(text)).toThrow(/to: it is lb1 or lb2|one word too many/),
  );
  it.each(["/failover prod from lb2", "/failover prod FROM lb2", "/failover on prod from lb1 to lb2"])(
    "takes no source for the destination: %s",
    (text) => expect(() => parse(text)).toThrow(expect.objectContaining({ code: "bad_input" })),
  );
  const answer = async (text: string, commands: readonly Command[] = all) =>
    (await unknownCommandError(text, { commands, names: new Map(), helpCommand: "/help" })).message;
  it.each([
    ["/cluster lsit", "/cluster list"],
    ["/clsuter list", "/cluster list"],
    ["/lokc prod new disk", "/lock prod new disk"],
    ["list the cluster", "/cluster list"],
  ])("guesses what was meant by %s", async (text, meant) =>
    expect(await answer(text)).toContain(`Did you mean ${meant}?`),
  );
  it.each(["no", "ok", "yes", "n", "/frobnicate"])("does not guess wildly: %s", async (text) =>
    expect(await answer(text)).toMatch(/no command \/\w+\.$/),
  );
  it("suggests only what may be suggested", async () =>
    expect(await answer("/cluster lsit", [scale])).not.toContain("Did you mean"));
});

it("shows optional options in brackets", () => {
  expect(usage(scale)).toBe("/cluster scale NAME COUNT [reason]");
  expect(usage(lock)).toBe("/lock CLUSTER REASON…");
  expect(usage(failover)).toBe("/failover CLUSTER [to lb1|lb2]");
  expect(usage({ ...lock, input: z.object({ reason: freeText.optional() }) })).toBe("/lock [reason…]");
});

it("knows which options name a cluster", () => {
  const input = z.object({
    name: ClusterName,
    with: ClusterName.optional(),
    or: ClusterName.default("demo" as ClusterName),
    note: z.string(),
  });
  const compare = command({ ...list, input, run: () => Promise.resolve(respond({ ok: true, verdict: "" })) });
  expect(clusterOptions(compare)).toEqual(["name", "with", "or"]);
});

describe("what is wrong is said in words for people", () => {
  const input = z.object({
    cluster: ClusterName,
    count: z.coerce.number().int().min(2).max(9),
    node: z.string().describe("name of a node, such as db1"),
    how: z.enum(["slowly", "at once"]).default("slowly"),
  });
  const drain = command({
    ...list,
    name: "drain",
    input,
    run: () => Promise.resolve(respond({ ok: true, verdict: "" })),
  });
  it.each([
    ["/drain demo three db1", "count must be a number from 2 to 9, not “three”."],
    ["/drain demo 12 db1", "count must be a number from 2 to 9, not “12”."],
    ["/drain demo 3 db1 fast", "how must be “slowly” or “at once”, not “fast”."],
  ])("%s", (text, problem) =>
    expect(() => parse(text, ["demo"], [drain])).toThrow(
      expect.objectContaining({ message: problem, hint: "Usage: /drain [cluster] COUNT NODE [how]" }),
    ),
  );
  it.each([
    ["/drain demo 3", "Add a node: /drain demo 3 NODE"],
    ["/drain demo", "Add a count and a node: /drain demo COUNT NODE"],
  ])("%s", (text, hint) =>
    expect(() => parse(text, ["demo"], [drain])).toThrow(
      expect.objectContaining({ message: "/drain is incomplete.", hint }),
    ),
  );
});

it("knows the option `cluster` by no other name", () => {
  const status = command({ ...lock, name: "status", input: z.object({ cluster: ClusterName }) } as never);
  expect(() => normalizeOptions(status, { name: "prod" })).toThrow("no option “name”");
});

describe("help can be asked for in any form", () => {
  const help = command({ ...lock, name: "help", input: z.object({ topic: freeText.optional() }) } as never);
  const known = [...all, help];
  it.each([
    ["/help", undefined],
    ["/HELP", undefined],
    ["/help cluster", "cluster"],
    ["/cluster help", "cluster"],
    ["/cluster --help", "cluster"],
    ["/cluster -h", "cluster"],
    ["/cluster list help", "cluster list"],
    ["/lock help", "lock"],
    ["/cluster scale demo 3 --help", "cluster scale demo 3"],
  ])("%s", (text, topic) => {
    const found = findCommand(text, known);
    expect(found.command.name).toBe("help");
    expect(readOptions(found, [])).toEqual(topic === undefined ? {} : { topic });
  });
  it("but not in the middle of a text", () =>
    expect(findCommand("/lock demo bob needs help", known).command.name).toBe("lock"));
});
