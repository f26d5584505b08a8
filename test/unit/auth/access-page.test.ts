import { readFile } from "node:fs/promises";
import { describe, expect, it } from "vitest";
import { parse } from "yaml";
import type { RequestedAction } from "#auth/evaluate.ts";
import { openAuthorizer } from "#auth/authorize.ts";
import { findUnknownNames, AccessConfig } from "#auth/access-config.ts";
import type { Caller } from "#core/command/caller.ts";
import { normalizeOptions, validateOptions } from "#core/command/options.ts";
import { findCommand, readOptions } from "#core/command/parser.ts";
import type { Risk } from "#core/run/risk.ts";
import { commands } from "#config/registry/registry.ts";

const page = await readFile(new URL("../../../docs/bot/access.md", import.meta.url), "utf8");
const accessConfig = AccessConfig.parse(parse(/```yaml\n(.*?)```/s.exec(page)?.[1] ?? ""));
const { authorize } = openAuthorizer({ current: () => accessConfig, owner: "root", commands });

/** Rows of the table that follows the example. */
const rows = page
  .split("\n")
  .map((line) =>
    line
      .split("|")
      .slice(1, -1)
      .map((cell) => cell.trim()),
  )
  .filter(([, , what]) => what !== undefined && /^(`\/|approve )/.test(what));

function callerOf(name: string, where: string): Caller {
  const person = accessConfig.people.find((each) => each.name === name);
  if (where === "console") return { via: "console", id: person?.console ?? name, channel: null };
  const channel = accessConfig.channels.find((each) => each.name === where)?.slack ?? null;
  return { via: "slack", id: person?.slack ?? name, channel };
}

function whatOf(text: string): RequestedAction {
  const approval = /^approve (\w+) on (\w+)(?: asked by (\w+))?$/.exec(text);
  if (approval === null) {
    const parsed = findCommand(text.replaceAll("`", ""), commands);
    const { command } = parsed;
    return {
      kind: "use",
      command,
      input: validateOptions(command, normalizeOptions(command, readOptions(parsed, []))),
    };
  }
  const [, risk, cluster = "", actor = "zoe"] = approval;
  return { kind: "approve", run: { playbook: "build", cluster, input: { name: cluster }, risk: risk as Risk, actor } };
}

it("only uses names that exist", () => expect(findUnknownNames(accessConfig, commands)).toEqual([]));

/** What a denial has to name: the roles, clusters and channels that the page names as its reason. */
const reasonsIn = (expected: string) => [...expected.matchAll(/`(.+?)`/g)].map(([, word = ""]) => word);

describe("the page's examples", () => {
  it("exist", () => expect(rows.length).toBeGreaterThan(15));
  it.each(rows)("%s in %s: %s → %s", (who = "", where = "", what = "", expected = "") => {
    const ruling = authorize({ caller: callerOf(who, where), action: whatOf(what) });
    if (expected.startsWith("yes")) {
      expect(ruling).toMatchObject({ may: true, principal: { name: who } });
    } else {
      expect(expected).toMatch(/^no: /);
      const message = ruling.may ? "" : ruling.denial.message;
      expect(message).not.toBe("");
      for (const reason of reasonsIn(expected)) expect(message).toContain(reason);
    }
  });
});
