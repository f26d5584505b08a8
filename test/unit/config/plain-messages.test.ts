/** Gives bad values to every option of every command and to every key of nonet.yaml, and reads what a person would be told. */
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { z } from "zod";
import { parseAnswer } from "#cli/init/answers.ts";
import { withoutMessages } from "#config/config-file.ts";
import { ConfigFile } from "#config/config-schema.ts";
import { findVariableProblems } from "#config/env-problems.ts";
import { describeIssue } from "#config/problems.ts";
import { commands } from "#config/registry/registry.ts";
import { exampleOf, schemaOf, settingIn } from "#config/settings.ts";
import { Blueprint, withSite } from "#core/cluster/cluster.ts";
import { command } from "#core/command/command.ts";
import { optionsOf } from "#core/command/option.ts";
import { findOptionProblems } from "#core/command/options.ts";
import { HostedSite } from "#core/settings/hosted-site.ts";
import { siteOptions } from "#core/settings/site-option-list.ts";
import { withSiteOptions } from "#core/settings/site-options.ts";
import { describeFailure, toFailure } from "#core/util/errors.ts";

/** Zod asks this function only where it would otherwise use a message of its own, so the test need not know its words. */
beforeEach(() => {
  z.config({ customError: () => "RAW ZOD MESSAGE" });
  onTestFinished(() => void z.config({ customError: undefined }));
});

const notEnglish = [
  /RAW ZOD MESSAGE|Internal error|undefined|NaN|\[object/,
  // Parts of regular expressions.
  /\/\^|\$\/|\[\^|\(\?[:!=]|\[a-z/,
  // A part of the sentence is missing, or is there twice.
  /: ?\.?$|: ,|^(\w+)(?::| is) \1\b/,
  // An abbreviation whose first letter was lowered.
  /: [a-z][A-Z]{2}/,
];

function expectEnglish(messages: readonly string[], leastCount: number): void {
  const distinct = [...new Set(messages)];
  expect(distinct.filter((message) => notEnglish.some((pattern) => pattern.test(message)))).toEqual([]);
  expect(distinct.length).toBeGreaterThanOrEqual(leastCount);
}

function readRefusal(work: () => unknown): string[] {
  try {
    work();
    return [];
  } catch (error) {
    return [describeFailure(toFailure(error))];
  }
}

type Path = readonly (string | number)[];

function listPaths(value: unknown, above: Path = []): Path[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([key, part]) => {
    const path = [...above, Array.isArray(value) ? Number(key) : key];
    return [path, ...listPaths(part, path)];
  });
}

const readAt = (value: unknown, path: readonly PropertyKey[]): unknown =>
  path.reduce<unknown>((part, key) => Reflect.get(Object(part) as object, key), value);

function replaceAt(value: unknown, [key, ...rest]: Path, replacement: unknown): unknown {
  if (key === undefined) return replacement;
  const part = replaceAt(readAt(value, [key]), rest, replacement);
  return Array.isArray(value) ? value.with(Number(key), part) : { ...(value as object), [key]: part };
}

const badTexts = ['%"\\', "-5", "1.5", "99999999999999999999", "x".repeat(10_000)];
const badValues = ['%"\\', "x".repeat(400), -1.5, [], { "%": {} }, null];
const file = schemaOf(ConfigFile);
const example = exampleOf(file);

test("the options of all commands", () => {
  const messages = commands.flatMap((one) =>
    optionsOf(one).flatMap(({ name }) =>
      badTexts.flatMap((text) => Object.values(findOptionProblems(one, { [name]: text }))),
    ),
  );
  expectEnglish(messages, 150);
});

test("an option whose schema has no message, as in an extension", () => {
  const input = z.object({
    domain: z
      .string()
      .regex(/^[a-z.]+$/)
      .describe("domain of the site"),
  });
  const declared = command({ name: "probe", summary: "Probe", access: "viewer", input, run: () => Promise.reject() });
  expect(findOptionProblems(declared, { domain: "a_b" })).toEqual({
    domain: "domain cannot be “a_b”. Expected: domain of the site.",
  });
});

test("the entries of a site's options, as in /site change and the console", () => {
  const site = HostedSite.parse({ name: "shop", domains: ["shop.example.org"] });
  const entries = [
    "a = \\",
    "A-B = 1",
    "ab = a\\b",
    "0x php",
    "99x php",
    "A: php",
    'php ""',
    "a b c d e php",
    "% x from y",
  ];
  const messages = siteOptions.flatMap(({ name }) =>
    [...badTexts, ...entries].flatMap((text) => readRefusal(() => withSiteOptions(site, { [name]: text }))),
  );
  expectEnglish(messages, 50);
});

test("all keys of nonet.yaml", () => {
  const messages = listPaths(example).flatMap((path) => {
    // The other sections only cost time.
    const section = { [String(path[0])]: readAt(example, path.slice(0, 1)) };
    return badValues.flatMap((value) => {
      const content = replaceAt(section, path, value);
      return (ConfigFile.safeParse(content, withoutMessages).error?.issues ?? []).map((issue) => {
        const key = issue.path.filter((part) => typeof part === "string").join(".");
        return describeIssue(key, issue, settingIn(file, issue.path), { value: readAt(content, issue.path) });
      });
    });
  });
  expectEnglish(messages, 500);
});

test("a whole site, an answer to nonet init, and a variable", () => {
  const blueprint = Blueprint.parse({ name: "prod", operators: ["192.0.2.1/32"] });
  const site = readAt(example, ["clusters", 0, "sites", 0]);
  const sites = listPaths(site).flatMap((path) => badValues.map((value) => replaceAt(site, path, value)));
  expectEnglish(
    sites.flatMap((one) => readRefusal(() => withSite(blueprint, one))),
    50,
  );
  expect(readRefusal(() => parseAnswer(z.string().regex(/^a$/), "b"))).toEqual(["the value is not valid"]);
  expect(findVariableProblems({ LINODE_API_URL: "api" })).toContain("`LINODE_API_URL`: the value is not a valid URL");
});
