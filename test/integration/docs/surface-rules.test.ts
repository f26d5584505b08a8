import { expect, test } from "vitest";
import { readEntries, updateSurface } from "./surface/file.ts";
import { createIsShown } from "./surface/manual.ts";
import { listUnannounced } from "./surface/removals.ts";

const isShown = createIsShown(
  new Map([
    [
      "README.md",
      "Run `npm run demo` or `npm run test:full`, no lab. See `/healthz`, `nonet_run*`, `.table.records`, `converge`.",
    ],
    ["docs/reference/extending.md", 'A fact:\n\n```ts\nimport { playbook } from "nonet";\n```\n'],
  ]),
);

test.each([
  ["script demo", true],
  ["script test", false],
  ["script lab", false],
  ["export value playbook", true],
  ["export value fact", false],
  ["export value converge", false],
  ["route http /healthz GET", true],
  ["route web /api/who GET", false],
  ["metric nonet_runs: gauge", true],
  ["metric nonet_store_bytes: gauge", false],
  ["json /runs list: .table.records[] object", true],
  ["json /runs list: .table.records[].by string", false],
  ["command /site add: option app = drupal", true],
])("the manual shows %s: %s", (entry, shown) => expect(isShown(entry)).toBe(shown));

const removed = (steps: string) => `# Changelog\n\n## 2.0.0\n\n### Removed\n\n${steps}\n`;

test("an update adds what the manual shows, keeps what it has shown, and drops only what the changelog names", () => {
  const sources = { recorded: "script old\n", entries: ["script demo", "script lab"], isShown, changelog: "" };
  expect(() => updateSurface(sources)).toThrow(/lost .*:\nscript old\n/);
  expect(readEntries(updateSurface({ ...sources, changelog: removed("- `npm run old`") }))).toEqual(["script demo"]);
  const entries = ["script old", ...sources.entries];
  expect(readEntries(updateSurface({ ...sources, entries }))).toEqual(["script demo", "script old"]);
  expect(() => updateSurface({ ...sources, entries: ["colour red"] })).toThrow("no known form");
});

const current = ["command /lock: for operator"];
const option = "command /lock: option 1 is reason (text)";

test.each([
  [option, removed("- `/lock` takes no\n  `reason`."), true],
  [option, removed("- `/lock` is quicker.\n- `/freeze` takes no `reason`."), false],
  [option, removed("- `/lock` takes no reason."), false],
  [option, "## 2.0.0\n\n### Locks\n\n- `/lock` shows its `reason`.\n", false],
  [option, `## 3.0.0\n\n${removed("- `/lock` takes no `reason`.")}`, false],
  ["command /freeze: option 1 is reason (text)", removed("- `/freeze` is gone."), true],
  ["variable NONET_COLOR = 1", removed("| `NONET_COLOR` | none |"), true],
  ["variable NONET_COLOR", removed("- `NONET_COLORS`"), false],
])("the removal of %s is named by %j: %s", (entry, changelog, isNamed) => {
  expect(listUnannounced([entry, ...current], current, changelog)).toEqual(isNamed ? [] : [entry]);
});
