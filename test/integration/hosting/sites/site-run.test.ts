// @module-tag ci
import { expect, test } from "vitest";
import { Blueprint } from "#core/cluster/cluster.ts";
import { OpsError } from "#core/util/errors.ts";
import { ProgramEnd } from "#features/hosting/sites/ops/site-program.ts";
import { builtStage, titles } from "#test/integration/main/cluster-harness.ts";

const sites = [
  { name: "shop", app: "laravel", commands: { php: { run: ["php", "clear.php"], risk: "reversible" } } },
  { name: "blog", app: "wordpress" },
].map((site) => ({ ...site, domains: [`${site.name}.example.org`] }));
const harness = await builtStage(null, (blueprint) => Blueprint.parse({ ...blueprint, sites }));

test("a read-only command needs no plan and no copy, and changes no node", async () => {
  const finished = await harness.type("/site run demo shop artisan migrate:status");
  expect([finished.asked, harness.script().changes, titles(finished)]).toEqual([[], [], ["Run artisan read-only"]]);
  expect(finished.result).toMatchObject({
    ok: true,
    verdict: "Ran “artisan migrate:status” read-only in shop; nothing was changed",
    text: expect.stringContaining("create_users_table"),
    next: [{ command: "/site run demo shop write artisan migrate:status", isOptional: true }],
  });
});

test("a refused write is a failure although the program succeeds, and its button runs it with a plan and a copy", async () => {
  const { result } = await harness.type("/site run demo blog wp plugin deactivate akismet");
  expect(result).toMatchObject({
    ok: false,
    verdict: "Nothing was changed: “wp plugin deactivate akismet” tried to write, but ran read-only in blog",
    text: expect.stringMatching(/^Nothing was changed[^]*The database refused 1 write\.$/),
  });

  const written = await harness.type(result.next?.[0]?.command ?? "");
  expect(await harness.readPlan(written.runId)).toMatchObject({
    summary: expect.stringContaining(
      "Runs “wp plugin deactivate akismet” in blog, on one web server, with write access.",
    ),
    losses: [
      { kind: "rows", site: "blog", isPossible: true },
      { kind: "files", site: "blog", isPossible: true },
    ],
  });
  expect(titles(written).join("; ")).toMatch(/Copy the database of blog.*Copy the files of blog.*; Run wp$/);
  expect(written.result).toMatchObject({
    ok: true,
    verdict: "The command “wp plugin deactivate akismet” succeeded in blog",
    next: [{ label: "Undo it" }],
  });
});

test.each([
  [{ status: 2 }, "The command “php x.php” failed with exit status 2 in shop; it ran read-only", ""],
  [{ status: null }, "The command “php x.php” did not finish in shop", "may run for at most 5 minutes"],
  [{ discardedFiles: { count: 3, first: ["/a"] } }, "Nothing was changed:", "3 files were discarded: /a and 2 more."],
])("a read-only command that ends with %j says so first", async (end, verdict, text) => {
  harness.script().facts = { "read-only program": ProgramEnd.parse({ status: 0, output: "Success", ...end }) };
  const { result } = await harness.type("/site run demo shop php x.php");
  expect(result).toMatchObject({ ok: false, text: expect.stringContaining(text) });
  expect(result.verdict.slice(0, verdict.length)).toBe(verdict);
});

test("a declared command wins over the program of its name, and its plan says why there is no copy", async () => {
  const { result, runId } = await harness.type("/site run demo shop php");
  expect(result).toMatchObject({ ok: true, verdict: "The command “php” succeeded in shop" });
  expect((await harness.readPlan(runId))?.impact).toBe("The command is declared as reversible, so no copy is made.");
});

test("a program that is missing is named before anything is copied", async () => {
  expect(await harness.refuse("/site run demo shop wp plugin list")).toContain("Only WordPress sites have wp");
  expect(await harness.refuse("/site run demo shop constructor")).toContain("shop has no command constructor");
  const drush = await harness.type("/site run demo shop write drush cron");
  expect((await harness.readFailure(drush.runId))?.message).toContain("lacks the file vendor/bin/drush");
  expect(harness.script().changes).toEqual([]);

  harness.script().facts = { "missing part": { part: "download", why: "Could not resolve host" } };
  const wp = await harness.type("/site run demo blog wp plugin list");
  expect(await harness.readFailure(wp.runId)).toMatchObject({ code: "no_wp_cli", output: "Could not resolve host" });
});

test.each([
  ["php x.php", "read-only program", "cancelled"],
  ["write php x.php", "writing program", "connection_lost"],
])("an error while the output of %s is read quotes none of it", async (words, fact, code) => {
  const error = new OpsError({ code, message: "The answer broke off.", output: "order 7 of a customer" });
  const breakReads = () => {
    harness.script().facts = {
      get [fact]() {
        throw error;
      },
    };
  };
  if (fact === "read-only program") breakReads();
  harness.script().afterChange = (_target, changed) => {
    if (changed.some((key) => key.endsWith("-run"))) breakReads();
    return Promise.resolve();
  };
  const { runId, card, result } = await harness.type(`/site run demo shop ${words}`);
  const failure = await harness.readFailure(runId);
  expect(failure).toMatchObject({ code, message: "The answer broke off." });
  expect(JSON.stringify([failure, card, result])).not.toContain("order 7");
});
